/* SPDX-License-Identifier: Apache-2.0 */
/*
 * port_forward - one session of port forwarding.
 *
 * Each TCP connection has a data stream and an error stream. Over SPDY the client opens such a pair
 * whenever it likes, and either direction can end alone. Over WebSocket there is one connection for
 * each port in the request (the "ticket", see tickets.h). The i-th port uses channels 2i
 * and 2i + 1, and the session ends when the last connection closes.
 *
 * Neither protocol can slow down one stream. So when the pod leaves more than FORWARD_INPUT_BYTES
 * unread, input for all connections of the session waits.
 */
#ifndef WHERRY_RUNTIME_CRI_STREAM_PORT_FORWARD_H
#define WHERRY_RUNTIME_CRI_STREAM_PORT_FORWARD_H

#include <stdint.h>

struct client;
struct err;
struct ticket;

enum {
    FORWARD_CONNECTIONS_MAX = 1024,     /* in one session */
    FORWARD_ALL_CONNECTIONS_MAX = 4096, /* in all sessions together */
    FORWARD_INPUT_BYTES = 1 << 20,
    /* How long a connection may be idle after one side has ended it. */
    FORWARD_HALF_CLOSED_MS = 600000,
};

/* Connect a non-blocking socket to @port of sandbox @id. ERR_NOTFOUND if the sandbox is gone. */
typedef int port_forward_dial_cb(void *arg, const char *id, uint16_t port, int *ret_fd,
                                 struct err *err);

/* Forward the ports of the request @ticket for @client, using @dial to connect to the pod. Returns
 * when the session is over. */
void port_forward_serve(struct client *client, const struct ticket *ticket,
                        port_forward_dial_cb *dial, void *arg);

#endif
