/* SPDX-License-Identifier: Apache-2.0 */
/*
 * backup_search - find the snapshot that a user means, in any target.
 *
 *     backup_search_init()      loop thread
 *     backup_search_run()       a job, which may then use the repository
 *     backup_search_release()   loop thread
 *
 * The target with the latest backup is asked first. The next one is asked if it fails or has none.
 */
#ifndef WHERRY_NODE_BACKUP_RESTORE_BACKUP_SEARCH_H
#define WHERRY_NODE_BACKUP_RESTORE_BACKUP_SEARCH_H

#include "cluster/api/api_offsite_restore.h"
#include "node/backup/offsite/offsite_repository.h"
#include "node/backup/state/snapshot_selection.h"

struct backup_search {
    struct backup_selector selector;
    enum offsite_kind kind;
    char *path;
    struct offsite_repository *candidates[OFFSITE_TARGETS_MAX];
    size_t candidates_n;
    /* The result. For the state, @snapshots has those of all paths. */
    struct offsite_repository *repository;
    struct restic_snapshot *snapshots;
    size_t snapshots_n;
    const struct restic_snapshot *found;
};

/* The item (store/offsite/offsite_items.h) of the volume or project file @name, as a new string.
 * Pure. */
char *backup_search_item(const char *name, enum offsite_kind *ret_kind);

/* Prepare the zeroed @search to look for the backup of @item, of @kind, that @selector chooses. The
 * arguments are copied. Fails with ERR_NOTFOUND if there is no such target. Release @search also
 * after a failure. */
int backup_search_init(struct backup_search *search, struct daemon *d,
                       const struct backup_selector *selector, enum offsite_kind kind,
                       const char *item, struct err *err);

/* Ask the targets, and fill in the result fields of @search. Blocks. */
int backup_search_run(struct backup_search *search, struct err *err);

/* As offsite_choose() among the snapshots of the result. */
const struct restic_snapshot *backup_search_choose(const struct backup_search *search,
                                                   const char *path, int64_t at_ms);

/* Describe the snapshot that was found. */
void backup_search_describe(const struct backup_search *search, struct chosen_backup *ret);

/* Free what @search owns, including its result. */
void backup_search_release(struct backup_search *search);

#endif
