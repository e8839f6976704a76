/* SPDX-License-Identifier: Apache-2.0 */
/*
 * mux - the server's side of numbered streams on one connection, as a pure state machine.
 *
 * SPDY (spdy.c) and Kubernetes' channels over WebSocket (websocket.c) implement it. Bytes from the
 * client go to mux->ops->feed(), which calls back with events. Bytes for the client are appended to
 * mux->out, for the caller to send and consume.
 *
 * A mux keeps no per-stream state, and passes data on as it comes, without waiting for the end of
 * a frame. So its memory is bounded, and its caller ignores events of streams that it does not
 * know. Neither protocol has flow control: the caller stops feeding to slow the client down.
 */
#ifndef WHERRY_RUNTIME_CRI_STREAM_MUX_H
#define WHERRY_RUNTIME_CRI_STREAM_MUX_H

#include "base/buf.h"

#include <stdint.h>

struct err;
struct mux;

enum {
    MUX_DATA_MAX = 1 << 20, /* the most bytes in one call of send() */
    MUX_VALUE_MAX = 64,     /* the size of a value in struct mux_headers, with its final 0 */
    /* the largest control frame, and the largest size of its headers after decompression */
    SPDY_CONTROL_MAX = 16 << 10,
};

/* The headers that Kubernetes sets on a new stream. A missing header is "". */
struct mux_headers {
    char type[MUX_VALUE_MAX];
    char port[MUX_VALUE_MAX];
    char request_id[MUX_VALUE_MAX];
};

enum mux_event_kind {
    MUX_OPEN,  /* the client opened a stream (SPDY only); answer with accept() or reset() */
    MUX_DATA,  /* the client sent data, at least one byte */
    MUX_END,   /* the client sends no more on this stream */
    MUX_RESET, /* the client aborted this stream in both directions */
    MUX_CLOSE, /* the client is done with the connection; nothing follows */
};

/* Pointers are valid during the callback. */
struct mux_event {
    enum mux_event_kind kind;
    uint32_t stream;
    const struct mux_headers *headers; /* set for MUX_OPEN */
    const unsigned char *data;         /* set for MUX_DATA */
    size_t len;
};

/* Handle one event. The callback may call any operation except feed() and free(). */
typedef void mux_event_cb(void *arg, const struct mux_event *event);

struct mux_ops {
    /* Process the next @len bytes from the client. Returns ERR_INVALID or ERR_TOOBIG if the client
     * broke the protocol. The client is then sent an error, and all its further bytes are ignored.
     */
    int (*feed)(struct mux *mux, const unsigned char *data, size_t len, struct err *err);
    void (*accept)(struct mux *mux, uint32_t stream);
    void (*send)(struct mux *mux, uint32_t stream, const void *data, size_t len);
    /* end() tells the client that no more data will be sent on @stream, and reset() refuses the
     * stream. WebSocket has no such messages. */
    void (*end)(struct mux *mux, uint32_t stream);
    void (*reset)(struct mux *mux, uint32_t stream);
    void (*ping)(struct mux *mux);
    /* Begin to close the connection; nothing more is sent. MUX_CLOSE follows when the client has
     * read all that was sent. */
    void (*close)(struct mux *mux);
    void (*free)(struct mux *mux);
};

struct mux {
    const struct mux_ops *ops;
    mux_event_cb *on_event; /* set by the caller before the first feed() */
    void *arg;
    struct buf out;
};

/* Return a new mux that speaks SPDY. Free it with mux->ops->free(). */
struct mux *mux_new_spdy(void);

/* Return a new mux that speaks WebSocket. If @base64 is true, messages are base64 text. If @can_end
 * is true, the client can end a channel (protocol version 5). Free it with mux->ops->free(). */
struct mux *mux_new_websocket(bool base64, bool can_end);

#endif
