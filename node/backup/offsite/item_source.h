/* SPDX-License-Identifier: Apache-2.0 */
/*
 * item_source - finds the directory to back up for an item on this node, and checks
 * that the directory still has its data. An item is a volume, a host path, or a project file that a
 * container has changed.
 *
 *     item_source_read()     loop thread
 *     item_source_open()     a worker thread, before the backup reads the directory
 *     item_source_verify()   a worker thread, after the backup has read the directory
 *     item_source_release()
 */
#ifndef WHERRY_NODE_BACKUP_OFFSITE_ITEM_SOURCE_H
#define WHERRY_NODE_BACKUP_OFFSITE_ITEM_SOURCE_H

#include "runtime/volume/storage_identity.h"
#include "store/offsite/offsite_database.h"
#include "store/offsite/offsite_items.h"
#include "store/storage/written_file.h"

struct daemon;

/* Where the files of one item are on this node: the "source" of its backup. */
struct item_source {
    const struct offsite_item *item;
    struct volume volume;            /* set if the item is a named volume, and otherwise zeroed */
    struct change_file_written file; /* set if the item is a changed file, and otherwise zeroed */
    /* Used to detect that the data has vanished; that check is skipped if use.key is NULL. */
    struct storage_use use;
    /* The files that containers mount singly, without the rest of their directory. */
    struct split_files split;
    bool was_saved; /* this volume, not an earlier one of the same name, has a backup with files */
    /* Set by item_source_open(). */
    char *path;
    bool is_new;  /* the directory is empty or missing and never held data, so nothing is saved */
    bool is_file; /* @path is a regular file, which is possible only for a host path */
    struct directory_id id; /* identifies the directory, so that a replacement is noticed */
};

/* Fill @ret with what the cluster state says about @item, which is borrowed. @good is the item's
 * last successful backup. Fails if the item's data is on a lost node. Release @ret even after a
 * failure. */
int item_source_read(struct daemon *d, const struct offsite_item *item,
                     const struct offsite_run *good, struct item_source *ret, struct err *err);

/* Find the directory of @source, and mount its disk if needed. Fails with REASON_STORAGE_MISSING if
 * the data is not there. */
int item_source_open(struct runtime *rt, struct item_source *source, struct err *err);

/* Fails if the directory was replaced or removed since item_source_open(). */
int item_source_verify(const struct item_source *source, struct err *err);

/* Fails if the cluster state says that the volume has been removed, moved, or converted to or from
 * a replicated volume since item_source_read(). Loop thread. */
int item_source_check_row(struct daemon *d, const struct item_source *source, struct err *err);

/* Free what @source holds. */
void item_source_release(struct item_source *source);

#endif
