/* SPDX-License-Identifier: Apache-2.0 */
/*
 * slow_disks - a staged run in which syncs take from 100 ms to 3 s.
 */
#ifndef WHERRY_TESTS_SIM_CLUSTER_SLOW_DISKS_H
#define WHERRY_TESTS_SIM_CLUSTER_SLOW_DISKS_H

#include "sim.h"

enum {
    SLOW_DISKS_CASES = 48, /* so many consecutive seeds try every combination */
};

/* Replace the leader on slow disks, and again after they have recovered. The seed chooses the sync
 * time, which disks are slow, and how the leader is lost. It is a violation if the election takes
 * too long, if the new leader does not last, or if a running node is marked down. leaderless_ms[0]
 * is the time of the second failover. */
struct sim_stats slow_disks_fail_over(const struct sim_options *options);

#endif
