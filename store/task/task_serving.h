/* SPDX-License-Identifier: Apache-2.0 */
/*
 * task_serving - whether a task can take requests, as far as its node can tell.
 *
 * If the task has a health check, the check decides. Otherwise the task must listen on its
 * published and ingress ports. Many programs never open some of these ports, so a task is compared
 * with the task that it replaces. For a while, it must also open the other ports of that task.
 *
 * "Healthy" means task_is_healthy(): the task runs, and either passes its health check or has none.
 * Pure functions.
 */
#ifndef WHERRY_STORE_TASK_TASK_SERVING_H
#define WHERRY_STORE_TASK_TASK_SERVING_H

#include "store/model.h"

enum {
    TASK_PORTS_LEVEL = 11,     /* the feature level from which nodes report task.ports */
    TASK_LISTENING_LEVEL = 12, /* the same for task.listening */
    TASK_STEADY_MS = 700, /* how long a task without a health check must run to count as started */
};

/* A service's traffic goes to those of its reachable tasks that have the lowest rank. This holds
 * for its names, its addresses, its published ports and the ingress. So a service without a healthy
 * task is still reached, as in Docker: its check may be wrong, or pass only once its peers connect.
 */
enum traffic_rank {
    TRAFFIC_READY,
    TRAFFIC_SILENT, /* healthy, but task_is_silent() */
    TRAFFIC_STARTING,
    TRAFFIC_UNHEALTHY,
    TRAFFIC_NEVER, /* it gets none, even if it is the only task */
};

/* Return true if tasks of @spec get traffic only while they are healthy, as in Kubernetes. */
bool spec_requires_readiness(const struct spec *spec);

/* Return the rank of @task. @requires_readiness is spec_requires_readiness() of its service. */
enum traffic_rank task_traffic_rank(const struct task *task, bool requires_readiness);

/* Return the point in time from which the healthy @task counts as started, because its program has
 * not exited at once: TASK_STEADY_MS after it began to run. If the task has a health check, the
 * result is 1, which is always in the past. */
int64_t task_steady_ms(const struct task *task);

/* Return true if new requests may be sent to @task: it runs, and is not about to stop. */
bool task_serving_takes_requests(const struct task *task);

/* Return true if @task has passed a health check or listens on a port. */
bool task_serving_is_known(const struct task *task);

/* Return true if @task is healthy, and has recovered from its last failure. Health alone is not
 * enough, because a task that keeps crashing also runs now and then. */
bool task_works(const struct task *task);

/* Return true if @task has opened none of its published and ingress ports, and has such ports or
 * inherited ones left to open. */
bool task_is_silent(const struct task *task);

/* Return true if @task is healthy and task_is_silent() is false. */
bool task_serving_is_possible(const struct task *task);

/* Return true if @task has opened enough of its ports to take over from @old. */
bool task_listens_like(const struct task *task, const struct task *old);

#endif
