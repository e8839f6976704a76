/* SPDX-License-Identifier: Apache-2.0 */
/*
 * system_mount - tell from its text whether a path in a container is in /proc, /sys or /dev.
 *
 * runtime/bundle/mount_target.h says why that matters, and follows the links of an image. Pure.
 */
#ifndef WHERRY_BASE_CONTAINER_SYSTEM_MOUNT_H
#define WHERRY_BASE_CONTAINER_SYSTEM_MOUNT_H

#include <stdbool.h>
#include <stddef.h>

enum {
    SYSTEM_MOUNTS = 3,
};

/* These are "proc", "sys" and "dev". */
extern const char *const system_mount_names[SYSTEM_MOUNTS];

/* Return true if the @len bytes at @part are one of those names. */
bool system_mount_is_name(const char *part, size_t len);

/* Return true for a path that covers /proc, /sys or /dev or is below one, except for /dev/shm and
 * /dev/mqueue with all below them. */
bool mount_target_is_system(const char *target);

/* Point *@ret_part at the next name in *@path, and move *@path behind it. Returns its length, or 0
 * at the end. */
size_t path_next_part(const char **path, const char **ret_part);

/* Return true if one of the names in @path is "..". */
bool path_goes_up(const char *path);

#endif
