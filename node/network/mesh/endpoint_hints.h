/* SPDX-License-Identifier: Apache-2.0 */
/*
 * endpoint_hints - where one node sees the others: the message BUS_ENDPOINTS.
 *
 * A node behind NAT does not know its public address, but the nodes that it dials do. They tell
 * everybody, which is what hole punching and the choice of a relay start from. A hint proves
 * nothing: a path counts once packets from the peer have come through it.
 *
 * Pure functions; any thread.
 */
#ifndef WHERRY_NODE_NETWORK_MESH_ENDPOINT_HINTS_H
#define WHERRY_NODE_NETWORK_MESH_ENDPOINT_HINTS_H

#include "base/record/record.h"
#include "runtime/net/wireguard/wireguard.h"

enum {
    HINTS_BYTES_MAX = 256 << 10,
    HINTS_MAX = 1024,
};

/* What the sender knows about another node. */
struct hint {
    int64_t node_id;
    bool connected;   /* on the bus */
    bool checking;    /* bus_source is not known yet */
    char *bus_source; /* where it connects from, if it cannot be dialed at its own address */
    bool translates;  /* it sees the sender at an address that is not the sender's */
    bool behind_nat;
    bool asked;    /* the sender wants a tunnel to it, to use it as a relay */
    char *address; /* with port: the endpoint of a direct tunnel that works */
    int64_t port;
    int64_t relay; /* the node that relays the sender's tunnel to it; 0: none */
} RECORD(hint);

struct hints {
    bool behind_nat; /* the sender is */
    bool lacks_keys; /* it wants the address book again */
    struct hint *nodes;
    size_t nodes_n;
} RECORD(hints);

/* Decode and check a message: ERR_CORRUPT, ERR_TOOBIG. */
int hints_decode(const void *data, size_t len, struct hints *ret, struct err *err);

/* The entry about node @id, or NULL. */
const struct hint *hints_find(const struct hints *hints, int64_t id);

/* The endpoint that @hint names. Its port is 0 if there is none, or if @hint is NULL. */
struct wireguard_endpoint hint_endpoint(const struct hint *hint);

/* True if @endpoint can be another machine's: it has a port, and its address is not loopback,
 * link-local, multicast or reserved. That excludes the addresses inside the mesh. */
bool endpoint_is_outside(const struct wireguard_endpoint *endpoint);

bool endpoint_equal(const struct wireguard_endpoint *a, const struct wireguard_endpoint *b);

#endif
