/* SPDX-License-Identifier: Apache-2.0 */
/*
 * attempt - send one packet of a probe, and see how far it gets. Blocks.
 */
#ifndef WHERRY_RUNTIME_NET_PROBE_ATTEMPT_H
#define WHERRY_RUNTIME_NET_PROBE_ATTEMPT_H

#include "runtime/net/probe/syn.h"
#include "runtime/net/probe/trace.h"

struct netdev;

enum attempt_outcome {
    ATTEMPT_SKIPPED, /* it could not be made, which says nothing about the network */
    ATTEMPT_ARRIVED,
    ATTEMPT_STOPPED,   /* it did not get past this node */
    ATTEMPT_LOST,      /* it was sent on, and no reply came */
    ATTEMPT_MISROUTED, /* it, or the reply, would have left on the wrong link */
};

/* What all attempts share. */
struct attempt_kit {
    struct trace_network network;
    int injector, log; /* as from injector_open() and nflog_open(); negative: there is none */
};

struct attempt {
    struct syn syn;
    /* If it is set, the packet pretends to arrive on this link. Otherwise it is really sent, from
     * the address that routing chooses, and only over IPv4. */
    const struct netdev *link;
    uint32_t peer;      /* with the tunnel as @link, the node that it pretends to come through */
    bool ends_here;     /* with @link: a program of the node should accept it, and no task */
    const char *netns;  /* send it from this network namespace; NULL: from the node's */
    const char *lookup; /* if set, send a DNS query for this name, and no SYN */
    int pass_ms;        /* how long it may take to get through this node */
    int reply_ms;
};

struct attempt_result {
    enum attempt_outcome outcome;
    struct in6_addr task; /* to which it was sent on, or zero */
    size_t bytes_max;     /* the largest packet that the connection would have; 0: it was refused */
};

/* Make @attempt, and return what became of it. A refusal by the task counts as an arrival. */
struct attempt_result attempt_make(const struct attempt_kit *kit, const struct attempt *attempt);

#endif
