/* SPDX-License-Identifier: Apache-2.0 */
/*
 * acceptor - accept the connections of a listening socket, on the loop's thread.
 *
 *     acceptor_init ─► acceptor_start or acceptor_listen ─► on_accept … ─► acceptor_close
 *
 * While the process is out of file descriptors, the acceptor pauses, and clients wait in the
 * socket's backlog. uv_listen() would disconnect those clients instead. Also, if another thread has
 * taken libuv's spare descriptor, libuv 1.44 retries without returning to the event loop, so the
 * loop never gets to close a descriptor.
 */
#ifndef WHERRY_CLUSTER_ACCEPTOR_H
#define WHERRY_CLUSTER_ACCEPTOR_H

#include <uv.h>

/* Called for each new connection from @peer. Takes ownership of the non-blocking socket @fd. */
typedef void (*acceptor_cb)(void *arg, int fd, const struct sockaddr *peer);

/* The owner may read @fd, which is -1 while nothing listens. The other fields are private. */
struct acceptor {
    int fd;
    uv_poll_t poll;
    uv_timer_t pause;
    int handles;
    acceptor_cb on_accept;
    void (*on_closed)(void *arg);
    void *arg;
};

/* Prepare @acceptor, which must be closed afterwards even if it never starts. */
void acceptor_init(struct acceptor *acceptor, uv_loop_t *loop, acceptor_cb on_accept, void *arg);

/* Take ownership of the non-blocking socket @fd, which is already listening, and accept its
 * connections. */
void acceptor_start(struct acceptor *acceptor, int fd);

/* Create a TCP socket that listens on @address, and accept its connections. With @absent_ok, no
 * interface needs to have the address yet. Returns 0 or a negative errno. */
int acceptor_listen(struct acceptor *acceptor, const struct sockaddr *address, int backlog,
                    bool absent_ok);

/* Close the socket at once. @acceptor may be freed when @on_closed is called, which happens in a
 * later iteration of the event loop. */
void acceptor_close(struct acceptor *acceptor, void (*on_closed)(void *arg));

#endif
