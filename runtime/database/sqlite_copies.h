/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sqlite_copies - turn each SQLite database of a moment (moment.h) into a single file.
 *
 * A moment has a database as a crash leaves it, perhaps with a WAL or a journal. SQLite recovers a
 * copy of those files (sqlite_helper.h), so that whoever downloads only the main file gets all of
 * the database. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_DATABASE_SQLITE_COPIES_H
#define WHERRY_RUNTIME_DATABASE_SQLITE_COPIES_H

#include "runtime/database/database_scan.h"
#include "runtime/moment/moment.h"

struct sqlite_copy {
    const char *path; /* of the original database; it is borrowed from the scan */
    int fd;           /* the copy, which has the original's attributes and needs no other file */
};

struct sqlite_copies {
    struct sqlite_copy *list;
    size_t list_n;
};

/* Make @moment keep the databases of @scan, but for large ones that have not changed for a week.
 * Returns true if there are any. */
bool sqlite_copies_prepare(struct moment *moment, const struct database_scan *scan);

/* Return a flaw if a database of @scan, in the directory @top, is in a commit that could not be
 * undone after a crash. Otherwise return NULL. The caller frees it. */
char *sqlite_copies_find_obstacle(const char *top, const struct database_scan *scan);

/* Copy the databases of @scan from @moment into the directory @capture->to. Unless @copies_all is
 * set, those that are a single file already are left out. So are those that cannot be copied. */
void sqlite_copies_make(const struct runtime *rt, struct moment *moment,
                        const struct volume_capture *capture, const struct database_scan *scan,
                        bool copies_all, struct sqlite_copies *ret);

/* Close and free everything, and zero @copies. The files stay. */
void sqlite_copies_release(struct sqlite_copies *copies);

#endif
