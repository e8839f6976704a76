/* SPDX-License-Identifier: Apache-2.0 */
/* Verbs about members. */
#include "base/base.h"
#include "base/reason.h"
#include "cluster/raft/consensus.h"
#include "node/api/api.h"
#include "node/api/deploy/storage_survey.h"
#include "node/cluster/member/clocks.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/heartbeat.h"
#include "node/cluster/member/propose.h"
#include "node/cluster/member/space.h"
#include "node/common/daemon.h"
#include "node/common/waiters.h"
#include "node/plan/impact.h"
#include "node/plan/layer_plan.h"
#include "scheduler/placement/sleep_share.h"
#include "store/node/node_limit.h"

static const char *role_of(struct daemon *d, int64_t id, bool *ret_votes)
{
    struct consensus_member members[CLUSTER_NODES_MAX];
    size_t n = consensus_members(d->consensus, members, CLUSTER_NODES_MAX);
    for (size_t i = 0; i < n && i < CLUSTER_NODES_MAX; i++) {
        if (members[i].id != id)
            continue;
        switch (members[i].role) {
        case ROLE_VOTER:
            *ret_votes = true;
            return "voter";
        case ROLE_STANDBY:
            return "standby";
        case ROLE_SPARE:
            return "joining";
        }
    }
    return "joining";
}

static void count_tasks(struct daemon *d, const struct node *node, struct node_info *info)
{
    cleanup_of(cluster) struct cluster cluster = {0};
    struct task *tasks;
    size_t n;
    store_get(d->store, TABLE_CLUSTER, 1, &cluster);
    store_list(d->store, TABLE_TASK, BY_NODE_ID, info->id, &tasks, &n);
    for (size_t i = 0; i < n; i++) {
        struct spec spec;
        info->tasks += tasks[i].state == TASK_RUNNING;
        if (task_is_terminal(tasks[i].state) || store_task_spec(d->store, &tasks[i], &spec) < 0)
            continue;
        struct sleep_share share = sleep_share(&spec, node, cluster.sleep_reservation);
        info->cpu_reserved_milli += share.cpu_milli;
        info->memory_reserved_bytes += share.memory_bytes;
        info->swap_reserved_bytes += share.swap_bytes;
        for (size_t k = 0; k < spec.resources_n; k++)
            for (size_t j = 0; j < info->resources_n; j++)
                if (str_equal(info->resources[j].name, spec.resources[k].name))
                    info->resources[j].reserved += spec.resources[k].count;
        record_release(&spec_type, &spec);
    }
    record_free_list(&task_type, tasks, n);
}

void api_node_describe(struct daemon *d, struct node *node, struct node_info *info)
{
    bool votes = false;
    const char *role = role_of(d, node->id, &votes);
    if (node->witness && !str_equal(role, "joining"))
        role = "witness";
    if (node->cut_off)
        role = "cut off";
    *info = (struct node_info){
        .id = node->id,
        .name = str_copy(node->name),
        .address = str_copy(node->address),
        .address6 = str_copy(node->address6),
        .status = str_copy(node_status_names[node->status]),
        .availability = str_copy(availability_names[node->availability]),
        .role = str_copy(role),
        .votes = votes,
        .leader = consensus_leader(d->consensus) == node->id,
        .labels = node->labels,
        .labels_n = node->labels_n,
        .cpu_milli = node->cpu_milli,
        .memory_bytes = node->memory_bytes,
        .version = str_copy(node->version),
        .os = str_copy(node->os),
        .arch = str_copy(node->arch),
        .joined_ms = node->joined_ms,
        .status_ms = node->status_ms,
        .clock_offset_ms = clocks_offset_ms(d->member->clocks, node->id),
        .disk_full = node->id == d->id ? space_is_short(d)
                                       : heartbeat_is_short(d->member->heartbeat, node->id),
        .disk_free_bytes = node->id == d->id ? space_free_bytes(d)
                                             : heartbeat_free_bytes(d->member->heartbeat, node->id),
    };
    node->labels = NULL;
    node->labels_n = 0;
    info->assigned_labels = steal(&node->assigned);
    info->assigned_labels_n = node->assigned_n;
    node->assigned_n = 0;
    info->devices = node->inventory.devices;
    info->devices_n = node->inventory.devices_n;
    info->cdi_errors = node->inventory.cdi_errors;
    info->cdi_errors_n = node->inventory.cdi_errors_n;
    node->inventory = (struct device_inventory){0};
    info->resources = mem_alloc(node->resources_n, sizeof(*info->resources));
    for (size_t i = 0; i < node->resources_n; i++)
        info->resources[info->resources_n++] = (struct resource_info){
            .name = str_copy(node->resources[i].name), .count = node->resources[i].count};
    record_copy(&node_swap_type, &node->swap, &info->swap);
    record_copy(&node_os_image_type, &node->os_image, &info->os_image);
    count_tasks(d, node, info);
}

void api_node_list(struct api_call *c, const void *request)
{
    struct daemon *d = c->daemon;
    struct node_list_reply reply = {0};
    struct node *nodes;
    (void)request;
    store_list(d->store, TABLE_NODE, BY_NONE, 0, &nodes, &reply.nodes_n);
    reply.nodes = mem_alloc(reply.nodes_n, sizeof(*reply.nodes));
    for (size_t i = 0; i < reply.nodes_n; i++)
        api_node_describe(d, &nodes[i], &reply.nodes[i]);
    record_free_list(&node_type, nodes, reply.nodes_n);
    api_reply(c, &reply);
    record_release(&node_list_reply_type, &reply);
}

static int find_node(struct daemon *d, const char *name, struct node *ret)
{
    if (store_find(d->store, TABLE_NODE, name, ret) == 0)
        return 0;
    char *end;
    if (name[0] == 'n' && name[1]) {
        long long id = strtoll(name + 1, &end, 10);
        if (!*end)
            return store_get(d->store, TABLE_NODE, id, ret);
    }
    return ERR_NOTFOUND;
}

bool api_get_node(struct api_call *c, const char *name, struct node *ret)
{
    if (find_node(c->daemon, str_or_empty(name), ret) == 0)
        return true;
    api_fail_reason(c, ERR_NOTFOUND, REASON_NO_SUCH_NODE, str_or_empty(name),
                    "no such node: %.80s (see 'wherry node ls')", str_or_empty(name));
    return false;
}

void api_node_inspect(struct api_call *c, const void *request)
{
    const struct name_request *r = request;
    struct node node;
    struct node_info info;
    if (!api_get_node(c, r->name, &node))
        return;
    api_node_describe(c->daemon, &node, &info);
    api_reply(c, &info);
    record_release(&node_info_type, &info);
    record_release(&node_type, &node);
}

/* --- changes -----------------------------------------------------------------------------------
 */

/* A call of node.remove. */
struct removal {
    struct api_call *call;
    bool had_keys;
    struct change_result result; /* while this node waits to learn of its own removal */
};

static void on_removed(void *arg, const struct change_result *result)
{
    static char rotate[] =
        "The node had the cluster key and the CA key. Unless its disk is secure or wiped, run "
        "'wherry cluster key rotate' and 'wherry cluster ca rotate'.\n";
    cleanup_free struct removal *removal = arg;
    if (result->err.code != 0)
        api_fail(removal->call, &result->err);
    else
        api_reply(removal->call, &(struct node_change_reply){
                                     .done = true, .warning = removal->had_keys ? rotate : NULL});
}

/* The leader cuts this node off before the answer to its own removal is out. */
static bool poll_own_removal(void *arg, bool last)
{
    struct removal *removal = arg;
    if (removal->call->daemon->removed)
        removal->result.err.code = 0;
    else if (removal->result.err.code == ERR_UNKNOWN && !last)
        return false;
    on_removed(removal, &removal->result);
    return true;
}

static void on_own_removal(void *arg, const struct change_result *result)
{
    enum {
        LEARN_MS =
            10000 /* a member that is cut off asks whether it still is one (detect_own_removal.h) */
    };
    struct removal *removal = arg;
    removal->result.err = result->err;
    waiters_add(removal->call->daemon->waiters, LEARN_MS, poll_own_removal, removal);
}

/* A call of node.set. */
struct node_setting {
    struct api_call *call;
    struct change_node_update change;
    bool yes;
    bool interactive;
    struct plan_facts facts;
    struct buf warning;
};

static void node_setting_free(struct node_setting *s)
{
    change_node_update_cleanup(&s->change);
    plan_facts_release(&s->facts);
    buf_release(&s->warning);
    free(s);
}

static void on_node_set(void *arg, const struct change_result *result)
{
    struct node_setting *s = arg;
    if (result->err.code != 0)
        api_fail(s->call, &result->err);
    else
        api_reply(s->call, &(struct node_change_reply){.done = true, .warning = s->warning.data});
    node_setting_free(s);
}

static void warn_of_layers(struct node_setting *s)
{
    cleanup_of(plan_reply) struct plan_reply plan = {0};
    layer_plan_drain(s->call->daemon->store, s->change.node_id, s->change.node.drain_is_live,
                     &s->facts, &plan);
    for (size_t i = 0; i < plan.items_n; i++)
        buf_printf(&s->warning, "%s %s.\n", plan.items[i].object, plan.items[i].detail);
}

static void set_or_warn(void *arg)
{
    struct node_setting *s = arg;
    struct api_call *c = s->call;
    /* Files outside volumes are kept, so they alone do not stop a program. */
    const bool asks = !s->yes && (s->interactive || s->warning.len > 0);
    if (!c->daemon->stopping && s->change.node.availability == AVAILABLE_DRAIN)
        warn_of_layers(s);
    if (c->daemon->stopping || c->over) {
        api_fail_with(c, ERR_UNAVAILABLE, "the request was canceled");
    } else if (asks && s->warning.len > 0) {
        api_reply(c, &(struct node_change_reply){.warning = s->warning.data});
    } else if (api_may_change(c, CHANGE_NODE_UPDATE, &s->change)) {
        propose_request(c->daemon->member->propose, &c->caller, CHANGE_NODE_UPDATE, &s->change,
                        c->has_request_id ? c->request_id : NULL, c->begin, PROPOSE_TIMEOUT_MS,
                        on_node_set, s);
        return;
    }
    node_setting_free(s);
}

void api_node_set(struct api_call *c, const void *request)
{
    const struct node_set_request *r = request;
    struct node node;
    struct change_node_update change = {.set_availability = true,
                                        .set_assigned = r->set_labels,
                                        .node = {.assigned = r->labels, .assigned_n = r->labels_n}};
    int value = 0;
    while (availability_names[value] && !str_equal(availability_names[value], r->availability))
        value++;
    if (!availability_names[value]) {
        api_fail_with(c, ERR_INVALID,
                      "invalid availability '%.40s': expected active, pause or drain",
                      str_or_empty(r->availability));
        return;
    }
    if (!api_get_node(c, r->name, &node))
        return;
    change.node_id = node.id;
    change.node.availability = (enum availability)value;
    change.node.drain_is_live = r->live;
    struct node_setting *s = mem_alloc(1, sizeof(*s));
    *s = (struct node_setting){.call = c, .yes = r->yes, .interactive = r->interactive};
    record_copy(&change_node_update_type, &change, &s->change);
    if (!r->yes && change.node.availability == AVAILABLE_DRAIN)
        impact_of_drain(c->daemon, &node, r->live, &s->warning);
    if (!r->yes && r->live)
        impact_of_live_drain(c->daemon, &node, &s->warning);
    record_release(&node_type, &node);
    if (change.node.availability == AVAILABLE_DRAIN)
        storage_survey_layers(c->daemon, change.node_id, &s->facts, set_or_warn, s);
    else
        set_or_warn(s);
}

void api_node_hold(struct api_call *c, const void *request)
{
    const struct node_hold_request *r = request;
    cleanup_of(node) struct node node = {0};
    if (api_get_node(c, r->name, &node))
        api_propose(c, CHANGE_NODE_HOLD,
                    &(struct change_node_hold){
                        .node_id = node.id, .duration_ms = r->duration_ms, .pause = r->pause});
}

void api_node_remove(struct api_call *c, const void *request)
{
    const struct node_remove_request *r = request;
    struct node node;
    cleanup_buf struct buf warning = BUF_INIT;
    if (!api_get_node(c, r->name, &node))
        return;
    struct change_node_remove change = {.node_id = node.id, .force = r->force};
    const struct removal removal = {.call = c, .had_keys = !node.witness};
    if (r->dry_run || (!r->yes && (r->force || node.status == NODE_DOWN)))
        impact_of_loss(c->daemon, &node, &warning);
    record_release(&node_type, &node);
    if (r->dry_run || warning.len > 0)
        api_reply(c, &(struct node_change_reply){.warning = warning.data});
    else if (api_may_change(c, CHANGE_NODE_REMOVE, &change))
        propose_request(c->daemon->member->propose, &c->caller, CHANGE_NODE_REMOVE, &change,
                        c->has_request_id ? c->request_id : NULL, c->begin, PROPOSE_TIMEOUT_MS,
                        change.node_id == c->daemon->id ? on_own_removal : on_removed,
                        mem_copy(&removal, sizeof(removal)));
}
