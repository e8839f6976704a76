/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker - Docker's Engine API for the whole cluster, at docker.sock in the run directory.
 *
 * It only translates: it reads the state and calls the API methods with its caller's rights. Each
 * kind of object has a file with a table of routes (request.h).
 *
 * Over TLS, a client's certificate carries a cluster token, which decides its role, its expiry and
 * whether it is revoked. That requires TLS 1.3, where certificates are encrypted. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_DOCKER_H
#define WHERRY_NODE_FRONTEND_DOCKER_DOCKER_H

#include <stdint.h>

struct daemon;
struct docker;
struct err;

/* Listen, and set d->docker. If the socket cannot be made, that is only logged. */
int docker_start(struct daemon *d, struct err *err);

/* @tables (a set of TABLE_BIT()) of the state changed. NULL is fine. */
void docker_on_change(struct docker *docker, uint64_t tables);

/* End all requests. Its memory is gone some turns of the loop later. NULL is fine. */
void docker_free(struct docker *docker);

#endif
