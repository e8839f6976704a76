/* SPDX-License-Identifier: Apache-2.0 */
/*
 * listen_set - the TCP sockets of a server that listens on several addresses, which come and
 * go.
 *
 * Use it only on the event loop's thread.
 */
#ifndef WHERRY_CLUSTER_LISTEN_SET_H
#define WHERRY_CLUSTER_LISTEN_SET_H

#include "cluster/acceptor.h"

struct err;
struct listen_socket;

/* The owner fills in all but @first. */
struct listen_set {
    uv_loop_t *loop;
    acceptor_cb on_connection; /* it is called with @owner */
    void *owner;
    int backlog;
    struct listen_socket *first;
};

/* Listen on @address, "IP:PORT", unless the set already does. With @absent_ok, no interface needs
 * to have the address yet. Returns ERR_BUSY if another socket listens there. */
int listen_set_add(struct listen_set *all, const char *address, bool absent_ok, struct err *err);

/* Stop listening on @address, which must be spelled as it was added. If @address is NULL, stop
 * listening on all addresses. Connections stay open. */
void listen_set_remove(struct listen_set *all, const char *address);

/* Return the port of the oldest socket. The set must not be empty. */
int listen_set_port(const struct listen_set *all);

#endif
