/* SPDX-License-Identifier: Apache-2.0 */
#include "node/plan/survival_plan.h"

#include "base/base.h"
#include "node/cluster/leader/leader.h"
#include "node/plan/foresee.h"
#include "node/plan/layer_plan.h"
#include "node/plan/risks.h"
#include "scheduler/storage/volume_groups.h"
#include "store/replication/replication.h"

enum {
    WORK_MAX = 400000, /* tasks looked at, over all losses: about a second */
};

static bool is_of(const struct service *service, const char *stack)
{
    return str_equal(service->stack, stack) && !service->removed;
}

/* --- the copies that the deploy makes --------------------------------------------------------- */

static void imagine(struct store *store, int64_t volume_id, enum copy_operation operation)
{
    cleanup_of(volume) struct volume volume = {0};
    struct err ignored;
    store_get(store, TABLE_VOLUME, volume_id, &volume);
    const struct replication *r = &volume.replication;
    bool by_second = operation == COPY_OP_SYNCED;
    const struct change_copy change = {
        .volume_id = volume_id,
        .operation = operation,
        .node_id = by_second ? r->second_node_id : volume.home_node_id,
        .copy_id = by_second ? r->second.id : r->primary.id,
        .generation = operation == COPY_OP_COPIED ? r->phase_generation : r->generation};
    foresee_apply(store, store_time_ms(store), CHANGE_COPY, &change, &ignored);
}

/* Copies that were begun earlier count as they are: they may be stuck. */
static void complete_new_copies(const struct plan_states *states)
{
    static const enum copy_operation steps[] = {COPY_OP_SYNCED, COPY_OP_CAUGHT_UP,
                                                COPY_OP_BEGIN_FILL, COPY_OP_COPIED};
    struct volume *volumes;
    size_t n;
    store_list(states->after, TABLE_VOLUME, BY_NONE, 0, &volumes, &n);
    for (size_t i = 0; i < n; i++) {
        cleanup_of(volume) struct volume old = {0};
        store_get(states->before, TABLE_VOLUME, volumes[i].id, &old);
        bool is_new = !volume_is_replicated(&old) ||
                      (old.replication.phase == REPLICATION_CREATING && old.home_node_id == 0);
        if (!is_new || volumes[i].replication.second_node_id == 0)
            continue;
        for (size_t k = 0; k < ARRAY_SIZE(steps); k++)
            imagine(states->after, volumes[i].id, steps[k]);
    }
    record_free_list(&volume_type, volumes, n);
}

/* --- losses ----------------------------------------------------------------------------------- */

/* The tasks of @service on @node_id, or with 0 on all nodes that are up. */
static int64_t count_tasks(const struct lookup *lookup, const struct service_tasks *service,
                           int64_t node_id)
{
    int64_t n = 0;
    size_t place;
    for (size_t i = 0; i < service->n; i++) {
        const struct task *task = service->tasks[i];
        n += risks_task_counts(task) && (node_id == 0 || task->node_id == node_id) &&
             lookup_node(lookup, task->node_id, &place) &&
             lookup->view->nodes[place].status == NODE_UP;
    }
    return n;
}

/* Append why the second copy of a volume that service number @at mounts does not take over. */
static bool explain_failover(const struct lookup *lookup, size_t at, struct buf *out)
{
    const struct view *view = lookup->view;
    struct volume_groups groups;
    size_t place;
    volume_groups_init(&groups, lookup);
    for (size_t i = 0; i < view->volumes_n && out->len == 0; i++) {
        if (groups.of_volume[i] != groups.of_service[at] ||
            !lookup_node(lookup, view->volumes[i].replication.second_node_id, &place))
            continue;
        enum refusal refusal = volume_groups_refusal(&groups, groups.of_volume[i], place);
        if (refusal != NOT_REFUSED)
            buf_printf(out, "%s, which has the second copy, %s", view->nodes[place].name,
                       refusal_text_of_one(refusal));
    }
    volume_groups_release(&groups);
    return out->len > 0;
}

static char *explain(const struct lookup *lookup, size_t at, const struct plan *plan)
{
    const struct service *service = &lookup->view->services[at];
    struct buf why = BUF_INIT;
    if (service->spec.failover_ms < 0)
        return str_copy("its failover setting makes it wait for its node");
    if (stateful_waits_for_data(&service->spec))
        return str_copy("its replicas are stateful and wait for their nodes");
    explain_failover(lookup, at, &why);
    for (size_t i = 0; i < plan->unplaced_n && why.len == 0; i++)
        if (plan->unplaced[i].service_id == service->id)
            unplaced_explain(&plan->unplaced[i], &why);
    return why.len > 0 ? buf_take(&why) : str_copy("no other node takes it");
}

/* Compare the services in @whole with what is left in @store after the loss of @node. */
static void judge_loss(const struct lookup *whole, struct store *store, const struct node *node,
                       const char *stack, struct risks *risks)
{
    struct view view;
    struct lookup lookup;
    struct plan plan = {0};
    view_read(store, store_time_ms(store), &view);
    lookup_init(&lookup, &view);
    scheduler_plan(&view, &plan);
    for (size_t i = 0; i < view.services_n; i++) {
        const struct service *service = &view.services[i];
        const struct service_tasks *old = lookup_service(whole, service, service->name);
        if (!old || !is_of(service, stack) || mode_is_job(service->spec.mode))
            continue;
        int64_t had = count_tasks(whole, old, 0);
        int64_t has = count_tasks(&lookup, &lookup.services[i], 0);
        if (has >= had || (has > 0 && mode_is_global(service->spec.mode)))
            continue;
        cleanup_free char *why = explain(&lookup, i, &plan);
        cleanup_free char *lead = str_printf("without %s, nothing runs", node->name);
        if (has == 0)
            phrases_add(&risks->causes, lead, "%s.%s (%s)", service->stack, service->name, why);
        else
            phrases_add(&risks->limits, "with fewer replicas of", "%s.%s", service->stack,
                        service->name);
    }
    plan_release(&plan);
    lookup_release(&lookup);
    view_release(&view);
}

static bool runs_stack(const struct lookup *lookup, const char *stack, int64_t node_id)
{
    for (size_t i = 0; i < lookup->view->services_n; i++)
        if (is_of(&lookup->view->services[i], stack) &&
            count_tasks(lookup, &lookup->services[i], node_id) > 0)
            return true;
    return false;
}

static void lose_each_node(struct store *store, const struct lookup *lookup, const char *stack,
                           struct risks *risks)
{
    size_t work = 0;
    for (size_t i = 0; i < lookup->view->nodes_n && risks->causes.list_n == 0; i++) {
        const struct node *node = &lookup->view->nodes[i];
        if (!runs_stack(lookup, stack, node->id))
            continue;
        struct store *copy = store_copy(store);
        bool rests = foresee_loss(copy, node->id, &work, WORK_MAX);
        if (rests)
            judge_loss(lookup, copy, node, stack, risks);
        store_free(copy);
        if (!rests) {
            phrases_add(&risks->unknowns, "the cluster is", "too large to try that");
            return;
        }
    }
}

/* A service that waits even with all nodes cannot be tried. */
static void find_waiting(const struct lookup *lookup, const char *stack, struct risks *risks)
{
    struct plan plan = {0};
    scheduler_plan(lookup->view, &plan);
    for (size_t i = 0; i < lookup->view->services_n; i++) {
        const struct service *service = &lookup->view->services[i];
        for (size_t k = 0; k < plan.unplaced_n && is_of(service, stack); k++)
            if (plan.unplaced[k].service_id == service->id &&
                count_tasks(lookup, &lookup->services[i], 0) == 0)
                phrases_add(&risks->unknowns, "no node runs", "%s.%s", stack, service->name);
    }
    plan_release(&plan);
}

/* --- the verdict ------------------------------------------------------------------------------ */

static void say(struct plan_reply *reply, const char *action, const char *stack, char *start,
                const struct phrases *phrases)
{
    struct buf text = BUF_INIT;
    buf_puts(&text, start);
    free(start);
    phrases_put(phrases, &text);
    buf_puts(&text, ".");
    LIST_ADD(reply->items) = (struct plan_item){.action = str_copy(action),
                                                .object = str_copy(stack),
                                                .node = str_copy(""),
                                                .detail = buf_take(&text)};
}

static void conclude(const struct risks *risks, const char *stack, struct plan_reply *reply)
{
    if (risks->causes.list_n > 0)
        say(reply, PLAN_AT_RISK, stack,
            str_printf("Stack %s does not survive the loss of a node: ", stack), &risks->causes);
    else if (risks->unknowns.list_n > 0)
        say(reply, PLAN_UNCHECKED, stack,
            str_printf("Whether stack %s survives the loss of a node is not known yet: ", stack),
            &risks->unknowns);
    else
        say(reply, PLAN_SURVIVES, stack,
            str_printf("Stack %s survives the loss of any one node%s", stack,
                       risks->limits.list_n > 0 ? ", " : ""),
            &risks->limits);
    if (risks->advice.list_n > 0)
        say(reply, PLAN_ADVICE, stack, str_copy("To change that: "), &risks->advice);
}

void survival_plan(const struct plan_states *states, bool rests, const char *stack,
                   const struct plan_facts *facts, struct plan_reply *reply)
{
    struct risks risks = {0};
    struct view view;
    struct lookup lookup;
    if (rests) {
        complete_new_copies(states);
        view_read(states->after, store_time_ms(states->after), &view);
        view.disks = facts->disks;
        view.disks_n = facts->disks_n;
        lookup_init(&lookup, &view);
        risks_find(states->after, &lookup, stack, facts, &risks);
        layer_plan_risks(states, stack, facts, &risks);
        find_waiting(&lookup, stack, &risks);
        lose_each_node(states->after, &lookup, stack, &risks);
        lookup_release(&lookup);
        view_release(&view);
    } else {
        phrases_add(&risks.unknowns, "the deploy has", "too many steps to preview");
    }
    conclude(&risks, stack, reply);
    risks_release(&risks);
}
