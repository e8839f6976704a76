/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_remounts - find the volumes whose driver options a deploy changes.
 *
 * The options are not part of a service's spec. The service's tasks still have to be replaced, or
 * they would switch to the new file system whenever they happen to start next.
 *
 * Inside store/ only.
 */
#ifndef WHERRY_STORE_APPLY_STORAGE_VOLUME_REMOUNTS_H
#define WHERRY_STORE_APPLY_STORAGE_VOLUME_REMOUNTS_H

#include "store/apply/apply.h"

struct volume_remounts {
    const char **names; /* the caller frees the array; the names belong to the change */
    size_t names_n;
};

/* Return the volumes of stack @stack_id that @change mounts differently. Call this before the
 * volumes are written. Below feature level 10 the list is empty, because older nodes must get the
 * same result from the change. */
struct volume_remounts volume_remounts_find(struct store *store, int64_t stack_id,
                                            const struct change_stack_deploy *change);

/* True when @spec mounts one of @remounts. */
bool volume_remounts_affect(const struct volume_remounts *remounts, const struct spec *spec);

#endif
