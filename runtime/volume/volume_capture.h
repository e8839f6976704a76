/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_capture - temporary copies of volumes, which an off-site backup then uploads.
 *
 * To "capture" a volume is to make such a copy. The copies are in DATA_DIR/volumes/.offsite, so
 * that they can share blocks with the volumes, and no command about volumes or snapshots sees them.
 * If the volumes have a disk of their own and that is full, they are in DATA_DIR/offsite-staging.
 * They are not flushed to disk. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_VOLUME_VOLUME_CAPTURE_H
#define WHERRY_RUNTIME_VOLUME_VOLUME_CAPTURE_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

struct err;
struct file_stamps;
struct runtime;

enum {
    VOLUME_CAPTURE_PAUSE_MAX_MS = 20000,
};

/* Create the directory @name for temporary copies, and return its path, which the caller frees, or
 * NULL if that fails. @reserve_bytes is as for volume_capture_room(). */
char *volume_capture_create_dir(const struct runtime *rt, const char *name, int64_t reserve_bytes,
                                struct err *err);

/* Remove all directories of volume_capture_create_dir(). */
int volume_capture_remove_dirs(const struct runtime *rt, struct err *err);

/* True when files in the directory @from can be reflinked into the directory @to, on XFS or btrfs.
 * Other file systems that have reflinks make them too slowly for a pause. */
bool volume_capture_can_reflink(const char *from, const char *to);

/* Return how many bytes a copy of the directory @path needs, or INT64_MAX if that is not known. */
int64_t volume_capture_measure(const char *path);

/* Return how many bytes may be written to the directory @dir, so that a share of the disk stays
 * free for the services, plus @reserve_bytes. The result is negative if less than that is free
 * already. */
int64_t volume_capture_room(const char *dir, int64_t reserve_bytes);

/* One volume to copy. */
struct volume_capture {
    const char *volume;    /* the volume's name */
    const char *from;      /* the directory with its content */
    const char *to;        /* must not exist */
    int64_t reserve_bytes; /* as for volume_capture_room() */
    const atomic_bool *cancel;
    /* Receives the inode numbers and change times of the original files. May be NULL. */
    struct file_stamps *ret_stamps;
};

/* Fail if @capture is canceled, or if @writes is set and the disk has no more room for the copy. */
int volume_capture_check(const struct volume_capture *capture, bool writes, struct err *err);

/* Freeze the containers that can write to the volumes of @captures, call @copy, and thaw them.
 * *@ret_frozen_ms is how long they were frozen. Returns the result of @copy, or the error from
 * freezing. */
int volume_capture_while_frozen(struct runtime *rt, const struct volume_capture *captures, size_t n,
                                int (*copy)(void *arg, struct err *err), void *arg,
                                int64_t *ret_frozen_ms, struct err *err);

/* Copy one volume that nothing writes to. */
int volume_capture_copy(const struct volume_capture *capture, struct err *err);

/* Copy the volumes of @captures with reflinks, so that all copies show the same moment. Most files
 * are copied while the containers run. For the rest, the containers that can write to the volumes
 * are frozen. *@ret_frozen_ms is how long they were frozen. Fails if that would be longer than
 * VOLUME_CAPTURE_PAUSE_MAX_MS, or if much of the data cannot be reflinked. */
int volume_capture_frozen(struct runtime *rt, const struct volume_capture *captures, size_t n,
                          int64_t *ret_frozen_ms, struct err *err);

#endif
