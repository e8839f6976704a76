/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker - Docker's Engine API for the whole cluster, at docker.sock in the run directory.
 *
 * This server only translates: it reads the cluster's state and calls Wherry's own API methods with
 * the client's rights. Each kind of object has a file with a table of routes (docker_request.h).
 *
 * Over TLS, a client's certificate carries a cluster token, which decides the client's role and
 * when its access expires or is revoked. That requires TLS 1.3, where certificates are encrypted.
 * Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_DOCKER_H
#define WHERRY_NODE_FRONTEND_DOCKER_DOCKER_H

#include <stdint.h>

struct daemon;
struct docker;
struct err;

/* Start the server, and set d->docker. A failure to create a Unix socket is only logged, but a
 * failure to open the TLS port is returned. */
int docker_start(struct daemon *d, struct err *err);

/* Wake the requests that wait for a change of @tables (a set of TABLE_BIT()) in the cluster's
 * state. @docker may be NULL. */
void docker_on_change(struct docker *docker, uint64_t tables);

/* End all requests and close the server. Its memory is freed a few iterations of the event loop
 * later. @docker may be NULL. */
void docker_free(struct docker *docker);

#endif
