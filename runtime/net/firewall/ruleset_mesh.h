/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ruleset_mesh - the nftables rules for the WireGuard device, and for encrypted traffic
 * between nodes.
 *
 * The rules are in separate base chains, so a packet must pass the table's other chains too.
 *
 *     mesh_raw      drops packets with mesh addresses that arrive on other devices, and container
 *                   traffic that a sealed peer routes to us unencrypted
 *     mesh_in       accepts only node-to-node traffic from the WireGuard device, and drops
 *                   unencrypted VXLAN from a sealed peer
 *     mesh_forward  forwards from the device only WireGuard packets relayed to another node, and
 *                   clamps the TCP MSS of connections that enter the tunnel
 *     mesh_out      keeps tunnel traffic from leaving by another route if our routes are flushed
 *     mesh_source   gives unencrypted VXLAN this node's address, and drops VXLAN from containers
 *
 * The "mesh" is the set of WireGuard tunnels between nodes. A peer is "sealed" once its container
 * traffic is accepted only through its tunnel (node/network/mesh/peer_pair.h).
 */
#ifndef WHERRY_RUNTIME_NET_FIREWALL_RULESET_MESH_H
#define WHERRY_RUNTIME_NET_FIREWALL_RULESET_MESH_H

struct netplan;
struct nft_batch;

/*
 * Append these chains to the batch @b, after the sets of ruleset_sets.h. Without a mesh it adds
 * only mesh_source, and that only if the node has peers. Pure.
 */
void ruleset_mesh_build(struct nft_batch *b, const struct netplan *plan);

/* Add rules to the prerouting @chain that accept WireGuard's UDP packets from the node's network
 * interface, and all packets from the WireGuard device. Call this at the top of a chain whose other
 * rules do not concern these packets. It saves time, because each packet passes the hook twice:
 * encrypted and decrypted. Pure. */
void ruleset_mesh_accept(struct nft_batch *b, const struct netplan *plan, const char *chain);

#endif
