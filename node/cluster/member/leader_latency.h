/* SPDX-License-Identifier: Apache-2.0 */
/*
 * leader_latency - whether another voter would be a better leader, because it is nearer to the
 * majority.
 *
 * Every change and every read waits for the leader's round trip to a majority. That round trip is a
 * node's distance, and each node that it reaches only through a relay adds to it. Every node works
 * out its own distance in the same way, whether it leads or not, so two never prefer each other.
 *
 * The leader hands over once the same voter was clearly nearer for NEARNESS_STEADY_MS. After that
 * it does not do so again for a time, which doubles as long as handovers keep coming. Pure.
 */
#ifndef WHERRY_NODE_CLUSTER_MEMBER_LEADER_LATENCY_H
#define WHERRY_NODE_CLUSTER_MEMBER_LEADER_LATENCY_H

#include <stddef.h>
#include <stdint.h>

enum {
    NEARNESS_RELAY_MS = 50, /* what a relayed node adds to the distance */
    NEARNESS_GAIN_MS = 15,  /* the least that is worth a handover, and a third of the distance */
    NEARNESS_STEADY_MS = 30000, /* two followers exchange a message only every ten seconds */
    NEARNESS_PAUSE_MS = 60000,
    NEARNESS_PAUSE_MAX_MS = 3600000,
};

/* A voter that is up and willing to lead. */
struct contender {
    int64_t id;
    int64_t distance_ms;
};

/* Starts zeroed, and is kept across terms. */
struct nearness {
    int64_t favorite; /* 0: nobody is clearly nearer */
    int64_t since_ms;
    int64_t pause_ms;
    int64_t paused_until_ms;
};

/* Returns the one of @others to whom a leader at @own_ms hands over now, or 0. Call it about every
 * second, and without @others while not leading. */
int64_t nearness_judge(struct nearness *nearness, int64_t own_ms, const struct contender *others,
                       size_t n, int64_t now_ms);

#endif
