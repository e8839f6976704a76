/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restore_work - what one restore (store/offsite/offsite.h) does on this node's disk.
 *
 * It has a work directory, DATA_DIR/volumes/.restores/NAME, where NAME is that of the volume that
 * will keep the old files:
 *
 *     new/, old/   volume_exchange.h
 *     dump
 *     settings/    keep_database_config.h
 *     pristine/    a copy of new/, if the dump is loaded on top of the restored files
 *     started      a service may have changed those files
 *     entry        the name of the only file to replace, if the volume is a user's single file
 *     fetched      all is downloaded; contains the path of the database that gets the dump, if any
 *     finished     only the report is missing
 *
 * Every step may be repeated after a crash. Blocking; any thread.
 */
#ifndef WHERRY_NODE_BACKUP_RESTORE_RESTORE_WORK_H
#define WHERRY_NODE_BACKUP_RESTORE_RESTORE_WORK_H

#include "node/backup/offsite/dump_load.h"
#include "runtime/restic/restic.h"
#include "store/offsite/offsite.h"
#include "store/offsite/offsite_dump.h"
#include "store/offsite/offsite_images.h"
#include "store/storage/changed_project_file.h"

/* What the state says, copied for a worker. What a step does not need is empty. */
struct restore_input {
    struct offsite_restore row;
    struct volume volume; /* empty for a slot volume */
    char *entry;          /* file_volume_entry() */
    struct dump_loader loader;
    char *container; /* that loads the dump */
    char *netns;     /* dump_load.netns */
    struct offsite_image image;
    struct change_file_written file;
    struct spec *images; /* of the services that a move interrupts */
    size_t images_n;
} RECORD(restore_input);

struct restore_work {
    struct runtime *rt;
    struct restore_input in;
    const struct restic *restic; /* for restore_work_fetch() */
    struct secret_mask *mask;    /* for restore_work_load(); owned */
    struct exchanges *exchanges;
    struct transfer **transfer; /* of a move, from its first step to its last */
    atomic_bool *cancel;
    _Atomic int64_t percent;          /* of a load or a transfer */
    _Atomic enum dump_load_task task; /* that loads */
    /* The result of a step that succeeded. */
    enum offsite_restore_phase next;
    bool loads;    /* after a fetch: the dump will be loaded */
    bool has_kept; /* at the end: there were old files */
    char *note;
};

/* The name of the work directory and of the volume with the old files, as a new string. Pure. */
char *restore_work_name(const struct offsite_restore *row);

/* Get the files from their origin, and check that the exchange can succeed. An image or a project
 * file is also put in place. For a move, each further call copies what has changed. */
int restore_work_fetch(struct restore_work *work, struct err *err);

/* Replace the files, or put the old ones back if the row says so. A database that will get the dump
 * is emptied again each time, and other files that will get it are reset. ERR_CONFLICT while a
 * container runs on the volume. */
int restore_work_exchange(struct restore_work *work, struct err *err);

/* Load the dump. */
int restore_work_load(struct restore_work *work, struct err *err);

/* True when there may be work directories. Cheap. */
bool restore_work_is_left(const struct runtime *rt);

/* True when a restore has begun to replace the files of the volume @name, and has not finished. */
bool restore_work_is_partial(const struct runtime *rt, const char *name);

/* Delete the work directories except those in @in_use. Old files in them are kept as volumes. */
void restore_work_sweep(struct runtime *rt, char *const *in_use, size_t n);

#endif
