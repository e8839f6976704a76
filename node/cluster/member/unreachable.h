/* SPDX-License-Identifier: Apache-2.0 */
/*
 * unreachable - decides on the leader whether a node that is up is cut off from container traffic.
 *
 * Each heartbeat lists the nodes that do not answer its sender's pings. A node is unreachable when
 * no other node reaches it, while two others reach each other. So nobody is blamed in a cluster of
 * two, or when nobody reaches anybody. A verdict changes only after the reports have contradicted
 * it for a while without a break. A new leader goes on from the stored ones. Pure.
 */
#ifndef WHERRY_NODE_CLUSTER_MEMBER_UNREACHABLE_H
#define WHERRY_NODE_CLUSTER_MEMBER_UNREACHABLE_H

#include "store/model.h"

enum {
    UNREACHABLE_LEVEL = 11,
    UNREACHABLE_AFTER_MS = 15000,
    REACHABLE_AFTER_MS = 60000,
};

struct silent_peer {
    int64_t id;
} RECORD(silent_peer);

struct ping_report {
    bool pings; /* false: the node cannot tell whom it reaches, as a witness cannot */
    struct silent_peer *silent;
    size_t silent_n;
} RECORD(ping_report);

/* Zeroed at first. */
struct unreachable {
    struct pinger *pingers;
    size_t pingers_n;
};

/* Take over @report as the latest of node @id, and zero it. */
void unreachable_take_report(struct unreachable *u, int64_t id, struct ping_report *report);

/* Return what node.unreachable should be for @node, which is one of the cluster's @n @nodes. Call
 * it regularly, with the time of a clock that never goes back. */
bool unreachable_judge(struct unreachable *u, const struct node *node, const struct node *nodes,
                       size_t n, int64_t now_ms);

/* Free what @u owns, and zero it. */
void unreachable_release(struct unreachable *u);

#endif
