/* SPDX-License-Identifier: Apache-2.0 */
/*
 * routing - how each peer's tunnel is reached, also through NAT: fills in mesh_peer.route.
 *
 * The decisions are in peer_path.h. This part feeds them with the device, the bus and the other
 * nodes' hints, and carries them out. In a cluster without NAT whose tunnels work it opens no
 * socket and sends nothing. Loop thread.
 */
#ifndef WHERRY_NODE_NETWORK_MESH_ROUTING_H
#define WHERRY_NODE_NETWORK_MESH_ROUTING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct mesh;
struct routing;

/* --- for the mesh --- */

/* Start, with what the mesh's file remembers. */
struct routing *routing_new(struct mesh *m);

/* Close the sockets. Call routing_free() when the network jobs have ended. */
void routing_stop(struct routing *r);
void routing_free(struct routing *r);

/* Decide the route of every peer. Called at each step of the mesh, never while its job runs.
 * Returns the milliseconds after which the device is to be read and this called again; 0: the
 * mesh's own pace is enough. */
int64_t routing_update(struct routing *r);

/* The peers' status was read, after the last routes were applied. */
void routing_observe(struct routing *r);

/* The bus connection to node @id came up or went down. */
void routing_on_peer(struct routing *r, int64_t id, bool up);

/* --- for the rest of the daemon; these accept a NULL mesh --- */

/* A BUS_ENDPOINTS from node @from. Hostile until checked. */
void routing_on_message(struct mesh *m, int64_t from, const void *data, size_t len);

/* True if this node is behind NAT, so that others cannot dial it. */
bool routing_behind_nat(const struct mesh *m);

/* True if NAT is known to keep this node from reaching node @id at the address that it announces.
 */
bool routing_is_hidden(const struct mesh *m, int64_t id);

/* If this node is behind NAT, the address of one that it has dialed, where a new machine can join.
 * Otherwise NULL. The caller frees it. */
char *routing_join_address(const struct mesh *m);

/* As paths_is_last_relay(). */
bool routing_is_last_relay(const struct mesh *m, int64_t id, int64_t ret_pair[2]);

/* A tunnel that containers or the bus depend on. Strings are borrowed until the loop runs again. */
struct routing_tunnel {
    int64_t id;
    const char *name;
    bool needed; /* whatever the setting is */
    bool through_nat;
    bool hides_bus;     /* the bus needs it too, and another node says that the peer is running */
    bool only_bus;      /* one end is a witness */
    bool self_unable;   /* this node has no WireGuard */
    bool peer_unable;   /* the peer has none */
    bool self_hidden;   /* this node is behind NAT */
    bool peer_hidden;   /* the peer is */
    int64_t silent_ms;  /* for how long nothing has arrived; 0: it works */
    const char *relay;  /* a node's name, or NULL */
    char last_seen[64]; /* the peer's endpoint; "": unknown */
    int self_port, peer_port;
};

/* List them. The caller frees the array. */
struct routing_tunnel *routing_tunnels(const struct mesh *m, size_t *ret_n);

#endif
