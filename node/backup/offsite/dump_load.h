/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dump_load - load a dump into a database that has started on an empty data directory, or into any
 * other service that has started on its restored files.
 *
 * At their first start, database images run a temporary server and then shut it down. The temporary
 * server listens only on a Unix socket or on localhost. The dump must not be loaded into it, so
 * this module waits for the real server. Blocking; any thread.
 */
#ifndef WHERRY_NODE_BACKUP_OFFSITE_DUMP_LOAD_H
#define WHERRY_NODE_BACKUP_OFFSITE_DUMP_LOAD_H

#include "store/offsite/dump_loader.h"

#include <stdatomic.h>

struct runtime;
struct secret_mask;

/* The condition of the task that receives the dump, which the loop thread keeps up to date. */
enum dump_load_task {
    LOADER_STARTING,
    LOADER_RUNNING, /* the task runs, and has no health check */
    LOADER_HEALTHY,
    LOADER_UNHEALTHY,
};

/* The parameters of one load. All pointers are borrowed. */
struct dump_load {
    struct runtime *rt;
    const char *container;
    const struct secret_mask *mask; /* hides the container's secrets in error messages */
    const char *netns; /* NULL unless the container has a network namespace to itself */
    /* The database's data directory. If it is NULL, the service is not a known database, and @task
     * says when it is ready. */
    const char *data_dir;
    const _Atomic enum dump_load_task *task;
    const char *dump;                 /* the path of the dump file */
    const struct dump_loader *loader; /* the command that loads the dump */
    const atomic_bool *cancel;
    _Atomic int64_t *percent; /* receives the progress */
};

/* Find the data directories of databases in @dir, looking at @dir itself and up to two levels below
 * it. Returns how many there are. The caller frees *@ret_path, which is the relative path of one of
 * them, or NULL. */
size_t dump_load_find_databases(const char *dir, char **ret_path);

/* Wait until the real server is ready, and run the load command with the dump on its stdin. After a
 * failure the database may be half loaded. */
int dump_load_run(const struct dump_load *load, struct err *err);

/* Return true if @line is psql's report of a failed statement. The output has to be checked because
 * psql exits with 0 anyway. Harmless errors do not count: a role or database that already exists, a
 * database that does not exist, or the failure to drop the current user. Pure. */
bool dump_load_is_error(const char *line);

#endif
