/* SPDX-License-Identifier: Apache-2.0 */
/* inspect_defaults - adds the default values that `docker inspect` shows for fields that no client
 * has set. Pure. */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_INSPECT_DEFAULTS_H
#define WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_INSPECT_DEFAULTS_H

#include "node/frontend/docker/common/find_container.h"

/* Add the missing defaults to @json, a container's `docker inspect` output, so that templates and
 * tools find every key. @image may be NULL. */
void docker_inspect_add_defaults(json_t *json, const struct image_record *image);

#endif
