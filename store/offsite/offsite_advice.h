/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite_advice - suggest the Compose line that makes a database's backups consistent.
 *
 * Files that are copied while a database writes to them may be unusable. An item is one thing that
 * is backed up, such as a volume (offsite_items.h). Pure functions; the store's thread.
 */
#ifndef WHERRY_STORE_OFFSITE_OFFSITE_ADVICE_H
#define WHERRY_STORE_OFFSITE_OFFSITE_ADVICE_H

#include "store/offsite/offsite_items.h"

/* Return the Compose line "x-wherry: {backup: ...}" to suggest for a service with @spec that runs
 * @database (offsite_item.database). The line refers to variables, and never contains a password.
 * The caller frees it. */
char *offsite_advice_line(const char *database, const struct spec *spec);

/* Return the dump command that offsite_advice_line() suggests, escaped for a Compose file, or NULL
 * if it suggests no dump. The caller frees the command. */
char *offsite_advice_dump(const char *database, const struct spec *spec);

/* The advice for a SQLite database in WAL mode that is mounted as a single file (OFFSITE_WAL_FILE
 * in offsite_items.h). */
#define OFFSITE_WAL_ADVICE "mount its directory instead of the file, or its latest commits get lost"

/*
 * Return "add to service NAME: LINE" for @item, which must have a database. LINE comes from
 * offsite_advice_line(). The caller frees the result.
 */
char *offsite_advice(struct store *store, const struct offsite_item *item);

#endif
