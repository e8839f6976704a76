/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/fastpath/flow_code.h"

#include "base/base.h"
#include "runtime/net/fastpath/flow.h"
#include "runtime/net/fastpath/flow_programs.h"

#include <arpa/inet.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <linux/pkt_cls.h>
#include <netinet/ip.h>
#include <netinet/tcp.h>
#include <sys/utsname.h>
#include <unistd.h>

#define IN_SKB(field)     ((int)offsetof(struct __sk_buff, field))
#define IN_FLOW(field)    ((int)offsetof(struct flow, field))
#define IN_OUTER(field)   (AT_OUTER + (int)offsetof(struct flow_outer, field))
#define IN_COUNTER(field) ((int)offsetof(struct flow_counter, field))

enum {
    R0,
    R1,
    R2,
    R3,
    R4,
    R5,
    SKB,
    ENTRY,
    STACK = 10
};

enum {
    LABEL_PASS,
    LABEL_LEAVE,
    LABEL_DROP,
    LABEL_SIZED,
    LABEL_SEND,
    LABEL_QUEUE,
    LABEL_SINGLE,
    LABEL_DEVICE,
    LABEL_RESET
};

/* The headers are copied to the stack, up to TCP's flags, so that the IP header is aligned. */
enum {
    IP_BYTES = 20,
    HEADER_BYTES = ETH_HLEN + IP_BYTES + 14,
    AT_IP = -48,
    AT_FRAME = AT_IP - ETH_HLEN,
    AT_SOURCE_MAC = AT_FRAME + ETH_ALEN,
    AT_ETHERTYPE = AT_IP - 2,
    AT_TOS = AT_IP + 1,
    AT_FRAGMENT = AT_IP + 6,
    AT_TTL = AT_IP + 8,
    AT_PROTOCOL = AT_IP + 9,
    AT_IP_CHECKSUM = AT_IP + 10,
    AT_KEY = AT_IP + 12, /* the addresses, and then the ports */
    AT_TCP_LENGTH = AT_IP + IP_BYTES + 12,
    AT_TCP_FLAGS = AT_IP + IP_BYTES + 13,
    AT_SLOT = -8,
    AT_IPSEC = -128,
    AT_OUTER = -104, /* a struct flow_outer */
    OUTER_BYTES = sizeof(struct flow_outer),
    TCP_CHECKSUM_IN_FRAME = ETH_HLEN + IP_BYTES + 16,
};

enum {
    SECOND_NS = 1000000000,
    HASH_FACTOR = 0x61c88647, /* from the golden ratio */
};

static void copy_from_packet(struct ebpf_code *c, int offset, int at, int bytes)
{
    ebpf_alu(c, BPF_MOV, R1, SKB);
    ebpf_alu_imm(c, BPF_MOV, R2, offset);
    ebpf_address(c, R3, STACK, at);
    ebpf_alu_imm(c, BPF_MOV, R4, bytes);
    ebpf_call(c, BPF_FUNC_skb_load_bytes);
    ebpf_jump_imm(c, BPF_JNE, R0, 0, LABEL_PASS);
}

static void copy_to_packet(struct ebpf_code *c, int offset, int at, int bytes)
{
    ebpf_alu(c, BPF_MOV, R1, SKB);
    ebpf_alu_imm(c, BPF_MOV, R2, offset);
    ebpf_address(c, R3, STACK, at);
    ebpf_alu_imm(c, BPF_MOV, R4, bytes);
    ebpf_alu_imm(c, BPF_MOV, R5, 0);
    ebpf_call(c, BPF_FUNC_skb_store_bytes);
    ebpf_jump_imm(c, BPF_JNE, R0, 0, LABEL_DROP);
}

/* Copy the headers of the frame at @offset to the stack. Only whole TCP segments over IPv4 without
 * options go on. */
static void read_headers(struct ebpf_code *c, int offset)
{
    ebpf_load(c, BPF_W, R0, SKB, IN_SKB(protocol));
    ebpf_jump_imm(c, BPF_JNE, R0, htons(ETH_P_IP), LABEL_PASS);
    copy_from_packet(c, offset, AT_FRAME, HEADER_BYTES);
    ebpf_load(c, BPF_B, R0, STACK, AT_PROTOCOL);
    ebpf_jump_imm(c, BPF_JNE, R0, IPPROTO_TCP, LABEL_PASS);
    ebpf_load(c, BPF_B, R0, STACK, AT_IP);
    ebpf_jump_imm(c, BPF_JNE, R0, IPVERSION << 4 | IP_BYTES / 4, LABEL_PASS);
    ebpf_load(c, BPF_H, R0, STACK, AT_FRAGMENT);
    ebpf_jump_imm(c, BPF_JSET, R0, htons(IP_MF | IP_OFFMASK), LABEL_PASS);
}

static void end_with(struct ebpf_code *c, uint8_t label, int32_t action)
{
    ebpf_label(c, label);
    ebpf_alu_imm(c, BPF_MOV, R0, action);
    ebpf_exit(c);
}

static void find_flow(struct ebpf_code *c, const struct flow_programs *programs)
{
    ebpf_map(c, R1, programs->flows);
    ebpf_address(c, R2, STACK, AT_KEY);
    ebpf_call(c, BPF_FUNC_map_lookup_elem);
    ebpf_jump_imm(c, BPF_JEQ, R0, 0, LABEL_PASS);
    ebpf_alu(c, BPF_MOV, ENTRY, R0);
}

/* The packet came from where the flow's source is: this is the check against spoofing. @device is
 * the flow's field with the device's index. */
static void check_arrival(struct ebpf_code *c, int device)
{
    ebpf_load(c, BPF_W, R0, SKB, IN_SKB(ifindex));
    ebpf_load(c, BPF_W, R1, ENTRY, device);
    ebpf_jump(c, BPF_JNE, R0, R1, LABEL_LEAVE);
    for (int i = 0; i < ETH_ALEN; i += 2) {
        ebpf_load(c, BPF_H, R0, STACK, AT_SOURCE_MAC + i);
        ebpf_load(c, BPF_H, R1, ENTRY, IN_FLOW(in_mac) + i);
        ebpf_jump(c, BPF_JNE, R0, R1, LABEL_LEAVE);
    }
}

/* Neither connection tracking nor the router has anything to say about the frame at @offset. */
static void check_ordinary(struct ebpf_code *c, int offset)
{
    ebpf_load(c, BPF_B, R0, STACK, AT_TCP_FLAGS);
    ebpf_alu_imm(c, BPF_AND, R0, TH_SYN | TH_FIN | TH_RST | TH_ACK);
    ebpf_jump_imm(c, BPF_JNE, R0, TH_ACK, LABEL_LEAVE);
    ebpf_load(c, BPF_B, R0, STACK, AT_TTL);
    ebpf_jump_imm(c, BPF_JLE, R0, 1, LABEL_LEAVE);

    /* Its size, or that of its segments if it is still to be split. */
    ebpf_load(c, BPF_W, R0, SKB, IN_SKB(len));
    ebpf_alu_imm(c, BPF_SUB, R0, offset + ETH_HLEN);
    ebpf_load(c, BPF_W, R1, SKB, IN_SKB(gso_size));
    ebpf_jump_imm(c, BPF_JEQ, R1, 0, LABEL_SIZED);
    ebpf_load(c, BPF_B, R0, STACK, AT_TCP_LENGTH);
    ebpf_alu_imm(c, BPF_RSH, R0, 4);
    ebpf_alu_imm(c, BPF_LSH, R0, 2);
    ebpf_alu_imm(c, BPF_ADD, R0, IP_BYTES);
    ebpf_alu(c, BPF_ADD, R0, R1);
    ebpf_label(c, LABEL_SIZED);
    ebpf_load(c, BPF_W, R1, ENTRY, IN_FLOW(mtu));
    ebpf_jump(c, BPF_JGT, R0, R1, LABEL_LEAVE);

    ebpf_call(c, BPF_FUNC_ktime_get_ns);
    ebpf_load(c, BPF_DW, R1, ENTRY, IN_FLOW(expires_ns));
    ebpf_jump(c, BPF_JGT, R0, R1, LABEL_LEAVE);
}

/* Add R1 to the IP checksum at @at, which R0 has. */
static void update_checksum(struct ebpf_code *c, int at)
{
    ebpf_alu(c, BPF_ADD, R0, R1);
    ebpf_address(c, R1, R0, 1); /* the carry; it also turns 0xffff into 0 (RFC 1624) */
    ebpf_alu_imm(c, BPF_RSH, R1, 16);
    ebpf_alu(c, BPF_ADD, R0, R1);
    ebpf_store(c, BPF_H, STACK, at, R0);
}

/* Give the packet the flow's MACs and addresses, a lower TTL, and checksums to match. */
static void rewrite(struct ebpf_code *c)
{
    for (int i = 0; i < 2 * ETH_ALEN; i += 2) {
        ebpf_load(c, BPF_H, R0, ENTRY, IN_FLOW(out_macs) + i);
        ebpf_store(c, BPF_H, STACK, AT_FRAME + i, R0);
    }
    ebpf_load(c, BPF_W, R0, ENTRY, IN_FLOW(source));
    ebpf_store(c, BPF_W, STACK, AT_KEY, R0);
    ebpf_load(c, BPF_W, R0, ENTRY, IN_FLOW(destination));
    ebpf_store(c, BPF_W, STACK, AT_KEY + 4, R0);
    ebpf_load(c, BPF_B, R0, STACK, AT_TTL);
    ebpf_alu_imm(c, BPF_SUB, R0, 1);
    ebpf_store(c, BPF_B, STACK, AT_TTL, R0);

    /* Updated and not computed again, so that a damaged header stays invalid. */
    ebpf_load(c, BPF_H, R0, STACK, AT_IP_CHECKSUM);
    ebpf_load(c, BPF_H, R1, ENTRY, IN_FLOW(ip_sum));
    update_checksum(c, AT_IP_CHECKSUM);
    copy_to_packet(c, 0, AT_FRAME, ETH_HLEN + IP_BYTES);

    ebpf_load(c, BPF_W, R4, ENTRY, IN_FLOW(tcp_sum));
    ebpf_jump_imm(c, BPF_JEQ, R4, 0, LABEL_SEND);
    ebpf_alu(c, BPF_MOV, R1, SKB);
    ebpf_alu_imm(c, BPF_MOV, R2, TCP_CHECKSUM_IN_FRAME);
    ebpf_alu_imm(c, BPF_MOV, R3, 0);
    ebpf_alu_imm(c, BPF_MOV, R5, BPF_F_PSEUDO_HDR);
    ebpf_call(c, BPF_FUNC_l4_csum_replace);
    ebpf_jump_imm(c, BPF_JNE, R0, 0, LABEL_DROP);
    ebpf_label(c, LABEL_SEND);
}

/* Before Linux 6.7, a container's counters missed what bpf_redirect_peer() handed to it. */
static bool counts_peer_traffic(void)
{
    struct utsname name;
    return uname(&name) == 0 && strverscmp(name.release, "6.7") >= 0;
}

static void send_on(struct ebpf_code *c)
{
    ebpf_load(c, BPF_H, R0, ENTRY, IN_FLOW(tag));
    ebpf_load(c, BPF_W, R1, ENTRY, IN_FLOW(out_index));
    ebpf_alu_imm(c, BPF_MOV, R2, 0);
    if (counts_peer_traffic()) { /* straight into the container, past the veth's queue */
        ebpf_jump_imm(c, BPF_JNE, R0, FLOW_TAG, LABEL_QUEUE);
        ebpf_store(c, BPF_W, SKB, IN_SKB(mark), R2);
        ebpf_call(c, BPF_FUNC_redirect_peer);
        ebpf_exit(c);
        ebpf_label(c, LABEL_QUEUE);
    }
    ebpf_store(c, BPF_W, SKB, IN_SKB(tc_index), R0);
    ebpf_call(c, BPF_FUNC_redirect);
    ebpf_exit(c);
}

/* Go to @label unless the packet may skip the VXLAN device. Packets of several segments may not,
 * and later ones must not overtake them. */
static void check_single(struct ebpf_code *c, uint8_t label)
{
    ebpf_load(c, BPF_W, R0, SKB, IN_SKB(gso_size));
    ebpf_jump_imm(c, BPF_JEQ, R0, 0, LABEL_SINGLE);
    ebpf_store(c, BPF_W, ENTRY, IN_FLOW(segmented), R0);
    ebpf_label(c, LABEL_SINGLE);
    ebpf_load(c, BPF_W, R0, ENTRY, IN_FLOW(segmented));
    ebpf_jump_imm(c, BPF_JNE, R0, 0, label);
}

/* Add @bytes in front of the IP header, or remove them. The result is in R0. */
static void adjust_room(struct ebpf_code *c, int bytes)
{
    ebpf_alu(c, BPF_MOV, R1, SKB);
    ebpf_alu_imm(c, BPF_MOV, R2, bytes);
    ebpf_alu_imm(c, BPF_MOV, R3, BPF_ADJ_ROOM_MAC);
    ebpf_alu_imm(c, BPF_MOV, R4, BPF_F_ADJ_ROOM_NO_CSUM_RESET);
    ebpf_call(c, BPF_FUNC_skb_adjust_room);
}

/* Add the VXLAN headers and send the packet to the WireGuard device, if its flow allows that. */
static void encapsulate(struct ebpf_code *c)
{
    ebpf_load(c, BPF_W, R0, ENTRY, IN_FLOW(mesh_out_index));
    ebpf_jump_imm(c, BPF_JEQ, R0, 0, LABEL_DEVICE);
    check_single(c, LABEL_DEVICE);
    ebpf_load(c, BPF_B, R0, STACK, AT_TOS);
    ebpf_jump_imm(c, BPF_JSET, R0, IPTOS_ECN_MASK, LABEL_DEVICE);
    adjust_room(c, OUTER_BYTES + ETH_HLEN);
    ebpf_jump_imm(c, BPF_JNE, R0, 0, LABEL_DEVICE);
    for (int i = 0; i < OUTER_BYTES; i += 4) {
        ebpf_load(c, BPF_W, R0, ENTRY, IN_FLOW(outer) + i);
        ebpf_store(c, BPF_W, STACK, AT_OUTER + i, R0);
    }
    ebpf_load(c, BPF_W, R1, SKB, IN_SKB(len));
    ebpf_alu_imm(c, BPF_SUB, R1, ETH_HLEN);
    ebpf_address(c, R0, R1, -IP_BYTES);
    ebpf_to_network16(c, R0);
    ebpf_store(c, BPF_H, STACK, IN_OUTER(udp.len), R0);
    ebpf_to_network16(c, R1);
    ebpf_store(c, BPF_H, STACK, IN_OUTER(ip.tot_len), R1);
    ebpf_alu_imm(c, BPF_XOR, R1, UINT16_MAX);
    ebpf_load(c, BPF_H, R0, STACK, IN_OUTER(ip.check));
    update_checksum(c, IN_OUTER(ip.check));
    copy_to_packet(c, ETH_HLEN, AT_OUTER, OUTER_BYTES);
    copy_to_packet(c, ETH_HLEN + OUTER_BYTES, AT_FRAME, ETH_HLEN);
    ebpf_load(c, BPF_W, R1, ENTRY, IN_FLOW(mesh_out_index));
    ebpf_alu_imm(c, BPF_MOV, R2, 0);
    ebpf_call(c, BPF_FUNC_redirect); /* which removes the first Ethernet header */
    ebpf_exit(c);
    ebpf_label(c, LABEL_DEVICE);
}

void flow_code_forward(struct ebpf_code *c, const struct flow_programs *programs)
{
    ebpf_alu(c, BPF_MOV, SKB, R1);
    ebpf_load(c, BPF_W, R0, SKB, IN_SKB(pkt_type));
    ebpf_jump_imm(c, BPF_JNE, R0, PACKET_HOST, LABEL_PASS);
    ebpf_load(c, BPF_W, R0, SKB, IN_SKB(vlan_present));
    ebpf_jump_imm(c, BPF_JNE, R0, 0, LABEL_PASS);
    read_headers(c, 0);
    find_flow(c, programs);
    check_arrival(c, IN_FLOW(in_index));
    check_ordinary(c, 0);
    rewrite(c);
    encapsulate(c);
    send_on(c);

    /* Both directions leave together: conntrack must see the answers to what it sees. */
    ebpf_label(c, LABEL_LEAVE);
    ebpf_map(c, R1, programs->flows);
    ebpf_address(c, R2, ENTRY, IN_FLOW(reverse));
    ebpf_call(c, BPF_FUNC_map_delete_elem);
    ebpf_map(c, R1, programs->flows);
    ebpf_address(c, R2, STACK, AT_KEY);
    ebpf_call(c, BPF_FUNC_map_delete_elem);
    end_with(c, LABEL_PASS, TC_ACT_UNSPEC);
    end_with(c, LABEL_DROP, TC_ACT_SHOT); /* out of memory, or a truncated TCP header */
}

/* The outer headers are those of the flow's peer. WireGuard has authenticated them, so their
 * checksums need no check. A congestion mark in the TOS byte is left to the VXLAN device. */
static void check_outer(struct ebpf_code *c)
{
    static const struct {
        uint8_t size;
        int at;
    } same[] = {{BPF_H, IN_OUTER(ip)},       {BPF_B, IN_OUTER(ip.protocol)},
                {BPF_W, IN_OUTER(ip.saddr)}, {BPF_W, IN_OUTER(ip.daddr)},
                {BPF_H, IN_OUTER(udp.dest)}, {BPF_W, IN_OUTER(vxlan_flags)},
                {BPF_W, IN_OUTER(vxlan_id)}};
    copy_from_packet(c, 0, AT_OUTER, OUTER_BYTES);
    for (size_t i = 0; i < ARRAY_SIZE(same); i++) {
        ebpf_load(c, same[i].size, R0, STACK, same[i].at);
        ebpf_load(c, same[i].size, R1, ENTRY, IN_FLOW(outer) + same[i].at - AT_OUTER);
        ebpf_jump(c, BPF_JNE, R0, R1, LABEL_PASS);
    }
    ebpf_load(c, BPF_H, R0, STACK, IN_OUTER(ip.frag_off));
    ebpf_jump_imm(c, BPF_JSET, R0, htons(IP_MF | IP_OFFMASK), LABEL_PASS);
    ebpf_load(c, BPF_H, R0, STACK, AT_ETHERTYPE);
    ebpf_jump_imm(c, BPF_JNE, R0, htons(ETH_P_IP), LABEL_PASS);
}

/* Packets on the WireGuard device have no Ethernet header. */
void flow_code_decapsulate(struct ebpf_code *c, const struct flow_programs *programs)
{
    ebpf_alu(c, BPF_MOV, SKB, R1);
    read_headers(c, OUTER_BYTES);
    find_flow(c, programs);
    check_arrival(c, IN_FLOW(mesh_in_index));
    check_outer(c);
    check_single(c, LABEL_PASS);
    check_ordinary(c, OUTER_BYTES);
    adjust_room(c, -(OUTER_BYTES + ETH_HLEN));
    ebpf_jump_imm(c, BPF_JNE, R0, 0, LABEL_PASS);
    ebpf_alu(c, BPF_MOV, R1, SKB);
    ebpf_alu_imm(c, BPF_MOV, R2, ETH_HLEN);
    ebpf_alu_imm(c, BPF_MOV, R3, 0);
    ebpf_call(c, BPF_FUNC_skb_change_head);
    ebpf_jump_imm(c, BPF_JNE, R0, 0, LABEL_DROP);
    rewrite(c);
    send_on(c);
    ebpf_label(c, LABEL_LEAVE); /* "forward" ends the flows, behind the VXLAN device */
    end_with(c, LABEL_PASS, TC_ACT_UNSPEC);
    end_with(c, LABEL_DROP, TC_ACT_SHOT);
}

static void find_counter(struct ebpf_code *c, const struct flow_programs *programs)
{
    ebpf_alu_imm(c, BPF_MOV, R0, 0);
    for (int i = 0; i < (int)sizeof(struct flow_key); i += 4) {
        ebpf_load(c, BPF_W, R1, STACK, AT_KEY + i);
        ebpf_alu(c, BPF_ADD, R0, R1);
        ebpf_alu_imm(c, BPF_MUL, R0, HASH_FACTOR);
    }
    ebpf_alu_imm(c, BPF_RSH, R0, 32 - FLOW_COUNTER_BITS);
    ebpf_alu_imm(c, BPF_AND, R0, (1 << FLOW_COUNTER_BITS) - 1);
    ebpf_store(c, BPF_W, STACK, AT_SLOT, R0);
    ebpf_map(c, R1, programs->counters);
    ebpf_address(c, R2, STACK, AT_SLOT);
    ebpf_call(c, BPF_FUNC_map_lookup_elem);
    ebpf_jump_imm(c, BPF_JEQ, R0, 0, LABEL_PASS);
    ebpf_alu(c, BPF_MOV, ENTRY, R0);
}

/* The answers to what arrived through IPsec must not leave past its policies. */
static void skip_ipsec(struct ebpf_code *c)
{
    ebpf_alu(c, BPF_MOV, R1, SKB);
    ebpf_alu_imm(c, BPF_MOV, R2, 0);
    ebpf_address(c, R3, STACK, AT_IPSEC);
    ebpf_alu_imm(c, BPF_MOV, R4, sizeof(struct bpf_xfrm_state));
    ebpf_alu_imm(c, BPF_MOV, R5, 0);
    ebpf_call(c, BPF_FUNC_skb_get_xfrm_state);
    ebpf_jump_imm(c, BPF_JEQ, R0, 0, LABEL_PASS);
}

void flow_code_watch(struct ebpf_code *c, const struct flow_programs *programs)
{
    ebpf_alu(c, BPF_MOV, SKB, R1);
    ebpf_load(c, BPF_W, R0, SKB, IN_SKB(tc_index));
    ebpf_jump_imm(c, BPF_JEQ, R0, FLOW_TAG, LABEL_PASS);
    ebpf_load(c, BPF_W, R0, SKB, IN_SKB(ingress_ifindex));
    ebpf_jump_imm(c, BPF_JEQ, R0, 0, LABEL_PASS); /* from the node itself */
    read_headers(c, 0);
    find_counter(c, programs);
    ebpf_load(c, BPF_B, R0, STACK, AT_TCP_FLAGS);
    ebpf_jump_imm(c, BPF_JSET, R0, TH_SYN, LABEL_RESET);
    ebpf_load(c, BPF_DW, R0, ENTRY, IN_COUNTER(packets));
    ebpf_alu_imm(c, BPF_ADD, R0, 1);
    ebpf_store(c, BPF_DW, ENTRY, IN_COUNTER(packets), R0);
    ebpf_jump_imm(c, BPF_JSET, R0, FLOW_PROGRAMS_BUSY - 1, LABEL_PASS);

    ebpf_call(c, BPF_FUNC_ktime_get_ns);
    ebpf_load(c, BPF_DW, R1, ENTRY, IN_COUNTER(full_ns));
    ebpf_store(c, BPF_DW, ENTRY, IN_COUNTER(full_ns), R0);
    ebpf_alu(c, BPF_SUB, R0, R1);
    ebpf_jump_imm(c, BPF_JGT, R0, SECOND_NS, LABEL_PASS);
    if (access("/proc/sys/net/core/xfrm_acq_expires", F_OK) == 0) /* else the helper is missing */
        skip_ipsec(c);
    ebpf_load(c, BPF_W, R0, SKB, IN_SKB(ingress_ifindex));
    ebpf_store(c, BPF_W, STACK, AT_KEY + (int)offsetof(struct flow_report, in_index), R0);
    ebpf_map(c, R1, programs->reports);
    ebpf_address(c, R2, STACK, AT_KEY);
    ebpf_alu_imm(c, BPF_MOV, R3, sizeof(struct flow_report));
    ebpf_alu_imm(c, BPF_MOV, R4, 0);
    ebpf_call(c, BPF_FUNC_ringbuf_output);
    end_with(c, LABEL_PASS, TC_ACT_UNSPEC);

    /* Many short connections must not add up to a busy one. */
    ebpf_label(c, LABEL_RESET);
    ebpf_alu_imm(c, BPF_MOV, R0, 0);
    ebpf_store(c, BPF_DW, ENTRY, IN_COUNTER(packets), R0);
    ebpf_store(c, BPF_DW, ENTRY, IN_COUNTER(full_ns), R0);
    end_with(c, LABEL_PASS, TC_ACT_UNSPEC);
}
