/* SPDX-License-Identifier: Apache-2.0 */
/*
 * syncs - how long this node's disk takes to sync, and which other nodes are waiting for theirs.
 *
 * libraft needs a term, a vote or a truncation to be on disk when its call returns, so these syncs
 * block the loop. A vote in a new term takes four. On a slow disk the node would seem dead, and
 * nobody can know beforehand that the disk is slow. So a node always sends a notice before such a
 * sync and after it. Notices only make others wait longer: nothing that makes Raft safe uses them.
 *
 * Call these functions on the loop's thread.
 */
#ifndef WHERRY_CLUSTER_RAFT_SYNCS_H
#define WHERRY_CLUSTER_RAFT_SYNCS_H

#include <stdint.h>

struct consensus;

/* Send at once what is queued for node @id. The callback must not call any consensus function. */
typedef void (*syncs_flush_cb)(void *arg, int64_t id);

/* Send notices from now on, and call @flush for those that precede a sync. */
void syncs_start_notices(struct consensus *consensus, syncs_flush_cb flush, void *arg);

/* Return true if a sync blocks node @id, or did so in the last @within_ms. A notice ends with its
 * connection, or after 15 s. Standbys hear only from voters. Releases before 0.12.0 send none.
 * For the local node, only syncs that took longer than a heartbeat count. */
bool syncs_block_node(struct consensus *consensus, int64_t id, int64_t within_ms);

/* Return how long a sync takes if this node's disk is slow, and otherwise 0. One slow sync counts
 * only while there is no leader, because it then explains the wait. */
int64_t syncs_slow_ms(struct consensus *consensus);

#endif
