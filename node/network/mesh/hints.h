/* SPDX-License-Identifier: Apache-2.0 */
/*
 * hints - the message BUS_ENDPOINTS, in which a node tells the others at which addresses
 * it sees each peer.
 *
 * A node behind NAT does not know its public address, but the nodes that it dials do. They send
 * such "hints" to all nodes, which use them for hole punching and to choose a relay (a third node
 * that forwards a tunnel). A hint proves nothing: a path counts as working only after packets from
 * the peer have come through it. The "bus" is the control connection between nodes, and the
 * "address book" lists their signed addresses and keys.
 *
 * Pure functions; any thread.
 */
#ifndef WHERRY_NODE_NETWORK_MESH_HINTS_H
#define WHERRY_NODE_NETWORK_MESH_HINTS_H

#include "base/record/record.h"
#include "runtime/net/wireguard/wireguard.h"

enum {
    HINTS_BYTES_MAX = 256 << 10,
    HINTS_MAX = 1024,
};

/* What the sender knows about another node. */
struct hint {
    int64_t node_id;
    bool connected; /* the sender has a bus connection to the node */
    bool checking;  /* bus_source is not known yet */
    /* The source address of the node's bus connection. It is set only if the node cannot be dialed
     * at the address that it announces. */
    char *bus_source;
    bool translates; /* the node sees the sender at an address that NAT has translated */
    bool behind_nat; /* the node is behind NAT */
    bool asked;      /* the sender wants a tunnel to the node, to use the node as a relay */
    char *address; /* @address and @port are the endpoint of a working direct tunnel to the node */
    int64_t port;
    int64_t relay; /* the id of the relay between the sender and the node; 0 if there is none */
} RECORD(hint);

struct hints {
    bool behind_nat; /* the sender is behind NAT */
    bool lacks_keys; /* the sender lacks some node's key, and asks for the address book again */
    struct hint *nodes;
    size_t nodes_n;
} RECORD(hints);

/* Decode and validate a message into @ret. Returns ERR_CORRUPT if it is invalid, or ERR_TOOBIG if
 * it exceeds the limits above. */
int hints_decode(const void *data, size_t len, struct hints *ret, struct err *err);

/* Return the entry about node @id, or NULL if there is none. */
const struct hint *hints_find(const struct hints *hints, int64_t id);

/* Return the endpoint in @hint. The result's port is 0 if @hint is NULL or has no endpoint. */
struct wireguard_endpoint hints_endpoint(const struct hint *hint);

/* Return true if @endpoint could belong to another machine: it has a port, and its address is not
 * loopback, link-local, multicast or reserved. This also excludes the addresses inside the
 * WireGuard mesh. */
bool endpoint_is_outside(const struct wireguard_endpoint *endpoint);

bool endpoint_equal(const struct wireguard_endpoint *a, const struct wireguard_endpoint *b);

#endif
