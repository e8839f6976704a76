/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite_path - decide which host paths are backed up. Only backup targets with the setting
 * host_paths receive them.
 *
 * A host path is the absolute source path of a bind mount. An item is one thing that is backed up
 * (offsite_items.h). For each node that holds data at a host path (a home, see host_path.h), there
 * is an item of the kind OFFSITE_VOLUME. Its name is "PATH@NODE", and its field @storage is the
 * path. Pure functions; the store's thread.
 */
#ifndef WHERRY_STORE_OFFSITE_OFFSITE_PATH_H
#define WHERRY_STORE_OFFSITE_OFFSITE_PATH_H

#include "store/offsite/offsite_items.h"

enum {
    OFFSITE_PATHS_LEVEL = 11, /* the cluster feature level that backups of host paths require */
};

/* Return true if @name, which is an item's name or its storage, refers to a host path. */
static inline bool offsite_path_is_item(const char *name)
{
    return name && *name == '/';
}

/* Return false if @item is a host path and @target does not back up host paths. Otherwise return
 * true. */
bool offsite_path_is_covered(const struct offsite_target *target, const struct offsite_item *item);

/* Return true if any target backs up host paths. */
bool offsite_path_any_wanted(struct store *store);

/* If some target backs up the host path of @mount, return that path, normalized. Otherwise return
 * NULL. @mount is a mount of @spec. The caller frees the path. */
char *offsite_path_of_mount(struct store *store, const struct spec *spec,
                            const struct mount_spec *mount);

/* Return true if @mount overlaps the host path @name: it mounts that path, a path inside it, or a
 * parent of it. */
bool offsite_path_is_mounted(const struct mount_spec *mount, const char *name);

#endif
