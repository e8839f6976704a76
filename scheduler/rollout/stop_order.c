/* SPDX-License-Identifier: Apache-2.0 */
#include "scheduler/rollout/stop_order.h"

#include "base/base.h"
#include "store/spec/stop_order.h"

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

struct sibling {
    const struct lookup *lookup;
    const struct service *of;
};

static void find_sibling(const void *arg, const char *name, struct needs *to)
{
    const struct sibling *sibling = arg;
    const struct service_tasks *found = lookup_service(sibling->lookup, sibling->of, name);
    if (found)
        needs_add(to, &found->service->spec);
}

static bool service_stops_before(const void *items, size_t first, size_t then)
{
    const struct lookup *lookup = items;
    const struct service *a = lookup->services[first].service, *b = lookup->services[then].service;
    cleanup_of(needs) struct needs needs = {0};
    if (!(a->removed || a->stopped) || !is_running(lookup, &lookup->services[first]))
        return false;
    if (a->stack_id == b->stack_id)
        needs = needs_of(&a->spec, find_sibling, &(struct sibling){lookup, a});
    return stop_order_is_before(&a->spec, &needs, a->stack, b->stack, b->name);
}

bool stop_order_holds(struct planner *planner, const struct service *service,
                      const struct task *task)
{
    if (!service || task->desired != DESIRED_RUN || task->state != TASK_RUNNING ||
        planner->view->now_ms - service->updated_ms >= STOP_ORDER_WAIT_MS)
        return false;
    const size_t own = (size_t)(service - planner->view->services);
    if (!stop_order_must_wait(&planner->lookup, planner->view->services_n, own,
                              service_stops_before))
        return false;
    planner_wake(planner, service->updated_ms + STOP_ORDER_WAIT_MS);
    return true;
}
