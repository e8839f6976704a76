/* SPDX-License-Identifier: Apache-2.0 */
#include "scheduler/rollout/update.h"

#include "scheduler/placement/companion.h"
#include "scheduler/rollout/depends.h"
#include "scheduler/rollout/replace_task.h"
#include "scheduler/rollout/supervise.h"

#include "base/base.h"
#include "base/reason.h"
#include "scheduler/rollout/stateful_order.h"
#include "store/task/task_serving.h"
#include "store/task/task_standing.h"

/* How far it is. */
struct progress {
    struct rollout_tally tally;
    int64_t starting;   /* tasks on their first way up */
    int64_t stalled;    /* successors of a rollout that is held back, which may never take over */
    struct slot **todo; /* slots with a task to replace */
    size_t todo_n;
    int64_t steady_ms; /* when the first new task that serves counts as steady; 0: none serves */
    const struct task
        *opening; /* of the tasks that stay and have closed ports, the one with the fewest open */
};

static bool is_outdated(const struct slots *slots, const struct slot *slot)
{
    return task_standing_is_outdated(slots_service(slots), slot->task);
}

static bool is_leaving(const struct slots *slots, const struct slot *slot)
{
    return slots_is_leaving(slots, slot->task, slot->node);
}

static bool is_routine_wait(int reason)
{
    return reason == REASON_READY || reason == REASON_WAITING_FOR_LEASE ||
           reason == REASON_WAITING_FOR_DEPENDENCY || reason == REASON_WAITING_FOR_DATA;
}

/* True when @task was placed and has neither come up nor gone wrong yet. */
static bool is_starting(const struct task *task)
{
    if (task->run > 1)
        return false;
    switch (task->state) {
    case TASK_NEW:
    case TASK_FETCHING:
    case TASK_CREATING:
    case TASK_STARTING:
        return true;
    case TASK_RUNNING:
        return task->health == HEALTH_STARTING;
    case TASK_WAITING:
        return task->run == 0 && task->attempts == 0 && is_routine_wait(reason_parse(task->reason));
    case TASK_COMPLETE:
    case TASK_FAILED:
    case TASK_ENDED:
        return false;
    }
    return false;
}

static void note_serving(struct progress *progress, const struct task *task)
{
    int64_t steady_ms = task_steady_ms(task);
    if (task_is_healthy(task) && (progress->steady_ms == 0 || steady_ms < progress->steady_ms))
        progress->steady_ms = steady_ms;
}

static void note_opening(struct progress *progress, const struct task *task)
{
    const struct task *worst = progress->opening;
    if (worst && worst->ports.awaited)
        return;
    if (task->ports.awaited ||
        (task->ports.closed > 0 && (!worst || task->ports.open <= worst->ports.open)))
        progress->opening = task;
}

static void survey_held(struct slots *slots, struct progress *progress, struct slot *slot)
{
    int64_t now_ms = slots->planner->view->now_ms;
    bool outdated = is_outdated(slots, slot);
    bool leaving = is_leaving(slots, slot);
    progress->tally.outdated |= outdated;
    progress->tally.migrating |=
        outdated &&
        (replace_must_finish(slots->planner, slots_service(slots), slot->task, REPLACE_UPDATE) ||
         replace_awaited_migration(slots, slot));
    /* The rollout of its host has the deadline. */
    progress->tally.migrating |=
        outdated &&
        companion_goes_with_host(&slots->planner->lookup, slots_service(slots), slot->task);
    if (slot->successor || slot->held) {
        const struct task *next = slot->successor ? slot->successor : slot->held;
        progress->tally.moving++;
        progress->stalled += slots->held_back && !leaving;
        if (!task_standing_is_outdated(slots_service(slots), next))
            supervise_count(&progress->tally, next, now_ms);
        return;
    }
    if (!outdated) {
        supervise_count(&progress->tally, slot->task, now_ms);
        note_serving(progress, slot->task);
    }
    if (!leaving && (!outdated || slots->held_back)) {
        progress->starting += is_starting(slot->task);
        note_opening(progress, slot->task);
    }
    if (!outdated && !leaving)
        return;
    if (!progress->todo)
        progress->todo = mem_alloc(slots->n, sizeof(struct slot *));
    progress->todo[progress->todo_n++] = slot;
}

static void survey(struct slots *slots, struct progress *progress)
{
    for (size_t i = 0; i < slots->n; i++) {
        struct slot *slot = &slots->list[i];
        progress->tally.slots += slot->wanted;
        if (slot->state == SLOT_ENDING || slot->state == SLOT_PLACED)
            progress->tally.moving++;
        if (slot->state == SLOT_HELD)
            survey_held(slots, progress, slot);
    }
}

/* What does not serve goes first: nobody misses it. Then by slot. */
static int compare_urgency(const void *a, const void *b)
{
    const struct slot *x = *(const struct slot *const *)a;
    const struct slot *y = *(const struct slot *const *)b;
    bool x_serves = task_serving_is_possible(x->task);
    bool y_serves = task_serving_is_possible(y->task);
    if (x_serves != y_serves)
        return x_serves - y_serves;
    return (x->id > y->id) - (x->id < y->id);
}

/* The same for a stateful service, whose slots go from the highest down. */
static int compare_urgency_down(const void *a, const void *b)
{
    const struct slot *x = *(const struct slot *const *)a;
    const struct slot *y = *(const struct slot *const *)b;
    bool alike = task_is_healthy(x->task) == task_is_healthy(y->task);
    return alike ? (y->id > x->id) - (y->id < x->id)
                 : task_is_healthy(x->task) - task_is_healthy(y->task);
}

/* --- steps ----------------------------------------------------------------------------------- */

/* A program that exits at once runs for a moment, which is enough for the next step. So the last
 * old task that serves stays until a new one is steady. Earlier steps lose no time. */
static bool keeps_last_task(struct slots *slots, const struct progress *progress)
{
    int64_t parallelism = rollout_policy(slots_service(slots))->parallelism;
    if ((int64_t)progress->todo_n > (parallelism > 0 ? parallelism : 1) ||
        !task_is_healthy(progress->todo[progress->todo_n - 1]->task) ||
        slots->planner->view->now_ms >= progress->steady_ms)
        return false;
    planner_wake(slots->planner, progress->steady_ms);
    return true;
}

/* True when the rollout may take its next step now. */
static bool may_roll(struct slots *slots, const struct progress *progress)
{
    struct planner *planner = slots->planner;
    const struct rollout_tally *tally = &progress->tally;
    const struct update_policy *policy = rollout_policy(slots_service(slots));
    /* Had more failed than the policy puts up with, supervise() had said no. */
    if (!tally->outdated || tally->moving > 0 ||
        (tally->unsettled > tally->failed &&
         !stateful_order_skips_queue(slots, progress->todo[0]->task)))
        return false;
    char waits_for[WAITS_FOR_BYTES];
    if (!depends_let_update(&planner->lookup, slots->service, waits_for)) {
        slots_note_wait(slots, progress->todo[0], waits_for);
        return false;
    }
    if (slots->held_back)
        return false;
    int64_t at_ms = INT64_MAX;
    if (!tally->started || policy->delay_ms <= 0)
        return !keeps_last_task(slots, progress);
    if (__builtin_add_overflow(tally->newest_ms, policy->delay_ms, &at_ms))
        at_ms = INT64_MAX;
    if (planner->view->now_ms >= at_ms)
        return !keeps_last_task(slots, progress);
    planner_wake(planner, at_ms);
    return false;
}

/* True when the task of @slot listens, and one that was replaced before it does not yet. A drain
 * goes on once that is reported as a problem; a rollout waits until its deadline. */
static bool waits_for_ports(struct slots *slots, const struct progress *progress,
                            const struct slot *slot)
{
    const struct task *opening = progress->opening;
    char waits_for[WAITS_FOR_BYTES];
    if (!opening || !task_is_healthy(slot->task) || task_listens_like(opening, slot->task))
        return false;
    if (opening->problem.port == 0)
        return true;
    if (is_leaving(slots, slot))
        return false;
    snprintf(waits_for, sizeof(waits_for), "%.32s.%" PRId64 " to listen on port %" PRId64,
             str_or_empty(opening->service), opening->slot, opening->problem.port);
    slots_note_wait(slots, slot, waits_for);
    return true;
}

static void replace(struct slots *slots, const struct progress *progress, bool goes_on)
{
    int64_t parallelism = rollout_policy(slots_service(slots))->parallelism;
    int64_t limit = parallelism > 0 ? parallelism : 1;
    bool may = goes_on && may_roll(slots, progress);
    int64_t left = limit - (progress->tally.moving - progress->stalled);
    int64_t left_leaving = left - progress->starting;
    for (size_t i = 0; i < progress->todo_n && left > 0; i++) {
        struct slot *slot = progress->todo[i];
        if (!may && !is_leaving(slots, slot))
            continue;
        if (stateful_order_holds_stop(slots, slot) || waits_for_ports(slots, progress, slot))
            break;
        if (is_leaving(slots, slot)) {
            /* Others may never become ready, and one that is not ready itself is not missed. */
            bool is_idle =
                slots_service(slots)->spec.health.readiness && !task_is_healthy(slot->task);
            if ((left_leaving <= 0 && !is_idle) || !replace_task(slots, slot, REPLACE_MOVE))
                continue;
        } else if (!replace_task(slots, slot, REPLACE_UPDATE)) {
            continue;
        }
        left--;
        left_leaving--;
    }
}

void update_step(struct slots *slots)
{
    struct progress progress = {.tally.patient = slots_service(slots)->spec.lifecycle.patient};
    survey(slots, &progress);
    const struct plan *plan = slots->planner->plan;
    size_t steps_n = plan->steps_n;
    bool goes_on = supervise(slots, &progress.tally);
    if (plan->steps_n >
        steps_n) { /* the service's row changes: what is planned from it is refused */
        free(progress.todo);
        return;
    }
    replace_hand_over(slots);
    if (progress.todo_n > 0) {
        qsort(progress.todo, progress.todo_n, sizeof(*progress.todo),
              slots_service(slots)->spec.stateful.on ? compare_urgency_down : compare_urgency);
        if (rollout_is_paused(slots_service(slots)) && progress.tally.outdated)
            slots_note_wait(slots, progress.todo[0], "its paused rollout to resume");
        replace(slots, &progress, goes_on);
    }
    free(progress.todo);
}
