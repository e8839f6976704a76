/* SPDX-License-Identifier: Apache-2.0 */
/*
 * client - a client's SPDY or WebSocket connection, which carries the streams of a mux (mux.h).
 *
 * A session owns one thread and one client, and loops:
 *
 *     client_flush(c);
 *     fds[CLIENT_FDS + i] = ...         its own sources, if client_has_room(c)
 *     client_wait(c, fds, n, ...);      events of the mux are delivered in here
 *
 * It ends with client_finish(). A slow reader on either side stops the other side through TCP.
 */
#ifndef WHERRY_RUNTIME_CRI_STREAM_CLIENT_H
#define WHERRY_RUNTIME_CRI_STREAM_CLIENT_H

#include "runtime/cri/stream/mux.h"

#include <poll.h>

struct stream_protocol;

enum {
    CLIENT_FDS = 2,                   /* entries of a poll array that client_wait() fills */
    CLIENT_IDLE_MS = 4 * 3600 * 1000, /* as in containerd */
    CLIENT_OPEN_MS = 30000,           /* for the client to open the streams that belong together */
    CLIENT_GRACE_MS = 10000, /* for the other side to take more of what a client has left behind */
};

struct client {
    const struct stream_protocol *protocol;
    struct mux *mux;
    mux_event_cb *on_event; /* set by the session; gets all but MUX_CLOSE */
    void *arg;
    bool gone;       /* it has left, broken the protocol, or been idle for too long */
    bool input_done; /* and all that it sent before was delivered */
    bool stopping;   /* the server is shutting down */

    int fd, stop_fd;
    struct buf early; /* what came right behind the HTTP request */
    int64_t idle_ms;
    int64_t active_ms, ping_ms;
};

/* Take over the non-blocking socket @fd. @stop_fd, borrowed, gets readable at shutdown.
 * @client must not move afterwards. */
void client_init(struct client *client, int fd, int stop_fd,
                 const struct stream_protocol *protocol);
void client_release(struct client *client);

/* Queue data for @stream. It is dropped if the client is gone. */
void client_send(struct client *client, uint32_t stream, const void *data, size_t len);

/* Write what the socket takes now. */
void client_flush(struct client *client);

/* False while so much is queued that the session should stop reading its sources. */
bool client_has_room(const struct client *client);

/* Poll the @n entries of @fds until @until_ms (boot time; 0: no limit). With @wants_input, read up
 * to 64 KiB from the client. May return early. */
void client_wait(struct client *client, struct pollfd *fds, size_t n, bool wants_input,
                 int64_t until_ms);

/* Send what is queued, and wait until the client has read it or is gone. No more events come. */
void client_finish(struct client *client);

#endif
