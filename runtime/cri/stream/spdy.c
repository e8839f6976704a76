/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The framing layer of "SPDY Protocol - Draft 3.1" (Belshe and Peon, section 2), as Kubernetes'
 * clients speak it. Their library, moby/spdystream, departs from the draft:
 *
 * - It has no flow control. It neither sends nor obeys WINDOW_UPDATE and SETTINGS.
 * - It stops reading at GOAWAY, and drops data that comes before a stream's SYN_REPLY.
 * - Its frames have the size of the application's writes, up to 16 MiB.
 *
 *     FRAME_HEAD -- 8 bytes --+--> CONTROL (collected whole) --+--> FRAME_HEAD
 *                             +--> DATA (passed on in pieces) -+
 *     any -- GOAWAY, an error, or the answer to our last PING --> CLOSED
 */
#include "runtime/cri/stream/mux.h"

#include "base/base.h"
#include "runtime/cri/stream/spdy_headers.h"

enum {
    VERSION = 3,
    HEAD_BYTES = 8,
    FLAG_FIN = 1,
    STREAM_MASK = 0x7fffffff,
    REFUSED_STREAM = 3,
    GOAWAY_OK = 0,
    GOAWAY_PROTOCOL_ERROR = 1,
    /* A server's pings have even numbers. */
    PING_ALIVE = 2,
    PING_LAST = 4,
};

enum frame_type {
    SYN_STREAM = 1,
    SYN_REPLY = 2,
    RST_STREAM = 3,
    PING = 6,
    GOAWAY = 7,
    HEADERS = 8,
};

enum state {
    STATE_FRAME_HEAD,
    STATE_CONTROL,
    STATE_DATA,
    STATE_CLOSED,
};

struct spdy {
    struct mux mux;
    enum state state;
    struct buf frame; /* the head, and a control frame's payload behind it */
    size_t left;      /* bytes still to come in this state */
    uint32_t last_stream;
    bool closing;
    struct spdy_headers *headers;
};

static uint32_t get32(const void *at)
{
    const unsigned char *p = at;
    return (uint32_t)p[0] << 24 | (uint32_t)p[1] << 16 | (uint32_t)p[2] << 8 | p[3];
}

static void put32(struct buf *out, uint32_t v)
{
    const unsigned char bytes[] = {(unsigned char)(v >> 24), (unsigned char)(v >> 16),
                                   (unsigned char)(v >> 8), (unsigned char)v};
    buf_append(out, bytes, sizeof(bytes));
}

/* --- to the client ---------------------------------------------------------------------------- */

/* Every control frame starts with one number; @more bytes follow it. */
static void put_control(struct mux *mux, enum frame_type type, uint32_t first, size_t more)
{
    put32(&mux->out, 1u << 31 | VERSION << 16 | type);
    put32(&mux->out, (uint32_t)(4 + more));
    put32(&mux->out, first);
}

static void spdy_accept(struct mux *mux, uint32_t stream)
{
    struct spdy *spdy = (struct spdy *)mux;
    cleanup_buf struct buf block = BUF_INIT;
    spdy_headers_write_empty(spdy->headers, &block);
    put_control(mux, SYN_REPLY, stream, block.len);
    buf_append(&mux->out, block.data, block.len);
}

static void spdy_send(struct mux *mux, uint32_t stream, const void *data, size_t len)
{
    check(len <= MUX_DATA_MAX);
    if (len == 0)
        return;
    put32(&mux->out, stream);
    put32(&mux->out, (uint32_t)len);
    buf_append(&mux->out, data, len);
}

static void spdy_end(struct mux *mux, uint32_t stream)
{
    put32(&mux->out, stream);
    put32(&mux->out, FLAG_FIN << 24);
}

static void spdy_reset(struct mux *mux, uint32_t stream)
{
    put_control(mux, RST_STREAM, stream, 4);
    put32(&mux->out, REFUSED_STREAM);
}

static void spdy_ping(struct mux *mux)
{
    put_control(mux, PING, PING_ALIVE, 0);
}

static void spdy_close(struct mux *mux)
{
    struct spdy *spdy = (struct spdy *)mux;
    if (!spdy->closing && spdy->state != STATE_CLOSED)
        put_control(mux, PING, PING_LAST, 0);
    spdy->closing = true;
}

static void go_away(struct spdy *spdy, uint32_t status)
{
    put_control(&spdy->mux, GOAWAY, spdy->last_stream, 4);
    put32(&spdy->mux.out, status);
    spdy->state = STATE_CLOSED;
}

/* --- from the client -------------------------------------------------------------------------- */

static void emit(struct spdy *spdy, struct mux_event event)
{
    spdy->mux.on_event(spdy->mux.arg, &event);
}

static void end_if_flagged(struct spdy *spdy, uint32_t stream)
{
    if (spdy->frame.data[4] & FLAG_FIN)
        emit(spdy, (struct mux_event){.kind = MUX_END, .stream = stream});
}

static int on_syn_stream(struct spdy *spdy, uint32_t stream, const char *block, size_t len,
                         struct err *err)
{
    struct mux_headers headers;
    if (stream % 2 == 0 || stream <= spdy->last_stream)
        return err_set(err, ERR_INVALID, "invalid SPDY stream ID %" PRIu32, stream);
    int rv = spdy_headers_read(spdy->headers, block, len, &headers, err);
    if (rv < 0)
        return rv;
    spdy->last_stream = stream;
    if (spdy->closing) {
        spdy_reset(&spdy->mux, stream);
        return 0;
    }
    emit(spdy, (struct mux_event){.kind = MUX_OPEN, .stream = stream, .headers = &headers});
    end_if_flagged(spdy, stream);
    return 0;
}

static void on_ping(struct spdy *spdy, uint32_t number)
{
    if (number % 2) {
        put_control(&spdy->mux, PING, number, 0);
    } else if (number == PING_LAST && spdy->closing) {
        go_away(spdy, GOAWAY_OK);
        emit(spdy, (struct mux_event){.kind = MUX_CLOSE});
    }
}

static int on_control(struct spdy *spdy, struct err *err)
{
    static const size_t fixed_bytes[] = {[SYN_STREAM] = 10, [SYN_REPLY] = 4, [RST_STREAM] = 8,
                                         [PING] = 4,        [GOAWAY] = 8,    [HEADERS] = 4};
    unsigned type = get32(spdy->frame.data) & 0xffff;
    size_t fixed = type < ARRAY_SIZE(fixed_bytes) ? fixed_bytes[type] : 0;
    if (fixed == 0)
        return 0; /* flow control, or a type that the draft says to ignore */
    const char *payload = spdy->frame.data + HEAD_BYTES;
    size_t len = spdy->frame.len - HEAD_BYTES;
    if (len < fixed)
        return err_set(err, ERR_INVALID, "SPDY frame of type %u is too short", type);
    uint32_t stream = get32(payload) & STREAM_MASK;
    switch ((enum frame_type)type) {
    case SYN_STREAM:
        return on_syn_stream(spdy, stream, payload + fixed, len - fixed, err);
    case SYN_REPLY:
        return err_set(err, ERR_INVALID, "SPDY reply to a stream that was never opened");
    case HEADERS: /* unused, but later blocks may refer to this one */
        if (spdy_headers_read(spdy->headers, payload + fixed, len - fixed, &(struct mux_headers){0},
                              err) < 0)
            return err->code;
        end_if_flagged(spdy, stream);
        break;
    case RST_STREAM:
        emit(spdy, (struct mux_event){.kind = MUX_RESET, .stream = stream});
        break;
    case PING:
        on_ping(spdy, get32(payload));
        break;
    case GOAWAY:
        spdy->state = STATE_CLOSED;
        emit(spdy, (struct mux_event){.kind = MUX_CLOSE});
        break;
    }
    return 0;
}

static int on_head(struct spdy *spdy, struct err *err)
{
    uint32_t first = get32(spdy->frame.data);
    spdy->left = get32(spdy->frame.data + 4) & 0xffffff;
    if (first >> 31 == 0) {
        spdy->state = STATE_DATA;
        return first ? 0 : err_set(err, ERR_INVALID, "invalid SPDY stream ID 0");
    }
    spdy->state = STATE_CONTROL;
    if ((first >> 16 & 0x7fff) != VERSION)
        return err_set(err, ERR_INVALID, "unsupported SPDY version %u", first >> 16 & 0x7fff);
    if (spdy->left > SPDY_CONTROL_MAX)
        return err_set(err, ERR_TOOBIG, "SPDY control frame is larger than %d bytes",
                       SPDY_CONTROL_MAX);
    return 0;
}

/* All bytes of this state have come. */
static int advance(struct spdy *spdy, struct err *err)
{
    if (spdy->state == STATE_FRAME_HEAD)
        return on_head(spdy, err);
    int rv = 0;
    if (spdy->state == STATE_CONTROL)
        rv = on_control(spdy, err);
    else
        end_if_flagged(spdy, get32(spdy->frame.data));
    if (spdy->state != STATE_CLOSED)
        spdy->state = STATE_FRAME_HEAD;
    spdy->left = HEAD_BYTES;
    buf_reset(&spdy->frame);
    return rv;
}

static int spdy_feed(struct mux *mux, const unsigned char *data, size_t len, struct err *err)
{
    struct spdy *spdy = (struct spdy *)mux;
    while (spdy->state != STATE_CLOSED && (len > 0 || spdy->left == 0)) {
        size_t n = len < spdy->left ? len : spdy->left;
        if (spdy->state != STATE_DATA)
            buf_append(&spdy->frame, data, n);
        else if (n > 0)
            emit(spdy,
                 (struct mux_event){
                     .kind = MUX_DATA, .stream = get32(spdy->frame.data), .data = data, .len = n});
        data += n;
        len -= n;
        spdy->left -= n;
        int rv = spdy->left == 0 ? advance(spdy, err) : 0;
        if (rv < 0) {
            go_away(spdy, GOAWAY_PROTOCOL_ERROR);
            return rv;
        }
    }
    return 0;
}

static void spdy_free(struct mux *mux)
{
    struct spdy *spdy = (struct spdy *)mux;
    spdy_headers_free(spdy->headers);
    buf_release(&spdy->frame);
    buf_release(&mux->out);
    free(spdy);
}

struct mux *mux_new_spdy(void)
{
    static const struct mux_ops ops = {.feed = spdy_feed,
                                       .accept = spdy_accept,
                                       .send = spdy_send,
                                       .end = spdy_end,
                                       .reset = spdy_reset,
                                       .ping = spdy_ping,
                                       .close = spdy_close,
                                       .free = spdy_free};
    struct spdy *spdy = mem_alloc(1, sizeof(*spdy));
    *spdy = (struct spdy){.mux.ops = &ops, .left = HEAD_BYTES, .headers = spdy_headers_new()};
    return &spdy->mux;
}
