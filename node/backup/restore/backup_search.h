/* SPDX-License-Identifier: Apache-2.0 */
/*
 * backup_search - find the snapshot that a user means, in any backup target (repository).
 *
 *     backup_search_init()      loop thread
 *     backup_search_run()       a worker thread, which may then use the repository
 *     backup_search_release()   loop thread
 *
 * The target with the latest backup is asked first. If a target fails or has no matching backup,
 * the next target is asked.
 */
#ifndef WHERRY_NODE_BACKUP_RESTORE_BACKUP_SEARCH_H
#define WHERRY_NODE_BACKUP_RESTORE_BACKUP_SEARCH_H

#include "cluster/api/api_offsite_restore.h"
#include "node/backup/offsite/offsite_repository.h"
#include "node/backup/state/snapshot_selection.h"

struct backup_search {
    struct backup_selector selector; /* the user's choice of backup */
    enum offsite_kind kind;
    char *path; /* the item's directory in the repository (offsite_path()) */
    /* The repositories to ask, in order. */
    struct offsite_repository *candidates[OFFSITE_TARGETS_MAX];
    size_t candidates_n;
    /* The result. In a search for the cluster state, @snapshots lists the snapshots of all items,
     * not only of @path. */
    struct offsite_repository *repository;
    struct restic_snapshot *snapshots;
    size_t snapshots_n;
    const struct restic_snapshot *found;
};

/* Return the name under which the volume or project file @name is backed up (its "item", see
 * store/offsite/offsite_items.h), as a new string. Set *@ret_kind to the item's kind. Pure. */
char *backup_search_item(const char *name, enum offsite_kind *ret_kind);

/* Prepare the zeroed @search to look for the backup of @item, of @kind, that @selector chooses. The
 * arguments are copied. Fails with ERR_NOTFOUND if there is no such target. Release @search also
 * after a failure. */
int backup_search_init(struct backup_search *search, struct daemon *d,
                       const struct backup_selector *selector, enum offsite_kind kind,
                       const char *item, struct err *err);

/* Ask the targets, and fill in the result fields of @search. Blocks. */
int backup_search_run(struct backup_search *search, struct err *err);

/* Return the snapshot of @path for the time @at_ms, which snapshot_selection_choose() picks from
 * search->snapshots. Returns NULL if there is none. */
const struct restic_snapshot *backup_search_choose(const struct backup_search *search,
                                                   const char *path, int64_t at_ms);

/* Fill *@ret with the target, ID, time and method of the snapshot that was found. */
void backup_search_describe(const struct backup_search *search, struct chosen_backup *ret);

/* Free what @search owns, including its result. */
void backup_search_release(struct backup_search *search);

#endif
