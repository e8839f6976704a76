/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Parses the bytes of one request (RFC 9112) with llhttp.
 *
 * llhttp 8 accepts line ends, folded headers and chunk sizes that llhttp 9 rejects, and that a
 * proxy in front of us may read differently. So everything but body data is collected into lines,
 * and llhttp gets a line only after it is checked here.
 */
#include "node/frontend/http/http_internal.h"

#include "base/base.h"

#include <ctype.h>

enum {
    HEAD_MAX_BYTES = 48 << 10 /* request line, headers and trailers together */
};

/* --- llhttp's callbacks -------------------------------------------------------------------- */

static int on_target(llhttp_t *parser, const char *data, size_t len)
{
    struct http_request *r = parser->data;
    buf_append(&r->target, data, len);
    return 0;
}

static int on_header_text(llhttp_t *parser, const char *data, size_t len)
{
    struct http_request *r = parser->data;
    if (!r->has_head) /* trailers are dropped */
        buf_append(&r->headers, data, len);
    return 0;
}

static int on_header_text_end(llhttp_t *parser)
{
    struct http_request *r = parser->data;
    struct buf *h = &r->headers;
    if (r->has_head)
        return 0;
    while (h->len > 0 && isblank((unsigned char)h->data[h->len - 1]))
        h->len--;
    buf_putc(h, '\0');
    return 0;
}

static int on_head(llhttp_t *parser)
{
    struct http_request *r = parser->data;
    r->has_head = true;
    r->keep_alive = llhttp_should_keep_alive(parser);
    r->content_length = r->data_left = parser->flags & F_CHUNKED ? 0 : parser->content_length;
    r->next_line = HTTP_LINE_CHUNK_SIZE;
    return 0;
}

static int on_chunk_size(llhttp_t *parser)
{
    struct http_request *r = parser->data;
    r->data_left = parser->content_length;
    r->next_line = r->data_left > 0 ? HTTP_LINE_CHUNK_END : HTTP_LINE_TRAILER;
    return 0;
}

static int on_body(llhttp_t *parser, const char *data, size_t len)
{
    struct http_request *r = parser->data;
    buf_append(&r->body, data, len);
    return 0;
}

static int on_whole(llhttp_t *parser)
{
    struct http_request *r = parser->data;
    r->whole = true;
    return 0;
}

void http_parse_init(struct http_request *r)
{
    static const llhttp_settings_t settings = {.on_url = on_target,
                                               .on_header_field = on_header_text,
                                               .on_header_field_complete = on_header_text_end,
                                               .on_header_value = on_header_text,
                                               .on_header_value_complete = on_header_text_end,
                                               .on_headers_complete = on_head,
                                               .on_chunk_header = on_chunk_size,
                                               .on_body = on_body,
                                               .on_message_complete = on_whole};
    llhttp_init(&r->parser, HTTP_REQUEST, &settings);
    r->parser.data = r;
}

static bool run_llhttp(struct http_request *r, const char *data, size_t len)
{
    llhttp_errno_t rv = llhttp_execute(&r->parser, data, len);
    return rv == HPE_OK || (rv == HPE_PAUSED_UPGRADE && r->whole);
}

/* --- the complete head --------------------------------------------------------------------- */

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

/* In "GET http://host/path" the host overrides the Host header (section 3.2.2). Returns what
 * follows the host, or NULL if the target is not an HTTP URL. */
static char *take_host_from_target(struct http_request *r)
{
    char *target = r->target.data;
    if (strncasecmp(target, "http://", strlen("http://")) != 0 &&
        strncasecmp(target, "https://", strlen("https://")) != 0)
        return NULL;
    char *host = strchr(target, '/') + 2;
    size_t len = strcspn(host, "/?");
    if (len == 0 || memchr(host, '@', len))
        return NULL;
    struct buf headers = BUF_INIT; /* http_header() returns the first match */
    buf_append(&headers, "Host", sizeof("Host"));
    buf_append(&headers, host, len);
    buf_putc(&headers, '\0');
    if (r->headers.len > 0)
        buf_append(&headers, r->headers.data, r->headers.len);
    buf_release(&r->headers);
    r->headers = headers;
    return host + len;
}

static bool split_target(struct http_request *r)
{
    char *rest = r->target.data;
    if (rest && *rest != '/' && !str_equal(rest, "*"))
        rest = take_host_from_target(r);
    char *path = strsep(&rest, "?");
    while (rest && r->query_n < HTTP_QUERY_MAX) {
        char *value = strsep(&rest, "&"), *name = strsep(&value, "=");
        if (!decode(name, ' ') || (value && !decode(value, ' ')))
            return false;
        if (!*name && !value)
            continue;
        r->query[r->query_n].name = name;
        r->query[r->query_n++].value = str_or_empty(value);
    }
    if (!path || !decode(path, '+'))
        return false;
    r->path = *path ? path : "/";
    return true;
}

/* The rules that llhttp leaves to its caller. */
static bool accept_head(struct http_request *r)
{
    bool is_1_0 = r->parser.http_minor == 0;
    size_t hosts = http_header_count(r, "Host");
    if (hosts > 1 || (hosts == 0 && !is_1_0)) /* section 3.2 */
        return false;
    size_t codings = http_header_count(r, "Transfer-Encoding"); /* section 6.1 */
    if (codings > 0 && (codings > 1 || is_1_0 || http_header(r, "Content-Length") ||
                        strcasecmp(http_header(r, "Transfer-Encoding"), "chunked") != 0))
        return false;
    /* llhttp skips the body of a CONNECT, which would then be read as the next request. */
    return r->parser.method != HTTP_CONNECT && split_target(r);
}

/* --- lines --------------------------------------------------------------------------------- */

/* llhttp also parses RTSP, ICE and HTTP/0.9. */
static bool is_request_line(const char *line)
{
    const char *version = strrchr(line, ' ');
    return str_equal(version, " HTTP/1.1") || str_equal(version, " HTTP/1.0");
}

/* No folding (section 5.2), and no space before the colon (section 5.1). */
static bool is_header_line(const char *line)
{
    size_t name_len = strcspn(line, ": \t");
    return name_len > 0 && line[name_len] == ':';
}

static bool is_chunk_size_line(const char *line)
{
    size_t digits = strspn(line, "0123456789abcdefABCDEF");
    return digits > 0 && (line[digits] == '\0' || line[digits] == ';');
}

/* @line is without its line end. */
static bool is_valid_line(enum http_line kind, const char *line)
{
    switch (kind) {
    case HTTP_LINE_REQUEST:
        return !*line || is_request_line(line);
    case HTTP_LINE_HEADER:
    case HTTP_LINE_TRAILER:
        return !*line || is_header_line(line);
    case HTTP_LINE_CHUNK_SIZE:
        return is_chunk_size_line(line);
    case HTTP_LINE_CHUNK_END:
        return !*line;
    }
    return false;
}

/* Check r->line, whose LF has just arrived, and pass it to llhttp. */
static bool end_line(struct http_request *r)
{
    struct buf *line = &r->line;
    enum http_line kind = r->next_line;
    if (line->len > 0 && line->data[line->len - 1] == '\r')
        line->data[--line->len] = '\0';
    else if (r->has_head) /* a bare LF may end a line only in the head (section 2.2) */
        return false;
    if (!is_valid_line(kind, line->len > 0 ? line->data : ""))
        return false;
    if (kind == HTTP_LINE_REQUEST && line->len > 0)
        r->next_line = HTTP_LINE_HEADER;
    else if (kind == HTTP_LINE_CHUNK_END)
        r->next_line = HTTP_LINE_CHUNK_SIZE;
    buf_puts(line, "\r\n");
    bool ok = run_llhttp(r, line->data, line->len);
    buf_reset(line);
    if (ok && kind == HTTP_LINE_CHUNK_SIZE) /* an open quote must not swallow the line end */
        return r->next_line != HTTP_LINE_CHUNK_SIZE;
    return ok && (kind != HTTP_LINE_HEADER || !r->has_head || accept_head(r));
}

static int add_to_line(struct http_request *r, char c)
{
    bool is_head = r->next_line != HTTP_LINE_CHUNK_SIZE && r->next_line != HTTP_LINE_CHUNK_END;
    if ((is_head ? ++r->head_bytes : r->line.len) > HEAD_MAX_BYTES)
        return ERR_TOOBIG;
    if (c == '\n')
        return end_line(r) ? 0 : ERR_INVALID;
    bool after_cr = r->line.len > 0 && r->line.data[r->line.len - 1] == '\r';
    if (after_cr || (iscntrl((unsigned char)c) && c != '\t' && c != '\r'))
        return ERR_INVALID;
    /* Clients such as curl send UTF-8 in a query as it is, and llhttp rejects that. */
    if (r->next_line == HTTP_LINE_REQUEST && !isascii((unsigned char)c))
        buf_printf(&r->line, "%%%02X", (unsigned char)c);
    else
        buf_putc(&r->line, c);
    return 0;
}

int http_parse(struct http_request *r, const char *data, size_t len, size_t *ret_used)
{
    size_t used = 0;
    int rv = 0;
    while (rv == 0 && used < len && !r->whole) {
        if (r->data_left == 0) {
            rv = add_to_line(r, data[used++]);
            continue;
        }
        size_t n = r->data_left < len - used ? (size_t)r->data_left : len - used;
        r->data_left -= n;
        rv = run_llhttp(r, data + used, n) ? 0 : ERR_INVALID;
        used += n;
    }
    if (rv < 0)
        return rv;
    if (r->whole)
        buf_release(&r->line);
    *ret_used = used;
    return 0;
}
