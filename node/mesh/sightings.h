/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sightings - where one node sees the others: the message BUS_ENDPOINTS.
 *
 * A node behind NAT does not know its public address, but the nodes that it dials do. They tell
 * everybody, which is what hole punching and the choice of a relay start from. A sighting is only a
 * hint: a path counts once packets from the peer have come through it.
 *
 * Pure functions; any thread.
 */
#ifndef WHERRY_NODE_MESH_SIGHTINGS_H
#define WHERRY_NODE_MESH_SIGHTINGS_H

#include "base/record/record.h"
#include "runtime/net/wireguard/wireguard.h"

enum {
    SIGHTINGS_BYTES_MAX = 256 << 10,
    SIGHTINGS_MAX = 1024,
};

/* What the sender knows about another node. */
struct sighting {
    int64_t node_id;
    bool connected;   /* on the bus */
    bool checking;    /* bus_source is not known yet */
    char *bus_source; /* where it connects from, if it cannot be dialed at its own address */
    bool translates;  /* it sees the sender at an address that is not the sender's */
    bool behind_nat;
    bool asked;    /* the sender wants a tunnel to it, to use it as a relay */
    char *address; /* with port: the endpoint of a direct tunnel that works */
    int64_t port;
} RECORD(sighting);

struct sightings {
    bool behind_nat; /* the sender is */
    bool lacks_keys; /* it wants the address book again */
    struct sighting *nodes;
    size_t nodes_n;
} RECORD(sightings);

/* Decode and check a message: ERR_CORRUPT, ERR_TOOBIG. */
int sightings_decode(const void *data, size_t len, struct sightings *ret, struct err *err);

/* The entry about node @id, or NULL. */
const struct sighting *sightings_find(const struct sightings *sightings, int64_t id);

/* The endpoint that @sighting names. Its port is 0 if there is none, or if @sighting is NULL. */
struct wireguard_endpoint sighting_endpoint(const struct sighting *sighting);

/* True if @endpoint can be another machine's: it has a port, and its address is not loopback,
 * link-local, multicast or reserved. That excludes the addresses inside the mesh. */
bool endpoint_is_outside(const struct wireguard_endpoint *endpoint);

bool endpoint_equal(const struct wireguard_endpoint *a, const struct wireguard_endpoint *b);

#endif
