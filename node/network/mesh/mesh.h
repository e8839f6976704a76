/* SPDX-License-Identifier: Apache-2.0 */
/*
 * mesh - this node's WireGuard tunnels to the other nodes.
 *
 *     address book ─┐                      ┌─► the device (runtime/net/wireguard)
 *     the setting ──┼─► routing ─► pair ───┼─► identity/mesh (mesh_file.h)
 *     handshakes ───┤                      ├─► netsync, which moves the VXLAN traffic
 *     peers' reports┘                      └─► reports to the peers
 *
 * In the diagram, "routing" (routing.h) decides how a peer is reached, and "pair"
 * (peer_pair.h) decides whether its traffic is encrypted. "The setting" is the
 * cluster's encryption setting, the "device" is the WireGuard interface, and "netsync" configures
 * the container network. Neither decision needs a leader or the cluster's state, because the bus
 * may need the tunnels first. While no pair uses a tunnel, there is no WireGuard device and no
 * timer.
 *
 * A "pair" is this node and one peer. The "bus" is the control connection between nodes, and the
 * "address book" lists their signed addresses. A "witness" is a node that only votes.
 *
 * Loop thread. Every function accepts a NULL mesh.
 */
#ifndef WHERRY_NODE_NETWORK_MESH_MESH_H
#define WHERRY_NODE_NETWORK_MESH_MESH_H

#include <stddef.h>
#include <stdint.h>

struct buf;
struct daemon;
struct mesh;
struct network_status_reply;

/* What the container network must do with one peer's traffic. */
struct mesh_view {
    bool encrypted; /* send the traffic through the tunnel */
    bool sealed;    /* also refuse the peer's traffic if it arrives outside the tunnel */
    bool twin;      /* the peer is behind another router, and has the same address as this node */
    uint16_t mtu;   /* of packets inside the tunnel; 0 unless encrypted */
};

/* Create and start the mesh. The bus and the address book must exist. @on_change is called when the
 * result of mesh_view() changes. Pass NULL on a witness, which has no container network. */
struct mesh *mesh_new(struct daemon *d, void (*on_change)(struct daemon *d));

/* Tell the mesh that the bus connection to node @id came up or went down. */
void mesh_on_peer(struct mesh *m, int64_t id, bool up);

/* Handle an untrusted BUS_MESH message from node @from. */
void mesh_on_message(struct mesh *m, int64_t from, const void *data, size_t len);

/* Make the mesh check the WireGuard device soon. Call this if the device may be broken, or if this
 * node's addresses have changed. */
void mesh_check(struct mesh *m);

/* True while the container network needs the rules and routes of the mesh. */
bool mesh_is_active(const struct mesh *m);

/* Return how the container network must treat the traffic of node @id. */
struct mesh_view mesh_view(const struct mesh *m, int64_t id);

/* Return a counter that grows whenever the result of mesh_is_active() or mesh_view() changes. */
int64_t mesh_generation(const struct mesh *m);
/* Tell the mesh that the kernel now has the changes up to @generation, from mesh_generation(). */
void mesh_on_applied(struct mesh *m, int64_t generation);

/* Tell the mesh that another firewall drops packets from the WireGuard device until an admin runs
 * @command. Pass "" if no firewall does. While packets are dropped, an unencrypted pair stays
 * unencrypted, unless the tunnel is its only path. */
void mesh_on_firewall(struct mesh *m, const char *command);

/* Return the id of the node that relays our packets to node @id, or 0 if there is no relay. */
int64_t mesh_relay_of(const struct mesh *m, int64_t id);

/* Append to the empty @names the names of the nodes that cannot run WireGuard, except for
 * witnesses. */
void mesh_list_unable(const struct mesh *m, struct buf *names);

/* Make every node check again whether it can run WireGuard. */
void mesh_probe_all(struct mesh *m);

/* Add the WireGuard status of this node to @reply, and the status of each tunnel to the peer's
 * entry in reply->ways, the list of this node's paths to the other nodes. */
void mesh_describe(const struct mesh *m, struct network_status_reply *reply);

#endif
