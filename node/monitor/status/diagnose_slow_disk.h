/* SPDX-License-Identifier: Apache-2.0 */
/*
 * diagnose_slow_disk - the findings about disks that are slow to sync. The functions are pure.
 */
#ifndef WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_SLOW_DISK_H
#define WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_SLOW_DISK_H

#include <stdint.h>

struct health_reply;

/* Report that a sync takes @sync_ms on node @name. This adds nothing if @sync_ms is 0. */
void diagnose_slow_disk(const char *name, int64_t sync_ms, struct health_reply *to);

/* Report that node @name cannot answer, because it is waiting for a sync. */
void diagnose_slow_disk_blocks(const char *name, struct health_reply *to);

/* Correct the advice about an election if a disk is slow, or a node is still @syncing. @to must
 * have all nodes' findings. */
void diagnose_slow_disk_election(bool syncing, struct health_reply *to);

#endif
