/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes responses (RFC 9112). They are only queued here, and sent in the connection's turn. */
#include "node/frontend/http/http_internal.h"

#include "base/base.h"
#include "base/reason.h"

#include <ctype.h>
#include <time.h>

enum {
    QUEUED_MAX_BYTES = 64 << 10
};

#define DEPRECATED_SINCE "@1796083200" /* December 2026 */

void http_add_header(struct http_request *r, const char *name, const char *value)
{
    check(r->mode == HTTP_MODE_UNANSWERED);
    r->own_caching |= strcasecmp(name, "Cache-Control") == 0;
    buf_printf(&r->answer_headers, "%s: ", name);
    for (; *value; value++)
        buf_append(&r->answer_headers, iscntrl((unsigned char)*value) ? " " : value, 1);
    buf_puts(&r->answer_headers, "\r\n");
}

void http_deprecate(struct http_request *r)
{
    http_add_header(r, "Deprecation", DEPRECATED_SINCE);
}

/* Empty for other codes, which section 4 allows. */
static const char *reason_phrase(int status)
{
    static const struct {
        int status;
        const char *phrase;
    } phrases[] = {
        {101, "Switching Protocols"},
        {200, "OK"},
        {201, "Created"},
        {202, "Accepted"},
        {204, "No Content"},
        {206, "Partial Content"},
        {304, "Not Modified"},
        {400, "Bad Request"},
        {401, "Unauthorized"},
        {403, "Forbidden"},
        {404, "Not Found"},
        {405, "Method Not Allowed"},
        {409, "Conflict"},
        {413, "Payload Too Large"},
        {416, "Range Not Satisfiable"},
        {429, "Too Many Requests"},
        {431, "Request Header Fields Too Large"},
        {500, "Internal Server Error"},
        {501, "Not Implemented"},
        {503, "Service Unavailable"},
        {504, "Gateway Timeout"},
        {507, "Insufficient Storage"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(phrases); i++)
        if (phrases[i].status == status)
            return phrases[i].phrase;
    return "";
}

static void put_head(struct http_request *r, int status)
{
    buf_printf(&r->connection->out, "HTTP/1.1 %d %s\r\n%s\r\n", status, reason_phrase(status),
               r->answer_headers.data);
    buf_release(&r->answer_headers);
    http_wake(r->connection);
}

static void add_usual_headers(struct http_request *r, int status, const char *type)
{
    char date[40];
    struct tm tm;
    time_t now = time(NULL);
    strftime(date, sizeof(date), "%a, %d %b %Y %H:%M:%S GMT", gmtime_r(&now, &tm));
    http_add_header(r, "Date", date);
    http_add_header(r, "Content-Type", type);
    http_add_header(r, "X-Content-Type-Options", "nosniff");
    if (!r->own_caching)
        http_add_header(r, "Cache-Control", "no-store");
    if (status == HTTP_STATUS_UNAUTHORIZED && !strstr(r->answer_headers.data, "WWW-Authenticate: "))
        http_add_header(r, "WWW-Authenticate", "Bearer");
    if (status == HTTP_STATUS_METHOD_NOT_ALLOWED && !strstr(r->answer_headers.data, "Allow: "))
        http_add_header(r, "Allow", "GET, POST");
    r->keep_alive &= r->whole; /* the rest of a body must not be read as a request */
    if (!r->keep_alive || r->parser.http_minor == 0)
        http_add_header(r, "Connection", r->keep_alive ? "keep-alive" : "close");
}

static void finish(struct http_request *r)
{
    if (r->connection) {
        r->connection->last = !r->keep_alive;
        http_wake(r->connection);
    }
    http_request_free(r);
}

void http_answer(struct http_request *r, int status, const char *type, struct buf *body)
{
    bool has_body = status != HTTP_STATUS_NO_CONTENT && status != HTTP_STATUS_NOT_MODIFIED;
    if (r->connection) {
        add_usual_headers(r, status, type);
        if (has_body)
            buf_printf(&r->answer_headers, "Content-Length: %zu\r\n", body->len);
        put_head(r, status);
        if (has_body && body->len > 0 && r->parser.method != HTTP_HEAD)
            buf_append(&r->connection->out, body->data, body->len);
    }
    buf_release(body);
    finish(r);
}

int http_status_of(int code)
{
    switch (code) {
    case ERR_INVALID:
        return 400;
    case ERR_DENIED:
        return 403;
    case ERR_NOTFOUND:
        return 404;
    case ERR_EXISTS:
    case ERR_CONFLICT:
    case ERR_DANGEROUS:
        return 409;
    case ERR_TOOBIG:
        return 413;
    case ERR_UNSUPPORTED:
        return 501;
    case ERR_BUSY:
    case ERR_UNAVAILABLE:
    case ERR_NOTLEADER:
        return 503;
    case ERR_TIMEOUT:
        return 504;
    case ERR_NOSPACE:
        return 507;
    default:
        return 500;
    }
}

void http_refuse_err(struct http_request *r, int status, const struct err *err)
{
    struct buf body = BUF_INIT;
    if (r->connection && r->connection->http->config.flat_errors) {
        buf_puts(&body, "{\"message\": ");
        buf_put_json(&body, err->msg);
        buf_puts(&body, "}\n");
    } else {
        err_put_json(err, &body);
    }
    http_answer(r, status, "application/json", &body);
}

void http_refuse(struct http_request *r, int status, int code, const char *message)
{
    struct err err;
    err_set(&err, code, "%s", message);
    http_refuse_err(r, status, &err);
}

bool http_watch(struct http_request *r, const struct http_events *events, void *arg)
{
    if (!r->connection) {
        http_request_free(r);
        return false;
    }
    r->events = events;
    r->arg = arg;
    http_wake(r->connection);
    return true;
}

void http_pause(struct http_request *r, bool paused)
{
    check(r->events && r->connection);
    r->paused = paused;
    http_wake(r->connection);
}

void http_stream(struct http_request *r, int status, const char *type)
{
    check(r->events && r->connection);
    enum http_mode mode = r->parser.method == HTTP_HEAD ? HTTP_MODE_SILENT
                          : r->parser.http_minor == 0   ? HTTP_MODE_PLAIN
                                                        : HTTP_MODE_CHUNKED;
    if (mode == HTTP_MODE_CHUNKED)
        http_add_header(r, "Transfer-Encoding", "chunked");
    else
        r->keep_alive = false;
    http_add_header(r, "X-Accel-Buffering", "no"); /* or an nginx in front holds it back */
    add_usual_headers(r, status, type);
    put_head(r, status);
    r->mode = mode;
}

void http_stream_sized(struct http_request *r, int status, const char *type, long long len)
{
    check(r->events && r->connection);
    add_usual_headers(r, status, type);
    buf_printf(&r->answer_headers, "Content-Length: %lld\r\n", len);
    put_head(r, status);
    r->mode = HTTP_MODE_PLAIN;
}

void http_upgrade(struct http_request *r, const char *protocol)
{
    check(r->events && r->connection && http_wants_upgrade(r, protocol));
    http_add_header(r, "Connection", "Upgrade");
    http_add_header(r, "Upgrade", protocol);
    put_head(r, HTTP_STATUS_SWITCHING_PROTOCOLS);
    r->mode = HTTP_MODE_RAW;
    r->keep_alive = r->told_end = false;
}

void http_hijack(struct http_request *r)
{
    check(r->events && r->connection);
    http_add_header(r, "Connection", "close");
    put_head(r, HTTP_STATUS_OK);
    r->mode = HTTP_MODE_RAW;
    r->keep_alive = r->told_end = false;
}

bool http_write(struct http_request *r, const void *data, size_t len)
{
    struct http_connection *c = r->connection;
    check(c && r->mode != HTTP_MODE_UNANSWERED);
    if (r->mode == HTTP_MODE_SILENT)
        return false;
    if (len == 0) /* an empty chunk would end the stream */
        return !r->full;
    if (r->mode == HTTP_MODE_CHUNKED)
        buf_printf(&c->out, "%zx\r\n", len);
    buf_append(&c->out, data, len);
    if (r->mode == HTTP_MODE_CHUNKED)
        buf_puts(&c->out, "\r\n");
    r->full |= c->out.len - c->sent >= QUEUED_MAX_BYTES;
    http_wake(c);
    return !r->full;
}

void http_end(struct http_request *r)
{
    check(r->connection && r->mode != HTTP_MODE_UNANSWERED);
    if (r->mode == HTTP_MODE_CHUNKED)
        buf_puts(&r->connection->out, "0\r\n\r\n");
    finish(r);
}

void http_abort(struct http_request *r)
{
    if (r->connection)
        r->connection->broken = true;
    finish(r);
}
