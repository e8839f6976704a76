/* SPDX-License-Identifier: Apache-2.0 */
/*
 * task_serving - whether a task can take requests, as far as its node can tell.
 *
 * If the task has a health check, the check decides. Otherwise the task must listen on its
 * published and ingress ports. Many programs never open some of these ports, so a task is compared
 * with the task that it replaces.
 *
 * "Healthy" means task_is_healthy(): the task runs, and either passes its health check or has none.
 * Pure functions.
 */
#ifndef WHERRY_STORE_TASK_TASK_SERVING_H
#define WHERRY_STORE_TASK_TASK_SERVING_H

#include "store/model.h"

enum {
    TASK_PORTS_LEVEL = 11, /* the feature level from which nodes report task.ports */
    TASK_STEADY_MS = 700,  /* how long a task without a health check must run to count as started */
};

/* Return the point in time from which the healthy @task counts as started, because its program has
 * not exited at once: TASK_STEADY_MS after it began to run. If the task has a health check, the
 * result is 1, which is always in the past. */
int64_t task_steady_ms(const struct task *task);

/* Return true if new requests may be sent to @task: it runs, and is not about to stop. */
bool task_takes_requests(const struct task *task);

/* Return true if @task has passed a health check or listens on a port. */
bool task_is_known_to_serve(const struct task *task);

/* Return true if @task is healthy, and has recovered from its last failure. Health alone is not
 * enough, because a task that keeps crashing also runs now and then. */
bool task_works(const struct task *task);

/* Return true if @task has ports to listen on, and has opened none of them. */
bool task_is_silent(const struct task *task);

/* Return true if @task is healthy and task_is_silent() is false. */
bool task_may_serve(const struct task *task);

/* Return true if @task has opened enough of its ports to take over from @old. */
bool task_listens_like(const struct task *task, const struct task *old);

#endif
