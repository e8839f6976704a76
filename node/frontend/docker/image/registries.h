/* SPDX-License-Identifier: Apache-2.0 */
/*
 * registries - the logins that Docker's clients send with a request. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_IMAGE_REGISTRIES_H
#define WHERRY_NODE_FRONTEND_DOCKER_IMAGE_REGISTRIES_H

#include "node/frontend/docker/common/request.h"

/* The logins in the header X-Registry-Config, as a record holds them. */
void docker_read_logins(const struct docker_request *q, struct registry_login **ret_logins,
                        size_t *ret_n);

#endif
