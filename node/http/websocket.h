/* SPDX-License-Identifier: Apache-2.0 */
/*
 * websocket - the server's side of RFC 6455, without extensions.
 *
 * Pings are answered and fragments joined. A websocket lives until websocket_close(), or until
 * on_close was called. No callback is made from inside these functions. Loop thread.
 */
#ifndef WHERRY_NODE_HTTP_WEBSOCKET_H
#define WHERRY_NODE_HTTP_WEBSOCKET_H

#include <stdbool.h>
#include <stddef.h>

struct http_request;
struct websocket;

enum {
    WEBSOCKET_MESSAGE_MAX = 256 << 10, /* from the client; a longer one ends the connection */
    WEBSOCKET_NORMAL = 1000,           /* codes for websocket_close() */
    WEBSOCKET_DENIED = 1008,
    WEBSOCKET_FAILED = 1011,
};

struct websocket_events {
    /* A whole message, followed by a 0 byte. With @text it is valid UTF-8. */
    void (*on_message)(void *arg, bool text, const void *data, size_t len);
    /* websocket_send() returned false, and the client has caught up since. May be NULL. */
    void (*on_room)(void *arg);
    /* The client has left or broken the protocol, or the server stops. */
    void (*on_close)(void *arg);
};

/* Take @r over. NULL: it is no websocket handshake, and has been refused, or its client has left.
 * @events must outlive the websocket. */
struct websocket *websocket_accept(struct http_request *r, const struct websocket_events *events,
                                   void *arg);

/* Send a message. False: it is queued too, but send no more until on_room. */
bool websocket_send(struct websocket *ws, bool text, const void *data, size_t len);

/* Stop reading, or go on. Messages that were read already, 16 kB at most, still come. */
void websocket_pause(struct websocket *ws, bool paused);

/* Say goodbye with @code and @reason, which is cut to fit. @ws is gone then. */
void websocket_close(struct websocket *ws, int code, const char *reason);

#endif
