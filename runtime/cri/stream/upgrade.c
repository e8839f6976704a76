/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/stream/upgrade.h"

#include "base/base.h"
#include "base/text/base64.h"

#include <llhttp.h>
#include <openssl/sha.h>
#include <strings.h>

#define WEBSOCKET_GUID "258EAFA5-E914-47DA-95CA-C5AB0DC85B11" /* RFC 6455, section 1.3 */

enum header {
    HEADER_UPGRADE,
    HEADER_SPDY_PROTOCOL,
    HEADER_WEBSOCKET_PROTOCOL,
    HEADER_WEBSOCKET_KEY,
    HEADER_WEBSOCKET_VERSION,
    HEADERS,
};

static const char *const header_names[HEADERS] = {"Upgrade", "X-Stream-Protocol-Version",
                                                  "Sec-WebSocket-Protocol", "Sec-WebSocket-Key",
                                                  "Sec-WebSocket-Version"};

/* A WebSocket client that names no protocol gets the one called "". */
static const struct stream_protocol command_protocols[] = {
    {"v4.channel.k8s.io", .version = 4},
    {"v3.channel.k8s.io", .version = 3},
    {"v2.channel.k8s.io", .version = 2},
    {"channel.k8s.io", .version = 1},
    {"v5.channel.k8s.io", .websocket = true, .version = 5},
    {"v4.channel.k8s.io", .websocket = true, .version = 4},
    {"v4.base64.channel.k8s.io", .websocket = true, .base64 = true, .version = 4},
    {"channel.k8s.io", .websocket = true, .version = 1},
    {"base64.channel.k8s.io", .websocket = true, .base64 = true, .version = 1},
    {"", .websocket = true, .version = 1},
    {0},
};

static const struct stream_protocol forward_protocols[] = {
    {"portforward.k8s.io", .version = 1},
    {"v4.channel.k8s.io", .websocket = true, .version = 4},
    {"v4.base64.channel.k8s.io", .websocket = true, .base64 = true, .version = 4},
    {"", .websocket = true, .version = 1},
    {0},
};

struct upgrade {
    llhttp_t parser;
    size_t bytes;
    bool whole;
    struct buf target;
    struct buf name, value;      /* of the header that is being read */
    struct buf headers[HEADERS]; /* repeated ones are joined with commas */
};

/* --- the request ------------------------------------------------------------------------------ */

static int on_target(llhttp_t *parser, const char *data, size_t len)
{
    buf_append(&((struct upgrade *)parser->data)->target, data, len);
    return 0;
}

static int on_name(llhttp_t *parser, const char *data, size_t len)
{
    buf_append(&((struct upgrade *)parser->data)->name, data, len);
    return 0;
}

static int on_value(llhttp_t *parser, const char *data, size_t len)
{
    buf_append(&((struct upgrade *)parser->data)->value, data, len);
    return 0;
}

static int on_header(llhttp_t *parser)
{
    struct upgrade *u = parser->data;
    while (u->value.len > 0 && strchr(" \t", u->value.data[u->value.len - 1]))
        u->value.data[--u->value.len] = '\0';
    for (size_t i = 0; i < HEADERS && u->value.len > 0; i++)
        if (strcasecmp(str_or_empty(u->name.data), header_names[i]) == 0)
            buf_printf(&u->headers[i], "%s%s", u->headers[i].len ? "," : "", u->value.data);
    buf_reset(&u->name);
    buf_reset(&u->value);
    return 0;
}

static int on_whole(llhttp_t *parser)
{
    ((struct upgrade *)parser->data)->whole = true;
    return HPE_PAUSED;
}

struct upgrade *upgrade_new(void)
{
    static const llhttp_settings_t settings = {.on_url = on_target,
                                               .on_header_field = on_name,
                                               .on_header_value = on_value,
                                               .on_header_value_complete = on_header,
                                               .on_message_complete = on_whole};
    struct upgrade *u = mem_alloc(1, sizeof(*u));
    llhttp_init(&u->parser, HTTP_REQUEST, &settings);
    u->parser.data = u;
    return u;
}

void upgrade_free(struct upgrade *u)
{
    if (!u)
        return;
    buf_release(&u->target);
    buf_release(&u->name);
    buf_release(&u->value);
    for (size_t i = 0; i < HEADERS; i++)
        buf_release(&u->headers[i]);
    free(u);
}

int upgrade_feed(struct upgrade *u, const char *data, size_t len, size_t *ret_used)
{
    check(!u->whole);
    size_t room = UPGRADE_REQUEST_MAX - u->bytes, n = len < room ? len : room;
    llhttp_errno_t rv = llhttp_execute(&u->parser, data, n);
    u->bytes += n;
    if (!u->whole)
        return rv != HPE_OK ? ERR_INVALID : u->bytes == UPGRADE_REQUEST_MAX ? ERR_TOOBIG : 0;
    *ret_used = (size_t)(llhttp_get_error_pos(&u->parser) - data);
    if (u->target.data)
        u->target.data[strcspn(u->target.data, "?")] = '\0';
    return 1;
}

const char *upgrade_path(const struct upgrade *u)
{
    return str_or_empty(u->target.data);
}

/* --- the response ----------------------------------------------------------------------------- */

static const char *header(const struct upgrade *u, enum header which)
{
    return str_or_empty(u->headers[which].data);
}

void upgrade_refuse(const char *status, const char *text, struct buf *out)
{
    buf_printf(out,
               "HTTP/1.1 %s\r\nConnection: close\r\nContent-Type: text/plain; charset=utf-8\r\n"
               "Content-Length: %zu\r\n\r\n%s\n",
               status, strlen(text) + 1, text);
}

static const struct stream_protocol *choose(const struct stream_protocol *ours, bool websocket,
                                            const char *offer)
{
    do {
        size_t len = strcspn(offer, ", \t");
        for (const struct stream_protocol *p = ours; p->name; p++)
            if (p->websocket == websocket && strlen(p->name) == len &&
                memcmp(p->name, offer, len) == 0)
                return p;
        offer += len;
        offer += strspn(offer, ", \t");
    } while (*offer);
    return NULL;
}

static void refuse_protocols(const struct stream_protocol *ours, bool websocket, struct buf *out)
{
    cleanup_buf struct buf text = BUF_INIT;
    buf_puts(&text, "unsupported stream protocol; supported:");
    for (const struct stream_protocol *p = ours; p->name; p++)
        if (p->websocket == websocket && *p->name)
            buf_printf(&text, " %s", p->name);
    upgrade_refuse("403 Forbidden", text.data, out);
}

static void put_websocket_headers(const struct upgrade *u, const struct stream_protocol *protocol,
                                  struct buf *out)
{
    unsigned char hash[SHA_DIGEST_LENGTH];
    cleanup_free char *text = str_printf("%s" WEBSOCKET_GUID, header(u, HEADER_WEBSOCKET_KEY));
    check(SHA1((unsigned char *)text, strlen(text), hash));
    cleanup_free char *proof = base64_encode(hash, sizeof(hash));
    buf_printf(out, "Upgrade: websocket\r\nSec-WebSocket-Accept: %s\r\n", proof);
    if (*protocol->name)
        buf_printf(out, "Sec-WebSocket-Protocol: %s\r\n", protocol->name);
}

const struct stream_protocol *upgrade_accept(const struct upgrade *u, bool port_forward,
                                             struct buf *out)
{
    const struct stream_protocol *ours = port_forward ? forward_protocols : command_protocols;
    bool websocket = strcasecmp(header(u, HEADER_UPGRADE), "websocket") == 0;
    const struct stream_protocol *protocol = choose(
        ours, websocket, header(u, websocket ? HEADER_WEBSOCKET_PROTOCOL : HEADER_SPDY_PROTOCOL));
    const char *invalid = NULL;
    if (u->parser.method != HTTP_GET && u->parser.method != HTTP_POST)
        invalid = "expected GET or POST";
    else if (!u->parser.upgrade ||
             (!websocket && strcasecmp(header(u, HEADER_UPGRADE), "SPDY/3.1") != 0))
        invalid = "expected an upgrade to SPDY/3.1 or websocket";
    else if (websocket && (!*header(u, HEADER_WEBSOCKET_KEY) ||
                           strcmp(header(u, HEADER_WEBSOCKET_VERSION), "13") != 0))
        invalid = "expected Sec-WebSocket-Key and Sec-WebSocket-Version: 13";
    if (invalid) {
        upgrade_refuse("400 Bad Request", invalid, out);
        return NULL;
    }
    if (!protocol) {
        refuse_protocols(ours, websocket, out);
        return NULL;
    }
    buf_puts(out, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\n");
    if (websocket)
        put_websocket_headers(u, protocol, out);
    else
        buf_printf(out, "Upgrade: SPDY/3.1\r\nX-Stream-Protocol-Version: %s\r\n", protocol->name);
    buf_puts(out, "\r\n");
    return protocol;
}
