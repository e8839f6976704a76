/* SPDX-License-Identifier: Apache-2.0 */
#include "scheduler/rollout/stateful_order.h"

#include "scheduler/rollout/supervise.h"

#include "base/base.h"

static const struct stateful *stateful_of(const struct slots *slots)
{
    return &slots_service(slots)->spec.stateful;
}

static bool starts_in_order(const struct slots *slots)
{
    return stateful_of(slots)->on && stateful_of(slots)->start == START_ORDERED;
}

static bool serves(const struct slot *slot)
{
    return slot->state == SLOT_HELD && task_is_healthy(slot->task);
}

/* One that was stopped by hand or has completed will not come, so it is not waited for. */
static bool is_awaited(const struct slot *slot)
{
    const bool rests = slot->task && (slot->task->stopped || slot->task->state == TASK_COMPLETE);
    return slot->wanted && !serves(slot) && !rests;
}

static void note_wait(struct slots *slots, const struct slot *slot, const struct slot *awaited)
{
    const struct service *service = slots_service(slots);
    struct unplaced *unplaced = planner_unplaced(slots->planner, service, slot->id);
    snprintf(unplaced->waits_for, sizeof(unplaced->waits_for),
             "%.24s.%.32s.%" PRId64 " to be healthy", str_or_empty(service->stack),
             str_or_empty(service->name), awaited->id);
}

bool stateful_order_holds_start(struct slots *slots, const struct slot *slot, size_t *cursor)
{
    if (!starts_in_order(slots) || slot->state != SLOT_MISSING)
        return false;
    while (&slots->list[*cursor] < slot && !is_awaited(&slots->list[*cursor]))
        ++*cursor;
    if (&slots->list[*cursor] == slot)
        return false;
    note_wait(slots, slot, &slots->list[*cursor]);
    return true;
}

bool stateful_order_holds_surplus(const struct slots *slots, const struct task *task)
{
    const struct planner *planner = slots->planner;
    if (!starts_in_order(slots) || slots_service(slots)->stopped || task->desired != DESIRED_RUN)
        return false;
    for (size_t i = slots->service->n; i-- > 0;) {
        const struct task *other = slots->service->tasks[i];
        size_t place;
        if (other->slot > task->slot && !task_is_terminal(other->state) &&
            lookup_node(&planner->lookup, other->node_id, &place) &&
            planner->view->nodes[place].status == NODE_UP)
            return true;
    }
    return false;
}

bool stateful_order_holds_stop(struct slots *slots, const struct slot *slot)
{
    int64_t allowed = rollout_policy(slots_service(slots))->parallelism;
    if (!stateful_of(slots)->on || !serves(slot))
        return false;
    for (size_t i = 0; i < slots->n; i++) {
        if (is_awaited(&slots->list[i]) && --allowed <= 0) {
            note_wait(slots, slot, &slots->list[i]);
            return true;
        }
    }
    return false;
}

bool stateful_order_skips_queue(const struct slots *slots, const struct task *task)
{
    return stateful_of(slots)->on &&
           (task->state != TASK_RUNNING || task->health == HEALTH_STARTING);
}

bool stateful_order_may_still_run(const struct slots *slots, const struct task *task,
                                  const struct node *node)
{
    return stateful_waits_for_data(&slots_service(slots)->spec) && node->status != NODE_UP &&
           node->availability != AVAILABLE_DRAIN && !task_is_terminal(task->state);
}

void stateful_order_note_node(struct slots *slots, const struct task *task, const struct node *node)
{
    struct unplaced *unplaced = planner_unplaced(slots->planner, slots_service(slots), task->slot);
    snprintf(unplaced->waits_for, sizeof(unplaced->waits_for),
             "node %.40s to come back, or to be drained or removed", str_or_empty(node->name));
}
