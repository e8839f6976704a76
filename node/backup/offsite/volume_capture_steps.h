/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_capture_steps - the blocking steps of a backup of volumes. save_volumes.c says when each
 * runs.
 *
 * The method of each volume is the first that applies: a reflink snapshot, its service's dump, a
 * stop of its writers, or its live files. Among live files, copies take the place of SQLite
 * databases (saved_databases.h).
 *
 * A "claim" (job_claim.h) is a group of backup jobs that this node has taken on, and a "capture" is
 * the state of one of them. Call capture_wake() and capture_inspect() first. capture_dump() and
 * capture_copy() follow as the methods require, then capture_upload() and capture_release().
 */
#ifndef WHERRY_NODE_BACKUP_OFFSITE_VOLUME_CAPTURE_STEPS_H
#define WHERRY_NODE_BACKUP_OFFSITE_VOLUME_CAPTURE_STEPS_H

#include "node/backup/offsite/backup_source_directory.h"
#include "node/backup/offsite/job_claim.h"
#include "runtime/common/file_stamps.h"

/* One job of the claim. */
struct capture {
    struct claim_job *job;
    struct item_source source;
    bool is_idle; /* its dump's service is stopped, so its files need no dump */
    /* For the dump. */
    char container[24];
    struct secret_mask *mask; /* owned */
    struct backup_spec backup;
    int64_t dump_max_bytes; /* 0: no limit */
    /* Set by the worker threads. */
    struct err err; /* not 0: it has failed */
    enum offsite_method method;
    bool needs_hold;              /* its writers must be stopped ... */
    bool in_place;                /* ... until it is uploaded, since there is no space for a copy */
    int64_t bytes;                /* 0: not known */
    int64_t time_ms;              /* of its content */
    char *copy;                   /* the directory; NULL: it has none */
    struct file_stamps originals; /* of the files in @copy */
    char *dump;                   /* the file; NULL: it has none */
};

/* Wake the frozen containers @sleepers, and give them a few seconds. A program that saves by a
 * timer, as Redis does, has not saved since it fell asleep. */
void capture_wake(struct claim *claim, char *const *sleepers, size_t n);

/* Open the sources, and choose their methods. It fails if that would stop a service although the
 * target does not answer. Other failures are in the captures. */
int capture_inspect(struct claim *claim, struct capture *captures, size_t n, struct err *err);

/* Run the dump of @capture in its container. */
int capture_dump(struct claim *claim, struct capture *capture, struct err *err);

/* Make the snapshots and the copies of stopped volumes. Failures are in the captures. */
void capture_copy(struct claim *claim, struct capture *captures, size_t n);

/* Save @capture in the repository. */
int capture_upload(struct claim *claim, struct capture *capture, struct err *err);

/* Free what @capture holds. Its files stay. */
void capture_release(struct capture *capture);

#endif
