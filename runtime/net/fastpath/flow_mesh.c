/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/fastpath/flow_mesh.h"

#include "runtime/net/fastpath/flow_code_internal.h"
#include "runtime/net/fastpath/flow_programs.h"

#include <arpa/inet.h>
#include <linux/pkt_cls.h>
#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <string.h>

#define IN_IPV6(field) (AT_IPV6 + (int)offsetof(struct ip6_hdr, field))

enum {
    IPV6_BYTES = sizeof(struct ip6_hdr),
    ID_IN_PREFIX = 8,
    ID_IN_MAC = 4,
};

/* Of the source address for @side 0, and of the destination for 1. */
static int at_address6(int side)
{
    return side ? IN_IPV6(ip6_dst) : IN_IPV6(ip6_src);
}

static void store_constant(struct ebpf_code *c, uint8_t size, int at, int32_t value)
{
    ebpf_alu_imm(c, BPF_MOV, R0, value);
    ebpf_store(c, size, STACK, at, R0);
}

static void copy_on_stack(struct ebpf_code *c, uint8_t size, int to, int from)
{
    ebpf_load(c, size, R0, STACK, from);
    ebpf_store(c, size, STACK, to, R0);
}

/* Resize the IP header for @protocol, or else go to @label. */
static void change_protocol(struct ebpf_code *c, uint16_t protocol, uint8_t label)
{
    ebpf_alu(c, BPF_MOV, R1, SKB);
    ebpf_alu_imm(c, BPF_MOV, R2, htons(protocol));
    ebpf_alu_imm(c, BPF_MOV, R3, 0);
    ebpf_call(c, BPF_FUNC_skb_change_proto);
    ebpf_jump_imm(c, BPF_JNE, R0, 0, label);
}

/* Before Linux 5.14, bpf_skb_change_proto() also changed the size of the segments. */
bool flow_mesh_is_supported(void)
{
    return ebpf_kernel_is_at_least("5.14");
}

void flow_mesh_note_offer(struct ebpf_code *c, const struct flow_programs *programs)
{
    ebpf_load(c, BPF_B, R0, STACK, AT_SOURCE_MAC + FLOW_OFFER_BYTE);
    ebpf_load(c, BPF_B, R1, ENTRY, IN_FLOW(may_offer));
    ebpf_alu(c, BPF_AND, R0, R1);
    ebpf_load(c, BPF_B, R1, ENTRY, IN_FLOW(offered));
    ebpf_jump(c, BPF_JLE, R0, R1, LABEL_NOTED);
    ebpf_map(c, R1, programs->flows);
    ebpf_address(c, R2, ENTRY, IN_FLOW(reverse));
    ebpf_call(c, BPF_FUNC_map_lookup_elem);
    ebpf_jump_imm(c, BPF_JEQ, R0, 0, LABEL_NOTED);
    ebpf_alu_imm(c, BPF_MOV, R1, 1);
    ebpf_store(c, BPF_B, R0, IN_FLOW(accepted), R1);
    ebpf_store(c, BPF_B, ENTRY, IN_FLOW(offered), R1);
    ebpf_label(c, LABEL_NOTED);
}

/* R1 has the length of the IPv4 packet. */
static void make_ipv6_header(struct ebpf_code *c)
{
    ebpf_alu_imm(c, BPF_SUB, R1, IP_BYTES);
    ebpf_to_network16(c, R1);
    ebpf_store(c, BPF_H, STACK, IN_IPV6(ip6_plen), R1);
    store_constant(c, BPF_W, AT_IPV6, 0);
    ebpf_load(c, BPF_B, R0, STACK, AT_TOS);
    ebpf_alu_imm(c, BPF_LSH, R0, 4);
    ebpf_alu_imm(c, BPF_OR, R0, 6 << 12);
    ebpf_to_network16(c, R0);
    ebpf_store(c, BPF_H, STACK, AT_IPV6, R0);
    store_constant(c, BPF_B, IN_IPV6(ip6_nxt), IPPROTO_TCP);
    copy_on_stack(c, BPF_B, IN_IPV6(ip6_hlim), AT_TTL);
    for (int side = 0; side < 2; side++) {
        for (int i = 0; i < FLOW_PREFIX_BYTES; i += 4) {
            ebpf_load(c, BPF_W, R0, ENTRY, IN_FLOW(prefixes) + side * FLOW_PREFIX_BYTES + i);
            ebpf_store(c, BPF_W, STACK, at_address6(side) + i, R0);
        }
        copy_on_stack(c, BPF_W, at_address6(side) + FLOW_PREFIX_BYTES, AT_KEY + side * 4);
    }
}

void flow_mesh_to_ipv6(struct ebpf_code *c)
{
    ebpf_load(c, BPF_B, R0, ENTRY, IN_FLOW(accepted));
    ebpf_jump_imm(c, BPF_JEQ, R0, 0, LABEL_DEVICE);
    ebpf_load(c, BPF_W, R0, ENTRY, IN_FLOW(mesh_index));
    ebpf_jump_imm(c, BPF_JEQ, R0, 0, LABEL_DEVICE);
    ebpf_load(c, BPF_W, R1, SKB, IN_SKB(len));
    ebpf_alu_imm(c, BPF_SUB, R1, ETH_HLEN);
    ebpf_load(c, BPF_H, R0, STACK, AT_LENGTH);
    ebpf_to_network16(c, R0);
    ebpf_jump(c, BPF_JNE, R0, R1, LABEL_DEVICE); /* padded, truncated, or over 64 KiB */
    make_ipv6_header(c);
    change_protocol(c, ETH_P_IPV6, LABEL_DEVICE);
    copy_to_packet(c, ETH_HLEN, AT_IPV6, IPV6_BYTES);
    ebpf_load(c, BPF_W, R1, ENTRY, IN_FLOW(mesh_index));
    ebpf_alu_imm(c, BPF_MOV, R2, 0);
    ebpf_call(c, BPF_FUNC_redirect); /* which removes the Ethernet header */
    ebpf_exit(c);
    ebpf_label(c, LABEL_DEVICE);
}

/* The MACs of the two VXLAN devices. Whoever sends IPv6 accepts it too, so it is an offer. */
static void make_ethernet_header(struct ebpf_code *c)
{
    uint8_t mac[NETNAME_MAC];
    netname_peer_mac(0, mac);
    for (int side = 0; side < 2; side++) {
        const int at = side ? AT_FRAME : AT_SOURCE_MAC;
        mac[FLOW_OFFER_BYTE] = side == 0;
        for (int i = 0; i < ID_IN_MAC; i += 2) {
            uint16_t word;
            memcpy(&word, mac + i, sizeof(word));
            store_constant(c, BPF_H, at + i, word);
        }
        copy_on_stack(c, BPF_H, at + ID_IN_MAC, at_address6(side) + ID_IN_PREFIX);
    }
    store_constant(c, BPF_H, AT_ETHERTYPE, htons(ETH_P_IP));
}

/* R1 has the length of the IPv4 packet. */
static void make_ipv4_header(struct ebpf_code *c)
{
    ebpf_to_network16(c, R1);
    ebpf_store(c, BPF_H, STACK, AT_LENGTH, R1);
    store_constant(c, BPF_B, AT_IP, IPVERSION << 4 | IP_BYTES / 4);
    ebpf_load(c, BPF_H, R0, STACK, AT_IPV6);
    ebpf_to_network16(c, R0);
    ebpf_alu_imm(c, BPF_RSH, R0, 4);
    ebpf_store(c, BPF_B, STACK, AT_TOS, R0);
    store_constant(c, BPF_H, AT_LENGTH + 2, 0); /* only fragments need an ID (RFC 6864) */
    store_constant(c, BPF_H, AT_FRAGMENT, htons(IP_DF));
    copy_on_stack(c, BPF_B, AT_TTL, IN_IPV6(ip6_hlim));
    store_constant(c, BPF_B, AT_PROTOCOL, IPPROTO_TCP);
    for (int side = 0; side < 2; side++)
        copy_on_stack(c, BPF_W, AT_KEY + side * 4, at_address6(side) + FLOW_PREFIX_BYTES);

    store_constant(c, BPF_H, AT_IP_CHECKSUM, 0);
    for (int i = 0; i < IP_BYTES; i += 2) {
        ebpf_load(c, BPF_H, R1, STACK, AT_IP + i);
        ebpf_alu(c, BPF_ADD, R0, R1);
    }
    for (int folds = 0; folds < 2; folds++) {
        ebpf_alu(c, BPF_MOV, R1, R0);
        ebpf_alu_imm(c, BPF_RSH, R1, 16);
        ebpf_alu_imm(c, BPF_AND, R0, UINT16_MAX);
        ebpf_alu(c, BPF_ADD, R0, R1);
    }
    ebpf_alu_imm(c, BPF_XOR, R0, UINT16_MAX);
    ebpf_store(c, BPF_H, STACK, AT_IP_CHECKSUM, R0);
}

/* Packets on the WireGuard device have no Ethernet header. WireGuard has checked their length, and
 * that their source is in the prefix of the peer that sent them. */
void flow_mesh_translate(struct ebpf_code *c, const struct flow_programs *programs)
{
    ebpf_alu(c, BPF_MOV, SKB, R1);
    copy_from_packet(c, 0, AT_IPV6, IPV6_BYTES);
    ebpf_load(c, BPF_B, R0, STACK, IN_IPV6(ip6_nxt));
    ebpf_jump_imm(c, BPF_JNE, R0, IPPROTO_TCP, LABEL_DROP);
    ebpf_load(c, BPF_W, R1, SKB, IN_SKB(len));
    ebpf_alu_imm(c, BPF_SUB, R1, IPV6_BYTES - IP_BYTES);
    ebpf_jump_imm(c, BPF_JGT, R1, IP_MAXPACKET, LABEL_DROP);
    make_ipv4_header(c);
    make_ethernet_header(c);

    change_protocol(c, ETH_P_IP, LABEL_DROP);
    ebpf_alu(c, BPF_MOV, R1, SKB);
    ebpf_alu_imm(c, BPF_MOV, R2, ETH_HLEN);
    ebpf_alu_imm(c, BPF_MOV, R3, 0);
    ebpf_call(c, BPF_FUNC_skb_change_head);
    ebpf_jump_imm(c, BPF_JNE, R0, 0, LABEL_DROP);
    copy_to_packet(c, 0, AT_FRAME, ETH_HLEN + IP_BYTES);

    store_constant(c, BPF_W, AT_SLOT, 0);
    ebpf_map(c, R1, programs->tunnel);
    ebpf_address(c, R2, STACK, AT_SLOT);
    ebpf_call(c, BPF_FUNC_map_lookup_elem);
    ebpf_jump_imm(c, BPF_JEQ, R0, 0, LABEL_DROP);
    ebpf_load(c, BPF_W, R1, R0, 0);
    ebpf_alu_imm(c, BPF_MOV, R2, BPF_F_INGRESS);
    ebpf_call(c, BPF_FUNC_redirect);
    ebpf_exit(c);
    ebpf_label(c, LABEL_PASS);
    end_with(c, LABEL_DROP, TC_ACT_SHOT);
}
