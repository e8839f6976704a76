/* SPDX-License-Identifier: Apache-2.0 */
/*
 * flow_code_internal - the registers, jump labels and stack layout that the eBPF programs of
 * the network fast path (flow_programs.h) share.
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
    SKB,       /* r6: points to the packet's struct __sk_buff */
    ENTRY,     /* r7: points to the map entry that was looked up */
    STACK = 10 /* r10: the frame pointer */
};

enum {
    LABEL_PASS,   /* leave the packet to the kernel's normal path */
    LABEL_LEAVE,  /* delete the connection's map entries, and then go to LABEL_PASS */
    LABEL_DROP,   /* drop the packet */
    LABEL_SIZED,  /* the packet's size has been computed */
    LABEL_PORTS,  /* rewrite the ports */
    LABEL_SEND,   /* the packet has been rewritten */
    LABEL_QUEUE,  /* send through the device's queue, not straight into the container */
    LABEL_NOTED,  /* the end of flow_mesh_note_offer() */
    LABEL_DEVICE, /* the packet stays IPv4, and goes to its usual device */
    LABEL_RESET   /* reset the packet counter, because a new connection starts */
};

/* AT_* are offsets on the eBPF stack. A packet's headers, up to TCP's flags, are copied there,
 * placed so that the IP header is aligned. */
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
    AT_SLOT = -8,    /* the index for a look-up in an array map */
    AT_IPSEC = -128, /* a struct bpf_xfrm_state */
    AT_IPV6 = -104,  /* a struct ip6_hdr */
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
