/* SPDX-License-Identifier: Apache-2.0 */
/*
 * find_and_copy_databases - finds the databases among a volume's files during a backup, makes
 * consistent copies of SQLite databases, and warns about databases that changed while they were
 * read.
 *
 *     saved_databases_prepare()   before the upload
 *     saved_databases_report()    after it
 *     saved_databases_release()
 *
 * A struct saved_databases holds what was found in one volume, and tells restic which files to
 * save. Blocking; any thread.
 */
#ifndef WHERRY_NODE_BACKUP_OFFSITE_FIND_AND_COPY_DATABASES_H
#define WHERRY_NODE_BACKUP_OFFSITE_FIND_AND_COPY_DATABASES_H

#include "node/backup/offsite/backup_source_directory.h"
#include "runtime/database/sqlite_copy.h"
#include "runtime/restic/restic.h"
#include "store/offsite/offsite.h"

/* The name of a file in the snapshot that lists the SQLite databases, for test restores. Each
 * record is one of the two characters below, the database's path in the volume, and a 0 byte. */
#define SQLITE_LIST_ENTRY "sqlite"

enum {
    SQLITE_LIST_WHOLE = '=', /* a consistent copy was saved, as a single file */
    SQLITE_LIST_RAW = '+', /* the files were saved as they were, perhaps with a WAL or a journal */
    SQLITE_LIST_MAX = 100, /* the list has at most this many databases */
};

struct saved_databases {
    struct restic_override *overrides; /* make restic save the copies instead of the live files */
    size_t overrides_n;
    /* If the volume is a single file, the names to save: the file and its SQLite journals. If the
     * list is empty, all files are saved. */
    char **only;
    size_t only_n;
    char *list; /* the file to save as SQLITE_LIST_ENTRY; NULL: there is none */
    /* Private. */
    const struct item_source *source;
    struct database_scan scan;
    struct sqlite_copies copies;
    int64_t listed, list_bytes;
};

/* Find the databases in the directory of @capture, which holds the files of @source. If @is_live is
 * true, the files may be in use, so also make a consistent copy of each SQLite database. @ret
 * borrows @source. Release @ret even after a failure. */
int saved_databases_prepare(struct runtime *rt, const struct volume_capture *capture,
                            const struct item_source *source, bool is_live,
                            struct saved_databases *ret, struct err *err);

/* Return true if the backup may lack the WAL of an SQLite database. That happens if a database in
 * WAL mode is mounted as a single file, or is covered by such a mount. */
bool saved_databases_lack_wal(const struct saved_databases *saved);

/* Record in @run what was done with the databases. If @warns is true, also name a database that was
 * not copied and that changed during the upload. */
void saved_databases_report(const struct saved_databases *saved,
                            const struct volume_capture *capture, bool warns,
                            struct offsite_run *run);

/* Free what @saved holds. Files on disk are not deleted. */
void saved_databases_release(struct saved_databases *saved);
#define cleanup_saved_databases __attribute__((cleanup(saved_databases_release)))

#endif
