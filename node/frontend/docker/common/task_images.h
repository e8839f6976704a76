/* SPDX-License-Identifier: Apache-2.0 */
/*
 * task_images - the configs of the images that tasks run, for lists of containers.
 *
 * A task's spec has only what its Compose file says; the image adds the command, ports and labels.
 * Tools list containers every few seconds, so each digest is asked for once. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_COMMON_TASK_IMAGES_H
#define WHERRY_NODE_FRONTEND_DOCKER_COMMON_TASK_IMAGES_H

#include "node/frontend/docker/common/find_container.h"

struct docker;

/* In a docker_list_cb: ask the nodes for the images that are not known yet, then call @cb with the
 * same containers, perhaps at once. */
void docker_task_images_load(struct docker_request *q, docker_list_cb cb);

/* The image of @c if it is a service's task and its image is known, else NULL. Borrowed until the
 * loop goes on. */
const struct image_record *docker_task_image(const struct docker_request *q,
                                             const struct docker_container *c);

/* Forget them all. */
void docker_task_images_release(struct docker *docker);

#endif
