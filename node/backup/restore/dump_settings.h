/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dump_settings - preserves the configuration files in a database's data directory when the
 * database is restored from a dump, which does not contain them.
 *
 * The function names call these files the "settings". They are set aside before the directory is
 * emptied. Once the dump is loaded they are put back, unless the server might not start with them.
 * Blocking; any thread.
 */
#ifndef WHERRY_NODE_BACKUP_RESTORE_DUMP_SETTINGS_H
#define WHERRY_NODE_BACKUP_RESTORE_DUMP_SETTINGS_H

#include "node/backup/offsite/dump_load.h"

/* Copy the configuration files of the restored data directory @database, a path below @top, to the
 * new directory @kept, durably. */
int dump_settings_keep(const char *top, const char *database, const char *kept, struct err *err);

/* Copy the files in @kept that differ from the current ones back into the directory @database below
 * @top, and make PostgreSQL in the container of @load reload them. Returns a sentence for the user
 * that names the files and says whether they were put back, or NULL if no file differs. The caller
 * frees the sentence. */
char *dump_settings_restore(const struct dump_load *load, const char *top, const char *database,
                            const char *kept);

#endif
