/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dump_loader - find the command that loads a service's database dump during a restore.
 *
 * A service can specify the load command (backup_spec.restore). Otherwise the command is inferred,
 * if the dump command is one plain call of pg_dumpall, pg_dump, mysqldump, mariadb-dump or
 * mongodump. The inferred command uses the user, password and address of that call. Pure functions;
 * any thread.
 */
#ifndef WHERRY_STORE_OFFSITE_DUMP_LOADER_H
#define WHERRY_STORE_OFFSITE_DUMP_LOADER_H

#include "store/spec/spec.h"

/* Commands for a task's container. */
struct dump_loader {
    char **load; /* reads the dump from stdin; fails if any of it was not loaded */
    size_t load_n;
    char **ready; /* exits with 0 once the server accepts connections; empty: not known */
    size_t ready_n;
    bool is_given;   /* @load is the service's own restore command */
    bool is_partial; /* the dump is known to have only the databases that its command names */
} RECORD(dump_loader);

/*
 * Return true if the dump of @backup can be loaded. Unless @ret is NULL, it then gets the commands;
 * free them with record_release(). Returns false without a dump command, and when there is no
 * restore command and none can be inferred.
 */
bool dump_loader_of(const struct backup_spec *backup, struct dump_loader *ret);

#endif
