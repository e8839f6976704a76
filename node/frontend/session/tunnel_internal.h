/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tunnel_internal - what the files of tunnels share.
 *
 *     tunnel.c             tunnels, and the calls that read and write
 *     tunnel_connection.c  one connection: how it begins, takes and gives bytes, and ends
 */
#ifndef WHERRY_NODE_FRONTEND_SESSION_TUNNEL_INTERNAL_H
#define WHERRY_NODE_FRONTEND_SESSION_TUNNEL_INTERNAL_H

#include "base/buf.h"
#include "node/frontend/session/tunnel.h"

#include <stdbool.h>
#include <uv.h>

struct connection {
    struct tunnel *tunnel; /* NULL: forgotten while a job had it */
    int64_t number;
    enum connection_phase {
        CONNECTION_DIALING,
        CONNECTION_CONNECTING,
        CONNECTION_OPEN,
    } phase;
    struct api_call *starter; /* NULL: it was answered */
    int64_t until_ms;         /* it must stand */
    int fd;
    uv_poll_t poll;
    bool polling;   /* poll was made */
    uint64_t base;  /* the place of out's first byte */
    struct buf out; /* sent to the caller, perhaps not there yet */
    bool ended;     /* nothing comes behind out */
    bool broken;
    uint64_t taken; /* input */
    bool closed;    /* … and it has ended */
    bool full;      /* not all input was taken: the caller is to hear when there is room */
    bool room;
    bool wanted; /* by the call that reads */
};

struct tunnel {
    struct tunnel *next;
    struct tunnels *all;
    char name[PORT_NAME_LEN + 1];
    char owner[24];
    struct connection **connections;
    size_t connections_n;
    size_t first; /* in turn the first that is read from */
    struct api_call *reader;
    int64_t until_ms; /* of reader */
    int64_t used_ms;
};

struct tunnels {
    struct daemon *daemon;
    struct tunnel *list;
    size_t connections_n;
    struct controller *controller;
};

/* --- tunnel.c --- */

/* Something may have come for the call that reads. */
void tunnel_step(struct tunnel *t);
/* Take @c out of its tunnel. */
void tunnel_remove(struct connection *c);

/* --- tunnel_connection.c --- */

/* Begin to connect to @target; @starter is answered. */
void connection_start(struct tunnel *t, struct api_call *starter, int64_t number,
                      const struct tunnel_target *target, uint16_t port);
/* The time to connect may be over. */
void connection_tick(struct connection *c, int64_t now_ms);
/* Fill out, up to @max bytes. */
void connection_receive(struct connection *c, size_t max);
/* Take input. */
void connection_send(struct connection *c, const struct port_input *in);
/* Have tunnel_step() called when it can be read from or written to, as is wanted. */
void connection_watch(struct connection *c, bool reads);
/* Cut it, unless it has ended both ways, and free it. */
void connection_free(struct connection *c);

#endif
