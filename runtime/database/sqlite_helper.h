/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sqlite_helper - let SQLite open a copy of a service's database, which is untrusted.
 *
 * The database is opened by a helper process: the wherry binary, run under another name in the
 * sandbox that is also used for the backup tool restic. The helper has no privileges and no
 * network, and sees only the directory of the copy. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_DATABASE_SQLITE_HELPER_H
#define WHERRY_RUNTIME_DATABASE_SQLITE_HELPER_H

#include <stdatomic.h>

struct err;
struct runtime;

#define SQLITE_HELPER      "/bin/wherry-sqlite" /* the helper's argv[0] */
#define SQLITE_HELPER_FILE "db"                 /* the name of the database in its directory */

enum sqlite_task {
    SQLITE_TASK_RECOVER, /* apply the WAL or undo the journal, so that the main file is enough */
    SQLITE_TASK_CHECK,   /* run PRAGMA integrity_check */
};

/* Run the helper to do @task on the database in the directory @dir. Only root may have access to
 * the parent of @dir. The directory and its files get another owner, and must be treated as
 * untrusted afterwards. Returns ERR_CORRUPT if the database is damaged, and ERR_UNSUPPORTED if it
 * needs an extension or a newer SQLite. */
int sqlite_helper_run(const struct runtime *rt, enum sqlite_task task, const char *dir,
                      const atomic_bool *cancel, struct err *err);

/* The main function of the helper process. @argument is its only command-line argument. */
[[noreturn]] void sqlite_helper_main(const char *argument);

#endif
