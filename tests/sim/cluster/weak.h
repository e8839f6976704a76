/* SPDX-License-Identifier: Apache-2.0 */
/*
 * weak - staged runs on links with a delay of 150 ms and 2 % loss each way. Each ends the process
 * with a violation if the cluster misbehaves.
 */
#ifndef WHERRY_TESTS_SIM_CLUSTER_WEAK_H
#define WHERRY_TESTS_SIM_CLUSTER_WEAK_H

#include "sim.h"

/* Spread the nodes, those that join later too, over two or three sites at random. */
void weak_spread(struct sim *s);

/* No election and no node down, idle and under writes. The seed chooses who is behind the link. A
 * leader that is far from the majority hands over once. */
struct sim_stats weak_stays_calm(const struct sim_options *options);

/* Four nodes on a LAN and one far away; leaderless_ms has the times that failovers took. */
struct sim_stats weak_fails_over_on_the_lan(const struct sim_options *options);

/* Three nodes apart; likewise. */
struct sim_stats weak_fails_over_apart(const struct sim_options *options);

/* Two of the three voters are far from the leader and from each other, and a standby is near. */
struct sim_stats weak_moves_votes(const struct sim_options *options);

/* A site is cut off while the state changes, and returns. */
struct sim_stats weak_returns(const struct sim_options *options);

#endif
