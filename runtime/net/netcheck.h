/* SPDX-License-Identifier: Apache-2.0 */
/*
 * netcheck - measures the path that containers use to another node.
 *
 * It uses nothing but pings (netprobe.h), which the other node's kernel answers. So no port is
 * opened, and the other node may run any release. Every packet crosses the link twice, so the loss
 * is that of both directions together, and the throughput is that of the slower one.
 *
 * Blocks for NETCHECK_MAX_MS at most; any thread in the node's network namespace.
 */
#ifndef WHERRY_RUNTIME_NET_NETCHECK_H
#define WHERRY_RUNTIME_NET_NETCHECK_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

struct err;

enum {
    NETCHECK_PINGS = 200,
    NETCHECK_MAX_MS = 25000,
};

struct netcheck_options {
    uint32_t self, peer;     /* node ids */
    bool plain;              /* by plain routes, not through the tunnel */
    unsigned mtu;            /* the largest packet to try */
    int64_t bytes;           /* to send at most for the throughput; 0 skips it */
    const atomic_bool *stop; /* ends it early, with ERR_CANCELED */
};

/* Without @answered, all that follows it is 0. */
struct netcheck {
    unsigned sent, answered;
    int64_t rtt_us;     /* the median */
    int64_t rtt_max_us; /* the 99th percentile */
    unsigned mtu;       /* the largest packet that came back */
    int64_t bits_per_s; /* of IP packets */
};

/* Measure. A peer that does not answer is a result, not an error. */
int netcheck_run(const struct netcheck_options *options, struct netcheck *ret, struct err *err);

#endif
