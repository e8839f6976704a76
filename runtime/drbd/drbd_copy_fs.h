/* SPDX-License-Identifier: Apache-2.0 */
/*
 * drbd_copy_fs - the file system on a primary copy, mounted where an ordinary volume would be.
 *
 * The mount point exists only while it is mounted, so no container can start on an empty directory.
 * Any call may hang for as long as the device is frozen. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_DRBD_DRBD_COPY_FS_H
#define WHERRY_RUNTIME_DRBD_DRBD_COPY_FS_H

#include "runtime/drbd/drbd_copy.h"

#define DRBD_COPY_STAGING "mount"

struct drbd_copy_usage {
    int64_t bytes;      /* of the file system */
    int64_t free_bytes; /* in it */
};

/* True when it is mounted. This does not hang. */
bool drbd_copy_fs_is_mounted(const struct runtime *rt, const struct drbd_copy *copy);

/* True when the ordinary volume of its name has files. */
bool drbd_copy_fs_has_source(const struct runtime *rt, const struct drbd_copy *copy);

/* The bytes in the ordinary volume of its name; 0 if there is none. */
int64_t drbd_copy_fs_measure_source(struct runtime *rt, const struct drbd_copy *copy);

/* Write an empty file system to the device or file at @path, with xfsprogs 5.10 or newer. */
int drbd_copy_fs_format(const char *path, struct err *err);

/* Create the file system, which erases the copy. */
int drbd_copy_fs_create(struct runtime *rt, const struct drbd_copy *copy, struct err *err);

/* Mount it at the path DRBD_COPY_STAGING of the copy, where no container finds it, and return a
 * descriptor of that directory. */
int drbd_copy_fs_stage(struct runtime *rt, const struct drbd_copy *copy, struct err *err);

/* Unmount it from there, if it is mounted. */
int drbd_copy_fs_unstage(struct runtime *rt, const struct drbd_copy *copy, struct err *err);

/* Mount it. An ordinary volume of its name that has files is kept as VOLUME.old-TIME. */
int drbd_copy_fs_mount(struct runtime *rt, const struct drbd_copy *copy, struct err *err);

/* Unmount it, if it is mounted, or remove the mount point that a power cut has left. */
int drbd_copy_fs_unmount(struct runtime *rt, const struct drbd_copy *copy, struct err *err);

/* Grow it to @device_bytes if it is smaller, and say how full it is. */
int drbd_copy_fs_survey(struct runtime *rt, const struct drbd_copy *copy, int64_t device_bytes,
                        struct drbd_copy_usage *ret, struct err *err);

/* True when @path is on a DRBD device whose I/O is frozen, so that reading it would hang. */
bool drbd_copy_fs_is_frozen(const char *path);

/* Send SIGKILL to all processes of the containers that mount it, without waiting for them. */
int drbd_copy_fs_kill_users(struct runtime *rt, const struct drbd_copy *copy, struct err *err);

#endif
