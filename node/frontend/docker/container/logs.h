/* SPDX-License-Identifier: Apache-2.0 */
/*
 * logs - logs of containers on any node, as Docker sends them. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_LOGS_H
#define WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_LOGS_H

#include "node/frontend/docker/common/request.h"

/* "key=value,key=value" for the lines of @task, which the caller frees. */
typedef char *(*docker_details_cb)(struct daemon *d, const struct task *task);

/* Answer @q with the logs of a service's tasks, later ones too, or only of @task_id if that is not
 * 0. The caller must be allowed to see the service. */
void docker_logs_of_tasks(struct docker_request *q, int64_t service_id, int64_t task_id,
                          docker_details_cb details);

/* Answer an attach with the log of q->container. */
void docker_logs_attached(struct docker_request *q);

#endif
