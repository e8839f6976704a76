/* SPDX-License-Identifier: Apache-2.0 */
/*
 * backup_source_directory - finds the directory to back up for a volume or a changed file on this
 * node, and checks that it still has its data.
 *
 *     item_source_read()     loop thread
 *     item_source_open()     a worker, before anything reads it
 *     item_source_verify()   a worker, afterwards
 *     item_source_release()
 */
#ifndef WHERRY_NODE_BACKUP_OFFSITE_BACKUP_SOURCE_DIRECTORY_H
#define WHERRY_NODE_BACKUP_OFFSITE_BACKUP_SOURCE_DIRECTORY_H

#include "runtime/volume/data_loss_guard.h"
#include "store/offsite/offsite_database.h"
#include "store/offsite/offsite_items.h"
#include "store/storage/changed_project_file.h"

struct daemon;

struct item_source {
    const struct offsite_item *item;
    struct volume volume;            /* of a named volume; else zeroed */
    struct change_file_written file; /* of a file; else zeroed */
    struct storage_use use;          /* without a key: it has no identity */
    struct split_files split;        /* by the mounts of its writers */
    bool was_saved;                  /* this very volume has a backup with files */
    /* Set by item_source_open(). */
    char *path;
    bool is_new;  /* it is empty or missing, and has never held data: there is nothing to save */
    bool is_file; /* only a host path can be */
    struct directory_id id;
};

/* Read what the state says about @item, which is borrowed. @good is its last good run. Fails if its
 * data is on a lost node. Release @ret in any case. */
int item_source_read(struct daemon *d, const struct offsite_item *item,
                     const struct offsite_run *good, struct item_source *ret, struct err *err);

/* Find its directory, and mount its disk if needed. REASON_STORAGE_MISSING: its data is not there.
 */
int item_source_open(struct runtime *rt, struct item_source *source, struct err *err);

/* Fails if the directory was replaced or removed since item_source_open(). */
int item_source_verify(const struct item_source *source, struct err *err);

/* Fails if the volume's row says that it has been removed, moved or converted since it was read.
 * Loop thread. */
int item_source_check_row(struct daemon *d, const struct item_source *source, struct err *err);

/* Free what @source holds. */
void item_source_release(struct item_source *source);

#endif
