/* SPDX-License-Identifier: Apache-2.0 */
/*
 * grpc_client - make one unary gRPC call, for the commands of wherry-cri that ask the running
 * server.
 */
#ifndef WHERRY_RUNTIME_CRI_GRPC_GRPC_CLIENT_H
#define WHERRY_RUNTIME_CRI_GRPC_GRPC_CLIENT_H

struct buf;
struct err;

/* Send the message @request to the method @path on the Unix socket @socket_path, wait, and append
 * the response's message to @response. An error is the server's, or one of grpc_socket_connect().
 */
int grpc_client_call(const char *socket_path, const char *path, const struct buf *request,
                     struct buf *response, struct err *err);

#endif
