/* SPDX-License-Identifier: Apache-2.0 */
/*
 * index_schema - the tables of the index.
 *
 * PRAGMA user_version is SCHEMA_VERSION, or 0 in a new file. A release that changes the tables has
 * the next number, and makes them of those of the one before.
 */
#include "runtime/image/index/index_db.h"

#include "base/base.h"
#include "base/log.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

enum {
    SCHEMA_VERSION = 2,
    BUSY_TIMEOUT_MS = 5000,
    RESERVE_BYTES = 1 << 20, /* more than the pages after which a checkpoint is made */
};

static const char schema[] =
    "CREATE TABLE manifest(digest TEXT PRIMARY KEY, config TEXT NOT NULL,"
    " size_bytes INTEGER NOT NULL, created_ms INTEGER NOT NULL,"
    " used_ms INTEGER NOT NULL DEFAULT 0) WITHOUT ROWID;"
    "CREATE TABLE name(name TEXT PRIMARY KEY, digest TEXT NOT NULL REFERENCES manifest(digest),"
    " created_ms INTEGER NOT NULL, loaded INTEGER NOT NULL DEFAULT 0) WITHOUT ROWID;"
    "CREATE INDEX name_digest ON name(digest);"
    /* The digest and size of its unpacked tree, and whether that was found damaged. */
    "CREATE TABLE layer(chain_id TEXT PRIMARY KEY, number INTEGER NOT NULL UNIQUE,"
    " tree TEXT NOT NULL DEFAULT '', bytes INTEGER NOT NULL DEFAULT 0,"
    " entries INTEGER NOT NULL DEFAULT 0, damaged INTEGER NOT NULL DEFAULT 0) WITHOUT ROWID;"
    "CREATE TABLE manifest_layer(digest TEXT NOT NULL REFERENCES manifest(digest)"
    " ON DELETE CASCADE, position INTEGER NOT NULL, chain_id TEXT NOT NULL,"
    " PRIMARY KEY(digest, position)) WITHOUT ROWID;"
    "CREATE INDEX manifest_layer_chain ON manifest_layer(chain_id);"
    "CREATE TABLE blob(digest TEXT NOT NULL, manifest TEXT NOT NULL"
    " REFERENCES manifest(digest) ON DELETE CASCADE, PRIMARY KEY(digest, manifest)) WITHOUT ROWID;"
    "CREATE INDEX blob_manifest ON blob(manifest);"
    "CREATE TABLE hold(holder TEXT PRIMARY KEY, digest TEXT NOT NULL"
    " REFERENCES manifest(digest)) WITHOUT ROWID;"
    "CREATE INDEX hold_digest ON hold(digest);"
    /* Folders of replaced layers that a container still stands on. */
    "CREATE TABLE replaced(number INTEGER NOT NULL, holder TEXT NOT NULL,"
    " PRIMARY KEY(number, holder)) WITHOUT ROWID;"
    /* What services need. */
    "CREATE TABLE keep(ref TEXT PRIMARY KEY) WITHOUT ROWID;";

static int read_version(struct index *index, int *ret, struct err *err)
{
    cleanup_stmt sqlite3_stmt *st = NULL;
    int rv = index_prepare(index, &st, err, "PRAGMA user_version", "");
    if (rv < 0 || (rv = index_step(index, st, err)) < 0)
        return rv;
    *ret = sqlite3_column_int(st, 0);
    return 0;
}

/* Who gives space back must not need any: the write-ahead log has its blocks before the disk is
 * full, and keeps them while nobody has the index open
 * (sqlite.org/c3ref/c_fcntl_begin_atomic_write.html, SQLITE_FCNTL_PERSIST_WAL). Locks are on other
 * files, so it may be opened and closed. Without room the index works all the same. */
static void reserve(struct index *index)
{
    int on = 1;
    sqlite3_file_control(index->db, "main", SQLITE_FCNTL_PERSIST_WAL, &on);
    cleanup_free char *path = str_printf("%s-wal", index->path);
    cleanup_close int fd = open(path, O_RDWR | O_CLOEXEC);
    if (fd >= 0 && fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, RESERVE_BYTES) < 0)
        log_debug("image", "cannot preallocate %s: %s", path, strerror(errno));
}

/* Exclusive before the first use of the write-ahead log: its index is then in the heap, not in a
 * mapped file, where a write without a block for it ends the process by SIGBUS
 * (sqlite.org/wal.html, "Use of WAL Without Shared-Memory"). */
int index_set_up(struct index *index, struct err *err)
{
    int version = 0;
    char pragma[40];
    sqlite3_busy_timeout(index->db, BUSY_TIMEOUT_MS);
    int rv = index_run(index,
                       "PRAGMA locking_mode=EXCLUSIVE;"
                       "PRAGMA journal_mode=WAL; PRAGMA synchronous=FULL; PRAGMA foreign_keys=ON;"
                       "PRAGMA cache_size=-256; PRAGMA trusted_schema=OFF;"
                       "PRAGMA wal_autocheckpoint=200; PRAGMA temp_store=MEMORY;",
                       err);
    if (rv < 0 || (rv = read_version(index, &version, err)) < 0)
        return rv;
    reserve(index);
    if (version == SCHEMA_VERSION)
        return 0;
    if (version != 0)
        return err_set(err, ERR_UNSUPPORTED,
                       "image index %s has unsupported version %d (this build supports %d): it was "
                       "written by another version of wherry",
                       index->path, version, SCHEMA_VERSION);
    if ((rv = index_run(index, "BEGIN IMMEDIATE", err)) < 0)
        return rv;
    rv = index_run(index, schema, err);
    snprintf(pragma, sizeof(pragma), "PRAGMA user_version=%d", SCHEMA_VERSION);
    if (rv == 0)
        rv = index_run(index, pragma, err);
    return index_finish(index, rv, err);
}
