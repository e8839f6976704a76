/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stop_order - stop services in dependency order (store/spec/stop_order.h) when they are removed
 * or stopped together.
 */
#ifndef WHERRY_SCHEDULER_ROLLOUT_STOP_ORDER_H
#define WHERRY_SCHEDULER_ROLLOUT_STOP_ORDER_H

#include "scheduler/planner.h"

enum {
    STOP_ORDER_WAIT_MS = 120000, /* the longest wait, since a dependent service may hang */
};

/* True when the running @task of @service, which is removed or stopped, must keep running because
 * other services have to stop first. The planner is then woken at the latest when the wait times
 * out. @service must point into the planner's view, or be NULL. */
bool stop_order_holds(struct planner *planner, const struct service *service,
                      const struct task *task);

#endif
