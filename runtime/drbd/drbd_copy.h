/* SPDX-License-Identifier: Apache-2.0 */
/*
 * drbd_copy - this node's copy of a replicated volume: two files, with their space reserved.
 *
 *     XFS (drbd_copy_fs.h) ─► /dev/drbdN (drbd.h) ─► loop devices ─► image and metadata
 *
 * The two files, a disk image and DRBD's metadata, are in DATA_DIR/volumes/.copies/VOLUME.ID/. The
 * image is a plain XFS file system, which can be mounted without DRBD. Every function may be
 * repeated after a crash. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_DRBD_DRBD_COPY_H
#define WHERRY_RUNTIME_DRBD_DRBD_COPY_H

#include <stddef.h>
#include <stdint.h>

struct err;
struct runtime;

struct drbd_copy {
    char volume[132];
    int64_t id; /* identifies the copy; the ID in its directory's name */
    int minor;  /* the N of /dev/drbdN */
};

struct drbd_copy_info {
    bool exists;
    /* The size that DRBD sees. It stays small after an interrupted drbd_copy_extend(), so that the
     * call is repeated. */
    int64_t bytes;
    int64_t reserved_bytes; /* the disk space that is set aside for the image file */
    int64_t written_ms;     /* the modification time of the image file */
};

/* Return the path of @file in the directory of @copy, or of the directory itself if @file is "".
 * The caller frees the path. */
char *drbd_copy_path(const struct runtime *rt, const struct drbd_copy *copy, const char *file);

/* Return the size and age of the image file of @copy; all zeros if it does not exist. */
struct drbd_copy_info drbd_copy_inspect(const struct runtime *rt, const struct drbd_copy *copy);

/* True if @copy has a file system and is not in the middle of a resync. */
bool drbd_copy_is_usable(const struct runtime *rt, const struct drbd_copy *copy);

/* List the copies on this node. Their minor numbers are not set. The caller frees *@ret. */
void drbd_copy_list(const struct runtime *rt, struct drbd_copy **ret, size_t *ret_n);

/* Atomically create @copy with a size of @bytes, filled with zeros. Returns ERR_NOSPACE if too
 * little disk space would be left. */
int drbd_copy_create(struct runtime *rt, const struct drbd_copy *copy, int64_t bytes,
                     struct err *err);

/* Reserve disk space for growing @copy to @bytes, without changing its size yet. Returns
 * ERR_NOSPACE if too little disk space would be left. */
int drbd_copy_reserve(struct runtime *rt, const struct drbd_copy *copy, int64_t bytes,
                      struct err *err);

/* Grow @copy to @bytes, and update the size of its loop devices. */
int drbd_copy_extend(struct runtime *rt, const struct drbd_copy *copy, int64_t bytes,
                     struct err *err);

/* Open the files of @copy as loop devices and attach them to DRBD, as a secondary without a peer.
 */
int drbd_copy_attach(struct runtime *rt, const struct drbd_copy *copy, struct err *err);

/* Flush the image file of @copy to the disk, including the disk's write cache. */
int drbd_copy_flush(const struct runtime *rt, const struct drbd_copy *copy, struct err *err);

/* Delete @copy, which must not be attached to DRBD. */
int drbd_copy_delete(struct runtime *rt, const struct drbd_copy *copy, struct err *err);

/* Turn @copy into the ordinary volume VOLUME.old-ID, to preserve its data. The copy must not be
 * attached to DRBD. Unless @reason is NULL, it is recorded for the user
 * (runtime/volume/old_data.h). */
int drbd_copy_set_aside(struct runtime *rt, const struct drbd_copy *copy, const char *reason,
                        struct err *err);

#endif
