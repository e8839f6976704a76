/* SPDX-License-Identifier: Apache-2.0 */
/*
 * flow_mesh - how the fast path crosses the WireGuard device without VXLAN.
 *
 * "forward" and "translate" are eBPF programs of the fast path (flow_programs.h), and a flow is one
 * direction of a connection that they forward.
 *
 * The kernel's WireGuard encrypts the segments of a large TCP packet as one batch, but segments
 * inside VXLAN one by one, at about half the speed. Without VXLAN, WireGuard must know the
 * addresses behind each peer, and container addresses change all the time. So "forward" turns the
 * IPv4 header into an IPv6 header, with the containers' addresses embedded in the fixed prefixes of
 * the two nodes (as in RFC 7915; see netname_mesh_prefix()). On the other node, "translate" turns
 * it back and hands the packet to the VXLAN device's ingress. That program keeps no state and
 * decides nothing.
 *
 * A node without "translate" would drop these packets. So a flow uses VXLAN until the other node
 * signals that it accepts IPv6, by setting FLOW_OFFER_BYTE in a packet of the same connection. This
 * "offer" expires with the flow.
 */
#ifndef WHERRY_RUNTIME_NET_FASTPATH_FLOW_MESH_H
#define WHERRY_RUNTIME_NET_FASTPATH_FLOW_MESH_H

struct ebpf_code;
struct flow_programs;

/* Return true on Linux 5.14 or later. On older kernels, all flows use the VXLAN device. */
bool flow_mesh_is_supported(void);

/*
 * Append eBPF instructions to @c, the program "forward", at a point where it has found the packet's
 * flow. If the packet says that its sender accepts IPv6, they mark the flow of the opposite
 * direction, so that replies are sent as IPv6.
 */
void flow_mesh_note_offer(struct ebpf_code *c, const struct flow_programs *programs);

/*
 * Append eBPF instructions to @c, after those that rewrite the packet. If the peer accepts IPv6,
 * they convert the packet, send it to the WireGuard device and end the program. Otherwise the
 * program continues with the next instruction.
 */
void flow_mesh_to_ipv6(struct ebpf_code *c);

/* Assemble the program "translate" into the empty @c. The maps of @programs must exist. */
void flow_mesh_translate(struct ebpf_code *c, const struct flow_programs *programs);

#endif
