/* SPDX-License-Identifier: Apache-2.0 */
/*
 * pace - Raft's timeouts on slow links and slow disks.
 *
 * libraft has one election timeout, which keeps its value for a LAN. Each node waits longer only
 * for the peers that are far from it, so one far node does not slow down a failover among the
 * others:
 *
 *  - A follower campaigns only after its leader's slack has also passed. After half of that slack,
 *    the follower is willing to vote for another candidate that has given up on the leader.
 *  - The random delay before an election grows with the round trip to the nearest majority.
 *  - A leader steps down only when it has not heard from a majority, even allowing for their slack.
 *
 * A slow disk counts only while a voter is waiting for it (syncs.h), so one that has recovered
 * leaves no delay behind:
 *
 *  - A node without a leader gives that voter as long as its own vote would take.
 *  - A leader counts that voter as heard.
 *  - A candidate waits longer after each timeout, and keeps its term until a majority has answered
 *    (ballot.c). That covers voters whose disks are slower than its own.
 *
 * Nothing that makes Raft safe depends on these times.
 *
 * A peer's slack is the extra time to allow for its link, and is 0 on a LAN
 * (cluster/bus/bus_link.h).
 */
#ifndef WHERRY_CLUSTER_RAFT_PACE_H
#define WHERRY_CLUSTER_RAFT_PACE_H

#include <stdint.h>

struct consensus;

/* The state of the link to one peer, which sets the pace of the timeouts for that peer. */
struct pace_link {
    bool connected;
    int64_t rtt_ms;
    int64_t slack_ms; /* how long a message may be held up; 0 on a LAN */
};

/* Return the state of the link to node @id. The callback must not call any consensus function. */
typedef struct pace_link (*pace_link_cb)(void *arg, int64_t id);

/* Set the callback that describes links. Until it is set, every link is treated as a LAN. */
void pace_set_links(struct consensus *consensus, pace_link_cb cb, void *arg);

/* Return the round-trip time to the farthest voter of the nearest majority that includes this node,
 * or -1 if no majority is connected. */
int64_t pace_majority_rtt_ms(const struct consensus *consensus);

#endif
