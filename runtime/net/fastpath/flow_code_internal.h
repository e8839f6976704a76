/* SPDX-License-Identifier: Apache-2.0 */
/*
 * flow_code_internal - the registers, labels and stack that the programs of the fast path share.
 */
#ifndef WHERRY_RUNTIME_NET_FASTPATH_FLOW_CODE_INTERNAL_H
#define WHERRY_RUNTIME_NET_FASTPATH_FLOW_CODE_INTERNAL_H

#include "runtime/net/fastpath/ebpf.h"
#include "runtime/net/fastpath/flow.h"

#include <linux/if_ether.h>

#define IN_SKB(field)  ((int)offsetof(struct __sk_buff, field))
#define IN_FLOW(field) ((int)offsetof(struct flow, field))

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
    LABEL_PORTS,
    LABEL_SEND,
    LABEL_QUEUE,
    LABEL_NOTED,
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
    AT_LENGTH = AT_IP + 2,
    AT_FRAGMENT = AT_IP + 6,
    AT_TTL = AT_IP + 8,
    AT_PROTOCOL = AT_IP + 9,
    AT_IP_CHECKSUM = AT_IP + 10,
    AT_KEY = AT_IP + 12, /* the addresses, and then the ports */
    AT_TCP_LENGTH = AT_IP + IP_BYTES + 12,
    AT_TCP_FLAGS = AT_IP + IP_BYTES + 13,
    AT_SLOT = -8,
    AT_IPSEC = -128,
    AT_IPV6 = -104, /* a struct ip6_hdr */
    TCP_CHECKSUM_IN_FRAME = ETH_HLEN + IP_BYTES + 16,
};

/*
 * Append eBPF instructions to @c that copy @bytes from @offset in the packet to @at on the stack,
 * and jump to LABEL_PASS if that fails.
 */
static inline void copy_from_packet(struct ebpf_code *c, int offset, int at, int bytes)
{
    ebpf_alu(c, BPF_MOV, R1, SKB);
    ebpf_alu_imm(c, BPF_MOV, R2, offset);
    ebpf_address(c, R3, STACK, at);
    ebpf_alu_imm(c, BPF_MOV, R4, bytes);
    ebpf_call(c, BPF_FUNC_skb_load_bytes);
    ebpf_jump_imm(c, BPF_JNE, R0, 0, LABEL_PASS);
}

/* Append instructions that copy from the stack to the packet, and jump to LABEL_DROP on failure. */
static inline void copy_to_packet(struct ebpf_code *c, int offset, int at, int bytes)
{
    ebpf_alu(c, BPF_MOV, R1, SKB);
    ebpf_alu_imm(c, BPF_MOV, R2, offset);
    ebpf_address(c, R3, STACK, at);
    ebpf_alu_imm(c, BPF_MOV, R4, bytes);
    ebpf_alu_imm(c, BPF_MOV, R5, 0);
    ebpf_call(c, BPF_FUNC_skb_store_bytes);
    ebpf_jump_imm(c, BPF_JNE, R0, 0, LABEL_DROP);
}

/* Place @label here, and append instructions that return @action from the program. */
static inline void end_with(struct ebpf_code *c, uint8_t label, int32_t action)
{
    ebpf_label(c, label);
    ebpf_alu_imm(c, BPF_MOV, R0, action);
    ebpf_exit(c);
}

#endif
