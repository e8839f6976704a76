/* SPDX-License-Identifier: Apache-2.0 */
/*
 * routing_internal - what the files of routing.h share.
 *
 *     routing.c         the step, and what is kept on disk
 *     routing_bus.c     hints, and the bus inside the mesh
 *     routing_probes.c  hole punching
 *     routing_status.c  questions from the rest of the daemon
 */
#ifndef WHERRY_NODE_NETWORK_MESH_ROUTING_INTERNAL_H
#define WHERRY_NODE_NETWORK_MESH_ROUTING_INTERNAL_H

#include "node/network/mesh/mesh_internal.h"
#include "node/network/mesh/path.h"
#include "node/network/mesh/routing.h"

struct probe_socket;

struct routing {
    struct mesh *mesh;
    struct paths paths;
    struct buf told;   /* the hints as last sent */
    int64_t retell_ms; /* when they are sent again, while they ask for the address book */
    int64_t hold_ms;   /* after a restart: until when they wait for the device to be read */
    bool listens;      /* the bus does, at the mesh address */
    struct probe_socket *sockets[2]; /* IPv4 and IPv6; NULL while nothing is probed */
    uint64_t nonces[2];              /* of the last two rounds of probes */
    int64_t round_ms;                /* when the last one began */
    int64_t warn_ms;                 /* the next complaint at the earliest */
};

/* The path to node @id, which is added if there is none. Other paths may move. */
struct path *routing_path(struct routing *r, int64_t id);

/* Log a warning, unless one was logged a moment ago. */
void routing_warn(struct routing *r, const char *what, const struct err *err);

/* routing_bus.c: note how the bus is connected, and try to dial nodes that may be behind NAT. */
void routing_read_bus(struct routing *r);

/* routing_bus.c: set the bus's detours and send our hints. True if that must be done again
 * soon, even if nothing happens. */
bool routing_write_bus(struct routing *r, int64_t now_ms);

/* routing_probes.c: send the probes and pings that are due, and close sockets that are idle. */
void routing_probe(struct routing *r, int64_t now_ms);
void routing_close_sockets(struct routing *r);

#endif
