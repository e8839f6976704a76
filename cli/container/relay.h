/* SPDX-License-Identifier: Apache-2.0 */
/*
 * relay - one local TCP connection, and what is on its way between it and its other half in a
 * container (cluster/api/api_port.h).
 *
 *     local socket ──relay_serve()──► in  ──relay_give(), relay_taken()──► the container
 *     local socket ◄──relay_serve()── out ◄──relay_ask(), relay_put()───── the container
 *
 * Both ways end on their own, and are bounded: what is not taken is not read. Not thread-safe.
 */
#ifndef WHERRY_CLI_CONTAINER_RELAY_H
#define WHERRY_CLI_CONTAINER_RELAY_H

#include "base/buf.h"
#include "cluster/api/api.h"

#include <stdbool.h>

enum {
    RELAY_BYTES = 256 << 10, /* that wait in one direction; a reply may add as many */
};

struct relay {
    struct relay *next;
    int64_t number;
    int port;       /* in the container */
    int fd;         /* the local connection, which does not block; -1: it is over */
    struct buf in;  /* from taken on */
    int64_t taken;  /* input that the container took */
    bool in_ended;  /* nothing comes behind in */
    bool closed;    /* … and the container was told */
    bool full;      /* the container took less than it was sent */
    int64_t room;   /* more would be taken from this place on */
    bool refused;   /* nobody there takes any more */
    struct buf out; /* up to have */
    int64_t have;   /* output that came */
    bool out_ended; /* nothing comes behind out */
    bool out_told;  /* … and the local socket was told */
    bool broken;    /* the container's half was cut */
    bool paused;    /* as the last relay_ask() said */
    bool gone;      /* the member has forgotten its half, or has none */
};

/* Make one of @fd, which is the relay's from now on. */
struct relay *relay_new(int64_t number, int fd, int port);

/* Cut the local connection if it is not over, and free. */
void relay_free(struct relay *r);

/* What poll() should wait for on its socket; 0: nothing. */
short relay_events(const struct relay *r);

/* Read from and write to the local socket what can be, and end it when all is done. */
void relay_serve(struct relay *r, short events);

/* The other half was cut, or is to be: what came from there is still written. */
void relay_break(struct relay *r);

/* What to ask of the container's half. */
struct port_place relay_ask(struct relay *r);

/* True when more output would be taken than relay_ask() said the last time. */
bool relay_goes_on(const struct relay *r);

/* What port.read said of it. */
void relay_put(struct relay *r, const struct port_output *output);

/* What to send to the container's half, with at most @max bytes, which the caller frees. False:
 * nothing now. */
bool relay_give(const struct relay *r, size_t max, struct port_input *ret);

/* What became of @sent: @taken as port.write said, or NULL when there is no such connection. */
void relay_taken(struct relay *r, const struct port_input *sent, const struct port_taken *taken);

#endif
