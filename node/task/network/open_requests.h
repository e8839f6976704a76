/* SPDX-License-Identifier: Apache-2.0 */
/*
 * open_requests - finds out which of a task's TCP connections have a request under way, in any
 * protocol.
 *
 * This is used while a task drains, that is, finishes its requests before it is stopped. The
 * kernel's counters tell which side sent data last. A connection is busy while the server owes a
 * response or is sending one. Each connection gets one request: once it is idle, or its client has
 * sent the next request, it never counts again. Otherwise a connection pool that is in steady use
 * would never be done.
 *
 * Some messages get no response, and some wait for an event. So a request only counts until it is
 * OPEN_REQUEST_MS old, or OPEN_QUERY_MS on the ports of databases and brokers, where such messages
 * are usual.
 *
 * A response may pause for OPEN_PAUSE_MS. A response that was arriving in slow pieces when the
 * drain began may pause for twice its average pause, up to OPEN_STREAM_PAUSE_MS. A request is
 * missed if its response pauses for longer, or if the server has sent something else after the
 * request, as in HTTP/2 and in a TLS handshake. Pure.
 */
#ifndef WHERRY_NODE_TASK_NETWORK_OPEN_REQUESTS_H
#define WHERRY_NODE_TASK_NETWORK_OPEN_REQUESTS_H

#include <stddef.h>
#include <stdint.h>

struct tcp_connection;

enum {
    OPEN_REQUEST_MS = 30000,
    OPEN_QUERY_MS = 5000,
    OPEN_PAUSE_MS = 500,
    OPEN_STREAM_PAUSE_MS = 3000,
};

/* The state of one drain. It starts zeroed. */
struct open_requests {
    struct open_request *seen; /* the connections seen so far, by connection ID */
    size_t seen_n;
    bool started;    /* open_requests_update() has been called before */
    bool is_patient; /* set by the caller: a response may go on beyond OPEN_REQUEST_MS */
};

/* Update @requests from the task's @n current connections @now, @elapsed_ms after the drain began.
 * Returns the number of busy connections. */
size_t open_requests_update(struct open_requests *requests, const struct tcp_connection *now,
                            size_t n, int64_t elapsed_ms);

/* Return true if the last data on @c came from the client, however long ago. */
bool open_request_is_unanswered(const struct tcp_connection *c);

/* Free what @requests owns. */
void open_requests_release(struct open_requests *requests);

#endif
