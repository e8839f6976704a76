/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_exchange - replace the contents of a directory, or one entry in it, and keep
 * the old files.
 *
 * The directory itself stays, so it may be a mount point, belong to a user, or have a size limit.
 * The caller puts the new files in WORK/new, where WORK is a private directory, and the "exchange"
 * leaves the old files in WORK/old. Files are renamed where that is possible, and else copied. Each
 * call may be repeated after a crash, and continues where the last one stopped:
 *
 *     DIRECTORY ──► DIRECTORY/.wherry-restore-TOKEN.old ──► WORK/old
 *     WORK/new  ──► DIRECTORY/.wherry-restore-TOKEN.new ──► DIRECTORY
 *
 * Disks that are mounted inside stay mounted. Their files are replaced too, by copying.
 *
 * Nothing else may use the directory from the first call until the last. Links in it are not
 * followed. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_VOLUME_VOLUME_EXCHANGE_H
#define WHERRY_RUNTIME_VOLUME_VOLUME_EXCHANGE_H

#include <stdint.h>

struct err;

#define VOLUME_EXCHANGE_NEW "new"
#define VOLUME_EXCHANGE_OLD "old"

struct volume_exchange {
    const char *directory;
    const char *work; /* WORK above: a private directory, for one exchange */
    /* The relative path of the only entry to replace, or "" to replace everything. WORK/new and
     * WORK/old hold that entry under its base name. */
    const char *entry;
    /* If set, new/ and old/ are in this annex (annex.h) instead of WORK. */
    const char *annex;
};

/* Record in WORK that a missing parent of the entry is to get this owner and mode. Call it for each
 * parent in turn, from the top. Without it, a parent is created like the directory above it. */
int volume_exchange_note_parent(const char *work, int64_t uid, int64_t gid, int64_t mode,
                                struct err *err);

/* Check whether the exchange would fail for lack of space or because of a mount. This changes
 * nothing. Space is checked only once WORK/new exists. */
int volume_exchange_check(const struct volume_exchange *exchange, struct err *err);

/* Return a NULL-terminated list of the suffixes of the journal files that must be replaced together
 * with an entry. @path is the entry's new version. The list is empty unless that is an SQLite
 * database. If they stayed, SQLite would replay the journals of the old database onto the new one.
 */
const char *const *volume_exchange_journals(const char *path);

/* True once volume_exchange_run() may have changed something. */
bool volume_exchange_has_begun(const char *work);

/* Move the old contents to WORK/old, and the contents of WORK/new into the directory, durably.
 * Without an entry, the directory also gets the owner and mode of WORK/new. */
int volume_exchange_run(const struct volume_exchange *exchange, struct err *err);

/* Put the old contents back and delete the new ones, however far the exchange got. The exchange
 * cannot be run again afterwards. */
int volume_exchange_undo(const struct volume_exchange *exchange, struct err *err);

/* Delete the contents of the subdirectory @relative of @directory, durably. "." means @directory
 * itself. */
int volume_exchange_clear(const char *directory, const char *relative, struct err *err);

#endif
