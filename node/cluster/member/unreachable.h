/* SPDX-License-Identifier: Apache-2.0 */
/*
 * unreachable - decides on the leader whether a node that is up is cut off from
 * container traffic.
 *
 * Each heartbeat lists the nodes that do not answer its sender's pings. A node is unreachable when
 * no other node reaches it, while two others reach each other. So no node is marked as unreachable
 * in a cluster of two, or when no node reaches any other. The "verdict" on a node is whether it is
 * marked as unreachable. It changes only after the reports have contradicted it for a while without
 * a break. A new leader starts from the verdicts in the cluster state. Pure.
 */
#ifndef WHERRY_NODE_CLUSTER_MEMBER_UNREACHABLE_H
#define WHERRY_NODE_CLUSTER_MEMBER_UNREACHABLE_H

#include "store/model.h"

enum {
    UNREACHABLE_LEVEL = 11, /* the feature level (store/level.h) that these verdicts require */
    UNREACHABLE_AFTER_MS = 15000, /* how long a node must look cut off before it is marked */
    REACHABLE_AFTER_MS = 60000,   /* how long it must look reachable before the mark is removed */
};

struct silent_peer {
    int64_t id;
} RECORD(silent_peer);

/* The results of one node's pings, as sent in its heartbeat. */
struct ping_report {
    bool pings; /* false if the node sends no pings, such as a node that only votes */
    struct silent_peer *silent; /* the nodes that do not answer the pings */
    size_t silent_n;
} RECORD(ping_report);

/* The leader's record of the latest report of each node. Initialize it with zeroes. */
struct unreachable {
    struct pinger *pingers;
    size_t pingers_n;
};

/* Store @report as the latest report of node @id. Takes ownership of its contents, and zeroes
 * @report. */
void unreachable_take_report(struct unreachable *u, int64_t id, struct ping_report *report);

/* Return what node.unreachable should be for @node, which is one of the cluster's @n @nodes. Call
 * it regularly, with the time of a clock that never goes back. */
bool unreachable_judge(struct unreachable *u, const struct node *node, const struct node *nodes,
                       size_t n, int64_t now_ms);

/* Free what @u owns, and zero it. */
void unreachable_release(struct unreachable *u);

#endif
