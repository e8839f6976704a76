/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker_images - the list of images, as Docker shows and filters it. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_IMAGE_DOCKER_IMAGES_H
#define WHERRY_NODE_FRONTEND_DOCKER_IMAGE_DOCKER_IMAGES_H

#include "node/frontend/docker/image/docker_catalog.h"

/* Return the entries of GET /images/json that pass q->filters, newest first, as a new JSON array.
 * Call docker_catalog_describe() (docker_catalog.h) on @q first. If a filter is invalid, answer @q
 * with an error and return NULL. */
json_t *docker_images_of(struct docker_request *q);

/* Return the Config.Healthcheck of @image as a new JSON object, or NULL if the image has none. */
json_t *docker_images_healthcheck(const struct image_record *image);

#endif
