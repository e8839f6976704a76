/* SPDX-License-Identifier: Apache-2.0 */
/*
 * upgrade - the HTTP request that turns a connection into a SPDY or WebSocket one, and its
 * response.
 *
 *     u = upgrade_new(); while (upgrade_feed(u, ...) == 0) ...
 *     upgrade_path(u); upgrade_accept(u, ...) or upgrade_refuse(...)
 *
 * A kubelet passes its client's request on as it is. kubectl arrives as SPDY, since the API server
 * translates it; the Python, JavaScript and Java clients and browsers arrive as WebSocket. Pure.
 */
#ifndef WHERRY_RUNTIME_CRI_STREAM_UPGRADE_H
#define WHERRY_RUNTIME_CRI_STREAM_UPGRADE_H

#include <stdbool.h>
#include <stddef.h>

struct buf;
struct upgrade;

enum {
    UPGRADE_REQUEST_MAX = 64 << 10,
};

/* A protocol that a client can ask for. */
struct stream_protocol {
    const char *name;
    bool websocket;
    bool base64;
    /* Of exec and attach. 3 added resizing to SPDY, 4 exit codes, 5 the end of input to WebSocket.
     */
    int version;
};

/* A parser for one request. */
struct upgrade *upgrade_new(void);

/* Free the parser, and the path that it lent. */
void upgrade_free(struct upgrade *upgrade);

/* Take the next @len bytes. Returns 0 if more are needed, or 1 if the request ends after *@ret_used
 * of them. ERR_INVALID if it is not HTTP, ERR_TOOBIG beyond UPGRADE_REQUEST_MAX. */
int upgrade_feed(struct upgrade *upgrade, const char *data, size_t len, size_t *ret_used);

/* The path of the complete request, without a query. Borrowed. */
const char *upgrade_path(const struct upgrade *upgrade);

/* Choose the first of the client's protocols that we speak, for port forwarding or else for exec
 * and attach, and append the response to @out. NULL if that response is a refusal. */
const struct stream_protocol *upgrade_accept(const struct upgrade *upgrade, bool port_forward,
                                             struct buf *out);

/* Append an error response. @status is like "404 Not Found", and @text is for the user. */
void upgrade_refuse(const char *status, const char *text, struct buf *out);

#endif
