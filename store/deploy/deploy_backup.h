/* SPDX-License-Identifier: Apache-2.0 */
/*
 * deploy_backup - the backup of a stack's data that a deploy makes before it changes anything.
 *
 * It consists of ordinary off-site backups (store/offsite/offsite.h). The daemon chooses the
 * volumes, the client asks for their backups and waits, and the daemon accepts the deploy only if
 * all have succeeded. The deploy's record then names them, which keeps them from being pruned, and
 * lets a rollback bring them back (data_rollback.h). The functions only read the store.
 */
#ifndef WHERRY_STORE_DEPLOY_DEPLOY_BACKUP_H
#define WHERRY_STORE_DEPLOY_DEPLOY_BACKUP_H

#include "store/offsite/offsite.h"

struct offsite_item;

enum {
    /* How long a deploy that the daemon runs may wait for its backup, besides its own limit. */
    DEPLOY_BACKUP_MAX_MS = 24 * 3600 * 1000,
};

struct saved_volume {
    char *name;     /* as in offsite_job.item */
    char *snapshot; /* "": the volume was empty, or is yet to be backed up */
    int64_t time_ms;
    enum offsite_method method;
    int64_t bytes;
    char *dump_service; /* as in struct offsite_item */
} RECORD(saved_volume);

struct deploy_backup {
    char *target;
    struct saved_volume *volumes; /* none: there is no backup */
    size_t volumes_n;
    char *repository_id; /* the target may be replaced, or come back under another name */
} RECORD(deploy_backup);

/* Return true if @item is data of @stack: the stack owns it, or one of its services writes to it.
 */
bool deploy_backup_concerns(const struct offsite_item *item, const char *stack);

/* Fill the empty @ret with the target and the names of the volumes that a deploy of @stack would
 * back up now. With @only_own, leave out what belongs to no stack or to another. If the cluster has
 * no target, ret->target is NULL, and the volumes are listed all the same. */
void deploy_backup_choose(struct store *store, const char *stack, bool only_own,
                          struct deploy_backup *ret);

/* Complete the chosen @backup with the last run of each volume. Fails with REASON_BACKUP_REQUIRED
 * unless each of those has begun after the Raft index @since, and has succeeded. */
int deploy_backup_complete(struct store *store, int64_t since, struct deploy_backup *backup,
                           struct err *err);

/* Return the name of the target that has @backup now, which the caller frees, or NULL. */
char *deploy_backup_find_target(struct store *store, const struct deploy_backup *backup);

/* Return the volume @name of @backup, or NULL. */
const struct saved_volume *deploy_backup_find(const struct deploy_backup *backup, const char *name);

/* Add the short ID of each snapshot that the record of a deploy names to @ids
 * (store/offsite/offsite_ledger.h). */
void deploy_backup_list_snapshots(struct store *store, struct bytes *ids);

#endif
