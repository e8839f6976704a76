/* SPDX-License-Identifier: Apache-2.0 */
/*
 * mount_owner - give a mounted directory an owner and a mode, without harm to data.
 *
 * Only the directory itself changes, so the size of a volume and the links in it do not matter. It
 * changes only if that overrides nobody's choice:
 *
 *     it is root's with mode 0755, as it was created                    set
 *     it was just filled from the image                                 set
 *     it is empty, and did not get this very owner and mode before      set
 *     anything else, such as PostgreSQL's 0700 or a restored directory  left alone
 *
 * Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_MOUNTS_MOUNT_OWNER_H
#define WHERRY_RUNTIME_CONTAINER_MOUNTS_MOUNT_OWNER_H

#include "runtime/bundle/container_spec.h"

struct err;

/* True when @mount asks for an owner or a mode, and may: it is not read-only. */
bool mount_owner_is_wanted(const struct container_mount *mount);

/* True when the directory at @path has nothing in it but what mkfs leaves. */
bool mount_owner_is_empty(const char *path);

/* Apply the owner and mode of @mount to its source. Containers may control that path after its
 * first @trusted bytes, so no link is followed there. A source that is missing or not a directory
 * is fine, and so is a file system that refuses. */
int mount_owner_apply(const struct container_mount *mount, size_t trusted, bool just_filled,
                      struct err *err);

#endif
