/* SPDX-License-Identifier: Apache-2.0 */
/*
 * capture - the blocking steps of a backup of volumes. save_volumes.c says when each
 * runs.
 *
 * Each volume is backed up by the first of these methods that applies: copy it with reflinks, run
 * the service's dump command, stop the services that write to the volume, or take a moment of it
 * (runtime/moment/moment.h). The files are read live only if that fails, or beside a dump.
 *
 * A "claim" (claim.h) is a group of backup jobs that this node has taken on, and a
 * "capture" is the state of one of them. Call capture_wake() and capture_inspect() first.
 * capture_draft(), capture_dump() and capture_copy() follow as the methods require, then
 * capture_upload() and capture_release().
 */
#ifndef WHERRY_NODE_BACKUP_OFFSITE_CAPTURE_H
#define WHERRY_NODE_BACKUP_OFFSITE_CAPTURE_H

#include "node/backup/offsite/claim.h"
#include "node/backup/offsite/item_source.h"
#include "node/backup/offsite/saved_databases.h"
#include "runtime/common/file_stamps.h"

/* One job of the claim. */
struct capture {
    struct claim_job *job;
    struct item_source source;
    bool is_idle; /* the service with the dump command is stopped, so no dump is needed */
    /* For the dump. */
    char container[24];
    struct secret_mask *mask; /* hides the container's secrets in error messages; owned */
    struct backup_spec backup;
    int64_t dump_max_bytes; /* 0: no limit */
    /* Set by the worker threads. */
    struct err err; /* the code is not 0 if this capture has failed */
    enum offsite_method method;
    bool uses_reflinks;
    bool needs_draft;
    bool lacks_dump; /* after capture_forgo_dump() */
    bool needs_hold; /* the services that write to the volume must be stopped */
    /* No local copy can be made, usually for lack of space, so those services stay stopped until
     * the upload ends. */
    bool in_place;
    int64_t bytes;   /* the size of the files; 0: not known */
    int64_t time_ms; /* the moment whose data the backup contains */
    char *copy;      /* the directory with a local copy of the volume, or NULL */
    /* The inode numbers and change times of the files that @copy was made from. */
    struct file_stamps originals;
    char *dump; /* the path of the dump file, or NULL */
    /* If the volume is a single file, its name and those of its SQLite journals. */
    char **only;
    size_t only_n;
    struct saved_databases databases;
    /* For files that are read where they are, and may be in use. */
    struct moment *moment; /* NULL if they could not even be listed */
    char *shadows;         /* the moment's directory */
    char *draft_id;
    bool has_view;
    bool is_live; /* the uploaded files are not of one moment, although the method is a snapshot */
    char *obstacle; /* why there is no moment, or no view of it */
};

/* Wake the frozen containers @sleepers, and let them run for a few seconds. A program that saves on
 * a timer, as Redis does, has not saved since it was frozen for being idle. */
void capture_wake(struct claim *claim, char *const *sleepers, size_t n);

/* Open the source directory of each capture, and choose its method. Fails if a method would stop a
 * service although the backup target cannot be reached. Any other failure is stored in the err
 * field of its capture. */
int capture_inspect(struct claim *claim, struct capture *captures, size_t n, struct err *err);

/* Let @capture, which has a moment, save its files without the dump. It may need a draft then. */
void capture_forgo_dump(struct claim *claim, struct capture *capture);

/* Upload the live files of @capture, so that its moment needs only what changes afterwards. */
int capture_draft(struct claim *claim, struct capture *capture, struct err *err);

/* Run the dump of @capture in its container. */
int capture_dump(struct claim *claim, struct capture *capture, struct err *err);

/* Copy the volumes whose services were stopped, and capture the others at one moment. A failure is
 * stored in the err field of its capture. */
void capture_copy(struct claim *claim, struct capture *captures, size_t n);

/* Save @capture in the repository. */
int capture_upload(struct claim *claim, struct capture *capture, struct err *err);

/* Free what @capture holds. Files on disk are not deleted. */
void capture_release(struct capture *capture);

#endif
