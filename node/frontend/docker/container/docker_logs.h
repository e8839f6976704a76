/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker_logs - streams the logs of containers on any node to a client, in Docker's format. Loop
 * thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_DOCKER_LOGS_H
#define WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_DOCKER_LOGS_H

#include "node/frontend/docker/common/docker_request.h"

/* Returns the attributes for the log lines of @task, as "key=value,key=value". The caller frees the
 * string. */
typedef char *(*docker_details_cb)(struct daemon *d, const struct task *task);

/* Answer @q with the logs of the tasks of @service_id, including tasks that start later, or only of
 * @task_id if that is not 0. @details supplies the attributes of each task's lines. Check first
 * that the client may see the service. */
void docker_logs_of_tasks(struct docker_request *q, int64_t service_id, int64_t task_id,
                          docker_details_cb details);

/* Answer the attach request @q by streaming the log of q->container. */
void docker_logs_attached(struct docker_request *q);

#endif
