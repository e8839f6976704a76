/* SPDX-License-Identifier: Apache-2.0 */
/*
 * mux - the server's side of numbered streams on one connection, as a pure state machine.
 *
 * SPDY (spdy.c) and Kubernetes' channels over WebSocket (websocket.c) implement it. Bytes from the
 * client go to mux->ops->feed(), which calls back with events. Bytes for the client are appended to
 * mux->out, for the caller to send and consume.
 *
 * A mux keeps nothing for a stream, and passes data on as it comes, without waiting for the end of
 * a frame. So its memory is bounded, and its caller ignores events of streams that it does not
 * know. Neither protocol has flow control: the caller stops feeding to slow the client down.
 */
#ifndef WHERRY_RUNTIME_CRI_STREAM_MUX_H
#define WHERRY_RUNTIME_CRI_STREAM_MUX_H

#include "base/buf.h"

#include <stdbool.h>
#include <stdint.h>

struct err;
struct mux;

enum {
    MUX_DATA_MAX = 1 << 20,      /* in one call of send() */
    MUX_VALUE_MAX = 64,          /* of a header in struct mux_headers, with the final 0 */
    SPDY_CONTROL_MAX = 16 << 10, /* a control frame, and its headers after decompression */
};

/* The headers of a new stream that Kubernetes uses; "" for one that is missing. */
struct mux_headers {
    char type[MUX_VALUE_MAX];
    char port[MUX_VALUE_MAX];
    char request_id[MUX_VALUE_MAX];
};

enum mux_event_kind {
    MUX_OPEN,  /* SPDY only: answer with accept() or reset() */
    MUX_DATA,  /* at least one byte */
    MUX_END,   /* the client sends no more on this stream */
    MUX_RESET, /* and wants no more either */
    MUX_CLOSE, /* the client is done with the connection; nothing follows */
};

/* Pointers are valid during the callback. */
struct mux_event {
    enum mux_event_kind kind;
    uint32_t stream;
    const struct mux_headers *headers; /* MUX_OPEN */
    const unsigned char *data;         /* MUX_DATA */
    size_t len;
};

/* May call any operation but feed() and free(). */
typedef void mux_event_cb(void *arg, const struct mux_event *event);

struct mux_ops {
    /* Take the next @len bytes. ERR_INVALID or ERR_TOOBIG if the client broke the protocol: it is
     * told so, and all further bytes are ignored. */
    int (*feed)(struct mux *mux, const unsigned char *data, size_t len, struct err *err);
    void (*accept)(struct mux *mux, uint32_t stream);
    void (*send)(struct mux *mux, uint32_t stream, const void *data, size_t len);
    /* Say that no more is sent on @stream, or refuse it. WebSocket has no such messages. */
    void (*end)(struct mux *mux, uint32_t stream);
    void (*reset)(struct mux *mux, uint32_t stream);
    void (*ping)(struct mux *mux);
    /* Send nothing more. MUX_CLOSE comes when the client has read all that was sent. */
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
struct mux *spdy_new(void);

/*
 * The same for WebSocket. With @base64, messages are base64 text. With @can_end, the client can end
 * a channel (protocol version 5).
 */
struct mux *websocket_new(bool base64, bool can_end);

#endif
