/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stop_order - services that are removed or stopped together stop in the order of
 * store/spec/stops_before.h.
 */
#ifndef WHERRY_SCHEDULER_ROLLOUT_STOP_ORDER_H
#define WHERRY_SCHEDULER_ROLLOUT_STOP_ORDER_H

#include "scheduler/planner.h"

enum {
    STOP_ORDER_WAIT_MS = 120000, /* at most: a dependent may hang */
};

/* True when the running @task of @service, which is removed or stopped, must keep running for now.
 * Then the planner is woken when that ends at the latest. @service is the view's, or NULL. */
bool stop_order_holds(struct planner *planner, const struct service *service,
                      const struct task *task);

#endif
