/* SPDX-License-Identifier: Apache-2.0 */
/*
 * due_jobs - which jobs a node should claim next for one target, or when to look again.
 *
 * Requested jobs come first, then backups, then the prune and the drill. Stacks take turns, and
 * each has one claim on a node at a time. Within a stack, what has been due the longest comes
 * first. It reads no clock and does no I/O. The store's thread.
 *
 * To "claim" a job is to record in the cluster's state that this node runs it (job_claim.h). A
 * "target" is a backup repository, and a "drill" is a test restore from it.
 */
#ifndef WHERRY_NODE_BACKUP_OFFSITE_DUE_JOBS_H
#define WHERRY_NODE_BACKUP_OFFSITE_DUE_JOBS_H

#include "store/offsite/offsite_items.h"

struct err;

enum {
    DUE_STATE_DELAY_MS = 2 * 60000, /* after a deploy, a secret or a certificate */
    DUE_FIRST_DRILL_MS = 10 * 60000,
    DUE_RETRY_MS = 10000,           /* doubles with each failure */
    DUE_RETRY_STOP_MS = 15 * 60000, /* the same after a run that stopped a service */
    DUE_RECHECK_MS = 30000, /* after a drill found damage; eight times as long with each one */
};

struct due_query {
    struct store *store;
    const struct offsite_target *target;
    int64_t node_id;
    int64_t now_ms;
    int64_t
        state_changed_ms; /* when the state first changed after its last backup; 0: it has not */
    int64_t retry_index;  /* the access changed then, so earlier failures are retried at once */
    /* True when the node has the replicated @volume mounted for use. */
    bool (*is_mounted)(const void *arg, const struct volume *volume);
    const void *arg;
};

struct due_jobs {
    /* One job, or volumes that share writers. A prune and a drill have only their kind. */
    struct offsite_item *items;
    size_t items_n;
    int64_t wake_ms; /* without items: when one will be due; INT64_MAX: only after a change */
} RECORD(due_jobs);

/* Answer @query. Release @ret with record_release(). */
void due_jobs_find(const struct due_query *query, struct due_jobs *ret);

/* 0 unless a restore, or the move of a replicated volume, keeps @item from being backed up now.
 * Such an item is due only when it is requested, so that the user gets this error. */
int due_jobs_check(const struct due_query *query, const struct offsite_item *item, struct err *err);

/* The index of the last change to a stack, config, secret or certificate. */
int64_t due_jobs_state_index(struct store *store);

#endif
