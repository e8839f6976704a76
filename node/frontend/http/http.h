/* SPDX-License-Identifier: Apache-2.0 */
/*
 * http - an HTTP/1.1 server on the daemon's loop. It knows nothing about the APIs that it serves.
 *
 *     on_request ─┬─► http_answer                                      a whole answer
 *                 └─► http_watch ─► http_stream  ─┬─► http_write … ─► http_end
 *                                   http_upgrade ─┘
 *
 * A request lives until http_answer(), http_end() or http_abort(), or until on_close was called.
 * One that nobody watches outlives its client, so it can always be answered. No callback is made
 * from inside these functions, except on_close from http_stop(). Loop thread.
 *
 * Limits: HTTP_CONNECTIONS_MAX, or a quarter of the files that may be open; 48 kB of headers;
 * 64 MiB buffered for all clients together. At a limit the connection that was quiet for longest is
 * closed. A client has a minute to send its headers, and may stall for a minute after that.
 */
#ifndef WHERRY_NODE_FRONTEND_HTTP_HTTP_H
#define WHERRY_NODE_FRONTEND_HTTP_HTTP_H

#include <stddef.h>

struct buf;
struct err;
struct http;
struct http_request;
struct ssl_st;
struct uv_loop_s;

enum {
    HTTP_CONNECTIONS_MAX = 4096,
    HTTP_BODY_MAX = 1 << 20, /* unless it is an upload */
    HTTP_QUERY_MAX = 48,     /* parameters of a request that are looked at */
};

struct http_config {
    struct uv_loop_s *loop;
    const char *listen; /* "127.0.0.1:7480", "[::1]:7480", "unix:/run/api.sock" */
    /* Returns the TLS session of a new connection, which is taken. NULL: plain HTTP. */
    struct ssl_st *(*new_tls)(void *arg);
    /* Asked when the headers are in. True: on_request comes at once, and the body, of any size,
     * goes to on_data. May be NULL. */
    bool (*is_upload)(void *arg, const struct http_request *request);
    /* A request has come in. */
    void (*on_request)(void *arg, struct http_request *request);
    void *arg;
    unsigned patience_ms; /* with a client that stalls; 0: a minute */
    /* Only a proxy of ours connects. No request is local, and X-Real-IP has its source. */
    bool proxied;
    bool flat_errors; /* http_refuse() writes {"message": …}, as Docker does */
};

/* What happens to a request that is watched. Only on_close is required. */
struct http_events {
    /* Bytes of an upload, or of an upgraded connection. */
    void (*on_data)(void *arg, const void *data, size_t len);
    /* That was all: the upload is whole, or the client closed its half after an upgrade. */
    void (*on_data_end)(void *arg);
    /* http_write() returned false, and the client has caught up since. */
    void (*on_room)(void *arg);
    /* The client is gone, or the server stops. The request must not be used any more. */
    void (*on_close)(void *arg);
};

/* ERR_INVALID: @listen is not an address in a form that struct http_config accepts. */
int http_check_address(const char *listen, struct err *err);

/* True for addresses that only this machine can reach: loopback addresses and unix sockets. */
bool http_is_local_address(const char *listen);

/* The host of "name:80" or "[::1]:80", without brackets and last dot. The caller frees it. */
char *http_host_of(const char *authority);

/* Listen. ERR_BUSY: the port is taken. Strings of @config are copied. */
int http_start(const struct http_config *config, struct http **ret_http, struct err *err);

/* Close all connections and free it. Its memory is gone some turns of the loop later. */
void http_stop(struct http *http);

/* The parts of the request, borrowed while the request lives. */
const char *http_method(const struct http_request *r);
const char *http_path(const struct http_request *r);
/* A parameter behind the '?', decoded; NULL: it is not there. */
const char *http_query(const struct http_request *r, const char *name);
/* All of them by number; NULL after the last. */
const char *http_query_at(const struct http_request *r, size_t i, const char **ret_value);
const char *http_body(const struct http_request *r, size_t *ret_len);
/* The first header called @name, in any case; NULL: there is none. */
const char *http_header(const struct http_request *r, const char *name);
/* What "Authorization: Bearer" shows, or "". */
const char *http_token(const struct http_request *r);
/* "Idempotency-Key", or "". */
const char *http_key(const struct http_request *r);
/* True if the request says where it came from, as a browser's does. It may be from another site's
 * page. */
bool http_is_browser(const struct http_request *r);
/* The client's address, "10.0.0.7"; "" of a unix socket. */
const char *http_source(const struct http_request *r);
/* Its TLS session, in on_request; NULL: it has none. */
const struct ssl_st *http_tls(const struct http_request *r);
/* True if it came over a unix socket, whose owner and group control access. */
bool http_is_local(const struct http_request *r);
/* That socket, to ask for the client's credentials; -1 for others, or if the client is gone. */
int http_local_socket(const struct http_request *r);

/* Add a header to the answer, before that begins. Control characters in @value become spaces.
 * Cache-Control is "no-store" unless it is set here. */
void http_add_header(struct http_request *r, const char *name, const char *value);

/* Tell the client that what it asked for has a better successor (RFC 9745). */
void http_deprecate(struct http_request *r);

/* Answer with @status and what @body holds, which is taken, of media type @type. @r is gone then.
 */
void http_answer(struct http_request *r, int status, const char *type, struct buf *body);

/* The status that fits @code (err.h). */
int http_status_of(int code);

/* Answer with an error as JSON: the name of @code (err.h), and @message. @r is gone then. */
void http_refuse(struct http_request *r, int status, int code, const char *message);

/* The same for @err, with its reason and object. */
void http_refuse_err(struct http_request *r, int status, const struct err *err);

/* Have @events, which must outlive @r, called with @arg from now on. False: the client has left
 * since on_request returned, and @r is gone. */
bool http_watch(struct http_request *r, const struct http_events *events, void *arg);

/* Hold on_data back, or let it go on. The client is slowed down meanwhile. */
void http_pause(struct http_request *r, bool paused);

/* Begin an answer of unknown length to a watched request. */
void http_stream(struct http_request *r, int status, const char *type);

/* The same for exactly @len bytes. For HEAD, http_end() follows at once. */
void http_stream_sized(struct http_request *r, int status, const char *type, long long len);

/* True when the client asks to switch to @protocol. */
bool http_wants_upgrade(const struct http_request *r, const char *protocol);

/* Switch a watched request that asks for it to @protocol: raw bytes go both ways from now on. */
void http_upgrade(struct http_request *r, const char *protocol);

/* As http_upgrade() for a client that did not ask: the answer is a 200 without a length. */
void http_hijack(struct http_request *r);

/* Send a copy of @data. False: it is queued too, but write no more until on_room. */
bool http_write(struct http_request *r, const void *data, size_t len);

/* End a stream or an upgrade; what was written is still sent. @r is gone then. */
void http_end(struct http_request *r);

/* Cut the connection, so that the client knows its answer is incomplete. @r is gone then. */
void http_abort(struct http_request *r);

#endif
