/* SPDX-License-Identifier: Apache-2.0 */
/*
 * listener - the TCP sockets of a server that listens on several addresses, which come and go.
 *
 * One thread: the loop's.
 */
#ifndef WHERRY_CLUSTER_LISTENER_H
#define WHERRY_CLUSTER_LISTENER_H

#include <stdbool.h>
#include <uv.h>

struct err;
struct listener;

/* The owner fills in all but @first. */
struct listeners {
    uv_loop_t *loop;
    uv_connection_cb on_connection; /* its stream has @owner as data */
    void *owner;
    int backlog;
    struct listener *first;
};

/* Listen on @address, "IP:PORT", unless that is done already. With @absent_ok no interface need
 * have the address yet. ERR_BUSY: another socket listens there. */
int listeners_add(struct listeners *all, const char *address, bool absent_ok, struct err *err);

/* Stop listening on @address, as it was added; NULL: on all. Connections stay open. */
void listeners_remove(struct listeners *all, const char *address);

/* The port of the oldest socket, which must exist. */
int listeners_port(const struct listeners *all);

#endif
