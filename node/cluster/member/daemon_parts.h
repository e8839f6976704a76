/* SPDX-License-Identifier: Apache-2.0 */
/*
 * daemon_parts - the daemon's state for proposals, heartbeats and cluster membership.
 */
#ifndef WHERRY_NODE_CLUSTER_MEMBER_DAEMON_PARTS_H
#define WHERRY_NODE_CLUSTER_MEMBER_DAEMON_PARTS_H

#include <stdbool.h>
#include <stdint.h>

struct daemon;
struct ping_report;

struct member_parts {
    struct propose *propose;
    struct heartbeat *heartbeat;
    struct clocks *clocks;
    struct introduce *introduce;
    struct members *members;
    struct space *space;
    struct farewell *farewell; /* while it is drained before it stops, or takes tasks again */
    bool noting_recovery;      /* the state is being told that this node was recovered */
    bool raising_level;        /* a change of the cluster's level is under way */
    /* True if packets to node @id go through a relay. NULL: none do. */
    bool (*is_relayed)(struct daemon *d, int64_t id);
    /* Fill the empty @ret (unreachable.h) from @pings. NULL: this node sends no pings. */
    void (*report_pings)(const void *pings, struct ping_report *ret);
    const void *pings;
};

#endif
