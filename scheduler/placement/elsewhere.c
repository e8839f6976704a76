/* SPDX-License-Identifier: Apache-2.0 */
#include "scheduler/placement/elsewhere.h"

#include "scheduler/failover/patience.h"
#include "scheduler/placement/companion.h"
#include "scheduler/placement/filter.h"
#include "scheduler/storage/slot_home.h"

#include "base/mem.h"
#include "base/reason.h"
#include "base/text/plural.h"
#include "store/task/task_standing.h"

#include <inttypes.h>

static bool may_leave(const struct service *service)
{
    const struct spec *spec = &service->spec;
    if (spec->mode != MODE_REPLICATED || service->removed || service->stopped ||
        !rollout_is_settled(service->rollout) || service_is_companion(service) ||
        spec_is_standalone(spec))
        return false;
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (spec->mounts[i].kind == MOUNT_VOLUME && *str_or_empty(spec->mounts[i].source))
            return false;
    return true;
}

static bool keeps_failing(const struct planner *planner, const struct service *service,
                          const struct task *task)
{
    int64_t doublings = task->hops < ELSEWHERE_DOUBLINGS_MAX ? task->hops : ELSEWHERE_DOUBLINGS_MAX;
    size_t place;
    return task->desired == DESIRED_RUN && task->state == TASK_WAITING &&
           !task_standing_is_outdated(service, task) &&
           task->attempts >= ELSEWHERE_ATTEMPTS << doublings &&
           lookup_node(&planner->lookup, task->node_id, &place) &&
           planner->view->nodes[place].status == NODE_UP;
}

static bool waits_for_shutdown(const struct task *task)
{
    return task->state == TASK_WAITING && reason_parse(task->reason) == REASON_NODE_SHUTTING_DOWN;
}

/* It would be placed elsewhere once its node is off, but other tasks may take minutes to stop. */
static bool is_left_behind(const struct planner *planner, const struct service *service,
                           const struct task *task)
{
    size_t place;
    return task->desired == DESIRED_RUN && waits_for_shutdown(task) && task->run > 0 &&
           lookup_node(&planner->lookup, task->node_id, &place) &&
           planner->view->nodes[place].status == NODE_UP &&
           patience_of(&planner->lookup, service, task, &planner->view->nodes[place]) == 0;
}

/* The task of @service that is to go; NULL: none, or one is on its way. */
static const struct task *pick(const struct planner *planner, const struct service_tasks *service)
{
    const struct task *found = NULL;
    for (size_t i = 0; i < service->n; i++) {
        const struct task *task = service->tasks[i];
        bool over = task_is_terminal(task->state);
        if (!over && (task->desired != DESIRED_RUN || task->move_to != 0))
            return NULL;
        if (!found &&
            (keeps_failing(planner, service->service, task) ||
             is_left_behind(planner, service->service, task)) &&
            !companions_have_written(&planner->lookup, service->service, task) &&
            !slot_home_has_data(&planner->lookup, service->service, task->slot))
            found = task;
    }
    return found;
}

static bool is_shutting_down(const struct view *view, int64_t node_id)
{
    for (size_t i = 0; i < view->tasks_n; i++)
        if (view->tasks[i].node_id == node_id && !task_is_terminal(view->tasks[i].state) &&
            reason_parse(view->tasks[i].reason) == REASON_NODE_SHUTTING_DOWN)
            return true;
    return false;
}

/* Where the service did not fail lately and its task fits; the fewest of its own, then of all. */
static const struct node_ledger *find(const struct planner *planner, const struct demand *demand,
                                      int64_t from_id)
{
    const struct node_ledger *best = NULL;
    for (size_t i = 0; i < planner->ledger.n; i++) {
        const struct node_ledger *page = &planner->ledger.nodes[i];
        if (page->node->id == from_id || page->failing ||
            filter_node(demand, page) != NOT_REFUSED ||
            is_shutting_down(planner->view, page->node->id))
            continue;
        if (!best || page->own < best->own || (page->own == best->own && page->tasks < best->tasks))
            best = page;
    }
    return best;
}

static void return_to_data(struct planner *planner, const struct service_tasks *tasks)
{
    const struct service *service = tasks->service;
    if (service->removed || service->stopped || service_is_companion(service))
        return;
    for (size_t i = 0; i < tasks->n; i++) {
        const struct task *task = tasks->tasks[i];
        struct demand demand;
        size_t home;
        if (task->attempts < ELSEWHERE_ATTEMPTS || task->desired == DESIRED_END ||
            task->move_to != 0 || reason_parse(task->reason) != REASON_VOLUME_MOVE_FAILED ||
            !slot_home(&planner->lookup, service, task->slot, &home))
            continue;
        const struct node_ledger *page = &planner->ledger.nodes[home];
        ledger_focus(&planner->ledger, &planner->lookup, tasks);
        demand_init(&demand, &planner->lookup, service,
                    lookup_spec(&planner->lookup, service, task));
        /* The task that a held one was to follow is still there. */
        if (page->node->id != task->node_id &&
            (task->desired == DESIRED_READY || filter_fits_undrained(&demand, page)))
            planner_move(planner, service, task, page->node->id, "%s", str_or_empty(task->message));
    }
}

void elsewhere(struct planner *planner)
{
    const struct view *view = planner->view;
    for (size_t i = 0; i < view->services_n; i++) {
        const struct service *service = &view->services[i];
        const struct service_tasks *tasks = &planner->lookup.services[i];
        const struct task *task = may_leave(service) ? pick(planner, tasks) : NULL;
        return_to_data(planner, tasks);
        if (!task)
            continue;
        struct demand demand;
        ledger_focus(&planner->ledger, &planner->lookup, tasks);
        demand_init(&demand, &planner->lookup, service, &service->spec);
        const struct node_ledger *to = find(planner, &demand, task->node_id);
        if (to && waits_for_shutdown(task))
            planner_move(planner, service, task, to->node->id, "its node is shutting down");
        else if (to)
            planner_move(planner, service, task, to->node->id,
                         "failed %" PRId64 " time%s on this node", task->attempts,
                         plural(task->attempts));
        if (to && !waits_for_shutdown(task))
            planner->plan->steps[planner->plan->steps_n - 1].is_optional =
                view->marks_optional_moves;
    }
}
