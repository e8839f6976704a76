/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One pass over the services, each on its own: sort its tasks into slots, fill those that are
 * empty, take the next step of an update. They meet in the ledger only, where the lower id comes
 * first. A service whose slots are all held and current costs no look at any node.
 */
#include "scheduler/scheduler.h"

#include "scheduler/explain/affinity_explain.h"
#include "scheduler/failover/single.h"
#include "scheduler/jobs.h"
#include "scheduler/placement/companion.h"
#include "scheduler/placement/elsewhere.h"
#include "scheduler/placement/misplaced.h"
#include "scheduler/placement/rebalance.h"
#include "scheduler/planner.h"
#include "scheduler/rollout/replace_task.h"
#include "scheduler/rollout/stop_order.h"
#include "scheduler/rollout/update.h"
#include "scheduler/slots.h"
#include "scheduler/storage/replication.h"

#include "base/cleanup.h"

/* End all tasks of @service, which is marked removed or gone; then the service itself goes. */
static void wind_up(struct planner *planner, const struct service_tasks *service)
{
    for (size_t i = 0; i < service->n; i++) {
        const struct task *task = service->tasks[i];
        size_t place;
        bool there = lookup_node(&planner->lookup, task->node_id, &place);
        if (!there && single_holds(planner, service->service, task))
            continue;
        if (there && stop_order_holds(planner, service->service, task))
            continue;
        if (!there)
            planner_remove(planner, service->service, task, true);
        else if (task->desired != DESIRED_END) /* a successor that waits for its turn, too */
            planner_end(planner, service->service, task, "service removed");
        else if (task_is_terminal(task->state))
            planner_remove(planner, service->service, task, false);
    }
    if (service->service && service->n == 0)
        planner_remove_service(planner, service->service);
}

/* A single container has its files on its member, and stays there while that exists. */
static bool stays_put(const struct planner *planner, const struct service_tasks *service)
{
    size_t place;
    return spec_is_standalone(&service->service->spec) && service->n == 1 &&
           !task_is_terminal(service->tasks[0]->state) &&
           lookup_node(&planner->lookup, service->tasks[0]->node_id, &place);
}

static void plan_service(struct planner *planner, const struct service_tasks *service)
{
    struct placement placement;
    struct slots slots;
    placement_init(&placement, planner, service);
    slots_init(&slots, planner, service, &placement);
    replace_missing(&slots);
    if (!service->service->removed) /* a sidecar that only old tasks have */
        update_step(&slots);
    replace_missing(&slots);
    slots_release(&slots);
    placement_release(&placement);
}

void scheduler_plan(const struct view *view, struct plan *plan)
{
    check(plan->steps_n == 0 && plan->unplaced_n == 0);
    struct planner planner = {.view = view, .plan = plan};
    lookup_init(&planner.lookup, view);
    ledger_init(&planner.ledger, &planner.lookup);
    replication_plan(&planner);
    for (size_t i = 0; i < view->services_n; i++) {
        const struct service_tasks *service = &planner.lookup.services[i];
        if (service->service->removed && !companion_left_partner(&planner.lookup, service->service))
            wind_up(&planner, service);
        else if (mode_is_job(service->service->spec.mode))
            jobs_plan(&planner, service);
        else if (!stays_put(&planner, service))
            plan_service(&planner, service);
    }
    wind_up(&planner, &planner.lookup.orphans);
    elsewhere(&planner);
    misplaced_plan(&planner);
    rebalance(&planner);
    affinity_explain_unplaced(&planner);
    ledger_release(&planner.ledger);
    plan->data = steal(&planner.lookup.data);
    lookup_release(&planner.lookup);
}
