/* SPDX-License-Identifier: Apache-2.0 */
/*
 * share - the directory of a file server that a volume mounts, written as "SERVER:/PATH".
 *
 * Volumes with different names can be the same share, for example after their stack was renamed.
 * Servers are compared by the name or address that the volume gives. Pure.
 */
#ifndef WHERRY_STORE_STORAGE_SHARE_H
#define WHERRY_STORE_STORAGE_SHARE_H

#include "store/model.h"

/* Return the share that @volume mounts for writing, as a new string. Return NULL if it is read-only
 * or not on a file server. */
char *share_of_volume(const struct volume *volume);

/* Return the path within @share, or NULL if that string is no share. */
const char *share_path(const char *share);

/* Return true if @a and @b are shares of the same server. Either may be NULL. */
bool share_has_same_server(const char *a, const char *b);

#endif
