/* SPDX-License-Identifier: Apache-2.0 */
/*
 * nearness - decides whether another Raft voter would be a better leader, because it is
 * nearer to the majority.
 *
 * Every change and every read waits for the leader's round trip to a majority. A node's "distance"
 * is its round trip to a majority, plus a penalty for each node that it reaches only through a
 * relay. Every node works out its own distance in the same way, whether it leads or not, so two
 * nodes never hand the leadership back and forth.
 *
 * The leader hands over once the same voter was clearly nearer for NEARNESS_STEADY_MS. It then
 * makes no further handover during a pause, which doubles as long as handovers keep occurring. The
 * names below call this comparison of distances "nearness". Pure.
 */
#ifndef WHERRY_NODE_CLUSTER_MEMBER_NEARNESS_H
#define WHERRY_NODE_CLUSTER_MEMBER_NEARNESS_H

#include <stddef.h>
#include <stdint.h>

enum {
    NEARNESS_RELAY_MS = 50, /* what a relayed node adds to the distance */
    /* To be "clearly nearer", a voter's distance must be shorter by at least this much, and by at
     * least a third. */
    NEARNESS_GAIN_MS = 15,
    /* This is long because two followers exchange a message only every ten seconds. */
    NEARNESS_STEADY_MS = 30000,
    NEARNESS_PAUSE_MS = 60000, /* the pause after the first handover */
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
