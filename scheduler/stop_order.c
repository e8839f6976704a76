/* SPDX-License-Identifier: Apache-2.0 */
#include "scheduler/stop_order.h"

#include "base/base.h"
#include "store/depends_on.h"

/* A node that is down would never report the end of its task. */
static bool is_running(const struct lookup *lookup, const struct service_tasks *service)
{
    size_t place;
    for (size_t i = 0; i < service->n; i++)
        if (service->tasks[i]->state == TASK_RUNNING &&
            lookup_node(lookup, service->tasks[i]->node_id, &place) &&
            lookup->view->nodes[place].status == NODE_UP)
            return true;
    return false;
}

bool stop_order_holds(struct planner *planner, const struct service *service,
                      const struct task *task)
{
    if (!service || task->desired != DESIRED_RUN || task->state != TASK_RUNNING ||
        planner->view->now_ms - service->updated_ms >= STOP_ORDER_WAIT_MS)
        return false;
    for (size_t i = 0; i < planner->view->services_n; i++) {
        const struct service_tasks *other = &planner->lookup.services[i];
        const struct service *row = other->service;
        if (row->stack_id == service->stack_id && (row->removed || row->stopped) &&
            spec_depends_on(&row->spec, service->name) && is_running(&planner->lookup, other)) {
            planner_wake(planner, service->updated_ms + STOP_ORDER_WAIT_MS);
            return true;
        }
    }
    return false;
}
