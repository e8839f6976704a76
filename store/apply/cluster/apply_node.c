/* SPDX-License-Identifier: Apache-2.0 */
/* The cluster and its members. */
#include "store/apply/apply.h"
#include "store/apply/network/address.h"
#include "store/apply/quota/apply_disk_report.h"
#include "store/apply/storage/host_paths.h"
#include "store/level.h"

#include "base/base.h"
#include "base/container/device_request.h"
#include "base/digest.h"
#include "base/reason.h"
#include "store/apply/cluster/saved_labels.h"
#include "store/apply/offsite/apply_offsite.h"
#include "store/apply/refound/surviving_data.h"
#include "store/apply/storage/storage_marks.h"
#include "store/network/outside_use.h"
#include "store/node/node_labels.h"
#include "store/replication/replication.h"

enum {
    NODE_ID_MAX = 65535, /* a member's id has 16 bits in the addresses of its tunnels */
    PUBLIC_KEY_BYTES_MAX = 1024,
    VXLAN_ID_MAX = (1 << 24) - 1,
    UUID_DIGITS = 32,
    SHARED_ADDRESS_LEVEL = 10, /* nodes behind different routers may have the same address */
};

static void note_outside_uses(struct apply *apply, const char *node, const struct outside_use *uses,
                              size_t n)
{
    cleanup_of(cluster) struct cluster cluster = {0};
    if (store_get(apply->store, TABLE_CLUSTER, 1, &cluster) == 0 &&
        outside_uses_merge(&cluster, node, uses, n))
        apply_put(apply, TABLE_CLUSTER, &cluster);
}

/* --- one that leaves ----------------------------------------------------------------------- */

/* The machine may still run it: its lease tells the leader when that is over. */
static bool is_single(struct apply *apply, const struct task *task)
{
    cleanup_of(spec) struct spec spec = {0};
    return !task_is_terminal(task->state) && store_task_spec(apply->store, task, &spec) == 0 &&
           spec.single;
}

/* During a rollout, its row says which revision has written the data of its slot. */
static bool ran_in_rollout(struct apply *apply, const struct task *task)
{
    cleanup_of(service) struct service service = {0};
    return store_level(apply->store) >= 11 && task->run > 0 &&
           store_get(apply->store, TABLE_SERVICE, task->service_id, &service) == 0 &&
           !rollout_is_settled(service.rollout);
}

/* All but those that are complete, for a job that has run must not run again, and those of single
 * services and rollouts, which the leader removes. */
static void delete_tasks(struct apply *apply, const struct node *node)
{
    struct task *tasks;
    size_t n;
    store_list(apply->store, TABLE_TASK, BY_NODE_ID, node->id, &tasks, &n);
    for (size_t i = 0; i < n; i++) {
        if (tasks[i].state == TASK_COMPLETE || is_single(apply, &tasks[i]) ||
            ran_in_rollout(apply, &tasks[i]))
            continue;
        cleanup_free char *title = task_title(&tasks[i]);
        task_delete(apply, &tasks[i]);
        apply_event_as(apply, EVENT_WARNING, "task", title, "lost: node %s was removed",
                       node->name);
    }
    record_free_list(&task_type, tasks, n);
}

/* Node @id, if any, gets @volume for its name alone. */
static void give_home(struct apply *apply, struct volume *volume, int64_t id)
{
    volume->home_node_id = id;
    volume->namesake_id = store_level(apply->store) >= HOME_IDENTITY_LEVEL ? id : 0;
}

/* Their content went with the machine. They go to node @heir; with 0, those that have held data
 * wait for a node of the same name, and the others are created again anywhere. */
static void release_volumes(struct apply *apply, const struct node *node, int64_t heir)
{
    struct volume *volumes;
    size_t n;
    char id[32];
    snprintf(id, sizeof(id), "%" PRId64, node->id);
    rows_mentioning(apply->store, TABLE_VOLUME, MENTION_HOME_ID, id, &volumes, &n);
    for (size_t i = 0; i < n; i++) {
        if (volumes[i].home_node_id != node->id)
            continue;
        bool waits = heir == 0 && volume_waits_for_data(apply->store, &volumes[i], node->name);
        replication_lose_home(&volumes[i], apply->now_ms);
        if (waits) {
            free(volumes[i].home_name);
            volumes[i].home_name = str_copy(node->name);
        }
        give_home(apply, &volumes[i], heir);
        volumes[i].files_ms = 0;
        apply_put(apply, TABLE_VOLUME, &volumes[i]);
        if (heir == 0)
            apply_event_as(apply, EVENT_ERROR, "volume", volumes[i].name,
                           "its data was left on removed node %s; %s", node->name,
                           waits ? "its tasks wait for it" : "it will start empty");
    }
    record_free_list(&volume_type, volumes, n);
}

/* Take @node out; @heir as in release_volumes(). */
static void take_out(struct apply *apply, const struct node *node, int64_t heir)
{
    if (store_level(apply->store) >= STORAGE_MARK_LEVEL)
        storage_marks_assume(apply, node, store_level(apply->store));
    delete_tasks(apply, node);
    release_volumes(apply, node, heir);
    host_paths_on_node_removed(apply, node);
    apply_offsite_restores_on_node_removed(apply, node);
    apply_disk_report_on_node_removed(apply, node->id);
    note_outside_uses(apply, node->name, NULL, 0);
    apply_delete(apply, TABLE_NODE, node->id);
    apply_event(apply, "node", node->name, "%s",
                heir ? "removed: replaced by another node" : "removed");
}

int apply_node_remove(struct apply *apply, const struct change_node_remove *change, struct err *err)
{
    cleanup_of(node) struct node node = {0};
    if (apply_get(apply, TABLE_NODE, change->node_id, &node, err) < 0)
        return err->code;
    if (store_count(apply->store, TABLE_NODE) == 1)
        return err_set_reason(err, ERR_INVALID, REASON_LAST_NODE, node.name,
                              "%s is the last node in the cluster", node.name);
    if (node.status == NODE_UP && !change->force)
        return err_set(
            err, ERR_INVALID,
            "node %s is up; run 'wherry node leave' on it, or drain it and stop its daemon first, "
            "or remove it with --force; 'wherry machine rm' also uninstalls it",
            node.name);
    if (node.status == NODE_DOWN)
        saved_labels_keep(apply, &node);
    take_out(apply, &node, 0);
    surviving_data_decide(apply);
    return 0;
}

/* --- a new member -------------------------------------------------------------------------- */

static int node_validate(const struct node *node, struct err *err)
{
    const char *name = str_or_empty(node->name);
    if (!node_name_is_valid(name))
        return err_set(
            err, ERR_INVALID,
            "invalid node name \"%.80s\": use at most 63 letters, digits, '.', '_' and '-'", name);
    if (*str_or_empty(node->address) == '\0')
        return err_set(err, ERR_INVALID, "node %s reported no address", name);
    if (node->public_key.len == 0 || node->public_key.len > PUBLIC_KEY_BYTES_MAX)
        return err_set(err, ERR_INVALID, "node %s reported no public key", name);
    if (node->cert_ca.len != 0 && node->cert_ca.len != DIGEST_BYTES)
        return err_set(err, ERR_INVALID, "node %s reported an invalid CA hash", name);
    if (node->call_port < 0 || node->call_port > 65535)
        return err_set(err, ERR_INVALID, "node %s reported an invalid API port", name);
    if (node->cpu_milli < 0 || node->cpu_milli > CPU_MILLI_MAX || node->memory_bytes < 0 ||
        node->memory_bytes > MEMORY_BYTES_MAX)
        return err_set(err, ERR_INVALID, "node %s reported an invalid capacity", name);
    if (strlen(str_or_empty(node->backup_error)) >= sizeof(((struct err *)0)->msg))
        return err_set(err, ERR_INVALID,
                       "node %s sent an invalid report: its backup error message is too long",
                       name);
    if (node->swap.zram_bytes < 0 || node->swap.zram_bytes > node->swap.bytes ||
        node->swap.bytes > MEMORY_BYTES_MAX ||
        strlen(str_or_empty(node->swap.unusable)) >= sizeof(((struct err *)0)->msg))
        return err_set(err, ERR_INVALID, "node %s reported invalid swap", name);
    if (strlen(str_or_empty(node->os_image.version)) > OS_IMAGE_VERSION_MAX ||
        strlen(str_or_empty(node->os_image.failed_update)) > OS_IMAGE_VERSION_MAX)
        return err_set(err, ERR_INVALID, "node %s reported an invalid OS image version", name);
    if (!resources_are_valid(node->resources, node->resources_n))
        return err_set(err, ERR_INVALID, "node %s reported invalid resources", name);
    if (node->inventory.devices_n > NODE_DEVICES_MAX ||
        node->inventory.cdi_errors_n > NODE_CDI_ERRORS_MAX)
        return err_set(err, ERR_INVALID, "node %s reported too many devices", name);
    return 0;
}

static bool same_key(const struct node *a, const struct node *b)
{
    return a->public_key.len == b->public_key.len &&
           memcmp(a->public_key.data, b->public_key.data, a->public_key.len) == 0;
}

static int node_is_new(struct apply *apply, const struct node *node, struct err *err)
{
    struct node *nodes;
    size_t n;
    int rv = 0;
    store_list(apply->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n && rv == 0; i++) {
        if (same_key(&nodes[i], node))
            rv = err_set_reason(err, ERR_EXISTS, REASON_NODE_EXISTS, nodes[i].name,
                                "this node is already in the cluster as %s", nodes[i].name);
        else if (str_equal(nodes[i].name, node->name))
            rv = nodes[i].status == NODE_UP
                     ? err_set_reason(err, ERR_EXISTS, REASON_NODE_EXISTS, node->name,
                                      "a node named %s already exists and is up; choose another "
                                      "name with 'wherry node run --name'",
                                      node->name)
                     : err_set_reason(
                           err, ERR_EXISTS, REASON_NODE_EXISTS, node->name,
                           "node %s already exists but is down; replace it with 'wherry node join "
                           "--replace', run 'wherry node rm %s' on a node in the cluster, or "
                           "choose another name with 'wherry node run --name'",
                           node->name, node->name);
        else if (nodes[i].status == NODE_UP && str_equal(nodes[i].address, node->address) &&
                 store_level(apply->store) < SHARED_ADDRESS_LEVEL)
            rv = err_set(err, ERR_EXISTS,
                         "node %s already has the address %s; start this node with another "
                         "--address, or run 'wherry node rm' if that node is gone",
                         nodes[i].name, node->address);
    }
    record_free_list(&node_type, nodes, n);
    return rv;
}

/* After a restore: its content is on a machine of this name. */
static void return_volumes(struct apply *apply, const struct node *node)
{
    struct volume *volumes;
    size_t n;
    rows_mentioning(apply->store, TABLE_VOLUME, MENTION_HOME, node->name, &volumes, &n);
    for (size_t i = 0; i < n; i++) {
        struct volume *v = &volumes[i];
        if (v->home_node_id != 0 || !str_equal(str_or_empty(v->home_name), node->name))
            continue;
        free(v->home_name);
        v->home_name = NULL;
        give_home(apply, v, node->id);
        apply_put(apply, TABLE_VOLUME, v);
        apply_event(apply, "volume", v->name, "assigned to node %s again", node->name);
    }
    record_free_list(&volume_type, volumes, n);
}

int node_join(struct apply *apply, const struct node *given, struct err *err)
{
    int rv = node_validate(given, err);
    if (rv == 0)
        rv = node_is_new(apply, given, err);
    if (rv < 0)
        return rv;
    if (apply->store->meta.last_node_id >= NODE_ID_MAX)
        return err_set(err, ERR_NOSPACE, "all %d node IDs have been used", NODE_ID_MAX);
    if (given->witness && apply->store->meta.last_node_id == 0)
        return err_set(err, ERR_INVALID, "a witness cannot be the first node of a cluster");
    cleanup_of(node) struct node node;
    record_copy(&node_type, given, &node);
    node.id = ++apply->store->meta.last_node_id;
    node.raft_id = node.hold_until_ms = 0;
    node.cut_off = node.paused_by_hold = false;
    node.status = NODE_UP;
    node.status_ms = node.joined_ms = apply->now_ms;
    node.created_index = 0;
    saved_labels_return(apply, &node);
    apply_put(apply, TABLE_NODE, &node);
    apply->made = node.id;
    apply_event(apply, "node", node.name, "joined at %s%s", node.address,
                node.witness ? " as a witness" : "");
    return_volumes(apply, &node);
    slot_data_return(apply, &node);
    return 0;
}

int cluster_validate(const struct cluster *cluster, struct err *err)
{
    const char *uuid = str_or_empty(cluster->uuid);
    if (strlen(uuid) != UUID_DIGITS || strspn(uuid, "0123456789abcdef") != UUID_DIGITS)
        return err_set(err, ERR_INVALID, "the cluster ID must be %d hexadecimal digits",
                       UUID_DIGITS);
    if (cluster->vxlan_id < 1 || cluster->vxlan_id > VXLAN_ID_MAX)
        return err_set(err, ERR_INVALID, "VXLAN ID %" PRId64 " is out of range: expected 1 to %d",
                       cluster->vxlan_id, VXLAN_ID_MAX);
    if (cluster->keys.generation != 0 && keys_validate(&cluster->keys, err) < 0)
        return err->code;
    return pool_validate(str_or_empty(cluster->pool), err);
}

int apply_cluster_init(struct apply *apply, const struct change_cluster_init *change,
                       struct err *err)
{
    if (store_count(apply->store, TABLE_CLUSTER) > 0)
        return err_set(err, ERR_EXISTS, "this cluster already exists");
    if (cluster_validate(&change->cluster, err) < 0)
        return err->code;
    cleanup_of(cluster) struct cluster cluster;
    record_copy(&cluster_type, &change->cluster, &cluster);
    cluster.id = 1;
    cluster.created_ms = apply->now_ms;
    cluster.created_index = 0;
    apply_put(apply, TABLE_CLUSTER, &cluster);
    apply_event(apply, "cluster", cluster.uuid, "started");
    return node_join(apply, &change->node, err);
}

/* The node that used a single-use token may ask again: it may have missed the answer. */
static bool is_used_by_another(struct apply *apply, const struct token *token,
                               const struct node *joining)
{
    cleanup_of(node) struct node user = {0};
    return token->used_by != 0 && (store_get(apply->store, TABLE_NODE, token->used_by, &user) < 0 ||
                                   !same_key(&user, joining));
}

/* Fills *@token, which the caller releases, also on failure. */
static int join_is_allowed(struct apply *apply, const struct change_node_add *change,
                           struct token *token, struct err *err)
{
    const struct bytes *hash = &change->token_hash;
    cleanup_free char *hex = mem_alloc(2 * hash->len + 1, 1);
    hex_encode(hash->data, hash->len, hex);
    if (store_find(apply->store, TABLE_TOKEN, hex, token) < 0 || token->kind != TOKEN_JOIN)
        return err_set(
            err, ERR_DENIED,
            "this cluster does not recognize the join token; run 'wherry token' to get one");
    if (token->expires_ms != 0 && token->expires_ms <= apply->now_ms)
        return err_set(err, ERR_DENIED,
                       "the join token has expired; run 'wherry token' to get a new one");
    if (is_used_by_another(apply, token, &change->node))
        return err_set(err, ERR_DENIED,
                       "the join token is single-use, and another node has used it; run 'wherry "
                       "token' to get a new one");
    if (token->witness && !change->node.witness)
        return err_set(err, ERR_DENIED,
                       "this join token is for a witness; start the daemon with --witness, or run "
                       "'wherry token' to get a token for a regular node");
    return 0;
}

/* Take out the member that @change is to replace, if there is one that is down; volumes that it had
 * are the new one's. One that is up is in the way of the new one, which says so. */
static void take_place(struct apply *apply, const struct change_node_add *change)
{
    cleanup_of(node) struct node node = {0};
    if (!change->replace ||
        store_find(apply->store, TABLE_NODE, str_or_empty(change->node.name), &node) < 0)
        return;
    if (node.status != NODE_DOWN || same_key(&node, &change->node))
        return;
    saved_labels_keep(apply, &node);
    take_out(apply, &node, apply->store->meta.last_node_id + 1);
}

int apply_node_add(struct apply *apply, const struct change_node_add *change, struct err *err)
{
    cleanup_of(token) struct token token = {0};
    int rv = join_is_allowed(apply, change, &token, err);
    int active = store_level(apply->store);
    if (rv == 0 && level_of(change->node.level) < active)
        rv = err_set(err, ERR_UNSUPPORTED,
                     "wherry %.40s on this node is too old: it supports feature level %d, but the "
                     "cluster is at %d; install the version that the other nodes run",
                     str_or_empty(change->node.version), level_of(change->node.level), active);
    if (rv < 0)
        return rv;
    take_place(apply, change);
    rv = node_join(apply, &change->node, err);
    if (rv == 0)
        note_outside_uses(apply, change->node.name, change->uses, change->uses_n);
    if (rv == 0 && token.once) {
        token.used_by = apply->made;
        apply_put(apply, TABLE_TOKEN, &token);
    }
    return rv;
}

/* --- an existing one ----------------------------------------------------------------------- */

/* What a member says of itself; the rest of @node stays. */
static void set_self(struct node *node, const struct node *given)
{
    cleanup_of(node) struct node copy;
    record_copy(&node_type, given, &copy);
#define TAKE(field)                                                                                \
    do {                                                                                           \
        __typeof__(node->field) before = node->field;                                              \
        node->field = copy.field;                                                                  \
        copy.field = before;                                                                       \
    } while (0)
    TAKE(address);
    TAKE(address6);
    TAKE(lan);
    TAKE(version);
    TAKE(os);
    TAKE(arch);
    TAKE(level);
    TAKE(cert_ca);
    TAKE(cert_until_ms);
    TAKE(backup_error);
    TAKE(call_port);
    TAKE(cpu_milli);
    TAKE(memory_bytes);
    TAKE(labels);
    TAKE(labels_n);
    TAKE(resources);
    TAKE(resources_n);
    TAKE(inventory);
    TAKE(swap);
    TAKE(os_image);
#undef TAKE
}

static void note_backup(struct apply *apply, const struct node *node, const struct node *before)
{
    const char *reason = str_or_empty(node->backup_error);
    if (str_equal(reason, str_or_empty(before->backup_error)))
        return;
    if (*reason)
        apply_event_as(apply, EVENT_ERROR, "node", node->name, "backup failed: %s", reason);
    else
        apply_event(apply, "node", node->name, "backups are no longer failing");
}

static int update_node(struct apply *apply, const struct change_node_update *change,
                       struct node *node, struct err *err)
{
    cleanup_of(node) struct node before;
    record_copy(&node_type, node, &before);
    if (change->set_self)
        set_self(node, &change->node);
    if (change->set_assigned)
        node_labels_assign(node, &change->node);
    else if (change->set_self)
        node_labels_keep_assigned(node, &before);
    if (change->set_availability) {
        node->availability = change->node.availability;
        node->paused_by_hold = false;
        /* Whoever repeats a drain to follow it must not cost the tasks their memory. */
        node->drain_is_live = node->availability == AVAILABLE_DRAIN &&
                              (node->drain_is_live || change->node.drain_is_live);
    }
    const struct label_edit edit = {.add = change->add_labels,
                                    .add_n = change->add_labels_n,
                                    .remove = change->remove_labels,
                                    .remove_n = change->remove_labels_n};
    const bool edits = edit.add_n + edit.remove_n > 0;
    int rv = edits ? node_labels_edit(node, &edit, err) : 0;
    if (rv == 0)
        rv = node_validate(node, err);
    if (rv == 0 && !record_equal(&node_type, node, &before)) {
        apply_put(apply, TABLE_NODE, node);
        if (node->availability != before.availability)
            apply_event(apply, "node", node->name, "set to %s",
                        availability_names[node->availability]);
        if (!str_equal(node->address, before.address))
            apply_event(apply, "node", node->name, "address changed to %s", node->address);
        note_backup(apply, node, &before);
        for (size_t i = 0; i < edit.add_n; i++)
            apply_event(apply, "node", node->name, "label %s=%.120s set", edit.add[i].key,
                        str_or_empty(edit.add[i].value));
        for (size_t i = 0; i < edit.remove_n; i++)
            apply_event(apply, "node", node->name, "label %s removed", edit.remove[i]);
    }
    return rv;
}

int apply_node_update(struct apply *apply, const struct change_node_update *change, struct err *err)
{
    cleanup_of(node) struct node node = {0};
    if (apply_get(apply, TABLE_NODE, change->node_id, &node, err) < 0)
        return err->code;
    return update_node(apply, change, &node, err);
}

int apply_pool_report(struct apply *apply, const struct change_pool_report *change, struct err *err)
{
    cleanup_of(node) struct node node = {0};
    if (apply_get(apply, TABLE_NODE, change->node_id, &node, err) < 0)
        return err->code;
    note_outside_uses(apply, node.name, change->uses, change->uses_n);
    return 0;
}

int apply_node_status(struct apply *apply, const struct change_node_status *change, struct err *err)
{
    cleanup_of(node) struct node node = {0};
    if (apply_get(apply, TABLE_NODE, change->node_id, &node, err) < 0)
        return err->code;
    if (node.status != change->status) {
        node.status = change->status;
        node.status_ms = apply_clock_ms(apply);
        node.planned_stop = change->planned_stop;
        apply_put(apply, TABLE_NODE, &node);
        apply_event_as(apply,
                       node.status == NODE_UP ? EVENT_INFO
                       : node.planned_stop    ? EVENT_WARNING
                                              : EVENT_ERROR,
                       "node", node.name, "is %s", node_status_names[node.status]);
        if (node.status != NODE_UP)
            apply_offsite_restores_on_node_lost(apply, &node);
    }
    if (node.unreachable != change->unreachable) {
        node.unreachable = change->unreachable;
        apply_put(apply, TABLE_NODE, &node);
        apply_event_as(apply, node.unreachable ? EVENT_WARNING : EVENT_INFO, "node", node.name,
                       "%s",
                       node.unreachable ? "is unreachable for container traffic, so tasks avoid it"
                                        : "is no longer avoided as unreachable");
    }
    return 0;
}

int apply_node_rolled_back(struct apply *apply, const struct change_node_rolled_back *change,
                           struct err *err)
{
    cleanup_of(node) struct node node = {0};
    if (apply_get(apply, TABLE_NODE, change->node_id, &node, err) < 0)
        return err->code;
    apply_event_as(
        apply, EVENT_WARNING, "node", node.name,
        "came back with an older disk, such as a snapshot: check the data of its volumes");
    return 0;
}

int apply_node_renew(struct apply *apply, const struct change_node_renew *change, struct err *err)
{
    cleanup_of(node) struct node node = {0};
    if (apply_get(apply, TABLE_NODE, change->node_id, &node, err) < 0)
        return err->code;
    struct node other = {.public_key = change->public_key};
    if (!same_key(&node, &other))
        return err_set(err, ERR_DENIED, "node %s has a different key", node.name);
    if (apply->store->meta.last_node_id >= NODE_ID_MAX)
        return err_set(err, ERR_NOSPACE, "all %d node IDs have been used", NODE_ID_MAX);
    node.raft_id = ++apply->store->meta.last_node_id;
    node.cut_off = false;
    apply->made = node.raft_id;
    apply_put(apply, TABLE_NODE, &node);
    apply_event_as(apply, EVENT_WARNING, "node", node.name,
                   "lost its Raft log and is getting a new copy from the other nodes");
    return 0;
}

int apply_node_hold(struct apply *apply, const struct change_node_hold *change, struct err *err)
{
    cleanup_of(node) struct node node = {0};
    const bool holds = change->duration_ms > 0;
    if (change->duration_ms < 0 || change->duration_ms > NODE_HOLD_MAX_MS)
        return err_set(err, ERR_INVALID, "invalid duration: a node can be held for up to 7 days");
    if (apply_get(apply, TABLE_NODE, change->node_id, &node, err) < 0)
        return err->code;
    if (change->expired_ms != 0 && change->expired_ms != node.hold_until_ms)
        return 0;
    if (holds != (node.hold_until_ms != 0))
        apply_event(apply, "node", node.name, "%s",
                    holds ? "is held for a restart, so its tasks with data wait for it"
                    : change->expired_ms ? "is no longer held: the time for its restart has run out"
                                         : "is no longer held for a restart");
    node.hold_until_ms = holds ? apply_clock_ms(apply) + change->duration_ms : 0;
    if (holds && change->pause && node.availability == AVAILABLE_ACTIVE) {
        node.availability = AVAILABLE_PAUSE;
        node.paused_by_hold = true;
    } else if (!(holds && change->pause) && node.paused_by_hold) {
        node.availability = AVAILABLE_ACTIVE;
        node.paused_by_hold = false;
    }
    apply_put(apply, TABLE_NODE, &node);
    return 0;
}
