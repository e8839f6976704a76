/* SPDX-License-Identifier: Apache-2.0 */
/*
 * container_check - the parts of a HostConfig that never reach the spec. Each is refused or warned
 * about, so that none is dropped in silence. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_CONTAINER_CHECK_H
#define WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_CONTAINER_CHECK_H

#include "node/frontend/docker/common/request.h"

/* Check the body of the create @q, from which @spec was read. As in Docker, tuning that this node's
 * kernel lacks is taken out of @spec, with a line in @warnings. ERR_INVALID, ERR_NOTFOUND. */
int docker_container_check(struct docker_request *q, struct spec *spec, json_t *warnings,
                           struct err *err);

#endif
