/* SPDX-License-Identifier: Apache-2.0 */
/*
 * flow_code - generate the eBPF instructions of "forward" and "watch", two programs of the
 * network fast path (flow_programs.h).
 */
#ifndef WHERRY_RUNTIME_NET_FASTPATH_FLOW_CODE_H
#define WHERRY_RUNTIME_NET_FASTPATH_FLOW_CODE_H

#include <stdint.h>

struct ebpf_code;
struct flow_programs;

enum {
    FLOW_COUNTER_BITS = 10, /* the map of counters has 2^FLOW_COUNTER_BITS entries */
};

/*
 * The packet counter by which "watch" finds busy connections. Connections whose keys have the same
 * hash share one, which only makes reports less exact.
 */
struct flow_counter {
    uint64_t packets;
    uint64_t full_ns; /* when @packets last reached a multiple of FLOW_PROGRAMS_BUSY */
};

/*
 * Write the eBPF instructions of "forward", which sends packets of known connections straight to
 * their device, into the empty @c. The maps of @programs must exist.
 */
void flow_code_forward(struct ebpf_code *c, const struct flow_programs *programs);

/* Write the eBPF instructions of "watch", which reports busy connections to the daemon, into the
 * empty @c. The maps of @programs must exist. */
void flow_code_watch(struct ebpf_code *c, const struct flow_programs *programs);

#endif
