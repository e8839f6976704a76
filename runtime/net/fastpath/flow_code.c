/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/fastpath/flow_code.h"

#include "base/base.h"
#include "runtime/net/fastpath/flow.h"
#include "runtime/net/fastpath/flow_code_internal.h"
#include "runtime/net/fastpath/flow_mesh.h"
#include "runtime/net/fastpath/flow_programs.h"

#include <arpa/inet.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <linux/pkt_cls.h>
#include <netinet/ip.h>
#include <netinet/tcp.h>
#include <unistd.h>

#define IN_COUNTER(field) ((int)offsetof(struct flow_counter, field))

enum {
    SECOND_NS = 1000000000,
    HASH_FACTOR = 0x61c88647, /* from the golden ratio */
};

/* Copy the headers to the stack. Only whole TCP segments over IPv4 without
 * options go on. */
static void read_headers(struct ebpf_code *c)
{
    ebpf_load(c, BPF_W, R0, SKB, IN_SKB(protocol));
    ebpf_jump_imm(c, BPF_JNE, R0, htons(ETH_P_IP), LABEL_PASS);
    copy_from_packet(c, 0, AT_FRAME, HEADER_BYTES);
    ebpf_load(c, BPF_B, R0, STACK, AT_PROTOCOL);
    ebpf_jump_imm(c, BPF_JNE, R0, IPPROTO_TCP, LABEL_PASS);
    ebpf_load(c, BPF_B, R0, STACK, AT_IP);
    ebpf_jump_imm(c, BPF_JNE, R0, IPVERSION << 4 | IP_BYTES / 4, LABEL_PASS);
    ebpf_load(c, BPF_H, R0, STACK, AT_FRAGMENT);
    ebpf_jump_imm(c, BPF_JSET, R0, htons(IP_MF | IP_OFFMASK), LABEL_PASS);
}

static void find_flow(struct ebpf_code *c, const struct flow_programs *programs)
{
    ebpf_map(c, R1, programs->flows);
    ebpf_address(c, R2, STACK, AT_KEY);
    ebpf_call(c, BPF_FUNC_map_lookup_elem);
    ebpf_jump_imm(c, BPF_JEQ, R0, 0, LABEL_PASS);
    ebpf_alu(c, BPF_MOV, ENTRY, R0);
}

/* The packet came from where the flow's source is: this is the check against spoofing. */
static void check_arrival(struct ebpf_code *c)
{
    ebpf_load(c, BPF_W, R0, SKB, IN_SKB(ifindex));
    ebpf_load(c, BPF_W, R1, ENTRY, IN_FLOW(in_index));
    ebpf_jump(c, BPF_JNE, R0, R1, LABEL_LEAVE);
    for (int i = 0; i < ETH_ALEN; i++) {
        ebpf_load(c, BPF_B, R0, STACK, AT_SOURCE_MAC + i);
        ebpf_load(c, BPF_B, R1, ENTRY, IN_FLOW(in_mac) + i);
        if (i == FLOW_OFFER_BYTE) {
            ebpf_load(c, BPF_B, R2, ENTRY, IN_FLOW(may_offer));
            ebpf_alu(c, BPF_OR, R0, R2);
            ebpf_alu(c, BPF_OR, R1, R2);
        }
        ebpf_jump(c, BPF_JNE, R0, R1, LABEL_LEAVE);
    }
}

/* Neither connection tracking nor the router has anything to say about the packet. */
static void check_ordinary(struct ebpf_code *c)
{
    ebpf_load(c, BPF_B, R0, STACK, AT_TCP_FLAGS);
    ebpf_alu_imm(c, BPF_AND, R0, TH_SYN | TH_FIN | TH_RST | TH_ACK);
    ebpf_jump_imm(c, BPF_JNE, R0, TH_ACK, LABEL_LEAVE);
    ebpf_load(c, BPF_B, R0, STACK, AT_TTL);
    ebpf_jump_imm(c, BPF_JLE, R0, 1, LABEL_LEAVE);

    /* Its size, or that of its segments if it is still to be split. */
    ebpf_load(c, BPF_W, R0, SKB, IN_SKB(len));
    ebpf_alu_imm(c, BPF_SUB, R0, ETH_HLEN);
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

/* Add the sum at @field of the flow to TCP's checksum, or go to @label if it is 0. */
static void adjust_checksum(struct ebpf_code *c, int field, int32_t flags, uint8_t label)
{
    ebpf_load(c, BPF_W, R4, ENTRY, field);
    ebpf_jump_imm(c, BPF_JEQ, R4, 0, label);
    ebpf_alu(c, BPF_MOV, R1, SKB);
    ebpf_alu_imm(c, BPF_MOV, R2, TCP_CHECKSUM_IN_FRAME);
    ebpf_alu_imm(c, BPF_MOV, R3, 0);
    ebpf_alu_imm(c, BPF_MOV, R5, flags);
    ebpf_call(c, BPF_FUNC_l4_csum_replace);
    ebpf_jump_imm(c, BPF_JNE, R0, 0, LABEL_DROP);
}

/* Give the packet the flow's MACs, addresses and ports, a lower TTL, and checksums to match. */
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
    ebpf_alu(c, BPF_ADD, R0, R1);
    ebpf_address(c, R1, R0, 1); /* the carry; it also turns 0xffff into 0 (RFC 1624) */
    ebpf_alu_imm(c, BPF_RSH, R1, 16);
    ebpf_alu(c, BPF_ADD, R0, R1);
    ebpf_store(c, BPF_H, STACK, AT_IP_CHECKSUM, R0);
    copy_to_packet(c, 0, AT_FRAME, ETH_HLEN + IP_BYTES);

    adjust_checksum(c, IN_FLOW(tcp_sum), BPF_F_PSEUDO_HDR, LABEL_PORTS);

    /* Apart, because a checksum that a device is still to finish covers only the addresses. */
    ebpf_label(c, LABEL_PORTS);
    adjust_checksum(c, IN_FLOW(port_sum), 0, LABEL_SEND);
    ebpf_load(c, BPF_W, R0, ENTRY, IN_FLOW(ports));
    ebpf_store(c, BPF_W, STACK, AT_KEY + 8, R0);
    copy_to_packet(c, ETH_HLEN + IP_BYTES, AT_KEY + 8, sizeof(uint32_t));
    ebpf_label(c, LABEL_SEND);
}

static void send_on(struct ebpf_code *c)
{
    ebpf_load(c, BPF_H, R0, ENTRY, IN_FLOW(tag));
    ebpf_load(c, BPF_W, R1, ENTRY, IN_FLOW(out_index));
    ebpf_alu_imm(c, BPF_MOV, R2, 0);
    /* Straight into the container, past the veth's queue. Older kernels would not count it. */
    if (ebpf_kernel_is_at_least("6.7")) {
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

void flow_code_forward(struct ebpf_code *c, const struct flow_programs *programs)
{
    ebpf_alu(c, BPF_MOV, SKB, R1);
    ebpf_load(c, BPF_W, R0, SKB, IN_SKB(pkt_type));
    ebpf_jump_imm(c, BPF_JNE, R0, PACKET_HOST, LABEL_PASS);
    ebpf_load(c, BPF_W, R0, SKB, IN_SKB(vlan_present));
    ebpf_jump_imm(c, BPF_JNE, R0, 0, LABEL_PASS);
    read_headers(c);
    find_flow(c, programs);
    check_arrival(c);
    check_ordinary(c);
    flow_mesh_note_offer(c, programs);
    rewrite(c);
    flow_mesh_to_ipv6(c);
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
    read_headers(c);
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
