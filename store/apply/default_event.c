/* SPDX-License-Identifier: Apache-2.0 */
#include "store/apply/default_event.h"

#include "base/base.h"
#include "store/apply/apply.h"

static void add_container_event(struct apply *apply, const struct change_solo_act *change)
{
    static const char *const texts[] = {[SOLO_CREATE] = "created",
                                        [SOLO_START] = "started",
                                        [SOLO_RESTART] = "restarted",
                                        [SOLO_STOP] = "stopped",
                                        [SOLO_REMOVE] = "is being removed",
                                        [SOLO_RENAME] = "renamed",
                                        [SOLO_CONNECT] = "connected to a network",
                                        [SOLO_DISCONNECT] = "disconnected from a network",
                                        [SOLO_UPDATE] = "settings changed"};
    cleanup_of(service) struct service service = {0};
    int64_t id = change->action == SOLO_CREATE ? apply->made : change->service_id;
    if (store_get(apply->store, TABLE_SERVICE, id, &service) < 0)
        return;
    cleanup_free char *title = service_title(&service);
    apply_event(apply, "service", title, "%s", texts[change->action]);
}

static void add_slot_event(struct apply *apply, const struct change_slot_act *change)
{
    cleanup_free char *title =
        str_printf("%s.%s", str_or_empty(change->stack), str_or_empty(change->service));
    apply_event(apply, "service", title, "anonymous volumes: %s",
                slot_action_names[change->action]);
}

static void add_node_event(struct apply *apply, const struct change_node_update *change)
{
    cleanup_of(node) struct node node = {0};
    if (store_get(apply->store, TABLE_NODE, change->node_id, &node) == 0)
        apply_event(apply, "node", node.name, "settings changed");
}

static void add_cluster_event(struct apply *apply, enum change_kind kind)
{
    cleanup_of(cluster) struct cluster cluster = {0};
    if (store_get(apply->store, TABLE_CLUSTER, 1, &cluster) < 0)
        return;
    if (kind == CHANGE_ISSUER_SET)
        apply_event(apply, "cluster", cluster.uuid, "certificate settings changed");
    else if (kind == CHANGE_CLUSTER_SET)
        apply_event(apply, "cluster", cluster.uuid, "settings changed");
    else
        apply_event(apply, "cluster", cluster.uuid, "state changed (%s)", change_name((int)kind));
}

void default_event_add(struct apply *apply, const struct change *change)
{
    const enum change_kind kind = change->kind;
    const struct change_certificate_renew *renew = change->body;
    const struct change_offsite_request *request = change->body;
    const struct change_slot_forget *forget = change->body;
    const struct change_git_act *git = change->body;
    const struct change_solo_act *act = change->body;
    /* A new container may only have written the events of its networks and volumes. */
    const bool has_event = (apply->changed & TABLE_BIT(TABLE_EVENT)) &&
                           !(kind == CHANGE_SOLO_ACT && act->action == SOLO_CREATE);
    if (author_is_empty(&apply->author) || apply->changed == 0 || has_event)
        return;
    /* Two only note that somebody has looked. The deploy's event covers its configs and secrets. */
    if (kind == CHANGE_AUTO_UPDATE || kind == CHANGE_JOB_END || kind == CHANGE_CONTENT_ADD)
        return;
    if (kind == CHANGE_SOLO_ACT)
        add_container_event(apply, act);
    else if (kind == CHANGE_SLOT_ACT)
        add_slot_event(apply, change->body);
    else if (kind == CHANGE_NODE_UPDATE)
        add_node_event(apply, change->body);
    else if (kind == CHANGE_CERTIFICATE_RENEW)
        apply_event(apply, "certificate", str_or_empty(renew->host), "renewal requested");
    else if (kind == CHANGE_OFFSITE_REQUEST)
        apply_event(apply, "cluster", str_or_empty(request->target), "backup jobs requested");
    else if (kind == CHANGE_GIT_ACT)
        apply_event(apply, "stack", str_or_empty(git->name), "git source: %s requested",
                    git_action_names[git->action]);
    else if (kind == CHANGE_SLOT_FORGET)
        apply_event(apply, "node", str_or_empty(forget->node), "anonymous volumes removed");
    else
        add_cluster_event(apply, kind);
}
