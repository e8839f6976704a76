/* SPDX-License-Identifier: Apache-2.0 */
/*
 * routing - works out how the WireGuard tunnel reaches each peer, even through NAT, and fills
 * in mesh_peer.route.
 *
 * The code calls this module "routing". The decisions are in path.h. This module supplies
 * their inputs and carries them out. The inputs are the status of the WireGuard device, the "bus"
 * (the control connections between nodes), and the addresses at which other nodes see each peer. In
 * a cluster without NAT whose tunnels work, the module opens no socket and sends nothing. Loop
 * thread.
 */
#ifndef WHERRY_NODE_NETWORK_MESH_ROUTING_H
#define WHERRY_NODE_NETWORK_MESH_ROUTING_H

#include <stddef.h>
#include <stdint.h>

struct mesh;
struct routing;

/* --- for the mesh --- */

/* Create the routing state, starting from the paths that are saved in the mesh's file. */
struct routing *routing_new(struct mesh *m);

/* Close the sockets. Call routing_free() when the network jobs have ended. */
void routing_stop(struct routing *r);
void routing_free(struct routing *r);

/* Decide the route of every peer. The mesh calls this at each step, but never while its background
 * job runs. Returns the milliseconds after which the mesh must read the device and call this again,
 * or 0 if the mesh's own polling is enough. */
int64_t routing_update(struct routing *r);

/* Update the paths from the peers' WireGuard status. Call this when the status has been read, after
 * the last routes were applied. */
void routing_observe(struct routing *r);

/* Record that the bus connection to node @id came up or went down. */
void routing_on_peer(struct routing *r, int64_t id, bool up);

/* --- for the rest of the daemon; these accept a NULL mesh --- */

/* Handle an untrusted BUS_ENDPOINTS message from node @from. */
void routing_on_message(struct mesh *m, int64_t from, const void *data, size_t len);

/* True if this node is behind NAT, so that others cannot dial it. */
bool routing_behind_nat(const struct mesh *m);

/* True if NAT is known to keep this node from reaching node @id at the address that it announces.
 */
bool routing_is_hidden(const struct mesh *m, int64_t id);

/* If this node is behind NAT, return the address of a node that it has dialed, at which a new
 * machine can join. Otherwise return NULL. The caller frees the address. */
char *routing_join_address(const struct mesh *m);

/* Return true if node @id relays for two nodes that no other node could relay for. In that case,
 * @ret_pair gets the IDs of the two nodes. */
bool routing_is_last_relay(const struct mesh *m, int64_t id, int64_t ret_pair[2]);

/* A tunnel that containers or the bus depend on. Strings are borrowed until the loop runs again. */
struct routing_tunnel {
    int64_t id;
    const char *name;
    bool needed;       /* the tunnel is needed whatever the cluster's encryption setting is */
    bool through_nat;  /* NAT keeps at least one of the two nodes from being dialed */
    bool hides_bus;    /* the bus needs the tunnel too, and another node says that the peer is up */
    bool only_bus;     /* one end is a witness (it only votes), so there is no container traffic */
    bool self_unable;  /* this node has no WireGuard */
    bool peer_unable;  /* the peer has no WireGuard */
    bool self_hidden;  /* this node is behind NAT */
    bool peer_hidden;  /* the peer is behind NAT */
    int64_t silent_ms; /* for how long nothing has arrived; 0 if the tunnel works */
    const char *relay; /* the name of the node that relays the tunnel, or NULL */
    char last_seen[64];       /* the peer's last known endpoint, or "" */
    int self_port, peer_port; /* the ports that this node and the peer announce */
};

/* Return all tunnels that containers or the bus depend on, and set *@ret_n to their number. The
 * caller frees the array. */
struct routing_tunnel *routing_tunnels(const struct mesh *m, size_t *ret_n);

#endif
