/* SPDX-License-Identifier: Apache-2.0 */
/*
 * leader_placement - moves the leadership to a node with low latency to the majority, as
 * leader_latency.h decides.
 *
 * Followers report their distance in their heartbeats. Releases before 0.10.0 do not, so nobody
 * hands over to them for this reason. Loop thread.
 */
#ifndef WHERRY_NODE_CLUSTER_MEMBER_LEADER_PLACEMENT_H
#define WHERRY_NODE_CLUSTER_MEMBER_LEADER_PLACEMENT_H

#include <stdbool.h>
#include <stdint.h>

struct daemon;
struct nearness;

/* This node's distance, or -1 if it should not be given the leadership. */
int64_t leader_placement_offer_ms(struct daemon *d);

/* Hand over if it is time. Call it about every second. Returns true if we lead and some link is
 * slow: then a different choice of voters may have become better. */
bool leader_placement_step(struct daemon *d, struct nearness *nearness, int64_t now_ms);

#endif
