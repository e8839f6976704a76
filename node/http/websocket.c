/* SPDX-License-Identifier: Apache-2.0 */
#include "node/http/websocket.h"

#include "base/base.h"
#include "node/http/http.h"

#include <jansson.h>
#include <openssl/evp.h>
#include <openssl/sha.h>

/* RFC 6455, sections 5.2 and 7.4.1. */
enum {
    OP_MORE = 0,
    OP_TEXT = 1,
    OP_BINARY = 2,
    OP_CLOSE = 8,
    OP_PING = 9,
    OP_PONG = 10,
    OP_BITS = 0x7f, /* with the reserved ones, which make it an unknown one */
    FINAL = 0x80,
    MASKED = 0x80,
    MASK_BYTES = 4,
    SHORT_MAX = 125,
    LENGTH_16 = 126,
    LENGTH_64 = 127,
    KEY_LENGTH = 24,
    CODE_PROTOCOL = 1002,
    CODE_NOT_TEXT = 1007,
    CODE_TOO_BIG = 1009,
};

struct websocket {
    struct http_request *request; /* NULL once it is closed */
    const struct websocket_events *events;
    void *arg;
    struct buf in;
    struct buf message;
    int message_op; /* OP_MORE: none has begun */
    bool reading;   /* on_data is at work, and frees us */
    bool paused;
    bool pongs_wait; /* a client that pings but does not read is not listened to */
    bool owes_room;
};

static void websocket_free(struct websocket *ws)
{
    buf_release(&ws->in);
    buf_release(&ws->message);
    free(ws);
}

static bool is_utf8(const char *data, size_t len)
{
    json_t *text = json_stringn(data, len);
    bool valid = text != NULL;
    json_decref(text);
    return valid;
}

static bool send_frame(struct websocket *ws, int op, const void *data, size_t len)
{
    size_t extra = len <= SHORT_MAX ? 0 : len <= UINT16_MAX ? 2 : 8;
    uint8_t head[10] = {(uint8_t)(FINAL | op), (uint8_t)len};
    if (extra > 0)
        head[1] = extra == 2 ? LENGTH_16 : LENGTH_64;
    for (size_t i = 0; i < extra; i++)
        head[1 + extra - i] = (uint8_t)((uint64_t)len >> 8 * i);
    http_write(ws->request, head, 2 + extra);
    return http_write(ws->request, data, len);
}

bool websocket_send(struct websocket *ws, bool text, const void *data, size_t len)
{
    ws->owes_room = !send_frame(ws, text ? OP_TEXT : OP_BINARY, data, len);
    return !ws->owes_room;
}

void websocket_pause(struct websocket *ws, bool paused)
{
    ws->paused = paused;
    http_pause(ws->request, paused || ws->pongs_wait);
}

static void say_goodbye(struct websocket *ws, int code, const char *reason)
{
    uint8_t payload[SHORT_MAX] = {(uint8_t)(code >> 8), (uint8_t)code};
    size_t len = strnlen(reason, sizeof(payload) - 2);
    while (len > 0 && !is_utf8(reason, len))
        len--;
    memcpy(payload + 2, reason, len);
    send_frame(ws, OP_CLOSE, payload, len + 2);
    http_end(steal(&ws->request));
}

void websocket_close(struct websocket *ws, int code, const char *reason)
{
    say_goodbye(ws, code, str_or_empty(reason));
    if (!ws->reading)
        websocket_free(ws);
}

/* The next three return 0, or the code to close with. */
static int take_fragment(struct websocket *ws, int op, bool final, const void *data, size_t len)
{
    if ((op == OP_MORE) == (ws->message_op == OP_MORE))
        return CODE_PROTOCOL;
    if (op != OP_MORE)
        ws->message_op = op;
    buf_append(&ws->message, data, len);
    if (!final)
        return 0;
    const char *message = str_or_empty(ws->message.data);
    bool text = ws->message_op == OP_TEXT;
    if (text && !is_utf8(message, ws->message.len))
        return CODE_NOT_TEXT;
    ws->events->on_message(ws->arg, text, message, ws->message.len);
    buf_release(&ws->message);
    ws->message_op = OP_MORE;
    return 0;
}

static int take_control(struct websocket *ws, int op, const void *data, size_t len)
{
    if (op == OP_PING && !send_frame(ws, OP_PONG, data, len)) {
        ws->pongs_wait = true;
        http_pause(ws->request, true);
    }
    return op != OP_CLOSE ? 0 : len == 1 ? CODE_PROTOCOL : WEBSOCKET_NORMAL;
}

/* *@ret_used stays untouched while the frame at @p is incomplete. */
static int take_frame(struct websocket *ws, uint8_t *p, size_t left, size_t *ret_used)
{
    if (left < 2)
        return 0;
    int op = p[0] & OP_BITS;
    bool final = p[0] & FINAL, control = op >= OP_CLOSE && op <= OP_PONG;
    uint64_t len = p[1] & (MASKED - 1);
    size_t extra = len == LENGTH_16 ? 2 : len == LENGTH_64 ? 8 : 0;
    size_t head = 2 + extra + MASK_BYTES;
    if (!(p[1] & MASKED) || (control ? !final || extra > 0 : op > OP_BINARY))
        return CODE_PROTOCOL;
    if (left < head)
        return 0;
    for (size_t i = 0; i < extra; i++)
        len = (i > 0 ? len << 8 : 0) | p[2 + i];
    if (!control && len > WEBSOCKET_MESSAGE_MAX - ws->message.len)
        return CODE_TOO_BIG;
    if (left - head < len)
        return 0;
    for (size_t i = 0; i < len; i++)
        p[head + i] ^= p[2 + extra + i % MASK_BYTES];
    *ret_used = head + len;
    return control ? take_control(ws, op, p + head, len)
                   : take_fragment(ws, op, final, p + head, len);
}

static void on_data(void *arg, const void *data, size_t len)
{
    struct websocket *ws = arg;
    size_t at = 0, used;
    int code;
    buf_append(&ws->in, data, len);
    ws->reading = true;
    do {
        used = 0;
        code = take_frame(ws, (uint8_t *)ws->in.data + at, ws->in.len - at, &used);
        at += used;
    } while (code == 0 && used > 0 && ws->request);
    ws->reading = false;
    if (code != 0) {
        say_goodbye(ws, code, "");
        ws->events->on_close(ws->arg);
    }
    if (!ws->request)
        websocket_free(ws);
    else if (at == ws->in.len)
        buf_release(&ws->in);
    else if (at > 0)
        buf_consume(&ws->in, at);
}

static void on_room(void *arg)
{
    struct websocket *ws = arg;
    bool owed = ws->owes_room;
    ws->pongs_wait = ws->owes_room = false;
    http_pause(ws->request, ws->paused);
    if (owed && ws->events->on_room)
        ws->events->on_room(ws->arg);
}

static void on_close(void *arg)
{
    struct websocket *ws = arg;
    ws->events->on_close(ws->arg);
    websocket_free(ws);
}

static void on_data_end(void *arg)
{
    struct websocket *ws = arg;
    http_end(ws->request);
    on_close(ws);
}

/* RFC 6455, section 4.2.2. */
static void add_proof(struct http_request *r, const char *key)
{
    cleanup_free char *text = str_printf("%s258EAFA5-E914-47DA-95CA-C5AB0DC85B11", key);
    unsigned char hash[SHA_DIGEST_LENGTH], proof[2 * SHA_DIGEST_LENGTH];
    SHA1((unsigned char *)text, strlen(text), hash);
    EVP_EncodeBlock(proof, hash, sizeof(hash));
    http_add_header(r, "Sec-WebSocket-Accept", (char *)proof);
}

struct websocket *websocket_accept(struct http_request *r, const struct websocket_events *events,
                                   void *arg)
{
    static const struct http_events raw = {on_data, on_data_end, on_room, on_close};
    const char *key = str_or_empty(http_header(r, "Sec-WebSocket-Key"));
    if (!http_wants_upgrade(r, "websocket") || !str_equal(http_method(r), "GET") ||
        strlen(key) != KEY_LENGTH || !str_equal(http_header(r, "Sec-WebSocket-Version"), "13")) {
        http_add_header(r, "Sec-WebSocket-Version", "13");
        http_refuse(r, 400, ERR_INVALID,
                    "this path takes a websocket; a proxy has to pass on Upgrade and Connection");
        return NULL;
    }
    struct websocket *ws = mem_alloc(1, sizeof(*ws));
    *ws = (struct websocket){.request = r, .events = events, .arg = arg};
    if (!http_watch(r, &raw, ws)) {
        free(ws);
        return NULL;
    }
    add_proof(r, key);
    http_upgrade(r, "websocket");
    return ws;
}
