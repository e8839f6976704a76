/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restic_lock_holder - the host name in restic's locks, which tells whether a lock is stale.
 *
 * It names the cluster, the node and the claimed run. Work without a claim, such as a restore, has
 * run index 0, so its locks stay until its node is removed or they are 30 minutes old.
 *
 * A run is "claimed" when a node has reserved its backup job in the cluster's state (job_claim.h).
 */
#ifndef WHERRY_NODE_BACKUP_OFFSITE_RESTIC_LOCK_HOLDER_H
#define WHERRY_NODE_BACKUP_OFFSITE_RESTIC_LOCK_HOLDER_H

#include "base/record/record.h"

struct store;

/* The holder's name, as a new string. */
char *lock_holder_name(const char *cluster, int64_t node_id, int64_t run_index);

struct lock_node {
    int64_t id;
    bool up;
} RECORD(lock_node);

/* What the state says about holders, copied so that a worker thread can use it. */
struct lock_holders {
    char *cluster;
    int64_t index; /* of the state */
    int64_t last_node_id;
    struct lock_node *nodes;
    size_t nodes_n;
    char **running; /* holders whose claims are in force */
    size_t running_n;
    char **reported; /* holders that have reported their own end */
    size_t reported_n;
} RECORD(lock_holders);

/* Read them from @store, on its thread. Release @ret with record_release(). */
void lock_holders_read(struct store *store, const char *cluster, struct lock_holders *ret);

/* A restic_has_ended_cb for a struct lock_holders. A node that is down may only be cut off, so its
 * runs have not ended unless it said so. Any thread. */
bool lock_holder_has_ended(void *holders, const char *holder);

#endif
