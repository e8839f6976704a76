/* SPDX-License-Identifier: Apache-2.0 */
/*
 * drbd_copy_fs - the file system on the primary (writable) copy of a replicated volume. It is
 * mounted where the directory of an ordinary volume would be.
 *
 * The mount point exists only while the file system is mounted, so no container can start on an
 * empty directory. Any call may hang for as long as DRBD has frozen the device's I/O. Blocking; any
 * thread.
 */
#ifndef WHERRY_RUNTIME_DRBD_DRBD_COPY_FS_H
#define WHERRY_RUNTIME_DRBD_DRBD_COPY_FS_H

#include "runtime/drbd/drbd_copy.h"

/* The temporary mount point of drbd_copy_fs_stage(), in the copy's directory. */
#define DRBD_COPY_STAGING "mount"

struct drbd_copy_usage {
    int64_t bytes;      /* the size of the file system */
    int64_t free_bytes; /* the free space in the file system */
};

/* True if the file system of @copy is mounted. This call never hangs. */
bool drbd_copy_fs_is_mounted(const struct runtime *rt, const struct drbd_copy *copy);

/* True if an ordinary volume with the same name as the volume of @copy exists and contains files.
 */
bool drbd_copy_fs_has_source(const struct runtime *rt, const struct drbd_copy *copy);

/* Return the size of the ordinary volume with the same name as the volume of @copy, or 0 if there
 * is no such volume. */
int64_t drbd_copy_fs_measure_source(struct runtime *rt, const struct drbd_copy *copy);

/* Write an empty file system to the device or file at @path, with xfsprogs 5.10 or newer. */
int drbd_copy_fs_format(const char *path, struct err *err);

/* Create an empty file system on @copy. This erases the copy's data. */
int drbd_copy_fs_create(struct runtime *rt, const struct drbd_copy *copy, struct err *err);

/* Mount the file system at DRBD_COPY_STAGING in the copy's directory, where containers cannot see
 * it. Returns a descriptor of the mounted directory. */
int drbd_copy_fs_stage(struct runtime *rt, const struct drbd_copy *copy, struct err *err);

/* Unmount the file system from DRBD_COPY_STAGING, if it is mounted there. */
int drbd_copy_fs_unstage(struct runtime *rt, const struct drbd_copy *copy, struct err *err);

/* Mount the file system at the volume's directory. If an ordinary volume of the same name contains
 * files, that volume is renamed to VOLUME.old-TIME. */
int drbd_copy_fs_mount(struct runtime *rt, const struct drbd_copy *copy, struct err *err);

/* Unmount the file system if it is mounted. Also removes a mount point left by a power cut. */
int drbd_copy_fs_unmount(struct runtime *rt, const struct drbd_copy *copy, struct err *err);

/* Grow the file system to @device_bytes if it is smaller, and store its size and free space in
 * *@ret. */
int drbd_copy_fs_survey(struct runtime *rt, const struct drbd_copy *copy, int64_t device_bytes,
                        struct drbd_copy_usage *ret, struct err *err);

/* True when @path is on a DRBD device whose I/O is frozen, so that reading it would hang. */
bool drbd_copy_fs_is_frozen(const char *path);

/* Send SIGKILL to all processes of the containers that mount the volume. Does not wait for them to
 * exit. */
int drbd_copy_fs_kill_users(struct runtime *rt, const struct drbd_copy *copy, struct err *err);

#endif
