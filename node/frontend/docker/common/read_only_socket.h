/* SPDX-License-Identifier: Apache-2.0 */
/*
 * read_only_socket - the rules of the read-only Docker socket (store/spec/docker_access.h).
 *
 * Its requests have no token, so they call API methods as the node itself, but only those that the
 * viewer role may call. Unlike a viewer token, they see no environments and no configs' content:
 * the socket is mounted into proxies that face the internet. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_COMMON_READ_ONLY_SOCKET_H
#define WHERRY_NODE_FRONTEND_DOCKER_COMMON_READ_ONLY_SOCKET_H

#include "node/frontend/docker/common/request.h"

/* False if @q came through the read-only socket and viewers may not call @verb. */
bool docker_viewer_allows(const struct docker_request *q, const struct verb *verb);

/* Answer 403, and say how to get the admin socket. */
void docker_viewer_refuse(struct docker_request *q);

/* Take the response @json, which may be NULL, and return a copy without what may hold passwords. */
json_t *docker_viewer_redact(json_t *json);

#endif
