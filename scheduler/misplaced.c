/* SPDX-License-Identifier: Apache-2.0 */
#include "scheduler/misplaced.h"

#include "scheduler/affinity.h"
#include "scheduler/filter.h"
#include "scheduler/place.h"
#include "scheduler/rebalance.h"
#include "scheduler/slot_home.h"

#include "base/mem.h"
#include "store/task_standing.h"

static bool has_steps(const struct plan *plan, const struct service *service)
{
    for (size_t i = 0; i < plan->steps_n; i++)
        if (plan->steps[i].service_id == service->id)
            return true;
    return false;
}

/* The task of @tasks that is to go; NULL: none, or another one is on its way. */
static const struct task *pick(const struct planner *planner, const struct service_tasks *tasks)
{
    const struct service *service = tasks->service;
    const struct task *found = NULL;
    for (size_t i = 0; i < tasks->n; i++) {
        const struct task *task = tasks->tasks[i];
        size_t place;
        if (task_is_terminal(task->state) || !lookup_node(&planner->lookup, task->node_id, &place))
            continue;
        const struct node *node = &planner->view->nodes[place];
        if (node->status != NODE_UP)
            continue;
        if (task->desired != DESIRED_RUN || task->move_to != 0 || task_is_outdated(service, task))
            return NULL;
        if (filter_constraints(&service->spec, node)) {
            /* Perhaps it has just moved. If it never gets healthy, the others keep serving. */
            if (!task_is_healthy(task))
                return NULL;
        } else if (!found && node->availability == AVAILABLE_ACTIVE &&
                   !slot_has_data(planner->view, service, task->slot)) {
            found = task;
        }
    }
    return found;
}

void misplaced_plan(struct planner *planner)
{
    const struct view *view = planner->view;
    /* While upgrading, it is not known which tasks have slot volumes. */
    for (size_t i = 0; i < view->services_n && !view->upgrading; i++) {
        const struct service *service = &view->services[i];
        const struct service_tasks *tasks = &planner->lookup.services[i];
        if (service->spec.constraints_n == 0 || !service_is_movable(service))
            continue;
        const struct task *task = pick(planner, tasks);
        if (!task || has_steps(planner->plan, service) ||
            affinity_keeps_in_place(&planner->lookup, service))
            continue;
        struct placement placement;
        int64_t node_id;
        placement_init(&placement, planner, tasks);
        if (placement_take_after(&placement, task->node_id, false, false, &node_id))
            planner_move(planner, service, task, node_id,
                         "its node no longer meets the constraints");
        placement_release(&placement);
    }
}
