/* SPDX-License-Identifier: Apache-2.0 */
/*
 * http_internal - what the files of the HTTP server share.
 *
 *     http.c             accepts, keeps the limits, and gives connections their turns
 *     http_connection.c  one turn: bytes from and to the socket
 *     http_parse.c       bytes to requests
 *     http_request.c     hands requests and their data to the caller
 *     http_answer.c      answers to bytes
 *
 * Sockets and callers only put a connection in the queue. All work and all callbacks happen in
 * its turn, and turns take a few milliseconds per round of the loop: raft runs on the same one.
 */
#ifndef WHERRY_NODE_FRONTEND_HTTP_HTTP_INTERNAL_H
#define WHERRY_NODE_FRONTEND_HTTP_HTTP_INTERNAL_H

#include "base/buf.h"
#include "cluster/acceptor.h"
#include "node/frontend/http/http.h"

#include <llhttp.h>
#include <uv.h>

struct http {
    struct http_config config; /* without its strings */
    char *path;                /* of a unix socket, or NULL */
    struct acceptor acceptor;
    uv_idle_t turns; /* active while somebody is queued */
    int handles;
    struct http_connection *connections; /* the one that was quiet for longest first */
    struct http_connection *queue;
    size_t connections_n, connections_max;
    size_t held_bytes;
};

struct http_connection {
    struct http_connection *prev, *next;
    struct http_connection *queue_prev, *queue_next; /* queue_prev is NULL unless it is queued */
    struct http *http;
    char source[INET6_ADDRSTRLEN];
    int fd;
    struct ssl_st *tls;
    uv_poll_t poll;
    uv_timer_t patience; /* active while we wait for the client */
    int handles;
    int polled; /* the events of @poll */
    struct buf in, out;
    size_t sent; /* of @out */
    size_t held_bytes;
    struct http_request *request; /* NULL between two */
    bool readable;
    bool tls_writes; /* the handshake waits for room in the socket */
    bool moved;      /* the client has made progress in this turn */
    bool at_end;     /* it sends no more */
    bool last;       /* no further request is read */
    bool shut;       /* … and all is sent */
    bool broken;
};

enum http_mode {
    HTTP_MODE_UNANSWERED,
    HTTP_MODE_CHUNKED,
    HTTP_MODE_PLAIN,  /* a stream for HTTP/1.0, which ends with the connection */
    HTTP_MODE_SILENT, /* a stream for HEAD */
    HTTP_MODE_RAW,
};

enum http_line {
    HTTP_LINE_REQUEST,
    HTTP_LINE_HEADER,
    HTTP_LINE_CHUNK_SIZE,
    HTTP_LINE_CHUNK_END, /* the empty line after a chunk's data */
    HTTP_LINE_TRAILER,
};

struct http_request {
    struct http_connection *connection; /* NULL: the client is gone */
    char source[INET6_ADDRSTRLEN];
    bool local;

    llhttp_t parser;
    struct buf line; /* the incomplete line that llhttp has not seen yet */
    enum http_line next_line;
    size_t head_bytes;
    uint64_t content_length; /* 0 if the body is chunked */
    uint64_t data_left;      /* bytes of the body or chunk that come before the next line */

    struct buf target;  /* path and query point into it */
    struct buf headers; /* "name\0value\0" of each */
    struct buf body;
    const char *path; /* NULL until the head is accepted */
    struct {
        const char *name, *value;
    } query[HTTP_QUERY_MAX];
    size_t query_n;
    bool has_head, whole; /* how far the parser is */
    bool keep_alive;
    bool upload;
    bool handed; /* to on_request */

    const struct http_events *events;
    void *arg;
    bool paused;
    bool told_end; /* by on_data_end */
    bool full;     /* on_room is owed */

    enum http_mode mode;
    struct buf answer_headers;
    bool own_caching;
};

/* Listen at @listen_at. The caller closes *@ret_fd if it was set, also on failure. */
int http_open_socket(const char *listen_at, int *ret_fd, struct err *err);

/* Have @c take a turn soon. */
void http_wake(struct http_connection *c);

/* Take @c off the server's lists. */
void http_forget(struct http_connection *c);

/* A connection on @fd, which is taken. */
struct http_connection *http_connection_new(struct http *http, int fd);

/* Read, call back and write, a bounded amount of each. False: it has to be closed. */
bool http_connection_turn(struct http_connection *c);

/* Send what the socket takes now, close it, and tell who watches its request. */
void http_connection_close(struct http_connection *c);

/* Go on with what c->in holds, making one callback at most. False: there was nothing to do. */
bool http_request_step(struct http_connection *c);

/* Prepare the zeroed request @r for http_parse(). */
void http_parse_init(struct http_request *r);

/* Parse the next @len bytes into @r, and stop at the end of the request: *@ret_used bytes belong
 * to it. The result does not depend on how the input is split. The caller limits r->body.
 * ERR_INVALID: malformed. ERR_TOOBIG: the headers are too long. Do not call again after an error.
 */
int http_parse(struct http_request *r, const char *data, size_t len, size_t *ret_used);

/* The number of headers called @name, in any case. */
size_t http_header_count(const struct http_request *r, const char *name);

/* Begin the next request of @c. */
struct http_request *http_request_new(struct http_connection *c);

/* Free @r and take it off its connection. */
void http_request_free(struct http_request *r);

#endif
