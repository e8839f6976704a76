/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restic - back up to and restore from a restic repository, by running restic 0.14 or later.
 *
 * Each call runs restic confined and at low priority. It sees only its cache and the paths that the
 * call names, and it dies with the calling thread.
 *
 * Every snapshot has one directory, whose path says what was backed up:
 *
 *     /state            cluster.backup, cluster.key
 *     /volumes/NAME     data/, and perhaps dump and sqlite, which lists its SQLite databases
 *     /paths/NAME       the same for a host path
 *     /files/NAME       data
 *     /images/HEX       image/, in the OCI image layout
 *
 * Beside those is backup.json, which says what the snapshot is and is read back after saving.
 *
 * Reading takes no lock, so it works on a full or read-only target, and beside a stale lock.
 *
 * Errors have a reason if restic reports one: TARGET_UNREACHABLE, TARGET_DENIED, TARGET_FULL,
 * TARGET_LOCKED, NO_REPOSITORY, WRONG_RECOVERY_KEY, BACKUP_DAMAGED or RESTIC_MISSING. Their
 * messages say what to do, and contain no secret. A call that makes no progress ends with
 * ERR_TIMEOUT and TARGET_UNREACHABLE. After ERR_CONFLICT with TARGET_LOCKED, it can be repeated at
 * once.
 *
 * Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_RESTIC_RESTIC_H
#define WHERRY_RUNTIME_RESTIC_RESTIC_H

#include "base/offsite/offsite_access.h"

#include <stdatomic.h>

struct file_stamps;
struct runtime;

enum {
    RESTIC_ID_SIZE = 64 + 1,
};

/* From the calling thread, about once a second. @total_bytes is 0 while it is not known. */
typedef void (*restic_progress_cb)(void *arg, int64_t done_bytes, int64_t total_bytes);

/* How to run restic. Everything is borrowed. */
struct restic {
    const struct runtime *rt;
    const struct offsite_access *access;
    const char *holder;          /* the host name in its locks, up to 64 bytes; NULL: "wherry" */
    int64_t limit_bytes;         /* per second, in each direction; 0: none */
    int64_t stall_ms;            /* how long it may make no progress; 0: one to ten minutes */
    const atomic_bool *cancel;   /* may be NULL */
    restic_progress_cb progress; /* may be NULL */
    void *arg;
};

/* 0 when the programs that @url needs are installed. Otherwise the error names the package. */
int restic_check_installed(const char *url, struct err *err);

/* Delete this node's caches of all targets except those at the @n @urls. Cheap if there is none. */
void restic_drop_caches(const struct runtime *rt, const char *const *urls, size_t n);

/* Check that the repository opens, and return its ID. With @ret_created, it must also be writable;
 * a missing one is created, and that is reported there. No other call creates a repository. Pass
 * NULL if the repository is known to have existed, because its share may just be unmounted. */
int restic_open(const struct restic *r, char ret_id[RESTIC_ID_SIZE], bool *ret_created,
                struct err *err);

/* --- saving ----------------------------------------------------------------------------------- */

struct restic_source {
    const char *name; /* in the snapshot's directory */
    const char *path; /* a directory or file on this machine */
};

/* A file of a source that is not saved as it is. That ends if the file is replaced meanwhile. */
struct restic_override {
    char *entry; /* "data/app.db" */
    int fd;      /* the file that is saved in its place; -1: it is left out */
};

struct restic_backup {
    const char *path;        /* of the snapshot's directory */
    const char *cluster;     /* the snapshot's host name */
    const char *const *tags; /* NULL-terminated, without commas; may be NULL */
    const struct restic_source *sources;
    size_t sources_n;
    const struct restic_override *overrides;
    size_t overrides_n;
    /* If there are any, all other entries of the first source are left out. */
    char *const *only;
    size_t only_n;
    int64_t time_ms; /* the moment that the files are from */
    /* If the data is a copy: the stamps of its original, which may spare reading unchanged
     * files. With NULL, a file counts as unchanged only if it has kept its inode and change time.
     */
    const struct file_stamps *originals;
    bool is_live; /* a file may vanish meanwhile, which is no error */
    bool force;   /* read every file; data that the index lists is still not uploaded again */
};

struct restic_saved {
    char id[RESTIC_ID_SIZE];
    int64_t files;
    int64_t bytes;
    int64_t added_bytes; /* that were new to the repository */
};

/* Save a snapshot and read it back from the target. A missing source or an unreadable file is a
 * failure. The sources' file systems stay busy until it returns. On failure, ret->id is the
 * snapshot that must not be used, or "" if none was saved. */
int restic_backup(const struct restic *r, const struct restic_backup *backup,
                  struct restic_saved *ret, struct err *err);

/* --- reading ---------------------------------------------------------------------------------- */

struct restic_snapshot {
    char *id;
    char *path;
    char *cluster;
    int64_t time_ms;
    int64_t bytes; /* of its files; 0 if a restic before 0.17 made it */
    char **tags;
    size_t tags_n;
} RECORD(restic_snapshot);

/* The snapshots of @path, or all with NULL, oldest first. Those with another layout are left out.
 * Free them with record_free_list(). */
int restic_snapshots(const struct restic *r, const char *path, struct restic_snapshot **ret,
                     size_t *ret_n, struct err *err);

/* All snapshots, as restic_snapshots() lists them, but one that cannot be read is an error. Use it
 * to decide what nothing needs. */
int restic_snapshots_strict(const struct restic *r, struct restic_snapshot **ret, size_t *ret_n,
                            struct err *err);

/* The value of the tag "@key=VALUE", or "". Borrowed. Pure. */
const char *restic_snapshot_tag(const struct restic_snapshot *snapshot, const char *key);

/* Restore @entry ("data", "data/conf/a.ini", "dump") of @snapshot to @destination, which must not
 * exist, and verify it. It keeps owners, modes, times, links and extended attributes. It appears
 * whole and synced, or not at all; the work is done in "@destination.part". ERR_NOTFOUND when the
 * snapshot has no such entry, ERR_NOSPACE when this disk is too small. restic 0.14 fills the holes
 * of sparse files. */
int restic_restore(const struct restic *r, const struct restic_snapshot *snapshot,
                   const char *entry, const char *destination, struct err *err);

/* Write @entry of @snapshot to @fd: a file as it is, a directory as a tar archive, whose names
 * start with the snapshot's path ("volumes/NAME/data/"). */
int restic_dump(const struct restic *r, const struct restic_snapshot *snapshot, const char *entry,
                int fd, struct err *err);

struct restic_entry {
    char *name;
    char *type; /* "file", "dir", "symlink", … */
    int64_t size_bytes;
    int64_t modified_ms;
} RECORD(restic_entry);

/* What the directory @entry of @snapshot contains, or the file itself. "" is the top. */
int restic_list(const struct restic *r, const struct restic_snapshot *snapshot, const char *entry,
                struct restic_entry **ret, size_t *ret_n, struct err *err);

/* --- maintenance ------------------------------------------------------------------------------ */

/* Forget these snapshots. Unknown ones are fine. */
int restic_forget(const struct restic *r, const char *const *ids, size_t n, struct err *err);

/* Delete the data that no snapshot needs. BACKUP_DAMAGED while a snapshot lacks data. */
int restic_prune(const struct restic *r, struct err *err);

struct restic_affected {
    char **ids; /* of snapshots; only the start for one that cannot be read */
    size_t ids_n;
    bool is_complete; /* no other snapshot needs the data that was found damaged */
} RECORD(restic_affected);

/* Check the repository, and read part @part (from 1) of @parts of its data, or none with 0. It
 * changes nothing. With BACKUP_DAMAGED, @ret_affected gets the snapshots that need the damaged
 * data. Backups may run meanwhile, a prune may not. */
int restic_check(const struct restic *r, int64_t part, int64_t parts,
                 struct restic_affected *ret_affected, struct err *err);

/* True when whoever ran restic as @holder is known to have stopped. */
typedef bool (*restic_has_ended_cb)(void *arg, const char *holder);

/* Remove the locks whose holders have ended, and those that are over 30 minutes old. */
int restic_unlock(const struct restic *r, restic_has_ended_cb has_ended, void *arg,
                  struct err *err);

#endif
