/* SPDX-License-Identifier: Apache-2.0 */
/*
 * due_jobs - decides which backup jobs a node should claim next for one target, or when to look
 * again.
 *
 * Jobs that a user requested come first, then backups, then the prune and the drill. Stacks take
 * turns, and each has one claim on a node at a time. Within a stack, the job that has been due the
 * longest comes first. This module reads no clock and does no I/O. Call it on the thread that owns
 * the store.
 *
 * To "claim" a job is to record in the cluster's state that this node runs it (claim.h).
 * A "target" is a backup repository, a "prune" deletes its expired backups, and a "drill" is a test
 * restore from it.
 */
#ifndef WHERRY_NODE_BACKUP_OFFSITE_DUE_JOBS_H
#define WHERRY_NODE_BACKUP_OFFSITE_DUE_JOBS_H

#include "store/offsite/offsite_items.h"

struct err;

enum {
    /* The cluster state is backed up this long after a deploy, or a change to a secret or
     * certificate. */
    DUE_STATE_DELAY_MS = 2 * 60000,
    DUE_FIRST_DRILL_MS = 10 * 60000, /* the delay before the first drill */
    DUE_RETRY_MS = 10000,            /* the delay after a failure; it doubles with each failure */
    DUE_RETRY_STOP_MS = 15 * 60000,  /* replaces DUE_RETRY_MS if the failed run stopped a service */
    /* The delay before a drill that found damage is repeated; it grows eightfold with each failure.
     */
    DUE_RECHECK_MS = 30000,
};

struct due_query {
    struct store *store;
    const struct offsite_target *target;
    int64_t node_id;
    int64_t now_ms;
    /* When the cluster state first changed after its last backup, or 0 if it has not changed. */
    int64_t state_changed_ms;
    /* The Raft index at which the target's credentials changed; jobs that failed before it are
     * retried at once. */
    int64_t retry_index;
    /* True when the node has the replicated @volume mounted for use. */
    bool (*is_mounted)(const void *arg, const struct volume *volume);
    const void *arg;
};

struct due_jobs {
    /* The jobs to claim together: a single job, or several volumes that the same services write to.
     * For a prune or a drill, only the item's kind is set. */
    struct offsite_item *items;
    size_t items_n;
    /* If there are no items, when the next job is due; INT64_MAX if only a change of the state can
     * make one due. */
    int64_t wake_ms;
} RECORD(due_jobs);

/* Fill @ret with the jobs that the node of @query should claim now. Release @ret with
 * record_release(). */
void due_jobs_find(const struct due_query *query, struct due_jobs *ret);

/* Return an error if a restore, or the move of a replicated volume, keeps @item from being backed
 * up now, and 0 otherwise. Such an item is due only when it is requested, so that the user gets
 * this error. */
int due_jobs_check(const struct due_query *query, const struct offsite_item *item, struct err *err);

/* Return the Raft index of the last change to a stack, config, secret or certificate. */
int64_t due_jobs_state_index(struct store *store);

#endif
