/* SPDX-License-Identifier: Apache-2.0 */
/*
 * daemon_state_for_membership - the daemon's state for proposals, heartbeats and cluster
 * membership.
 */
#ifndef WHERRY_NODE_CLUSTER_MEMBER_DAEMON_STATE_FOR_MEMBERSHIP_H
#define WHERRY_NODE_CLUSTER_MEMBER_DAEMON_STATE_FOR_MEMBERSHIP_H

#include <stdint.h>

struct daemon;
struct ping_report;

struct member_parts {
    struct propose *propose;     /* gets changes applied through the leader */
    struct heartbeat *heartbeat; /* tracks which nodes are alive */
    struct clocks *clocks;       /* compares the clocks of the nodes */
    struct introduce *introduce; /* learns of nodes that joined while this node was away */
    struct members *members;     /* keeps the connections and Raft in line with the list of nodes */
    struct space *space;         /* watches the free disk space that the Raft log needs */
    struct pool_watch *pool_watch; /* NULL on a witness */
    /* Set while this node is drained before it stops, or is returned to service afterwards. */
    struct farewell *farewell;
    bool noting_recovery; /* a change that records this node's recovery is being proposed */
    /* A raise of the cluster's feature level (feature_level.h) is being proposed. */
    bool raising_level;
    /* Return true if packets to node @id are relayed by another node. If this pointer is NULL, no
     * packets are relayed. */
    bool (*is_relayed)(struct daemon *d, int64_t id);
    /* Fill the empty @ret (unreachable.h) with the nodes that do not answer pings.
     * If this pointer is NULL, this node sends no pings. */
    void (*report_pings)(const void *pings, struct ping_report *ret);
    const void *pings; /* the first argument of report_pings() */
};

#endif
