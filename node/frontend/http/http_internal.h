/* SPDX-License-Identifier: Apache-2.0 */
/*
 * http_internal - what the files of the HTTP server share.
 *
 *     http.c             accepts connections, enforces limits, and schedules their turns
 *     http_connection.c  runs one turn: reads from and writes to the socket
 *     http_parse.c       parses bytes into requests
 *     http_request.c     hands requests and their data to the caller
 *     http_answer.c      formats responses as bytes
 *
 * Socket events and API calls only put a connection in a queue. All its work and callbacks happen
 * in its "turn", when it reaches the head of the queue. Turns use only a few milliseconds per
 * iteration of the event loop, because Raft runs on the same loop.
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
    uv_idle_t turns;                     /* active while @queue is not empty */
    int handles;                         /* libuv handles that are not closed yet */
    struct http_connection *connections; /* sorted by last activity, oldest first */
    struct http_connection *queue;
    size_t connections_n, connections_max;
    size_t held_bytes; /* bytes in the buffers of all connections */
};

struct http_connection {
    struct http_connection *prev, *next;
    struct http_connection *queue_prev, *queue_next; /* queue_prev is NULL unless it is queued */
    struct http *http;
    char source[INET6_ADDRSTRLEN];
    int fd;
    struct ssl_st *tls;
    uv_poll_t poll;
    uv_timer_t patience; /* the timeout; active while we wait for the client */
    int handles;         /* libuv handles that are not closed yet */
    int polled;          /* the events that @poll waits for */
    struct buf in, out;
    size_t sent;                  /* how many bytes of @out have been sent */
    size_t held_bytes;            /* bytes in the buffers of this connection and its request */
    struct http_request *request; /* NULL between requests */
    bool readable;                /* the socket may have input to read */
    bool tls_writes;              /* the handshake waits for room in the socket */
    bool moved;                   /* the client has made progress in this turn */
    bool at_end;                  /* the client has finished sending */
    bool last;                    /* no further request is read */
    bool shut;                    /* everything is sent, and the sending side is shut down */
    bool broken;                  /* the connection has failed and must be closed */
};

/* How the response to a request is being sent. */
enum http_mode {
    HTTP_MODE_UNANSWERED,
    HTTP_MODE_CHUNKED,
    HTTP_MODE_PLAIN,  /* a stream for HTTP/1.0, which ends with the connection */
    HTTP_MODE_SILENT, /* a stream for a HEAD request, whose body is not sent */
    HTTP_MODE_RAW,    /* the connection has been upgraded, and carries raw bytes */
};

/* The kind of line that the parser expects next. */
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
    bool local; /* the request came through a Unix socket */
    bool proxied;

    llhttp_t parser;
    struct buf line; /* the incomplete line that llhttp has not seen yet */
    enum http_line next_line;
    size_t head_bytes;       /* the size of the request line and headers so far */
    uint64_t content_length; /* 0 if the body is chunked */
    uint64_t data_left;      /* bytes of the body or chunk that come before the next line */

    struct buf target;  /* path and query point into it */
    struct buf headers; /* "name\0value\0" for each header */
    struct buf body;
    const char *path; /* NULL until the head is accepted */
    struct {
        const char *name, *value;
    } query[HTTP_QUERY_MAX];
    size_t query_n;
    bool has_head, whole; /* the parser has read the headers; the entire request */
    bool keep_alive;
    bool upload; /* the body is streamed to on_data instead of being collected */
    bool handed; /* on_request has been called */

    const struct http_events *events;
    void *arg;
    bool paused;   /* http_pause() holds back the calls of on_data */
    bool told_end; /* on_data_end has been called */
    bool full;     /* the output buffer was full, so on_room must be called when it drains */

    enum http_mode mode;
    struct buf answer_headers;
    bool own_caching; /* the handler has set its own Cache-Control header */
};

/* Listen at @listen_at. The caller closes *@ret_fd if it was set, also on failure. */
int http_open_socket(const char *listen_at, int *ret_fd, struct err *err);

/* Put @c in the queue for a turn. */
void http_wake(struct http_connection *c);

/* Take @c off the server's lists. */
void http_forget(struct http_connection *c);

/* Return a new connection for the socket @fd. Takes ownership of @fd. */
struct http_connection *http_connection_new(struct http *http, int fd);

/* Run one turn of @c: a bounded amount of reading, callbacks and writing. Returns false if @c must
 * be closed. */
bool http_connection_turn(struct http_connection *c);

/* Send as much pending output as the socket accepts without blocking, close @c, and call on_close
 * if its request is watched. */
void http_connection_close(struct http_connection *c);

/* Process the input in c->in, making one callback at most. Returns false if there was nothing to
 * do. */
bool http_request_step(struct http_connection *c);

/* Prepare the zeroed request @r for http_parse(). */
void http_parse_init(struct http_request *r);

/* Parse the next @len bytes into @r, and stop at the end of the request: *@ret_used is set to the
 * number of bytes that belong to the request. The result does not depend on how the input is split.
 * The caller limits r->body. Returns ERR_INVALID if the request is malformed, and ERR_TOOBIG if the
 * headers are too long. Do not call again after an error.
 */
int http_parse(struct http_request *r, const char *data, size_t len, size_t *ret_used);

/* Return the number of headers called @name, ignoring case. */
size_t http_header_count(const struct http_request *r, const char *name);

/* Begin the next request of @c. */
struct http_request *http_request_new(struct http_connection *c);

/* Free @r and take it off its connection. */
void http_request_free(struct http_request *r);

#endif
