/* SPDX-License-Identifier: Apache-2.0 */
#include "scheduler/placement/misplaced.h"

#include "scheduler/placement/affinity.h"
#include "scheduler/placement/filter.h"
#include "scheduler/placement/place.h"
#include "scheduler/placement/rebalance.h"
#include "scheduler/storage/slot_home.h"

#include "base/mem.h"
#include "store/task/task_standing.h"

static bool has_steps(const struct plan *plan, const struct service *service)
{
    for (size_t i = 0; i < plan->steps_n; i++)
        if (plan->steps[i].service_id == service->id)
            return true;
    return false;
}

static bool has_unreachable_node(const struct view *view)
{
    for (size_t i = 0; i < view->nodes_n; i++)
        if (view->nodes[i].unreachable)
            return true;
    return false;
}

/* Why a task of @service should leave @node, or NULL. */
static const char *reason_to_leave(const struct planner *planner, const struct service *service,
                                   const struct node *node)
{
    struct demand demand;
    if (!node_fit_constraints(&service->spec, node))
        return "its node no longer meets the constraints";
    if (!node->unreachable)
        return NULL;
    demand_init(&demand, &planner->lookup, service, &service->spec);
    return filter_avoids_unreachable(&demand, node) ? "other nodes cannot reach its node" : NULL;
}

/* The task of @tasks that is to go; NULL: none, or another one is on its way. */
static const struct task *pick(const struct planner *planner, const struct service_tasks *tasks,
                               const char **ret_reason)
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
        if (task->desired != DESIRED_RUN || task->move_to != 0 ||
            task_standing_is_outdated(service, task))
            return NULL;
        const char *reason = reason_to_leave(planner, service, node);
        if (!reason) {
            /* Perhaps it has just moved. If it never gets healthy, the others keep serving. */
            if (!task_is_healthy(task))
                return NULL;
        } else if (!found && node->availability == AVAILABLE_ACTIVE &&
                   !slot_home_has_data(&planner->lookup, service, task->slot)) {
            found = task;
            *ret_reason = reason;
        }
    }
    return found;
}

void misplaced_plan(struct planner *planner)
{
    const struct view *view = planner->view;
    const bool has_unreachable = has_unreachable_node(view);
    /* While upgrading, it is not known which tasks have slot volumes. */
    for (size_t i = 0; i < view->services_n && !view->upgrading; i++) {
        const struct service *service = &view->services[i];
        const struct service_tasks *tasks = &planner->lookup.services[i];
        if ((service->spec.constraints_n == 0 && !has_unreachable) || !service_is_movable(service))
            continue;
        const char *reason = "";
        const struct task *task = pick(planner, tasks, &reason);
        if (!task || has_steps(planner->plan, service) ||
            affinity_keeps_in_place(&planner->lookup, service))
            continue;
        struct placement placement;
        int64_t node_id;
        placement_init(&placement, planner, tasks);
        if (placement_take_after(&placement, task->node_id, false, false, &node_id))
            planner_move(planner, service, task, node_id, "%s", reason);
        placement_release(&placement);
    }
}
