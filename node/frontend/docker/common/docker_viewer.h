/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker_viewer - the rules of the read-only Docker socket (store/spec/docker_access.h).
 *
 * The function names call a client of this socket a "viewer". Its requests have no token, so they
 * call API methods as the node itself, but only the methods that the read-only role "viewer" may
 * call. Unlike a viewer token, they cannot see environment variables or the content of configs,
 * because the socket is mounted into proxies that face the internet. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_COMMON_DOCKER_VIEWER_H
#define WHERRY_NODE_FRONTEND_DOCKER_COMMON_DOCKER_VIEWER_H

#include "node/frontend/docker/common/docker_request.h"

/* Return false if @q came through the read-only socket and viewers may not call the API method
 * @verb. */
bool docker_viewer_allows(const struct docker_request *q, const struct verb *verb);

/* Answer @q with 403 and a message that explains how to get the socket with full access. */
void docker_viewer_refuse(struct docker_request *q);

/* Return a copy of the response @json without the fields that may contain passwords. Takes
 * ownership of @json, which may be NULL. */
json_t *docker_viewer_redact(json_t *json);

#endif
