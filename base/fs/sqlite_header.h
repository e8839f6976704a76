/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sqlite_header - recognize an SQLite database by its first bytes (see SQLite's "Database File
 * Format").
 */
#ifndef WHERRY_BASE_FS_SQLITE_HEADER_H
#define WHERRY_BASE_FS_SQLITE_HEADER_H

#include <string.h>

#define SQLITE_HEADER_MAGIC "SQLite format 3"

enum {
    SQLITE_HEADER_BYTES = 20, /* how many bytes these functions read */
};

/* Return true if @head is the start of an SQLite database. */
static inline bool sqlite_header_is_valid(const char head[SQLITE_HEADER_BYTES])
{
    return memcmp(head, SQLITE_HEADER_MAGIC, sizeof(SQLITE_HEADER_MAGIC)) == 0;
}

/* Return true if @head is the start of an SQLite database in WAL mode. */
static inline bool sqlite_header_is_wal(const char head[SQLITE_HEADER_BYTES])
{
    return sqlite_header_is_valid(head) && head[18] == 2 && head[19] == 2;
}

#endif
