/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dump_load - load a dump into a database that has started on an empty data directory, or into any
 * other service that has started on its restored files.
 *
 * At their first start, database images run a temporary server and then shut it down. It listens
 * only on a Unix socket or on localhost, and must not get the dump. Blocking; any thread.
 */
#ifndef WHERRY_NODE_BACKUP_OFFSITE_DUMP_LOAD_H
#define WHERRY_NODE_BACKUP_OFFSITE_DUMP_LOAD_H

#include "store/offsite/offsite_dump.h"

#include <stdatomic.h>

struct runtime;
struct secret_mask;

/* What the loop's thread knows of the task. */
enum dump_load_task {
    LOADER_STARTING,
    LOADER_RUNNING, /* it has no health check */
    LOADER_HEALTHY,
    LOADER_UNHEALTHY,
};

/* Everything is borrowed. */
struct dump_load {
    struct runtime *rt;
    const char *container;
    const struct secret_mask *mask; /* of that container */
    const char *netns;    /* NULL unless the container has a network namespace to itself */
    const char *data_dir; /* NULL: it is no known database, so @task says when it is ready */
    const _Atomic enum dump_load_task *task;
    const char *dump; /* the file */
    const struct dump_loader *loader;
    const atomic_bool *cancel;
    _Atomic int64_t *percent;
};

/* Find the data directories of databases in @dir, which may be one itself or have them up to two
 * levels down. Returns how many there are. The caller frees *@ret_path, which is the relative path
 * of one of them, or NULL. */
size_t dump_load_find_databases(const char *dir, char **ret_path);

/* Wait for the real server, and run the command. On failure the database may be half loaded. */
int dump_load_run(const struct dump_load *load, struct err *err);

/* True for a line in which psql reports a failed statement, unless that only concerns a role or
 * database that the first start has or has not created. psql exits with 0 all the same. Pure. */
bool dump_load_is_error(const char *line);

#endif
