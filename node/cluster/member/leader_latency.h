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
    int64_t distance_ms; /* its round trip to a majority, as described above */
};

/* What nearness_judge() remembers between calls. Zero it once, and keep it across Raft terms. */
struct nearness {
    int64_t favorite;        /* the id of the voter that is clearly nearer; 0: none */
    int64_t since_ms;        /* when @favorite last changed */
    int64_t pause_ms;        /* the length of the pause after the last handover */
    int64_t paused_until_ms; /* there is no handover before this time */
};

/* Return the id of the voter among the @n @others that should take over the leadership now, or 0.
 * @own_ms is this node's distance. Call it about every second, with @n of 0 while not leading. */
int64_t nearness_judge(struct nearness *nearness, int64_t own_ms, const struct contender *others,
                       size_t n, int64_t now_ms);

#endif
