/* SPDX-License-Identifier: Apache-2.0 */
/*
 * lock_holder - the host name in restic's locks, which tells whether a lock is stale.
 *
 * It names the cluster, the node and the claimed run. Work without a claim, such as a restore, has
 * run index 0, so its locks stay until its node is removed or they are 30 minutes old.
 */
#ifndef WHERRY_NODE_OFFSITE_LOCK_HOLDER_H
#define WHERRY_NODE_OFFSITE_LOCK_HOLDER_H

#include "base/record/record.h"

struct store;

/* The holder's name, as a new string. */
char *lock_holder_name(const char *cluster, int64_t node_id, int64_t run_index);

/* What the state says about holders, copied so that a worker thread can use it. */
struct lock_holders {
    char *cluster;
    int64_t index; /* of the state */
    int64_t *up;   /* nodes */
    size_t up_n;
    int64_t *down;
    size_t down_n;
    int64_t *running; /* runs, by their index */
    size_t running_n;
    int64_t *reported; /* runs whose end their own node has reported */
    size_t reported_n;
} RECORD(lock_holders);

/* Read them from @store, on its thread. Release @ret with record_release(). */
void lock_holders_read(struct store *store, const char *cluster, struct lock_holders *ret);

/* A restic_has_ended_cb for a struct lock_holders. A node that is down may only be cut off, so its
 * runs have not ended unless it said so. Any thread. */
bool lock_holder_has_ended(void *holders, const char *holder);

#endif
