/* SPDX-License-Identifier: Apache-2.0 */
/*
 * file_volume - a volume that stands for a single file beside a Compose file.
 *
 * Its directory may be the whole project, but the volume is only that entry and its SQLite
 * journals. Pure functions; the store's thread.
 */
#ifndef WHERRY_STORE_STORAGE_FILE_VOLUME_H
#define WHERRY_STORE_STORAGE_FILE_VOLUME_H

#include "store/model.h"

struct store;

/* Return true if @volume is a single file in a user's directory, whose other entries nothing may
 * read or replace. Any thread. */
bool file_volume_is_in_place(const struct volume *volume);

/* Return the name of the file that @volume is, which the caller frees. Returns NULL if it is a
 * directory, or if no service mounts it: only the mounts have that name. */
char *file_volume_entry(struct store *store, const struct volume *volume);

#endif
