/* SPDX-License-Identifier: Apache-2.0 */
/*
 * grpc_connection - the server's side of one gRPC connection: HTTP/2 by nghttp2, unary calls only.
 *
 * A connection object does no I/O: its owner feeds it the client's bytes and sends its output. A
 * complete request is handed to on_call(), and belongs to the owner until grpc_connection_finish(),
 * even if the client cancels or the connection is freed meanwhile. One thread.
 *
 * The connection itself sends the error response for an unknown method, a compressed message, a
 * message over 16 MiB or bad framing. It also refuses a request when over 64 MiB of requests and
 * unread responses are buffered.
 */
#ifndef WHERRY_RUNTIME_CRI_GRPC_GRPC_CONNECTION_H
#define WHERRY_RUNTIME_CRI_GRPC_GRPC_CONNECTION_H

#include "runtime/cri/grpc/call.h"

#include <stddef.h>

struct grpc_connection;

/* Take @call and return 0, or refuse it with an error. */
typedef int (*grpc_call_cb)(void *arg, struct grpc_call *call, struct err *err);

/* Return a new connection that passes each complete request to @on_call. @service is borrowed. */
struct grpc_connection *grpc_connection_new(const struct grpc_service *service,
                                            grpc_call_cb on_call, void *arg);

/* Cancel the calls of @connection, and free the connection. */
void grpc_connection_free(struct grpc_connection *connection);

/* Process bytes from the client. False if the connection must be closed. */
bool grpc_connection_receive(struct grpc_connection *connection, const void *data, size_t len);

/* Append pending output to @out, until @out holds about 64 KiB. Returns false if the connection
 * must be closed after @out has been sent. */
bool grpc_connection_output(struct grpc_connection *connection, struct buf *out);

/* Hand a @call that on_call() accepted back to its connection, which sends the call's response or
 * error. */
void grpc_connection_finish(struct grpc_call *call);

/* Fail and cancel the calls whose deadline has passed at @now_ms. Returns the next deadline, or
 * INT64_MAX. */
int64_t grpc_connection_expire(struct grpc_connection *connection, int64_t now_ms);

/* Return true if on_call() has accepted a call of @connection that is not finished yet. */
bool grpc_connection_is_working(const struct grpc_connection *connection);

/* Return true if @connection has an open call. A call is open from its first header until its
 * response has been output. */
bool grpc_connection_has_calls(const struct grpc_connection *connection);

/* Fail and cancel all calls, and tell the client to make further ones on a new connection. */
void grpc_connection_shut_down(struct grpc_connection *connection);

#endif
