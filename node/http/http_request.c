/* SPDX-License-Identifier: Apache-2.0 */
/* From bytes to requests (RFC 9112), by http-parser. Its callbacks only collect. */
#include "node/http/http_internal.h"

#include "base/base.h"

#include <ctype.h>

enum {
    HEAD_MAX_BYTES = 48 << 10
};

struct http_request *http_request_new(struct http_connection *c)
{
    struct http_request *r = mem_alloc(1, sizeof(*r));
    r->connection = c;
    r->local = c->http->path != NULL;
    memcpy(r->source, c->source, sizeof(r->source));
    http_parser_init(&r->parser, HTTP_REQUEST);
    r->parser.data = r;
    c->request = r;
    return r;
}

void http_request_free(struct http_request *r)
{
    if (r->connection)
        r->connection->request = NULL;
    buf_release(&r->target);
    buf_release(&r->headers);
    buf_release(&r->body);
    buf_release(&r->answer_headers);
    free(r);
}

static int on_target(http_parser *parser, const char *data, size_t len)
{
    struct http_request *r = parser->data;
    buf_append(&r->target, data, len);
    return 0;
}

static void end_part(struct http_request *r)
{
    struct buf *h = &r->headers;
    while (r->in_value && isblank((unsigned char)h->data[h->len - 1]))
        h->len--;
    buf_putc(h, '\0');
    r->in_value = !r->in_value;
}

static int add_part(struct http_request *r, bool value, const char *data, size_t len)
{
    if (r->has_head) /* a trailer */
        return 0;
    /* The parser lets "Name : value" through, which a proxy before us may read otherwise. */
    if (memchr(data, '\0', len) || (!value && memchr(data, ' ', len)))
        return -1;
    if (r->in_value != value)
        end_part(r);
    buf_append(&r->headers, data, len);
    return 0;
}

static int on_name(http_parser *parser, const char *data, size_t len)
{
    return add_part(parser->data, false, data, len);
}

static int on_value(http_parser *parser, const char *data, size_t len)
{
    return add_part(parser->data, true, data, len);
}

static int on_head(http_parser *parser)
{
    struct http_request *r = parser->data;
    if (r->in_value)
        end_part(r);
    else if (r->headers.len > 0)
        return -1;
    r->has_head = true;
    r->keep_alive = http_should_keep_alive(parser);
    return 0;
}

static int on_body(http_parser *parser, const char *data, size_t len)
{
    struct http_request *r = parser->data;
    buf_append(&r->body, data, len);
    return 0;
}

static int on_whole(http_parser *parser)
{
    struct http_request *r = parser->data;
    r->whole = true;
    http_parser_pause(parser, 1);
    return 0;
}

/* Undo percent-encoding in place; '+' becomes @plus. False: it hides a 0 byte. */
static bool decode(char *text, char plus)
{
    char *to = text;
    for (; *text; text++, to++) {
        if (*text == '%' && isxdigit((unsigned char)text[1]) && isxdigit((unsigned char)text[2])) {
            *to = (char)strtol((char[]){text[1], text[2], '\0'}, NULL, 16);
            text += 2;
        } else {
            *to = (char)(*text == '+' ? plus : *text);
        }
        if (*to == '\0')
            return false;
    }
    *to = '\0';
    return true;
}

static bool split_target(struct http_request *r)
{
    char *rest = r->target.data, *path = strsep(&rest, "?");
    while (rest && r->query_n < HTTP_QUERY_MAX) {
        char *value = strsep(&rest, "&"), *name = strsep(&value, "=");
        if (!decode(name, ' ') || (value && !decode(value, ' ')))
            return false;
        if (!*name && !value)
            continue;
        r->query[r->query_n].name = name;
        r->query[r->query_n++].value = str_or_empty(value);
    }
    r->path = path;
    return path && decode(path, '+');
}

static bool is_too_big(const struct http_request *r)
{
    uint64_t announced = r->parser.flags & F_CONTENTLENGTH ? r->parser.content_length : 0;
    return !r->upload && (r->body.len > HTTP_BODY_MAX || announced > HTTP_BODY_MAX);
}

static bool accept_head(struct http_connection *c, struct http_request *r)
{
    const struct http_config *config = &c->http->config;
    if (r->parser.http_major != 1 || !split_target(r))
        return false;
    r->upload = config->is_upload && config->is_upload(config->arg, r);
    if (!r->whole && !is_too_big(r) && r->parser.http_minor > 0 &&
        strcasecmp(str_or_empty(http_header(r, "Expect")), "100-continue") == 0)
        buf_puts(&c->out, "HTTP/1.1 100 Continue\r\n\r\n");
    c->moved |= !r->whole;
    return true;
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
    static const http_parser_settings settings = {.on_url = on_target,
                                                  .on_header_field = on_name,
                                                  .on_header_value = on_value,
                                                  .on_headers_complete = on_head,
                                                  .on_body = on_body,
                                                  .on_message_complete = on_whole};
    buf_consume(&c->in, http_parser_execute(&r->parser, &settings, c->in.data, c->in.len));
    bool failed = !r->whole && r->parser.http_errno != HPE_OK;
    if (r->target.len + r->headers.len > HEAD_MAX_BYTES) {
        reject(r, 431, ERR_TOOBIG, "a request has at most 48 kB of headers");
    } else if (failed || (r->has_head && !r->path && !accept_head(c, r))) {
        reject(r, 400, ERR_INVALID, "this is not a valid HTTP/1.1 request");
    } else if (r->has_head && is_too_big(r)) {
        reject(r, 413, ERR_TOOBIG, "a request has at most 1 MiB");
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
