/* SPDX-License-Identifier: Apache-2.0 */
/*
 * task_lifecycle - stop, kill and start of a service's task through Docker's API.
 *
 * Backup tools assume that a database stays stopped after a successful stop. So the stop is
 * recorded in the cluster's state, and the task stays stopped until it is started. q->container
 * must be a service's task. Each function answers @q, also on failure. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_TASK_LIFECYCLE_H
#define WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_TASK_LIFECYCLE_H

#include <stdint.h>

struct docker_request;

/* Stop the task, and answer when its node reports that nothing runs. @grace_ms is the time from the
 * stop signal to the kill, and is stored as task.stop_grace_ms. Answers 409 if some node's release
 * is too old for this. */
void task_lifecycle_stop(struct docker_request *q, int64_t grace_ms);

/* Start a task that was stopped, and answer once it has been started. */
void task_lifecycle_start(struct docker_request *q);

#endif
