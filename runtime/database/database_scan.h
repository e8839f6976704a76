/* SPDX-License-Identifier: Apache-2.0 */
/*
 * database_scan - find the SQLite databases in a volume by their files.
 *
 * The volume is untrusted and may be changing. Only the first bytes of files are read, and no link
 * is followed. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_DATABASE_DATABASE_SCAN_H
#define WHERRY_RUNTIME_DATABASE_DATABASE_SCAN_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

struct listing;
struct stat;

enum {
    SQLITE_FILES = 3,
    DATABASE_SCAN_MAX = 100,
};

/* The name suffixes of the files of an SQLite database: "" for the main file, then the suffixes of
 * the write-ahead log (WAL) and of the journal. */
extern const char *const sqlite_suffixes[SQLITE_FILES];

struct found_database {
    char *path;         /* of the main file in the volume; "" if the volume is that file */
    bool is_wal;        /* it is in WAL mode */
    int64_t bytes;      /* the size including the WAL and the journal */
    int64_t changed_ns; /* the latest change time of its files */
};

struct database_scan {
    struct found_database *list; /* the most recently changed first */
    size_t list_n;
};

/* What the last scan of a volume has found. Zeroed, there was none. */
struct database_history {
    int64_t scanned_ms; /* it has seen the files that changed before this time */
    char **paths;
    size_t paths_n;
};

/* List up to DATABASE_SCAN_MAX databases of @listing in @ret. A file that @history names counts as
 * a database whatever it contains, so that a damaged one is still tested. Stops early if *@cancel
 * becomes true. Anything that cannot be read is skipped. */
void database_scan_run(struct listing *listing, const struct database_history *history,
                       const atomic_bool *cancel, struct database_scan *ret);

/* Free the list and zero it. */
void database_scan_release(struct database_scan *scan);

/* Open the regular file @path, with @suffix appended, below @dir_fd for reading. Returns the
 * descriptor, or -1 with errno set if the file is not a regular file or the path contains a
 * symlink. */
int database_file_open(int dir_fd, const char *path, const char *suffix, struct stat *ret_st);

#endif
