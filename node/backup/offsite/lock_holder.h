/* SPDX-License-Identifier: Apache-2.0 */
/*
 * lock_holder - builds the host name that restic writes into its locks (the "holder"), and
 * uses it to tell whether a lock is stale.
 *
 * A "run" is one execution of a backup job. Before a node starts it, the node "claims" (reserves)
 * the job in the cluster's state (claim.h). The holder names the cluster, the node and
 * the run.
 *
 * Work without a claim, such as a restore, has run index 0, so its locks stay until its node is
 * removed or they are 30 minutes old.
 */
#ifndef WHERRY_NODE_BACKUP_OFFSITE_LOCK_HOLDER_H
#define WHERRY_NODE_BACKUP_OFFSITE_LOCK_HOLDER_H

#include "base/record/record.h"

struct store;

/* Return the holder for run @run_index on node @node_id of @cluster, as a new string. */
char *lock_holder_name(const char *cluster, int64_t node_id, int64_t run_index);

struct lock_node {
    int64_t id;
    bool up;
} RECORD(lock_node);

/* What the state says about holders, copied so that a worker thread can use it. */
struct lock_holders {
    char *cluster;
    int64_t index;        /* the Raft index at which the state was copied */
    int64_t last_node_id; /* the highest node id that has been assigned */
    struct lock_node *nodes;
    size_t nodes_n;
    char **running; /* holders whose claims are in force */
    size_t running_n;
    char **reported; /* holders that have reported their own end */
    size_t reported_n;
} RECORD(lock_holders);

/* Fill @ret from @store, on the thread that owns the store. Release @ret with record_release(). */
void lock_holders_read(struct store *store, const char *cluster, struct lock_holders *ret);

/* Return true if the run that @holder names has ended, so that its locks are stale. This is a
 * restic_has_ended_cb, and @holders is a struct lock_holders. A node that is down may only be cut
 * off from the cluster, so its runs count as ended only if the node itself reported their end. Any
 * thread. */
bool lock_holder_has_ended(void *holders, const char *holder);

#endif
