/* SPDX-License-Identifier: Apache-2.0 */
/*
 * task_inspect - adds the parts of a task's Config and HostConfig that do not come from its
 * spec. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_TASK_INSPECT_H
#define WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_TASK_INSPECT_H

#include "node/frontend/docker/common/docker_container.h"

/* If @c is a task, complete @container, the result of docker_container_show(). This adds the
 * labels, volumes and stop signal of @image, which may be NULL, and the container whose network the
 * task shares. */
void task_inspect_show(struct daemon *d, const struct docker_container *c,
                       const struct image_record *image, json_t *container);

#endif
