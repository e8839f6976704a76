/* SPDX-License-Identifier: Apache-2.0 */
/*
 * leader_placement - moves the leadership to a node with low latency to the majority, as
 * nearness.h decides.
 *
 * Followers report their "distance", which is their round-trip time to a majority, in their
 * heartbeats. Nodes with a release before 0.10.0 do not report it, so this module never hands the
 * leadership to them. Loop thread.
 */
#ifndef WHERRY_NODE_CLUSTER_MEMBER_LEADER_PLACEMENT_H
#define WHERRY_NODE_CLUSTER_MEMBER_LEADER_PLACEMENT_H

#include <stdint.h>

struct daemon;
struct nearness;

/* Return the distance that this node reports, or -1 if this node should not be given the
 * leadership. */
int64_t leader_placement_offer_ms(struct daemon *d);

/* Transfer the leadership if nearness_judge() picks another voter. Call this about every second.
 * Returns true if this node leads and its link to some node is slow, in which case the caller
 * should reconsider which nodes are voters. */
bool leader_placement_step(struct daemon *d, struct nearness *nearness, int64_t now_ms);

#endif
