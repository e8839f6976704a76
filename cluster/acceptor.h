/* SPDX-License-Identifier: Apache-2.0 */
/*
 * acceptor - accept the connections of a listening socket, on the loop's thread.
 *
 *     acceptor_init ─► acceptor_start or acceptor_listen ─► on_accept … ─► acceptor_close
 *
 * While the process is out of descriptors, it pauses, and clients wait in the socket's backlog.
 * uv_listen() disconnects them instead. And if another thread has taken its spare descriptor,
 * libuv 1.44 retries without returning to the loop, which then never frees one.
 */
#ifndef WHERRY_CLUSTER_ACCEPTOR_H
#define WHERRY_CLUSTER_ACCEPTOR_H

#include <stdbool.h>
#include <uv.h>

/* Takes the non-blocking connection @fd, which comes from @peer. */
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

/* Take the non-blocking socket @fd, which listens already, and accept its connections. */
void acceptor_start(struct acceptor *acceptor, int fd);

/* Start with a new TCP socket at @address. With @absent_ok, no interface needs to have the address
 * yet. Returns 0 or a negative errno. */
int acceptor_listen(struct acceptor *acceptor, const struct sockaddr *address, int backlog,
                    bool absent_ok);

/* Close the socket at once. @acceptor may be freed when @on_closed is called, in a later turn. */
void acceptor_close(struct acceptor *acceptor, void (*on_closed)(void *arg));

#endif
