/* SPDX-License-Identifier: Apache-2.0 */
/*
 * task_lifecycle - stop, kill and start of a service's task through Docker's API.
 *
 * Backup tools take a successful stop for a stopped database. So the task stays stopped, in the
 * cluster's state, until it is started. Each function answers @q, whose container is such a task.
 * Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_TASK_LIFECYCLE_H
#define WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_TASK_LIFECYCLE_H

#include <stdint.h>

struct docker_request;

/* Stop it, and answer when its node reports that nothing runs. @grace_ms as task.stop_grace_ms. */
void docker_task_stop(struct docker_request *q, int64_t grace_ms);

/* Start a stopped one, and answer when it has run. */
void docker_task_start(struct docker_request *q);

#endif
