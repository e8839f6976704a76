/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_archive - a volume as a tar archive, with all that base/tree/tree_item.h keeps.
 *
 * Archives are hostile, so the confined wherry-image parses them. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_VOLUME_VOLUME_ARCHIVE_H
#define WHERRY_RUNTIME_VOLUME_VOLUME_ARCHIVE_H

#include "runtime/image/image.h"

struct volume_archive {
    int fd;
    const char *digest;         /* that it must have when it is read; may be NULL or "" */
    image_progress_cb progress; /* may be NULL */
    void *arg;
};

/* Write at most @max_bytes of archive from volume @name, or from its @snapshot unless that is NULL
 * or "". Fails with ERR_NOTFOUND, or if the volume has lost its data. */
int volume_archive_write(struct runtime *rt, const char *name, const char *snapshot,
                         const struct volume_archive *archive, int64_t max_bytes, struct err *err);

/* Unpack @archive (plain, gzip or zstd) into the empty directory @path, durably. Fails with
 * ERR_INVALID if it has the layout of an off-site backup. */
int volume_archive_read(struct runtime *rt, const struct volume_archive *archive, const char *path,
                        struct err *err);

/* Replace volume @name by @archive, as volume_replace() does. */
int volume_archive_restore(struct runtime *rt, const char *name,
                           const struct volume_archive *archive, bool force, struct err *err);

#endif
