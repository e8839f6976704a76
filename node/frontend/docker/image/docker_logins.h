/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker_logins - reads the image registry credentials that a Docker client sends with a request.
 * Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_IMAGE_DOCKER_LOGINS_H
#define WHERRY_NODE_FRONTEND_DOCKER_IMAGE_DOCKER_LOGINS_H

#include "node/frontend/docker/common/docker_request.h"

/* Set *@ret_logins to a new array of *@ret_n logins, one for each registry in the X-Registry-Config
 * header of @q. A missing or malformed header gives none. The caller frees the array and its
 * strings with record_free_list(). */
void docker_logins_read(const struct docker_request *q, struct registry_login **ret_logins,
                        size_t *ret_n);

#endif
