/* SPDX-License-Identifier: Apache-2.0 */
/*
 * flow_programs - the BPF programs of the fast path, and their maps.
 *
 * The fast path (fastpath.h) lets busy connections skip routing and the firewall. A "flow" is a map
 * entry that says how to forward one direction of such a connection.
 *
 * "forward" runs where packets enter the node. It sends a packet that has a flow straight to the
 * flow's device, translated and with its TTL lowered. A packet that it cannot handle ends both
 * flows of the connection and takes the normal path: SYN, FIN or RST, too large, TTL used up, flow
 * expired, or arrived from another device or MAC. The program drops no packet by policy.
 *
 * "translate" runs on the WireGuard device, and converts back to IPv4 the packets that "forward" on
 * another node has sent as IPv6 (flow_mesh.h).
 *
 * "watch" runs where packets leave for a container, behind all firewalls. It reports connections
 * that are busy on the normal path to the daemon, through a ring buffer.
 *
 * One thread at a time.
 */
#ifndef WHERRY_RUNTIME_NET_FASTPATH_FLOW_PROGRAMS_H
#define WHERRY_RUNTIME_NET_FASTPATH_FLOW_PROGRAMS_H

#include "runtime/net/fastpath/ebpf.h"

#include <stddef.h>

struct err;
struct flow_report;

enum {
    FLOW_PROGRAMS_FLOWS = 8192, /* the capacity of the flow map; a connection takes two flows */
    /* "watch" reports a connection that sends this many packets within a second, not counting its
     * first FLOW_PROGRAMS_BUSY packets. */
    FLOW_PROGRAMS_BUSY = 16,
};

struct flow_programs {
    struct ebpf_program forward, translate, watch;
    int flows;    /* a map from struct flow_key to struct flow */
    int counters; /* a map with the packet counters of "watch" */
    int tunnel;   /* a map for "translate" with one entry: the index of the VXLAN device */
    int reports;  /* a ring buffer; readable while it is not empty */
    size_t page_bytes;
    void *consumer, *producer; /* the two memory mappings of the ring buffer */
};

/* Create the maps and load the programs. They stay in the kernel while they are attached. */
int flow_programs_new(struct flow_programs **ret, struct err *err);
/* Close the descriptors and free @programs, which may be NULL. */
void flow_programs_free(struct flow_programs *programs);

/* Move the oldest report from the ring buffer to *@ret. Returns false if the buffer is empty. */
bool flow_programs_take_report(struct flow_programs *programs, struct flow_report *ret);

/* Delete all flows. */
void flow_programs_flush(struct flow_programs *programs);

#endif
