/* SPDX-License-Identifier: Apache-2.0 */
/*
 * drbd_copy - this node's copy of a replicated volume: two files, with their space reserved.
 *
 *     XFS (drbd_copy_fs.h) ─► /dev/drbdN (drbd.h) ─► loop devices ─► image and metadata
 *
 * The files are in DATA_DIR/volumes/.copies/VOLUME.ID/. The image is a plain XFS file system, which
 * can be mounted without DRBD. Every function may be repeated after a crash. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_DRBD_DRBD_COPY_H
#define WHERRY_RUNTIME_DRBD_DRBD_COPY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct err;
struct runtime;

struct drbd_copy {
    char volume[132];
    int64_t id;
    int minor; /* of its DRBD device */
};

struct drbd_copy_info {
    bool exists;
    int64_t bytes;          /* as DRBD sees it, so an extension that was cut short is repeated */
    int64_t reserved_bytes; /* the disk space that is set aside for the image file */
    int64_t written_ms;     /* the modification time of the image file */
};

/* The path of @file in the directory of @copy; "" is the directory. The caller frees it. */
char *drbd_copy_path(const struct runtime *rt, const struct drbd_copy *copy, const char *file);

/* Return the size and age of the image file of @copy; all zeros if it does not exist. */
struct drbd_copy_info drbd_copy_inspect(const struct runtime *rt, const struct drbd_copy *copy);

/* True when it has a file system, and is not in the middle of a resync. */
bool drbd_copy_is_usable(const struct runtime *rt, const struct drbd_copy *copy);

/* The copies on this node, without their minors. The caller frees *@ret. */
void drbd_copy_list(const struct runtime *rt, struct drbd_copy **ret, size_t *ret_n);

/* Create @copy, of @bytes and all zeros. It appears whole or not at all. ERR_NOSPACE when that
 * would leave too little of the disk. */
int drbd_copy_create(struct runtime *rt, const struct drbd_copy *copy, int64_t bytes,
                     struct err *err);

/* Reserve the space for @bytes, without making it larger yet. ERR_NOSPACE as above. */
int drbd_copy_reserve(struct runtime *rt, const struct drbd_copy *copy, int64_t bytes,
                      struct err *err);

/* Make it @bytes large, also on its loop devices. */
int drbd_copy_extend(struct runtime *rt, const struct drbd_copy *copy, int64_t bytes,
                     struct err *err);

/* Open its files as loop devices and give them to DRBD, as a secondary without a peer. */
int drbd_copy_attach(struct runtime *rt, const struct drbd_copy *copy, struct err *err);

/* Write to the disk what is still in its write cache. */
int drbd_copy_flush(const struct runtime *rt, const struct drbd_copy *copy, struct err *err);

/* Delete @copy, which is not attached. */
int drbd_copy_delete(struct runtime *rt, const struct drbd_copy *copy, struct err *err);

/* Keep @copy, which is not attached, as the ordinary volume VOLUME.old-ID. The @reason is for
 * runtime/volume/old_data.h, and may be NULL. */
int drbd_copy_set_aside(struct runtime *rt, const struct drbd_copy *copy, const char *reason,
                        struct err *err);

#endif
