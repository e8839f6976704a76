/* SPDX-License-Identifier: Apache-2.0 */
/*
 * saved_databases - what a backup does about the databases that it finds among a volume's files.
 *
 *     saved_databases_prepare()   before the upload
 *     saved_databases_report()    after it
 *     saved_databases_release()
 *
 * Blocking; any thread.
 */
#ifndef WHERRY_NODE_BACKUP_OFFSITE_SAVED_DATABASES_H
#define WHERRY_NODE_BACKUP_OFFSITE_SAVED_DATABASES_H

#include "node/backup/offsite/backup_source_directory.h"
#include "runtime/database/sqlite_copy.h"
#include "runtime/restic/restic.h"
#include "store/offsite/offsite.h"

/* The entry of a snapshot that lists its SQLite databases for the drill. Each is one of the marks
 * below, its path in the volume, and a 0 byte. */
#define SQLITE_LIST_ENTRY "sqlite"

enum {
    SQLITE_LIST_WHOLE = '=',
    SQLITE_LIST_RAW = '+', /* it may have a WAL or a journal */
    SQLITE_LIST_MAX = 100,
};

struct saved_databases {
    struct restic_override *overrides; /* that put the copies in place of the live files */
    size_t overrides_n;
    char **only; /* the files of a volume that is a single file; none: all are saved */
    size_t only_n;
    char *list; /* the file to save as SQLITE_LIST_ENTRY; NULL: there is none */
    /* Private. */
    const struct item_source *source;
    struct database_scan scan;
    struct sqlite_copies copies;
    int64_t listed, list_bytes;
};

/* Find the databases of @capture, which has the files of @source, and copy those of SQLite if it
 * @is_live. @ret borrows @source. Release it in any case. */
int saved_databases_prepare(struct runtime *rt, const struct volume_capture *capture,
                            const struct item_source *source, bool is_live,
                            struct saved_databases *ret, struct err *err);

/* Return true if it has an SQLite database in WAL mode that is mounted as a single file, or covered
 * by such a mount. */
bool saved_databases_lack_wal(const struct saved_databases *saved);

/* Add to @run what was done. With @warns, it also names a database that has no copy and has changed
 * during the upload. */
void saved_databases_report(const struct saved_databases *saved,
                            const struct volume_capture *capture, bool warns,
                            struct offsite_run *run);

/* Free what @saved holds. Its files stay. */
void saved_databases_release(struct saved_databases *saved);
#define cleanup_saved_databases __attribute__((cleanup(saved_databases_release)))

#endif
