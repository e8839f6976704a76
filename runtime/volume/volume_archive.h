/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_archive - export and import volumes as tar archives, with all the metadata that
 * base/tree/tree_item.h keeps.
 *
 * Archives are untrusted, so the sandboxed helper program wherry-image parses them. Blocking; any
 * thread.
 */
#ifndef WHERRY_RUNTIME_VOLUME_VOLUME_ARCHIVE_H
#define WHERRY_RUNTIME_VOLUME_VOLUME_ARCHIVE_H

#include "runtime/image/image.h"

struct volume_archive {
    int fd;
    const char *digest;         /* checked when the archive is read; may be NULL or "" */
    image_progress_cb progress; /* may be NULL */
    void *arg;
};

/* Write volume @name to @archive, which may take at most @max_bytes. If @snapshot is not NULL or
 * "", that snapshot of the volume is written instead. Fails with ERR_NOTFOUND if the volume or
 * snapshot does not exist. Also fails if the volume has lost its data. */
int volume_archive_write(struct runtime *rt, const char *name, const char *snapshot,
                         const struct volume_archive *archive, int64_t max_bytes, struct err *err);

/* Unpack @archive (plain, gzip or zstd) into the empty directory @path, durably. Fails with
 * ERR_INVALID if the archive has the layout of an off-site backup. */
int volume_archive_read(struct runtime *rt, const struct volume_archive *archive, const char *path,
                        struct err *err);

/* Replace the files of volume @name with those in @archive, as volume_replace() does. Without
 * @force, the volume must be empty. */
int volume_archive_restore(struct runtime *rt, const char *name,
                           const struct volume_archive *archive, bool force, struct err *err);

#endif
