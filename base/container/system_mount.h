/* SPDX-License-Identifier: Apache-2.0 */
/*
 * system_mount - check whether a path in a container is in /proc, /sys or /dev.
 *
 * A mount in these directories can be used to escape from the container. These pure functions look
 * only at the text of a path; runtime/bundle/mount_target.h also follows the image's symbolic
 * links.
 */
#ifndef WHERRY_BASE_CONTAINER_SYSTEM_MOUNT_H
#define WHERRY_BASE_CONTAINER_SYSTEM_MOUNT_H

#include <stddef.h>

enum {
    SYSTEM_MOUNTS = 3,
};

/* These are "proc", "sys" and "dev". */
extern const char *const system_mount_names[SYSTEM_MOUNTS];

/* Return true if the @len bytes at @part are one of system_mount_names. */
bool system_mount_is_name(const char *part, size_t len);

/* Return true if @target is /proc, /sys or /dev, or a path below them. /dev/shm, /dev/mqueue and
 * the paths below these two do not count. */
bool mount_target_is_system(const char *target);

/* Point *@ret_part at the next component of *@path, and advance *@path past it. Returns the
 * component's length, or 0 at the end of the path. */
size_t path_next_part(const char **path, const char **ret_part);

/* Return true if a component of @path is "..". */
bool path_goes_up(const char *path);

#endif
