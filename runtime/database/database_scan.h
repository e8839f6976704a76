/* SPDX-License-Identifier: Apache-2.0 */
/*
 * database_scan - find the databases in a volume by their files.
 *
 * The volume is hostile and may be changing. Only names and the first bytes of files are read, and
 * no link is followed. Blocking; any thread.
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

/* The suffixes of the files that hold an SQLite database: none, its WAL's and its journal's. */
extern const char *const sqlite_suffixes[SQLITE_FILES];

struct found_database {
    const char *kind; /* static, for people: DATABASE_SQLITE, "postgres", "bbolt", ... */
    char *path;       /* of its main file or its directory, relative; "": the top itself */
    uint64_t inode;
    bool is_wal;        /* it is an SQLite database in WAL mode */
    int64_t bytes;      /* of an SQLite database with its WAL and journal */
    int64_t changed_ns; /* the latest change time of its files */
};

struct database_scan {
    struct found_database *list; /* the most recently changed first */
    size_t list_n;
};

/* Search the directory or file @top, until *@cancel is set. What cannot be read is skipped. */
void database_scan_run(const char *top, const atomic_bool *cancel, struct database_scan *ret);

/* Look at only the file @name in the directory @dir. */
void database_scan_entry(const char *dir, const char *name, struct database_scan *ret);

/* Return the database of @scan that has the kind and path of @like, or NULL. */
const struct found_database *database_scan_find(const struct database_scan *scan,
                                                const struct found_database *like);

/* Free the list and zero it. */
void database_scan_release(struct database_scan *scan);
#define cleanup_database_scan __attribute__((cleanup(database_scan_release)))

/* Open the regular file whose path below @dir_fd is @path and @suffix for reading. Returns -1 with
 * errno set if it is anything else, or if the path has a link in it. */
int database_file_open(int dir_fd, const char *path, const char *suffix, struct stat *ret_st);

/* Return the change time in @st. */
int64_t database_file_changed_ns(const struct stat *st);

#endif
