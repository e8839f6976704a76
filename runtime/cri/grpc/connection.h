/* SPDX-License-Identifier: Apache-2.0 */
/*
 * connection - the server's side of one gRPC connection: HTTP/2 by nghttp2, unary calls only.
 *
 * It has no socket: the owner feeds it bytes and takes its output. A complete request is handed to
 * on_call(), and belongs to the owner until grpc_connection_finish(), even if the client cancels
 * or the connection is freed meanwhile. One thread.
 *
 * Requests that cannot be served are answered here: an unknown method, a compressed message, a
 * message over 16 MiB, bad framing, or over 64 MiB of requests and unread responses at once.
 */
#ifndef WHERRY_RUNTIME_CRI_GRPC_CONNECTION_H
#define WHERRY_RUNTIME_CRI_GRPC_CONNECTION_H

#include "runtime/cri/grpc/call.h"

#include <stdbool.h>
#include <stddef.h>

struct grpc_connection;

/* Take @call and return 0, or refuse it with an error. */
typedef int (*grpc_call_cb)(void *arg, struct grpc_call *call, struct err *err);

/* @service is borrowed. */
struct grpc_connection *grpc_connection_new(const struct grpc_service *service,
                                            grpc_call_cb on_call, void *arg);

/* Cancel its calls and free it. */
void grpc_connection_free(struct grpc_connection *connection);

/* Process bytes from the client. False if the connection must be closed. */
bool grpc_connection_receive(struct grpc_connection *connection, const void *data, size_t len);

/* Append what can be sent to @out, until that holds about 64 KiB. False if the connection is over
 * once @out has been sent. */
bool grpc_connection_output(struct grpc_connection *connection, struct buf *out);

/* Give back a call of on_call() with its response or error. */
void grpc_connection_finish(struct grpc_call *call);

/* Fail and cancel the calls whose deadline has passed at @now_ms. Returns the next deadline, or
 * INT64_MAX. */
int64_t grpc_connection_expire(struct grpc_connection *connection, int64_t now_ms);

/* True while the owner has one of its calls. */
bool grpc_connection_is_working(const struct grpc_connection *connection);

/* True from the first header of a call until its response has been output. */
bool grpc_connection_has_calls(const struct grpc_connection *connection);

/* Fail and cancel all calls, and tell the client to make further ones on a new connection. */
void grpc_connection_shut_down(struct grpc_connection *connection);

#endif
