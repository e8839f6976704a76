/* SPDX-License-Identifier: Apache-2.0 */
/*
 * mesh - this node's WireGuard tunnels to the other nodes.
 *
 *     address book ─┐                      ┌─► the device (runtime/net/wireguard)
 *     the setting ──┼─► routing ─► pair ───┼─► identity/mesh (mesh_file.h)
 *     handshakes ───┤                      ├─► netsync, which moves the VXLAN traffic
 *     peers' reports┘                      └─► reports to the peers
 *
 * routing.h decides how a peer is reached, and key_value_pair.h whether its traffic is encrypted.
 * Neither needs a leader or the state, because the bus may need the tunnels first. While no pair
 * uses a tunnel there is no device and no timer.
 *
 * Loop thread. Every function accepts a NULL mesh.
 */
#ifndef WHERRY_NODE_NETWORK_MESH_MESH_H
#define WHERRY_NODE_NETWORK_MESH_MESH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct buf;
struct daemon;
struct mesh;
struct network_status_reply;

/* What the container network must do with one peer's traffic. */
struct mesh_view {
    bool encrypted; /* send it through the tunnel */
    bool sealed;    /* and accept none outside the tunnel */
    bool twin;      /* behind another router, the peer has this node's address */
    uint16_t mtu;   /* of packets inside the tunnel; 0 unless encrypted */
};

/* Start, once the bus and the address book exist. @on_change is called when a view changes; it is
 * NULL on a witness, which has no container network. */
struct mesh *mesh_new(struct daemon *d, void (*on_change)(struct daemon *d));

/* The bus connection to node @id came up or went down. */
void mesh_on_peer(struct mesh *m, int64_t id, bool up);

/* A BUS_MESH from node @from. Hostile until checked. */
void mesh_on_message(struct mesh *m, int64_t from, const void *data, size_t len);

/* Something may be wrong with the device, or this node's addresses changed: check soon. */
void mesh_check(struct mesh *m);

/* True while the container network needs the rules and routes of the mesh. */
bool mesh_is_active(const struct mesh *m);

struct mesh_view mesh_view(const struct mesh *m, int64_t id);

/* A counter that grows when the result of mesh_is_active() or mesh_view() changes. Pass it to
 * mesh_on_applied() once the kernel has the changes. */
int64_t mesh_generation(const struct mesh *m);
void mesh_on_applied(struct mesh *m, int64_t generation);

/* Another firewall drops what comes out of the device until somebody runs @command; "": none does.
 * Meanwhile a plain pair stays plain, unless it has no other path. */
void mesh_on_firewall(struct mesh *m, const char *command);

/* The node that relays our packets to node @id; 0: none. */
int64_t mesh_relay_of(const struct mesh *m, int64_t id);

/* Append the names of the nodes that cannot run WireGuard, witnesses apart, to the empty @names. */
void mesh_list_unable(const struct mesh *m, struct buf *names);

/* Have every node check again whether it can. */
void mesh_probe_all(struct mesh *m);

/* Add what is known of the tunnels to @reply and to its ways. */
void mesh_describe(const struct mesh *m, struct network_status_reply *reply);

#endif
