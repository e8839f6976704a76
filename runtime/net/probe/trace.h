/* SPDX-License-Identifier: Apache-2.0 */
/*
 * trace - find the rule, route or setting that has stopped a probe.
 *
 * The kernel reports each nftables chain that a traced packet passes (trap.h), as in "nft monitor
 * trace". Either a rule ends the trace, or the last report shows where routing took over.
 *
 *     fd = trace_open();
 *     send the probe, and wait for its reply
 *     trace_explain(fd, &network, &cause);
 */
#ifndef WHERRY_RUNTIME_NET_PROBE_TRACE_H
#define WHERRY_RUNTIME_NET_PROBE_TRACE_H

struct buf;
struct fib_query;
struct netdevs;
struct netlink;

/* What is needed to look into this node's network. */
struct trace_network {
    struct netlink *route, *filter;
    const struct netdevs *devs;
};

/* Subscribe to the reports. Returns a descriptor for the caller to close, or -1. */
int trace_open(void);

/* Read the reports at @fd, and append the cause to @out, as a clause. Appends nothing if the cause
 * is not on this node. Blocks. */
void trace_explain(int fd, const struct trace_network *network, struct buf *out);

/* Append to @out why routing rejects the packet of @query, as a clause. */
void trace_explain_rejection(const struct trace_network *network, const struct fib_query *query,
                             struct buf *out);

#endif
