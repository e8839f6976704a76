/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_capture - temporary copies of volumes, which an off-site backup then uploads.
 *
 * They are in DATA_DIR/volumes/.offsite, so that they can share blocks with the volumes, and no
 * command about volumes or snapshots sees them. They are not synced. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_VOLUME_VOLUME_CAPTURE_H
#define WHERRY_RUNTIME_VOLUME_VOLUME_CAPTURE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct err;
struct file_stamps;
struct runtime;

/* The directory for such copies, which may not exist yet. The caller frees it. Does not block. */
char *volume_capture_dir(const struct runtime *rt);

/* True when files in the directory @from can be reflinked into the directory @to. */
bool volume_capture_can_reflink(const char *from, const char *to);

/* The bytes that a copy of the directory @path needs; INT64_MAX if that is not known. */
int64_t volume_capture_measure(const char *path);

/* The bytes that may be written to the directory @dir. That leaves the services a share of the
 * disk, and @reserve_bytes on top of it. Negative when even less is free. */
int64_t volume_capture_room(const char *dir, int64_t reserve_bytes);

struct volume_capture {
    const char *volume;    /* its name */
    const char *from;      /* the directory with its content */
    const char *to;        /* must not exist */
    int64_t reserve_bytes; /* as for volume_capture_room() */
    const atomic_bool *cancel;
    struct file_stamps *ret_stamps; /* gets those of @from as it was copied; may be NULL */
};

/* Fail if @capture is canceled, or if it @writes although the disk has no more room for it. */
int volume_capture_check(const struct volume_capture *capture, bool writes, struct err *err);

/* Call @copy while the containers that can write to @captures are frozen, which they are for
 * *@ret_frozen_ms. Returns its result, or the error of freezing them. */
int volume_capture_while_frozen(struct runtime *rt, const struct volume_capture *captures, size_t n,
                                int (*copy)(void *arg, struct err *err), void *arg,
                                int64_t *ret_frozen_ms, struct err *err);

/* Copy one volume that nothing writes to. */
int volume_capture_copy(const struct volume_capture *capture, struct err *err);

/* Reflink @captures as of one moment. Most files are done ahead; for the rest, the containers that
 * can write to them are frozen, for *@ret_frozen_ms. */
int volume_capture_frozen(struct runtime *rt, const struct volume_capture *captures, size_t n,
                          int64_t *ret_frozen_ms, struct err *err);

#endif
