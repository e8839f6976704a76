/* SPDX-License-Identifier: Apache-2.0 */
/*
 * grpc_server - serve unary gRPC calls on a listening socket.
 *
 * The calling thread moves bytes for all connections (grpc_connection.h) and never waits for a
 * handler; those run on worker threads (grpc_workers.h). At the limit of connections, an idle one
 * makes way for a new one (base/net/connection_limit.h).
 */
#ifndef WHERRY_RUNTIME_CRI_GRPC_GRPC_SERVER_H
#define WHERRY_RUNTIME_CRI_GRPC_GRPC_SERVER_H

struct grpc_service;

/* Serve on the non-blocking @listen_fd until @stop_fd is readable. Then fail all calls, and wait
 * five seconds for their handlers. False if some still run: then exit without freeing anything. */
bool grpc_server_run(const struct grpc_service *service, int listen_fd, int stop_fd);

#endif
