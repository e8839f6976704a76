/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite_advice - suggest the Compose line that makes a database's backups consistent.
 *
 * Pure functions; the store's thread.
 */
#ifndef WHERRY_STORE_OFFSITE_OFFSITE_ADVICE_H
#define WHERRY_STORE_OFFSITE_OFFSITE_ADVICE_H

#include "store/offsite/offsite_items.h"

/* "x-wherry: {backup: ...}" for a service with @spec that runs @database (offsite_item.database).
 * It names variables, never a password. A new string. */
char *offsite_advice_line(const char *database, const struct spec *spec);

/* Return the dump command of that line, as a Compose file has it, or NULL if it has none. The
 * caller frees it. */
char *offsite_advice_dump(const char *database, const struct spec *spec);

/* The advice for OFFSITE_WAL_FILE. */
#define OFFSITE_WAL_ADVICE "mount its directory instead of the file, or its latest commits get lost"

/*
 * Return "add to service NAME: LINE" for @item, which must have a database. LINE comes from
 * offsite_advice_line(). The caller frees the result.
 */
char *offsite_advice(struct store *store, const struct offsite_item *item);

#endif
