/* SPDX-License-Identifier: Apache-2.0 */
#include "scheduler/scale_down.h"

#include "scheduler/companion.h"
#include "store/task_serving.h"

static bool is_on_live_node(const struct lookup *lookup, const struct task *task)
{
    size_t place;
    return lookup_node(lookup, task->node_id, &place) &&
           lookup->view->nodes[place].status == NODE_UP;
}

/* True if none of the tasks that remain serves, and one is on its way. */
static bool are_remaining_starting(const struct lookup *lookup, const struct service_tasks *service)
{
    bool is_coming = false;
    for (size_t i = 0; i < service->n; i++) {
        const struct task *task = service->tasks[i];
        if (task->slot > service->service->spec.replicas || task->desired == DESIRED_END ||
            task_is_terminal(task->state) || !is_on_live_node(lookup, task))
            continue;
        if (task_may_serve(task))
            return false;
        is_coming |= task->attempts == 0 && !task->stopped && task->health != HEALTH_UNHEALTHY;
    }
    return is_coming;
}

bool scale_down_holds(const struct slots *slots, const struct task *task)
{
    struct planner *planner = slots->planner;
    const struct service_tasks *tasks = slots->service;
    if (slots_service(slots)->stopped || slots_are_nodes(slots))
        return false;
    if (tasks->service->spec.sidecar) { /* it stays as long as its host */
        task = companion_host(planner, tasks->service, task->slot);
        tasks = lookup_service(&planner->lookup, tasks->service, tasks->service->spec.network_of);
    }
    if (!task || !tasks || !task_is_known_to_serve(task) ||
        !is_on_live_node(&planner->lookup, task))
        return false;
    const int64_t since_ms = tasks->service->updated_ms;
    if (planner->view->now_ms - since_ms >= SCALE_DOWN_WAIT_MS ||
        !are_remaining_starting(&planner->lookup, tasks))
        return false;
    planner_wake(planner, since_ms + SCALE_DOWN_WAIT_MS);
    return true;
}
