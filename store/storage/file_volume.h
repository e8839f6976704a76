/* SPDX-License-Identifier: Apache-2.0 */
/*
 * file_volume - a volume that stands for a single file beside a Compose file.
 *
 * The volume's directory may be the whole project directory, but only that one file and its SQLite
 * journals belong to the volume. Pure functions; the store's thread.
 */
#ifndef WHERRY_STORE_STORAGE_FILE_VOLUME_H
#define WHERRY_STORE_STORAGE_FILE_VOLUME_H

#include "store/model.h"

struct store;

/* Return true if @volume is a single file in a user's own directory. The other files in that
 * directory must then never be read or replaced. Any thread may call this. */
bool file_volume_is_in_place(const struct volume *volume);

/* Return the name of the file that @volume stands for. The caller frees it. Returns NULL if the
 * volume is a directory. Also returns NULL if no service mounts the volume, because only the mounts
 * record the file's name. */
char *file_volume_entry(struct store *store, const struct volume *volume);

#endif
