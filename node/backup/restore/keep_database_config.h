/* SPDX-License-Identifier: Apache-2.0 */
/*
 * keep_database_config - the configuration files in a database's data directory, which a dump
 * lacks.
 *
 * They are set aside before the directory is emptied. Once the dump is loaded they are put back,
 * unless the server might not start with them. Blocking; any thread.
 */
#ifndef WHERRY_NODE_BACKUP_RESTORE_KEEP_DATABASE_CONFIG_H
#define WHERRY_NODE_BACKUP_RESTORE_KEEP_DATABASE_CONFIG_H

#include "node/backup/offsite/dump_load.h"

/* Copy the configuration files of the restored data directory @database, a path below @top, to the
 * new directory @kept, durably. */
int dump_settings_keep(const char *top, const char *database, const char *kept, struct err *err);

/* Put those in @kept that differ into the directory @database below @top, and make PostgreSQL in
 * the container of @load read them. Returns a sentence that names them, or NULL. The caller frees
 * it. */
char *dump_settings_restore(const struct dump_load *load, const char *top, const char *database,
                            const char *kept);

#endif
