/* SPDX-License-Identifier: Apache-2.0 */
/*
 * netcheck - measure the latency, loss, MTU and throughput of the path that containers use
 * to another node.
 *
 * It uses nothing but pings (netprobe.h), which the other node's kernel answers. So no port is
 * opened, and the other node may run any release. Every packet crosses the link twice, so the loss
 * covers both directions together, and the slower direction limits the throughput.
 *
 * Blocks for NETCHECK_MAX_MS at most; any thread in the node's network namespace.
 */
#ifndef WHERRY_RUNTIME_NET_NETCHECK_H
#define WHERRY_RUNTIME_NET_NETCHECK_H

#include <stdatomic.h>
#include <stdint.h>

struct err;

enum {
    NETCHECK_PINGS = 200,
    NETCHECK_MAX_MS = 25000,
};

struct netcheck_options {
    uint32_t self, peer;     /* node ids */
    bool peer_is_old;        /* as in netprobe_send() */
    bool plain;              /* test the direct route, not the tunnel */
    unsigned mtu;            /* the largest packet to try */
    int64_t bytes;           /* the most to send in the throughput test; 0 skips that test */
    const atomic_bool *stop; /* if set, the measurement ends early with ERR_CANCELED */
};

/* The results. If @answered is 0, all later fields are 0 too. */
struct netcheck {
    unsigned sent, answered; /* numbers of pings */
    int64_t rtt_us;          /* the median round-trip time */
    int64_t rtt_max_us;      /* the 99th percentile of the round-trip time */
    unsigned mtu;            /* the largest packet that came back */
    int64_t bits_per_s;      /* the throughput, counting whole IP packets */
};

/* Measure the path to options->peer, and fill in *@ret. A peer that does not answer is a result,
 * not an error. */
int netcheck_run(const struct netcheck_options *options, struct netcheck *ret, struct err *err);

#endif
