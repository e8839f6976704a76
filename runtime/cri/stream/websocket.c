/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Kubernetes' channels over WebSocket (RFC 6455), whose frames wslay reads and writes.
 *
 * The first byte of a message is its channel, and the rest is data. In the base64 protocols the
 * channel is a digit, and the data is encoded. In version 5, the two bytes 255 and N end channel N.
 */
#include "runtime/cri/stream/mux.h"

#include "base/base.h"
#include "base/text/base64.h"

#include <wslay/wslay.h>

enum {
    NO_CHANNEL = -1,
    END_CHANNEL = 255,
    CONTROL_MAX = 125,
};

struct websocket {
    struct mux mux;
    bool base64, can_end;
    wslay_frame_context_ptr frames;
    const unsigned char *input; /* what wslay has not taken of this feed() */
    size_t input_len;
    uint64_t frame_read; /* bytes of the current frame's payload */
    bool in_message;
    int channel;
    struct buf text;    /* base64 that is not decoded yet */
    struct buf control; /* the payload of the current control frame */
    bool closing;       /* we have sent Close */
    bool closed;
};

/* --- to the client ---------------------------------------------------------------------------- */

static ssize_t on_write(const uint8_t *data, size_t len, int flags, void *arg)
{
    struct websocket *ws = arg;
    (void)flags;
    buf_append(&ws->mux.out, data, len);
    return (ssize_t)len;
}

static void put_frame(struct websocket *ws, uint8_t opcode, const void *data, size_t len)
{
    struct wslay_frame_iocb frame = {
        .fin = 1, .opcode = opcode, .payload_length = len, .data = data, .data_length = len};
    if (!ws->closing)
        check(wslay_frame_send(ws->frames, &frame) == (ssize_t)len);
}

static void put_close(struct websocket *ws, enum wslay_status_code status)
{
    const unsigned char payload[] = {(unsigned char)(status >> 8), (unsigned char)status};
    put_frame(ws, WSLAY_CONNECTION_CLOSE, payload, sizeof(payload));
    ws->closing = true;
}

static void websocket_send(struct mux *mux, uint32_t stream, const void *data, size_t len)
{
    struct websocket *ws = (struct websocket *)mux;
    cleanup_buf struct buf message = BUF_INIT;
    check(len <= MUX_DATA_MAX);
    if (ws->base64) {
        cleanup_free char *text = base64_encode(data, len);
        buf_printf(&message, "%c%s", '0' + (int)stream, text);
    } else {
        buf_putc(&message, (char)stream);
        buf_append(&message, data, len);
    }
    put_frame(ws, ws->base64 ? WSLAY_TEXT_FRAME : WSLAY_BINARY_FRAME, message.data, message.len);
}

static void say_nothing(struct mux *mux, uint32_t stream)
{
    (void)mux;
    (void)stream;
}

static void websocket_ping(struct mux *mux)
{
    put_frame((struct websocket *)mux, WSLAY_PING, "", 0);
}

static void websocket_close(struct mux *mux)
{
    put_close((struct websocket *)mux, WSLAY_CODE_NORMAL_CLOSURE);
}

/* --- from the client -------------------------------------------------------------------------- */

static ssize_t on_read(uint8_t *to, size_t len, int flags, void *arg)
{
    struct websocket *ws = arg;
    size_t n = len < ws->input_len ? len : ws->input_len;
    (void)flags;
    memcpy(to, ws->input, n);
    ws->input += n;
    ws->input_len -= n;
    return n > 0 ? (ssize_t)n : -1;
}

static void emit(struct websocket *ws, struct mux_event event)
{
    if (event.kind != MUX_DATA || event.len > 0)
        ws->mux.on_event(ws->mux.arg, &event);
}

static void emit_data(struct websocket *ws, const void *data, size_t len)
{
    emit(ws, (struct mux_event){
                 .kind = MUX_DATA, .stream = (uint32_t)ws->channel, .data = data, .len = len});
}

/* Decode whole groups of four characters, and at the end of the message the rest. */
static int on_base64(struct websocket *ws, const unsigned char *data, size_t len, bool last,
                     struct err *err)
{
    for (size_t i = 0; i < len; i++)
        if (data[i] != '\r' && data[i] != '\n')
            buf_putc(&ws->text, (char)data[i]);
    size_t n = last ? ws->text.len : ws->text.len / 4 * 4;
    if (n == 0)
        return 0;
    cleanup_free char *groups = str_printf("%.*s", (int)n, ws->text.data);
    cleanup_buf struct buf bytes = BUF_INIT;
    if (strlen(groups) != n || !base64_decode(groups, &bytes))
        return err_set(err, ERR_INVALID, "invalid base64 in a WebSocket message");
    buf_consume(&ws->text, n);
    emit_data(ws, bytes.data, bytes.len);
    return 0;
}

static int on_message_piece(struct websocket *ws, const unsigned char *data, size_t len, bool last,
                            struct err *err)
{
    if (ws->channel == NO_CHANNEL && len > 0) {
        ws->channel = (unsigned char)(data[0] - (ws->base64 ? '0' : 0));
        data++;
        len--;
    }
    int rv = 0;
    if (ws->base64) {
        rv = on_base64(ws, data, len, last, err);
    } else if (ws->channel == END_CHANNEL && ws->can_end) {
        for (size_t i = 0; i < len; i++)
            emit(ws, (struct mux_event){.kind = MUX_END, .stream = data[i]});
    } else {
        emit_data(ws, data, len);
    }
    if (last) {
        ws->in_message = false;
        ws->channel = NO_CHANNEL;
    }
    return rv;
}

static void on_control(struct websocket *ws, uint8_t opcode)
{
    if (opcode == WSLAY_PING) {
        put_frame(ws, WSLAY_PONG, ws->control.data, ws->control.len);
    } else if (opcode == WSLAY_CONNECTION_CLOSE) {
        put_close(ws, WSLAY_CODE_NORMAL_CLOSURE);
        ws->closed = true;
        emit(ws, (struct mux_event){.kind = MUX_CLOSE});
    }
    buf_reset(&ws->control);
}

/* Whether a frame may start now. wslay has checked its length, and that of control frames. */
static bool is_expected(const struct websocket *ws, const struct wslay_frame_iocb *frame)
{
    if (!frame->mask || frame->rsv)
        return false;
    if (frame->opcode == WSLAY_CONTINUATION_FRAME)
        return ws->in_message;
    if (frame->opcode == WSLAY_TEXT_FRAME || frame->opcode == WSLAY_BINARY_FRAME)
        return !ws->in_message;
    return frame->opcode >= WSLAY_CONNECTION_CLOSE && frame->opcode <= WSLAY_PONG;
}

static int on_frame_piece(struct websocket *ws, const struct wslay_frame_iocb *frame,
                          struct err *err)
{
    if (frame->data_length == 0 && frame->payload_length > 0)
        return 0;
    if (ws->frame_read == 0 && !is_expected(ws, frame))
        return err_set(err, ERR_INVALID, "unexpected WebSocket frame");
    ws->frame_read += frame->data_length;
    bool whole = ws->frame_read == frame->payload_length;
    if (whole)
        ws->frame_read = 0;
    if (!wslay_is_ctrl_frame(frame->opcode)) {
        ws->in_message = true;
        return on_message_piece(ws, frame->data, frame->data_length, whole && frame->fin, err);
    }
    buf_append(&ws->control, frame->data, frame->data_length);
    check(ws->control.len <= CONTROL_MAX);
    if (whole)
        on_control(ws, frame->opcode);
    return 0;
}

static int websocket_feed(struct mux *mux, const unsigned char *data, size_t len, struct err *err)
{
    struct websocket *ws = (struct websocket *)mux;
    ws->input = data;
    ws->input_len = len;
    while (!ws->closed) {
        struct wslay_frame_iocb frame;
        ssize_t n = wslay_frame_recv(ws->frames, &frame);
        if (n == WSLAY_ERR_WANT_READ && ws->input_len == 0)
            break;
        if (n == WSLAY_ERR_WANT_READ)
            continue;
        int rv = n < 0 ? err_set(err, ERR_INVALID, "invalid WebSocket frame")
                       : on_frame_piece(ws, &frame, err);
        if (rv < 0) {
            put_close(ws, WSLAY_CODE_PROTOCOL_ERROR);
            ws->closed = true;
            return rv;
        }
    }
    return 0;
}

static void websocket_free(struct mux *mux)
{
    struct websocket *ws = (struct websocket *)mux;
    wslay_frame_context_free(ws->frames);
    buf_release(&ws->text);
    buf_release(&ws->control);
    buf_release(&mux->out);
    free(ws);
}

struct mux *mux_new_websocket(bool base64, bool can_end)
{
    static const struct mux_ops ops = {.feed = websocket_feed,
                                       .accept = say_nothing,
                                       .send = websocket_send,
                                       .end = say_nothing,
                                       .reset = say_nothing,
                                       .ping = websocket_ping,
                                       .close = websocket_close,
                                       .free = websocket_free};
    static const struct wslay_frame_callbacks callbacks = {.send_callback = on_write,
                                                           .recv_callback = on_read};
    struct websocket *ws = mem_alloc(1, sizeof(*ws));
    *ws = (struct websocket){
        .mux.ops = &ops, .base64 = base64, .can_end = can_end, .channel = NO_CHANNEL};
    check(wslay_frame_context_init(&ws->frames, &callbacks, ws) == 0);
    return &ws->mux;
}
