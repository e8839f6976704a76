/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker_task_images - caches the configs of the images that tasks run, for lists of containers.
 *
 * A task's spec has only what its Compose file says; the image adds the command, ports and labels.
 * Tools list containers every few seconds, so each image's config is fetched from a node only once.
 * Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_COMMON_DOCKER_TASK_IMAGES_H
#define WHERRY_NODE_FRONTEND_DOCKER_COMMON_DOCKER_TASK_IMAGES_H

#include "node/frontend/docker/common/docker_container.h"

struct docker;

/* Fetch the configs that are not cached yet for the containers that docker_container_list_all()
 * found. Then call
 * @cb with those containers, perhaps before returning. Call this from a docker_list_cb. */
void docker_task_images_load(struct docker_request *q, docker_list_cb cb);

/* Return the cached image of @c, or NULL if there is none or @c is not a service's task. The result
 * is valid until the caller returns to the event loop. */
const struct image_record *docker_task_images_find(const struct docker_request *q,
                                                   const struct docker_container *c);

/* Empty the cache. */
void docker_task_images_release(struct docker *docker);

#endif
