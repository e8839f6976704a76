/* SPDX-License-Identifier: Apache-2.0 */
/*
 * upgrade - parse and answer the HTTP request that upgrades a connection to SPDY or WebSocket.
 *
 *     u = upgrade_new(); while (upgrade_feed(u, ...) == 0) ...
 *     upgrade_path(u); upgrade_accept(u, ...) or upgrade_refuse(...)
 *
 * A kubelet passes its client's request on as it is. kubectl arrives as SPDY, since the API server
 * translates it; the Python, JavaScript and Java clients and browsers arrive as WebSocket. Pure.
 */
#ifndef WHERRY_RUNTIME_CRI_STREAM_UPGRADE_H
#define WHERRY_RUNTIME_CRI_STREAM_UPGRADE_H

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
    /* The version of the exec and attach protocol. Version 3 added terminal resizing to SPDY,
     * version 4 added exit codes, and version 5 added the end of input to WebSocket. */
    int version;
};

/* Return a new parser for one request. */
struct upgrade *upgrade_new(void);

/* Free the parser. The string from upgrade_path() becomes invalid. */
void upgrade_free(struct upgrade *upgrade);

/* Parse the next @len bytes. Returns 0 if more bytes are needed, or 1 if the request ended after
 * *@ret_used of these bytes. Returns ERR_INVALID if the request is not HTTP, and ERR_TOOBIG if it
 * is longer than UPGRADE_REQUEST_MAX. */
int upgrade_feed(struct upgrade *upgrade, const char *data, size_t len, size_t *ret_used);

/* The path of the complete request, without a query. Borrowed. */
const char *upgrade_path(const struct upgrade *upgrade);

/* Choose the first of the client's protocols that this server supports, and append the HTTP
 * response to @out. The protocol is for port forwarding if @port_forward is true, and for exec and
 * attach otherwise. Returns the protocol, or NULL if the response is a refusal. */
const struct stream_protocol *upgrade_accept(const struct upgrade *upgrade, bool port_forward,
                                             struct buf *out);

/* Append an error response. @status is like "404 Not Found", and @text is for the user. */
void upgrade_refuse(const char *status, const char *text, struct buf *out);

#endif
