/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite_paths - the host paths that are backed up, to the targets that ask for them.
 *
 * For each node that holds data at such a path (a home, see host_path.h), there is a backup item of
 * the kind OFFSITE_VOLUME. Its name is "PATH@NODE", and its storage is the path. Pure functions;
 * the store's thread.
 */
#ifndef WHERRY_STORE_OFFSITE_OFFSITE_PATHS_H
#define WHERRY_STORE_OFFSITE_OFFSITE_PATHS_H

#include "store/offsite/offsite_items.h"

enum {
    OFFSITE_PATHS_LEVEL = 11,
};

/* True when @name, which is an item's name or its storage, is that of a host path. */
static inline bool offsite_is_host_path(const char *name)
{
    return name && *name == '/';
}

/* True unless @item is a host path, and @target gets none. */
bool offsite_target_covers(const struct offsite_target *target, const struct offsite_item *item);

/* True when a target gets host paths. */
bool offsite_paths_are_wanted(struct store *store);

/* Return the clean host path of @mount, which is one of @spec, if a target gets its backups; else
 * NULL. The caller frees it. */
char *offsite_path_of_mount(struct store *store, const struct spec *spec,
                            const struct mount_spec *mount);

/* True when @mount has files of the host path @name: it is that path, or one inside or around it.
 */
bool offsite_path_is_mounted(const struct mount_spec *mount, const char *name);

#endif
