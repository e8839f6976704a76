/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ruleset_mesh - the rules for the WireGuard device, and for the pairs of nodes that encrypt.
 *
 * They are base chains of their own, so a packet must pass the other chains too.
 *
 *     mesh_raw      mesh addresses are used only on the device; no plain routes from a sealed peer
 *     mesh_in       from the device, only what nodes need; no plain VXLAN from a sealed peer
 *     mesh_forward  from the device, only WireGuard packets for another node; TCP's segment size
 *                   follows the route into the tunnel
 *     mesh_out      nothing that belongs in a tunnel leaves by another route, if ours are flushed
 *     mesh_source   plain VXLAN has this node's address, and never comes from a container
 *
 * The "mesh" is the set of WireGuard tunnels between nodes. A peer is "sealed" once its container
 * traffic is accepted only through its tunnel (node/network/mesh/peer_encryption_state.h).
 */
#ifndef WHERRY_RUNTIME_NET_FIREWALL_RULESET_MESH_H
#define WHERRY_RUNTIME_NET_FIREWALL_RULESET_MESH_H

struct netplan;
struct nft_batch;

/*
 * Append these chains to the batch @b, after the sets of ruleset_sets.h. Without a mesh it adds
 * only mesh_source, and that only if the node has peers. Pure.
 */
void ruleset_build_mesh(struct nft_batch *b, const struct netplan *plan);

/* Add rules to the prerouting @chain that accept WireGuard's packets from the link, and all that
 * comes out of the device. For the top of chains that have no other rule for them: each encrypted
 * packet passes this hook in both forms. Pure. */
void ruleset_accept_mesh(struct nft_batch *b, const struct netplan *plan, const char *chain);

#endif
