/* SPDX-License-Identifier: Apache-2.0 */
/*
 * container_check - checks the settings in Docker's HostConfig that Wherry does not store in a
 * container's spec. Each is refused or warned about, so that none is dropped in silence. Loop
 * thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_CONTAINER_CHECK_H
#define WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_CONTAINER_CHECK_H

#include "node/frontend/docker/common/docker_request.h"

/* Check the body of the create request @q, from which @spec was read. As in Docker, tuning that
 * this node's kernel lacks is removed from @spec, with a line in the JSON array @warnings. Returns
 * 0, ERR_INVALID for a bad value, or ERR_NOTFOUND if the request refers to something that does not
 * exist. */
int container_check_request(struct docker_request *q, struct spec *spec, json_t *warnings,
                            struct err *err);

#endif
