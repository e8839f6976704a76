/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sqlite_copy - consistent copies of SQLite databases that are in use, on any file system.
 *
 * Each database is copied with its WAL or journal while its writers run. If a database has changed
 * meanwhile, the containers that write to it are frozen, and the copies of the changed files are
 * brought up to date. The result looks like the files after a crash, so SQLite then recovers each
 * copy (sqlite_helper.h).
 *
 * In WAL mode, the locks of an ordinary reader keep checkpoints from changing the main file, so the
 * length of the freeze does not depend on that file's size. SQLite's own backup is not used,
 * because with a rollback journal it makes writers fail with SQLITE_BUSY, and it cannot read a
 * database that is permanently locked. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_DATABASE_SQLITE_COPY_H
#define WHERRY_RUNTIME_DATABASE_SQLITE_COPY_H

#include "runtime/database/database_scan.h"
#include "runtime/volume/backup_staging.h"

struct sqlite_copy {
    char *path;      /* the path of the original database, relative to the volume */
    int fd;          /* the copy, which has the original's attributes and needs no other file */
    int original_fd; /* the original, kept open so that its inode number is not reused */
};

struct sqlite_copies {
    struct sqlite_copy *list;
    size_t list_n;
    int64_t paused_ms; /* the longest time for which the writers were frozen */
    char *obstacle;    /* a message that says why a database could not be copied, or NULL */
};

/* Copy the SQLite databases that @scan has found in the volume of @capture, all as of the same
 * moment. Databases that cannot be copied are left out, and so are large databases that have not
 * changed for a week. */
void sqlite_copies_make(struct runtime *rt, const struct volume_capture *capture,
                        const struct database_scan *scan, struct sqlite_copies *ret);

/* Return true if @copies has a copy of @database, and the copy's original has the same path and
 * inode as @database. */
bool sqlite_copies_have(const struct sqlite_copies *copies, const struct found_database *database);

/* Close and free everything, and zero @copies. The files stay. */
void sqlite_copies_release(struct sqlite_copies *copies);

#endif
