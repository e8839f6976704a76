/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sqlite_helper - let SQLite open a copy of a service's database, which may be hostile.
 *
 * The wherry binary does that under another name, in restic's sandbox. It has no privileges and no
 * network there, and sees only the directory of the copy. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_DATABASE_SQLITE_HELPER_H
#define WHERRY_RUNTIME_DATABASE_SQLITE_HELPER_H

#include <stdatomic.h>

struct err;
struct runtime;

#define SQLITE_HELPER      "/bin/wherry-sqlite" /* its argv[0] */
#define SQLITE_HELPER_FILE "db"                 /* the name of the database in its directory */

enum sqlite_task {
    SQLITE_TASK_RECOVER, /* apply the WAL or undo the journal, so that the main file is enough */
    SQLITE_TASK_CHECK,   /* run PRAGMA integrity_check */
};

/* Do @task in the directory @dir, whose parent only root may enter. The directory and its files get
 * another owner, and are hostile afterwards. Returns ERR_CORRUPT if the database is damaged, and
 * ERR_UNSUPPORTED if it needs an extension or a newer SQLite. */
int sqlite_helper_run(const struct runtime *rt, enum sqlite_task task, const char *dir,
                      const atomic_bool *cancel, struct err *err);

/* Be the helper, with the one @argument that it was started with. */
_Noreturn void sqlite_helper_main(const char *argument);

#endif
