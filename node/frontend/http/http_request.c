/* SPDX-License-Identifier: Apache-2.0 */
/* The life of a request: it is parsed, handed to the caller, and given its upload data. */
#include "node/frontend/http/http_internal.h"

#include "base/base.h"

struct http_request *http_request_new(struct http_connection *c)
{
    struct http_request *r = mem_alloc(1, sizeof(*r));
    r->connection = c;
    r->local = c->http->path != NULL && !c->http->config.proxied;
    r->proxied = c->http->config.proxied;
    memcpy(r->source, c->source, sizeof(r->source));
    http_parse_init(r);
    c->request = r;
    return r;
}

void http_request_free(struct http_request *r)
{
    if (r->connection)
        r->connection->request = NULL;
    buf_release(&r->line);
    buf_release(&r->target);
    buf_release(&r->headers);
    buf_release(&r->body);
    buf_release(&r->answer_headers);
    free(r);
}

static bool is_too_big(const struct http_request *r)
{
    return !r->upload && (r->body.len > HTTP_BODY_MAX || r->content_length > HTTP_BODY_MAX);
}

static void begin_body(struct http_connection *c, struct http_request *r)
{
    const struct http_config *config = &c->http->config;
    r->upload = config->is_upload && config->is_upload(config->arg, r);
    if (!r->whole && !is_too_big(r) && r->parser.http_minor > 0 &&
        strcasecmp(str_or_empty(http_header(r, "Expect")), "100-continue") == 0)
        buf_puts(&c->out, "HTTP/1.1 100 Continue\r\n\r\n");
    c->moved |= !r->whole;
}

static void reject(struct http_request *r, int status, int code, const char *message)
{
    r->keep_alive = false;
    if (r->handed)
        r->connection->broken = true;
    else
        http_refuse(r, status, code, message);
}

static void parse(struct http_connection *c, struct http_request *r)
{
    bool had_head = r->has_head;
    size_t used = c->in.len;
    int rv = http_parse(r, c->in.data, c->in.len, &used);
    buf_consume(&c->in, used);
    if (rv == 0 && r->has_head && !had_head)
        begin_body(c, r);
    if (rv == ERR_TOOBIG) {
        reject(r, 431, ERR_TOOBIG, "request headers are too large (limit 48 kB)");
    } else if (rv < 0 && r->has_head && r->parser.http_minor > 0 && !http_header(r, "Host")) {
        reject(r, 400, ERR_INVALID, "missing Host header, which HTTP/1.1 requires");
    } else if (rv < 0) {
        reject(r, 400, ERR_INVALID, "invalid HTTP/1.1 request");
    } else if (r->has_head && is_too_big(r)) {
        reject(r, 413, ERR_TOOBIG, "the request is too large (limit 1 MiB)");
    } else if (!r->handed && (r->whole || r->upload)) {
        r->handed = true;
        c->http->config.on_request(c->http->config.arg, r);
    }
}

/* Pass on what @from holds, or that it has @ended. The callback may free @r. */
static bool deliver(struct http_request *r, struct buf *from, bool ended)
{
    if (from->len > 0) {
        cleanup_buf struct buf data = *from;
        *from = (struct buf)BUF_INIT;
        if (r->events->on_data)
            r->events->on_data(r->arg, data.data, data.len);
        return true;
    }
    if (!ended || r->told_end)
        return false;
    r->told_end = true;
    if (r->events->on_data_end)
        r->events->on_data_end(r->arg);
    return true;
}

bool http_request_step(struct http_connection *c)
{
    struct http_request *r = c->request;
    if (!r) { /* the next request waits until the last answer is sent */
        if (c->in.len == 0 || c->out.len > 0)
            return false;
        r = http_request_new(c);
    }
    if (r->mode == HTTP_MODE_SILENT) {
        c->broken = c->out.len == 0;
        return c->broken;
    }
    if (r->full && c->out.len == 0) {
        r->full = false;
        if (r->events->on_room)
            r->events->on_room(r->arg);
        return true;
    }
    if (r->paused || (r->handed && !r->events))
        return false;
    if (r->mode == HTTP_MODE_RAW)
        return deliver(r, &c->in, c->at_end);
    if (r->upload && deliver(r, &r->body, r->whole))
        return true;
    if (r->whole || c->in.len == 0)
        return false;
    parse(c, r);
    return true;
}
