/* SPDX-License-Identifier: Apache-2.0 */
#include "node/monitor/status/diagnose_copies.h"

#include "base/base.h"
#include "base/reason.h"
#include "scheduler/storage/replication.h"
#include "scheduler/storage/volume_groups.h"
#include "store/replication/replication_text.h"

struct subject {
    const struct volume_groups *groups;
    size_t at;
    const char *name;
    const struct replication *r;
    const struct node *home, *second; /* NULL: there is none */
    struct health_reply *to;
};

static const struct node *node_of(const struct lookup *lookup, int64_t id)
{
    size_t place;
    return lookup_node(lookup, id, &place) ? &lookup->view->nodes[place] : NULL;
}

static bool is_up(const struct node *node)
{
    return node && node->status == NODE_UP;
}

char *diagnose_copies_way_out(const struct volume *volume, const struct node *second)
{
    const struct replication *r = &volume->replication;
    if (is_up(second) && r->second_state == COPY_CURRENT)
        return str_printf(", or run 'wherry volume move %s %s' if it does not fail over",
                          volume->name, second->name);
    if (second && r->second_state != COPY_CURRENT && r->behind_ms > 0 && !r->second.incomplete &&
        !r->second.failed)
        return str_printf("; to go on without the newer data, run 'wherry volume promote %s %s'",
                          volume->name, second->name);
    return NULL;
}

static void judge_lost_primary(const struct subject *s)
{
    cleanup_buf struct buf text = BUF_INIT, advice = BUF_INIT;
    const struct replication *r = s->r;
    if (!s->home)
        buf_puts(&text, "the node of its primary copy was removed");
    else if (r->primary.failed)
        buf_printf(&text, "its primary copy on %s failed: %s", s->home->name, r->primary.error);
    else
        buf_printf(&text, "its primary copy is on %s, which is down", s->home->name);
    cleanup_free char *way_out =
        diagnose_copies_way_out(&s->groups->lookup->view->volumes[s->at], s->second);
    if (is_up(s->home) && r->primary.rolled_back && r->second_state != COPY_CURRENT)
        buf_printf(&advice,
                   "put the newer disk back, or run 'wherry volume promote %s %s' to see how old "
                   "its data is%s",
                   s->name, s->home->name,
                   way_out ? "; do the same for the other copy, and choose the newer one" : "");
    else if (is_up(s->home) && !way_out && r->second_state == COPY_CURRENT && s->second)
        buf_printf(&advice, "start %s, whose copy is current", s->second->name);
    else if (is_up(s->home) && !way_out)
        buf_printf(&advice, "fix that on %s; no other copy can take over", s->home->name);
    else if (is_up(s->home) && r->second_state != COPY_CURRENT)
        buf_printf(&advice,
                   "fix that on %s, or go back to the other copy with 'wherry volume promote %s "
                   "%s'; neither copy is overwritten meanwhile",
                   s->home->name, s->name, s->second->name);
    else
        buf_printf(&advice, "bring that node or its disk back%s", str_or_empty(way_out));
    if (is_up(s->second) && r->second_state == COPY_CURRENT) {
        buf_printf(&text, "; the copy on %s is current", s->second->name);
    } else if (s->second && r->second_state != COPY_CURRENT) {
        buf_printf(&text, "; the copy on %s is ", s->second->name);
        replication_text_put_lag(r, &text);
    }
    diagnose_add(s->to, REASON_VOLUME_UNAVAILABLE, FINDING_BROKEN, "volume", s->name, advice.data,
                 "%s", text.data);
}

static void put_failover(const struct subject *s, struct buf *out)
{
    if (s->r->failover_ms == 0)
        return;
    buf_printf(out, "; it failed over to %s at ", s->home->name);
    replication_text_put_time(s->r->failover_ms, out);
}

static void judge_no_second(const struct subject *s)
{
    cleanup_buf struct buf text = BUF_INIT;
    buf_puts(&text, "it has no second copy");
    put_failover(s, &text);
    diagnose_add(s->to, REASON_COPY_BEHIND, FINDING_WARNING, "volume", s->name,
                 "start, activate or add another node with DRBD", "%s", text.data);
}

static void judge_behind(const struct subject *s)
{
    cleanup_buf struct buf text = BUF_INIT, advice = BUF_INIT;
    const struct replication *r = s->r;
    buf_printf(&text, "its copy on %s is ", s->second->name);
    replication_text_put_lag(r, &text);
    put_failover(s, &text);
    if (!is_up(s->second)) {
        buf_printf(&advice, "start %s; after %d minutes, any other node with DRBD gets a new copy",
                   s->second->name, COPY_REPLACE_MS / 60000);
    } else if (r->resync_percent == 0 && !r->second.rolled_back &&
               !*str_or_empty(r->second.error)) {
        buf_printf(&advice, "if this lasts, check that %" PRId64 "/tcp is open between %s and %s",
                   REPLICATION_PORT_BASE + r->minor, s->home->name, s->second->name);
    }
    diagnose_add(s->to, REASON_COPY_BEHIND, FINDING_WARNING, "volume", s->name,
                 str_or_empty(advice.data), "%s", text.data);
}

static void judge_failover(const struct subject *s)
{
    const struct view *view = s->groups->lookup->view;
    enum refusal refusal = volume_groups_refusal(s->groups, s->groups->of_volume[s->at],
                                                 (size_t)(s->second - view->nodes));
    if (refusal == NOT_REFUSED || s->r->handover != HANDOVER_NONE)
        return;
    bool by_choice = refusal == REFUSED_PAUSED || refusal == REFUSED_DRAINING;
    const char *why = refusal == REFUSED_VOLUME ? "does not have all of their volumes"
                                                : refusal_text_of_one(refusal);
    diagnose_add(
        s->to, REASON_NO_FAILOVER, by_choice ? FINDING_NOTE : FINDING_WARNING, "volume", s->name,
        refusal == REFUSED_VOLUME ? "add 'x-wherry: {copies: 2}' to their other volumes" : "",
        "its services cannot fail over: %s, which has the second copy, %s", s->second->name, why);
}

static void judge_error(const struct subject *s, const struct volume_copy *copy,
                        const struct node *node)
{
    if (is_up(node) && *str_or_empty(copy->error))
        diagnose_add(s->to, REASON_COPY_FAILED, FINDING_WARNING, "volume", s->name, "",
                     "its copy on %s: %s", node->name, copy->error);
}

static void judge_repaired(const struct subject *s)
{
    cleanup_buf struct buf when = BUF_INIT;
    replication_text_put_time(s->r->verified_ms, &when);
    diagnose_add(s->to, REASON_COPY_FAILED, FINDING_NOTE, "volume", s->name,
                 "unless a node had crashed, check both disks and the application's data",
                 "its copies on %s and %s differed, and were made equal at %s", s->home->name,
                 s->second->name, str_or_empty(when.data));
}

static void judge(const struct subject *s)
{
    const struct replication *r = s->r;
    if (r->phase == REPLICATION_UNDECIDED) {
        cleanup_free char *advice = str_printf(
            "run 'wherry volume promote %s NODE' for each node that had a copy, compare the times, "
            "and add --accept-loss for the newest",
            s->name);
        diagnose_add(s->to, REASON_VOLUME_UNAVAILABLE, FINDING_BROKEN, "volume", s->name, advice,
                     "the cluster was restored or recovered, and does not know its newest copy");
        return;
    }
    if (replication_has_data(r) && (!is_up(s->home) || r->primary.failed)) {
        judge_lost_primary(s);
        return;
    }
    if (*str_or_empty(r->conversion_error))
        diagnose_add(s->to, REASON_COPY_FAILED, FINDING_WARNING, "volume", s->name,
                     "fix that, and deploy again", "it could not be converted: %s",
                     r->conversion_error);
    if (s->home && *str_or_empty(r->handover_error))
        diagnose_add(s->to, REASON_COPY_FAILED, FINDING_WARNING, "volume", s->name,
                     "fix that; a drain tries again by itself, and a move must be repeated",
                     "it could not leave %s: %s", s->home->name, r->handover_error);
    judge_error(s, &r->primary, s->home);
    judge_error(s, &r->second, s->second);
    if (!s->home || r->phase == REPLICATION_CLEANUP || r->phase == REPLICATION_REMOVING)
        return;
    if (s->second && r->repaired)
        judge_repaired(s);
    if (!s->second)
        judge_no_second(s);
    else if (r->second_state != COPY_CURRENT)
        judge_behind(s);
    else if (r->phase == REPLICATION_ACTIVE)
        judge_failover(s);
}

static const struct service *find_user(const struct view *view, const char *volume,
                                       diagnose_wants_cb wants, const void *arg)
{
    for (size_t i = 0; i < view->services_n; i++) {
        const struct service *service = &view->services[i];
        for (size_t k = 0; k < service->spec.mounts_n && !service->removed; k++)
            if (service->spec.mounts[k].kind == MOUNT_VOLUME &&
                str_equal(service->spec.mounts[k].source, volume) &&
                (!wants || wants(arg, service)))
                return service;
    }
    return NULL;
}

void diagnose_copies(const struct view *view, diagnose_wants_cb wants, const void *arg,
                     struct health_reply *to)
{
    struct lookup lookup = {0};
    struct volume_groups groups = {0};
    for (size_t i = 0; i < view->volumes_n; i++) {
        const struct volume *volume = &view->volumes[i];
        if (!volume_is_replicated(volume))
            continue;
        const struct service *user = find_user(view, volume->name, wants, arg);
        size_t first = to->findings_n;
        if (wants && !user)
            continue;
        if (!lookup.view) {
            lookup_init(&lookup, view);
            volume_groups_init(&groups, &lookup);
        }
        judge(&(struct subject){.groups = &groups,
                                .at = i,
                                .name = volume->name,
                                .r = &volume->replication,
                                .home = node_of(&lookup, volume->home_node_id),
                                .second = node_of(&lookup, volume->replication.second_node_id),
                                .to = to});
        for (size_t k = first; k < to->findings_n && user; k++)
            to->findings[k].stack = str_copy(user->stack);
    }
    if (!lookup.view)
        return;
    volume_groups_release(&groups);
    lookup_release(&lookup);
}
