/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/fastpath/flow_programs.h"

#include "base/base.h"
#include "runtime/net/fastpath/flow.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <linux/pkt_cls.h>
#include <netinet/ip.h>
#include <netinet/tcp.h>
#include <sys/mman.h>
#include <sys/utsname.h>
#include <unistd.h>

#define IN_SKB(field)     ((int)offsetof(struct __sk_buff, field))
#define IN_FLOW(field)    ((int)offsetof(struct flow, field))
#define IN_COUNTER(field) ((int)offsetof(struct counter, field))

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
    LABEL_RESET
};

/* The headers are copied to the stack, up to TCP's flags, so that the IP header is aligned. */
enum {
    IP_BYTES = 20,
    HEADER_BYTES = ETH_HLEN + IP_BYTES + 14,
    AT_IP = -48,
    AT_FRAME = AT_IP - ETH_HLEN,
    AT_SOURCE_MAC = AT_FRAME + ETH_ALEN,
    AT_FRAGMENT = AT_IP + 6,
    AT_TTL = AT_IP + 8,
    AT_PROTOCOL = AT_IP + 9,
    AT_IP_CHECKSUM = AT_IP + 10,
    AT_KEY = AT_IP + 12, /* the addresses, and then the ports */
    AT_TCP_LENGTH = AT_IP + IP_BYTES + 12,
    AT_TCP_FLAGS = AT_IP + IP_BYTES + 13,
    AT_SLOT = -8,
    AT_IPSEC = -128,
    TCP_CHECKSUM_IN_FRAME = ETH_HLEN + IP_BYTES + 16,
};

enum {
    COUNTER_BITS = 10,
    SECOND_NS = 1000000000,
    HASH_FACTOR = 0x61c88647, /* from the golden ratio */
};

/* Connections whose keys have the same hash share one, which only makes reports less exact. */
struct counter {
    uint64_t packets;
    uint64_t full_ns; /* when they last reached FLOW_PROGRAMS_BUSY */
};

/* Copy the headers to the stack. Only whole TCP segments over IPv4 without options go on. */
static void read_headers(struct ebpf_code *c)
{
    ebpf_load(c, BPF_W, R0, SKB, IN_SKB(protocol));
    ebpf_jump_imm(c, BPF_JNE, R0, htons(ETH_P_IP), LABEL_PASS);
    ebpf_alu(c, BPF_MOV, R1, SKB);
    ebpf_alu_imm(c, BPF_MOV, R2, 0);
    ebpf_address(c, R3, STACK, AT_FRAME);
    ebpf_alu_imm(c, BPF_MOV, R4, HEADER_BYTES);
    ebpf_call(c, BPF_FUNC_skb_load_bytes);
    ebpf_jump_imm(c, BPF_JNE, R0, 0, LABEL_PASS);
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

/* The packet came from where the flow's source is: this is the check against spoofing. */
static void check_arrival(struct ebpf_code *c)
{
    ebpf_load(c, BPF_W, R0, SKB, IN_SKB(ifindex));
    ebpf_load(c, BPF_W, R1, ENTRY, IN_FLOW(in_index));
    ebpf_jump(c, BPF_JNE, R0, R1, LABEL_LEAVE);
    for (int i = 0; i < ETH_ALEN; i += 2) {
        ebpf_load(c, BPF_H, R0, STACK, AT_SOURCE_MAC + i);
        ebpf_load(c, BPF_H, R1, ENTRY, IN_FLOW(in_mac) + i);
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
    ebpf_alu(c, BPF_ADD, R0, R1);
    ebpf_address(c, R1, R0, 1); /* the carry; it also turns 0xffff into 0 (RFC 1624) */
    ebpf_alu_imm(c, BPF_RSH, R1, 16);
    ebpf_alu(c, BPF_ADD, R0, R1);
    ebpf_store(c, BPF_H, STACK, AT_IP_CHECKSUM, R0);

    ebpf_alu(c, BPF_MOV, R1, SKB);
    ebpf_alu_imm(c, BPF_MOV, R2, 0);
    ebpf_address(c, R3, STACK, AT_FRAME);
    ebpf_alu_imm(c, BPF_MOV, R4, ETH_HLEN + IP_BYTES);
    ebpf_alu_imm(c, BPF_MOV, R5, 0);
    ebpf_call(c, BPF_FUNC_skb_store_bytes);
    ebpf_jump_imm(c, BPF_JNE, R0, 0, LABEL_DROP);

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

static void build_forward(struct ebpf_code *c, const struct flow_programs *programs)
{
    ebpf_alu(c, BPF_MOV, SKB, R1);
    ebpf_load(c, BPF_W, R0, SKB, IN_SKB(pkt_type));
    ebpf_jump_imm(c, BPF_JNE, R0, PACKET_HOST, LABEL_PASS);
    ebpf_load(c, BPF_W, R0, SKB, IN_SKB(vlan_present));
    ebpf_jump_imm(c, BPF_JNE, R0, 0, LABEL_PASS);
    read_headers(c);
    ebpf_map(c, R1, programs->flows);
    ebpf_address(c, R2, STACK, AT_KEY);
    ebpf_call(c, BPF_FUNC_map_lookup_elem);
    ebpf_jump_imm(c, BPF_JEQ, R0, 0, LABEL_PASS);
    ebpf_alu(c, BPF_MOV, ENTRY, R0);
    check_arrival(c);
    check_ordinary(c);
    rewrite(c);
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
    ebpf_alu_imm(c, BPF_RSH, R0, 32 - COUNTER_BITS);
    ebpf_alu_imm(c, BPF_AND, R0, (1 << COUNTER_BITS) - 1);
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

static void build_watch(struct ebpf_code *c, const struct flow_programs *programs)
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

/* The ring has one page. The kernel maps it twice behind the producer's page, so that no record
 * wraps (Documentation/bpf/ringbuf.rst). */
static int map_reports(struct flow_programs *p, struct err *err)
{
    p->consumer = mmap(NULL, p->page_bytes, PROT_READ | PROT_WRITE, MAP_SHARED, p->reports, 0);
    if (p->consumer != MAP_FAILED)
        p->producer =
            mmap(NULL, 3 * p->page_bytes, PROT_READ, MAP_SHARED, p->reports, (off_t)p->page_bytes);
    return p->producer == MAP_FAILED ? err_errno(err, errno, "map a BPF ring buffer") : 0;
}

static int load(struct flow_programs *p, struct err *err)
{
    struct ebpf_code forward = {0}, watch = {0};
    p->flows = ebpf_map_create(BPF_MAP_TYPE_HASH, "wherry_flows", sizeof(struct flow_key),
                               sizeof(struct flow), FLOW_PROGRAMS_FLOWS, err);
    if (p->flows < 0)
        return p->flows;
    p->counters = ebpf_map_create(BPF_MAP_TYPE_ARRAY, "wherry_counters", sizeof(uint32_t),
                                  sizeof(struct counter), 1 << COUNTER_BITS, err);
    if (p->counters < 0)
        return p->counters;
    p->reports =
        ebpf_map_create(BPF_MAP_TYPE_RINGBUF, "wherry_reports", 0, 0, (uint32_t)p->page_bytes, err);
    if (p->reports < 0)
        return p->reports;
    build_forward(&forward, p);
    build_watch(&watch, p);
    int rc = ebpf_program_load(&forward, "wherry_forward", &p->forward, err);
    if (rc == 0)
        rc = ebpf_program_load(&watch, "wherry_watch", &p->watch, err);
    return rc < 0 ? rc : map_reports(p, err);
}

int flow_programs_new(struct flow_programs **ret, struct err *err)
{
    struct flow_programs *p = mem_alloc(1, sizeof(*p));
    *p = (struct flow_programs){.forward.fd = -1,
                                .watch.fd = -1,
                                .flows = -1,
                                .counters = -1,
                                .reports = -1,
                                .page_bytes = (size_t)sysconf(_SC_PAGESIZE),
                                .consumer = MAP_FAILED,
                                .producer = MAP_FAILED};
    int rc = load(p, err);
    if (rc < 0)
        flow_programs_free(p);
    else
        *ret = p;
    return rc;
}

void flow_programs_free(struct flow_programs *p)
{
    if (!p)
        return;
    const int fds[] = {p->forward.fd, p->watch.fd, p->flows, p->counters, p->reports};
    if (p->consumer != MAP_FAILED)
        munmap(p->consumer, p->page_bytes);
    if (p->producer != MAP_FAILED)
        munmap(p->producer, 3 * p->page_bytes);
    for (size_t i = 0; i < ARRAY_SIZE(fds); i++)
        if (fds[i] >= 0)
            close(fds[i]);
    free(p);
}

bool flow_programs_take_report(struct flow_programs *p, struct flow_report *ret)
{
    _Static_assert(sizeof(*ret) % 8 == 0, "records have no padding");
    unsigned long *consumed = p->consumer;
    if (*consumed == __atomic_load_n((const unsigned long *)p->producer, __ATOMIC_ACQUIRE))
        return false;
    const char *record = (const char *)p->producer + p->page_bytes + *consumed % p->page_bytes;
    if (__atomic_load_n((const uint32_t *)(const void *)record, __ATOMIC_ACQUIRE) &
        BPF_RINGBUF_BUSY_BIT)
        return false;
    memcpy(ret, record + BPF_RINGBUF_HDR_SZ, sizeof(*ret));
    __atomic_store_n(consumed, *consumed + BPF_RINGBUF_HDR_SZ + sizeof(*ret), __ATOMIC_RELEASE);
    return true;
}

void flow_programs_flush(struct flow_programs *p)
{
    struct flow_key key, next;
    for (bool more = ebpf_map_next(p->flows, NULL, &next); more;) {
        key = next;
        more = ebpf_map_next(p->flows, &key, &next);
        ebpf_map_delete(p->flows, &key);
    }
}
