/* SPDX-License-Identifier: Apache-2.0 */
/*
 * traversal - finds a path to each peer of the WireGuard device, also through NAT.
 *
 * The mesh owns the device and decides which pairs are encrypted. This part tells it which pairs
 * have no other choice, and where each peer's packets go. In every pass the mesh does:
 *
 *     traversal_set_peers(t, peers, n);            all other nodes that have a key
 *     ... traversal_needs_tunnel(t, id) ...        when it decides who is on the device
 *     traversal_plan(t, id, &plan);                for each peer of the device
 *     ... wireguard_apply(), wireguard_read() on a worker ...
 *     traversal_observe(t, &status);
 *
 * Traversal asks for a pass when a plan has changed, and every second while a tunnel is in doubt or
 * leads through NAT. In a cluster without NAT whose tunnels work it has no timer and no socket, and
 * sends nothing.
 *
 * It needs neither the state nor a leader, because the bus may depend on it. Loop thread.
 */
#ifndef WHERRY_NODE_MESH_TRAVERSAL_H
#define WHERRY_NODE_MESH_TRAVERSAL_H

#include "runtime/net/wireguard/wireguard.h"

struct daemon;
struct traversal;

/* Another node, from its record in the address book. */
struct traversal_peer {
    int64_t id;
    struct wireguard_key public_key;
    const struct wireguard_endpoint *endpoints; /* as it signed them, the best first */
    size_t endpoints_n;
    bool witness;
    bool encrypted; /* container traffic to it goes through WireGuard now */
};

/* What the device is to have for one peer. */
struct traversal_plan {
    struct wireguard_endpoint endpoint; /* port 0: leave it alone */
    uint16_t keepalive_s;
    struct wireguard_route *routes; /* its mesh address and what it relays; the caller frees them */
    size_t routes_n;
};

/* Start, with what identity/paths remembers. @own_key is this node's public key. @on_change asks
 * for a pass soon; it is never called from inside traversal_set_peers() or traversal_plan(). */
struct traversal *traversal_new(struct daemon *d, const struct wireguard_key *own_key,
                                void (*on_change)(void *arg), void *arg);

/* Stop. Memory is freed when the loop has closed its handles and its job is done. NULL is fine. */
void traversal_free(struct traversal *t);

/* Replace the list of peers. Copies. */
void traversal_set_peers(struct traversal *t, const struct traversal_peer *peers, size_t n);

/* True if there is no direct IPv4 path to node @id, so that the pair needs WireGuard whatever the
 * cluster's setting is. It survives restarts. */
bool traversal_needs_tunnel(const struct traversal *t, int64_t id);

/* The plan for peer @id. A new endpoint is handed out once, so apply what this returns. */
void traversal_plan(struct traversal *t, int64_t id, struct traversal_plan *ret);

/* The device was read, after the last plans were applied. */
void traversal_observe(struct traversal *t, const struct wireguard_status *status);

/* The node that relays packets to node @id, or 0. NULL is fine. */
int64_t traversal_relay_of(const struct traversal *t, int64_t id);

/* True if another node sees this one at a translated address, so it cannot be dialed. NULL is
 * fine. */
bool traversal_behind_nat(const struct traversal *t);

/* True if other nodes may need this one to forward packets from the device to the device. */
bool traversal_may_relay(const struct traversal *t);

/* The bus connection to node @id came up or went down. */
void traversal_on_peer(struct traversal *t, int64_t id, bool up);

/* A BUS_ENDPOINTS message from node @from. Hostile until checked. */
void traversal_on_message(struct traversal *t, int64_t from, const void *data, size_t len);

#endif
