/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restore_work - the steps that one restore (store/offsite/offsite.h) performs on this node's
 * disk: fetch the files, exchange them with the old files, and load a database dump. Moving a
 * volume to this node uses the same steps.
 *
 * Each restore has a work directory, DATA_DIR/volumes/.restores/NAME. NAME is also the name of the
 * volume in which the old files are kept afterwards. The directory contains:
 *
 *     new/, old/   the fetched files and the replaced files (volume_exchange.h)
 *     annex        the path of the annex that has new/ and old/ instead (restore_room.h)
 *     dump         the database dump
 *     settings/    the database's configuration files (dump_settings.h)
 *     pristine/    a copy of new/, if the dump is loaded on top of the restored files
 *     started      exists once a service may have changed the restored files
 *     entry        the name of the only file to replace, if the volume is a user's single file
 *     fetched      exists after the download; has the path of the database for the dump, if any
 *     finished     exists once all that remains is to report the result to the cluster
 *
 * Every step may be repeated after a crash. Blocking; any thread.
 */
#ifndef WHERRY_NODE_BACKUP_RESTORE_RESTORE_WORK_H
#define WHERRY_NODE_BACKUP_RESTORE_RESTORE_WORK_H

#include "node/backup/offsite/dump_load.h"
#include "runtime/restic/restic.h"
#include "store/offsite/dump_loader.h"
#include "store/offsite/offsite.h"
#include "store/offsite/offsite_images.h"
#include "store/storage/written_file.h"

/* What the cluster state says about the restore, copied for a worker thread. Fields that the step
 * does not need are empty. */
struct restore_input {
    struct data_operation row;       /* the restore's record in the cluster state */
    struct volume volume;            /* empty for an anonymous or per-replica volume */
    char *entry;                     /* the file's name if the volume is a single file, or NULL */
    struct dump_loader loader;       /* the command that loads the dump */
    char *container;                 /* the container in which the dump is loaded */
    char *netns;                     /* the container's network namespace, as in struct dump_load */
    struct offsite_image image;      /* the image to restore, if any */
    struct change_file_written file; /* the changed project file to restore, if any */
    /* The specs of the services that a move interrupts, so that their images are fetched in
     * advance. */
    struct spec *images;
    size_t images_n;
} RECORD(restore_input);

/* The input, progress and result of one step, which a worker thread runs. */
struct restore_work {
    struct runtime *rt;
    struct restore_input in;
    const struct restic *restic; /* for restore_work_fetch() */
    struct secret_mask *mask;    /* for restore_work_load(); owned */
    struct exchanges *exchanges; /* for calls to other nodes; unrelated to exchanging files */
    struct transfer **transfer;  /* the transfer of a move, kept from the first step to the last */
    atomic_bool *cancel;
    _Atomic int64_t percent;          /* the progress of a load or a transfer */
    _Atomic enum dump_load_task task; /* the condition of the task that loads the dump */
    /* The result of a step that succeeded. */
    enum offsite_restore_phase next; /* the phase to go to next */
    bool loads;                      /* after a fetch: the dump will be loaded */
    bool has_kept;                   /* at the end: there were old files */
    char *note;                      /* a remark for the user, or NULL */
};

/* Return the name of the work directory, which is also the name of the volume for the old files, as
 * a new string. Pure. */
char *restore_work_name(const struct data_operation *row);

/* Get the files from their origin, and check that the exchange can succeed. An image or a project
 * file is also put in place. For a move, each further call copies what has changed. */
int restore_work_fetch(struct restore_work *work, struct err *err);

/* Fail if restore_work_fetch() would, for lack of room for @snapshot or because the destination
 * cannot be replaced. This changes nothing. */
int restore_work_check(const struct restore_work *work, const struct restic_snapshot *snapshot,
                       struct err *err);

/* Replace the volume's files with the fetched files, or put the old files back if the restore is
 * being undone. If a dump will be loaded, each call also empties the database's directory again or,
 * for other services, resets the files to their restored contents. Fails with ERR_CONFLICT while a
 * container uses the volume. */
int restore_work_exchange(struct restore_work *work, struct err *err);

/* Load the dump into the service that runs on the restored volume, and finish the restore. */
int restore_work_load(struct restore_work *work, struct err *err);

/* Return true if work directories may exist on this node. The check is cheap. */
bool restore_work_is_left(const struct runtime *rt);

/* True when a restore has begun to replace the files of the volume @name, and has not finished. */
bool restore_work_is_partial(const struct runtime *rt, const char *name);

/* Delete the work directories except the @n that @in_use names. Replaced files that are still in a
 * deleted directory are kept as a volume. */
void restore_work_sweep(struct runtime *rt, char *const *in_use, size_t n);

#endif
