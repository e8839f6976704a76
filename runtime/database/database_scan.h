/* SPDX-License-Identifier: Apache-2.0 */
/*
 * database_scan - find the databases in a volume by their files.
 *
 * The volume is untrusted and may be changing. Only names and the first bytes of files are read,
 * and no link is followed. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_DATABASE_DATABASE_SCAN_H
#define WHERRY_RUNTIME_DATABASE_DATABASE_SCAN_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct stat;

#define DATABASE_SQLITE "SQLite"

enum {
    SQLITE_FILES = 3,
};

/* The name suffixes of the files of an SQLite database: "" for the main file, then the suffixes of
 * the write-ahead log (WAL) and of the journal. */
extern const char *const sqlite_suffixes[SQLITE_FILES];

struct found_database {
    const char *kind; /* a static display name: DATABASE_SQLITE, "postgres", "bbolt", ... */
    /* The database's main file or directory, relative to the scanned path. It is "" if the database
     * is the scanned path itself. */
    char *path;
    uint64_t inode;
    bool is_wal;        /* it is an SQLite database in WAL mode */
    int64_t bytes;      /* for SQLite, the size including the WAL and the journal */
    int64_t changed_ns; /* the latest change time of its files */
};

struct database_scan {
    struct found_database *list; /* the most recently changed first */
    size_t list_n;
};

/* Search the directory or file @top for databases, and list them in @ret. Stops early if *@cancel
 * becomes true. Anything that cannot be read is skipped. */
void database_scan_run(const char *top, const atomic_bool *cancel, struct database_scan *ret);

/* Check only the file @name in the directory @dir, and list it in @ret if it is a database. */
void database_scan_entry(const char *dir, const char *name, struct database_scan *ret);

/* Return the database of @scan that has the kind and path of @like, or NULL. */
const struct found_database *database_scan_find(const struct database_scan *scan,
                                                const struct found_database *like);

/* Free the list and zero it. */
void database_scan_release(struct database_scan *scan);
#define cleanup_database_scan __attribute__((cleanup(database_scan_release)))

/* Open the regular file @path, with @suffix appended, below @dir_fd for reading. Returns the
 * descriptor, or -1 with errno set if the file is not a regular file or the path contains a
 * symlink. */
int database_file_open(int dir_fd, const char *path, const char *suffix, struct stat *ret_st);

/* Return the change time in @st. */
int64_t database_file_changed_ns(const struct stat *st);

#endif
