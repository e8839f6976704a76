/* SPDX-License-Identifier: Apache-2.0 */
/*
 * saved_databases - finds the SQLite databases among a volume's files during a backup,
 * lists them for the drill, and lets each be saved as a single file.
 *
 *     saved_databases_recall()    optional
 *     saved_databases_find()
 *     saved_databases_copy()      optional, once the moment has been taken
 *     saved_databases_list()      before the upload
 *     saved_databases_release()
 *
 * A struct saved_databases starts zeroed, and holds what was found in one volume. Blocking; any
 * thread.
 */
#ifndef WHERRY_NODE_BACKUP_OFFSITE_SAVED_DATABASES_H
#define WHERRY_NODE_BACKUP_OFFSITE_SAVED_DATABASES_H

#include "node/backup/offsite/item_source.h"
#include "runtime/database/sqlite_copies.h"
#include "runtime/restic/restic.h"
#include "store/offsite/offsite.h"

/* The name of a file in the snapshot that lists the SQLite databases, for test restores. Each
 * record is one of the two characters below, the database's path in the volume, and a 0 byte. */
#define SQLITE_LIST_ENTRY "sqlite"

enum {
    SQLITE_LIST_WHOLE = '=', /* a consistent copy was saved, as a single file */
    SQLITE_LIST_RAW = '+', /* the files were saved as they were, perhaps with a WAL or a journal */
    SQLITE_LIST_MAX = DATABASE_SCAN_MAX,
};

struct saved_databases {
    struct database_scan scan;
    struct restic_override *overrides; /* make restic save the copies instead of the live files */
    size_t overrides_n;
    char *list; /* the file to save as SQLITE_LIST_ENTRY; NULL: there is none */
    int64_t list_bytes;
    /* Private. */
    struct database_history history;
    struct sqlite_copies copies;
};

/* Learn which databases the backup @good of the snapshots' directory @path has, so that only the
 * files that have changed since @since_ms need to be searched. A failure has no effect. */
void saved_databases_recall(struct saved_databases *saved, const struct restic *r, const char *path,
                            const struct offsite_run *good, int64_t since_ms);

/* Find the databases of @listing, and forget any earlier ones and their copies. */
void saved_databases_find(struct saved_databases *saved, struct listing *listing,
                          const atomic_bool *cancel);

/* Copy the databases from @moment to the directory @capture->to, and set the overrides. If restic
 * reads the moment @in_view, the copies become part of the moment. */
void saved_databases_copy(struct saved_databases *saved, const struct runtime *rt,
                          struct moment *moment, const struct volume_capture *capture,
                          bool in_view);

/* If there are databases, write their list into the directory @dir. */
int saved_databases_list(struct saved_databases *saved, const char *dir, struct err *err);

/* Return true if the backup of @source may lack the WAL of an SQLite database. That happens if a
 * database in WAL mode is mounted as a single file, or is covered by such a mount. */
bool saved_databases_lack_wal(const struct saved_databases *saved,
                              const struct item_source *source);

/* Free what @saved holds. Files on disk are not deleted. */
void saved_databases_release(struct saved_databases *saved);

#endif
