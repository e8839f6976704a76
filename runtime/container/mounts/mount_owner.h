/* SPDX-License-Identifier: Apache-2.0 */
/*
 * mount_owner - give a mounted directory an owner and a mode, without harm to data.
 *
 * Only the directory itself changes, so the size of a volume and the symlinks in it do not matter.
 * To avoid overriding a deliberate choice, the owner and mode are set only in these cases:
 *
 * - The directory still belongs to root and has mode 0755, as when it was created.
 * - The directory was just filled from the image.
 * - The directory is empty, and was not given this same owner and mode before.
 *
 * Any other directory, such as PostgreSQL's with mode 0700 or a restored one, is left alone.
 *
 * Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_MOUNTS_MOUNT_OWNER_H
#define WHERRY_RUNTIME_CONTAINER_MOUNTS_MOUNT_OWNER_H

#include "runtime/bundle/container_spec.h"

struct err;

/* Return true if @mount asks for an owner or a mode, and is not read-only. */
bool mount_owner_is_wanted(const struct container_mount *mount);

/* Return true if the directory at @path is empty, apart from lost+found. */
bool mount_owner_is_empty(const char *path);

/* Apply the owner and mode of @mount to its source directory. Only the first @trusted bytes of the
 * source path are safe from containers, so no symlink is followed in the rest. @just_filled says
 * that the directory was just filled from the image. It is not an error if the source is missing or
 * not a directory, or if the file system refuses the change. */
int mount_owner_apply(const struct container_mount *mount, size_t trusted, bool just_filled,
                      struct err *err);

#endif
