/* SPDX-License-Identifier: Apache-2.0 */
#include "scheduler/rollout/hook_order.h"

#include "base/base.h"
#include "scheduler/placement/filter.h"
#include "scheduler/rollout/depends.h"
#include "scheduler/rollout/supervise.h"
#include "store/spec/lifecycle.h"
#include "store/task/task_serving.h"
#include "store/task/task_standing.h"

#include <sys/param.h>

static bool has_node(const struct view *view, const struct spec *global)
{
    for (const struct node *node = view->nodes; node < view->nodes + view->nodes_n; node++)
        if (!node->witness && node->status == NODE_UP && node->availability == AVAILABLE_ACTIVE &&
            filter_global(global, node))
            return true;
    return false;
}

static bool is_coming(struct planner *planner, const struct service_tasks *tasks)
{
    const struct service *service = tasks->service;
    int64_t ready = 0, wanted = 0, trying_since_ms = 0;
    if (service->removed || service->stopped || mode_is_job(service->spec.mode))
        return false;
    if (service->spec.sidecar) /* it may wait for its partner, which counts for both */
        return false;
    if (rollout_is_paused(service))
        return true;
    for (size_t i = 0; i < tasks->n; i++) {
        const struct task *task = tasks->tasks[i];
        if (task->desired != DESIRED_RUN || task_standing_is_outdated(service, task))
            continue;
        wanted++;
        if (task->stopped || task->state == TASK_COMPLETE || task_works(task))
            ready++;
        else if (task->run > 0) /* one that keeps failing is tried on other nodes */
            trying_since_ms =
                MAX(trying_since_ms, task->hops > 0 ? service->revision_ms : task->created_ms);
    }
    if (trying_since_ms != 0) {
        if (planner->view->now_ms - trying_since_ms >= HOOK_PATIENCE_MS)
            return false;
        planner_wake(planner, trying_since_ms + HOOK_PATIENCE_MS);
    }
    if (wanted == 0 && mode_is_global(service->spec.mode) && service->rollout == ROLLOUT_NONE)
        return has_node(planner->view, &service->spec);
    if (!mode_is_global(service->spec.mode)) /* ordered replicas get their tasks one by one */
        wanted = MAX(wanted, service->spec.replicas);
    return !rollout_is_settled(service->rollout) || ready < wanted;
}

static bool waits_for_stack(struct planner *planner, const struct service *hook,
                            char *ret_waits_for)
{
    for (size_t i = 0; i < planner->view->services_n; i++) {
        const struct service_tasks *other = &planner->lookup.services[i];
        if (other->service->stack_id == hook->stack_id && is_coming(planner, other)) {
            snprintf(ret_waits_for, WAITS_FOR_BYTES, "%s.%s to be ready", str_or_empty(hook->stack),
                     str_or_empty(other->service->name));
            return true;
        }
    }
    return false;
}

bool hook_order_holds(struct planner *planner, const struct service_tasks *job)
{
    const enum hook_turn turn = job->service->spec.lifecycle.hook.turn;
    char waits_for[WAITS_FOR_BYTES];
    if (turn == TURN_NONE || turn == TURN_SKIPPED)
        return turn == TURN_SKIPPED;
    if (depends_let_start(&planner->lookup, job, waits_for) &&
        !(hook_turn_is_post(turn) && waits_for_stack(planner, job->service, waits_for)))
        return false;
    str_fill(planner_unplaced(planner, job->service, 1)->waits_for, WAITS_FOR_BYTES, waits_for);
    return true;
}
