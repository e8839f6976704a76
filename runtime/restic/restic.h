/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restic - back up to and restore from a restic repository, by running restic 0.14 or later.
 *
 * The "target" is the server or directory that holds the repository. Each call runs restic in a
 * sandbox and at low priority. restic sees only its cache and the paths that the call names, and it
 * dies with the calling thread.
 *
 * Every snapshot has one directory, whose path says what was backed up:
 *
 *     /state            cluster.backup, cluster.key
 *     /volumes/NAME     data/; optionally dump, and sqlite (a list of its SQLite databases)
 *     /paths/NAME       a host path, with the same entries as a volume
 *     /files/NAME       data
 *     /images/HEX       image/, in the OCI image layout
 *
 * The directory also has backup.json, which describes the snapshot and is read back after saving.
 * An "entry" is a path relative to that directory, such as "data/app.db".
 *
 * Reading takes no lock, so it works on a full or read-only target, and despite a stale lock.
 *
 * Errors have a reason (err->reason, REASON_*) if restic reports one: TARGET_UNREACHABLE,
 * TARGET_DENIED, TARGET_FULL, TARGET_LOCKED, NO_REPOSITORY, WRONG_RECOVERY_KEY, BACKUP_DAMAGED or
 * RESTIC_MISSING. Their messages say what to do, and contain no secret. A call that makes no
 * progress ends with ERR_TIMEOUT and TARGET_UNREACHABLE. After ERR_CONFLICT with TARGET_LOCKED, the
 * call can be repeated at once.
 *
 * Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_RESTIC_RESTIC_H
#define WHERRY_RUNTIME_RESTIC_RESTIC_H

#include "base/offsite/offsite_access.h"

#include <stdatomic.h>

struct file_stamps;
struct moment;
struct runtime;

enum {
    RESTIC_ID_SIZE = 64 + 1,
};

/* Receives the progress about once a second, on the calling thread. @total_bytes is 0 while it is
 * not known. */
typedef void (*restic_progress_cb)(void *arg, int64_t done_bytes, int64_t total_bytes);

/* How to run restic. Everything is borrowed. */
struct restic {
    const struct runtime *rt;
    const struct offsite_access *access; /* the target's URL and credentials */
    /* The host name that restic writes into its locks, up to 64 bytes. NULL means "wherry". */
    const char *holder;
    int64_t limit_bytes; /* bandwidth per second, in each direction; 0: no limit */
    int64_t stall_ms;    /* time allowed without progress; 0: one to ten minutes */
    /* If this is not 0, a target on this node's own disk must leave it so much room, in the sense
     * of volume_capture_room(). */
    int64_t reserve_bytes;
    const atomic_bool *cancel;   /* may be NULL */
    restic_progress_cb progress; /* may be NULL */
    void *arg;
};

/* Return 0 if the programs needed for the target @url are installed. Otherwise the error names the
 * missing package. */
int restic_check_installed(const char *url, struct err *err);

/* Return true if the target is a directory on the disk of this node's data directory. */
bool restic_is_on_own_disk(const struct restic *r);

/* Fail with ERR_NOSPACE and REASON_DISK_FULL if the target is on this node's own disk, and has no
 * room for more backups. restic_backup() checks this before and while it writes. */
int restic_check_room(const struct restic *r, struct err *err);

/* Delete this node's caches for all targets except the @n targets in @urls. Cheap if there is
 * nothing to delete. */
void restic_drop_caches(const struct runtime *rt, const char *const *urls, size_t n);

/* Check that the repository opens, and store its ID in @ret_id. If @ret_created is not NULL, the
 * repository must also be writable, a missing repository is created, and *@ret_created says whether
 * it was. No other call creates a repository. Pass NULL if the repository is known to have existed,
 * because its network share may just be unmounted. */
int restic_open(const struct restic *r, char ret_id[RESTIC_ID_SIZE], bool *ret_created,
                struct err *err);

/* --- saving ----------------------------------------------------------------------------------- */

struct restic_source {
    const char *name; /* the source's name in the snapshot's directory */
    const char *path; /* a directory or file on this machine */
};

/* A file within a source that is left out, or for which other content is saved. The override stops
 * applying if the file is replaced during the backup. */
struct restic_override {
    char *entry; /* "data/app.db" */
    int fd;      /* the file that is saved in its place; -1: it is left out */
};

struct restic_backup {
    const char *path;        /* the snapshot's directory, such as "/volumes/NAME" */
    const char *cluster;     /* the snapshot's host name */
    const char *const *tags; /* NULL-terminated, without commas; may be NULL */
    const struct restic_source *sources;
    size_t sources_n;
    /* If this is set, it is saved in place of the files of the first source, and no override may
     * have a file. @draft_id is the snapshot of its draft, or NULL. */
    struct moment *moment;
    const char *draft_id;
    const struct restic_override *overrides;
    size_t overrides_n;
    /* If this list is not empty, only these entries of the first source are saved. */
    char *const *only;
    size_t only_n;
    int64_t time_ms; /* the point in time that the files represent */
    /* If the sources are a temporary copy, the inode numbers and change times of the original
     * files, which may let restic skip unchanged files. If NULL, a file counts as unchanged only if
     * it has kept its own inode and change time. */
    const struct file_stamps *originals;
    bool is_live; /* the sources are in use, so a file that vanishes is not an error */
    bool force;   /* read every file; data that the repository has is still not uploaded again */
};

struct restic_saved {
    char id[RESTIC_ID_SIZE];
    int64_t files;
    int64_t bytes;
    int64_t added_bytes; /* the bytes that were new to the repository */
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
    int64_t bytes; /* the total size of the files; 0 if made by a restic before 0.17 */
    char **tags;
    size_t tags_n;
} RECORD(restic_snapshot);

/* List the snapshots of @path, or all snapshots if @path is NULL, oldest first. Snapshots that do
 * not have the layout described above are left out. Free the list with record_free_list(). */
int restic_snapshots(const struct restic *r, const char *path, struct restic_snapshot **ret,
                     size_t *ret_n, struct err *err);

/* List all snapshots like restic_snapshots(), but fail if any snapshot cannot be read. Use this
 * before deleting something because no snapshot needs it. */
int restic_snapshots_strict(const struct restic *r, struct restic_snapshot **ret, size_t *ret_n,
                            struct err *err);

/* Return VALUE from the snapshot's tag "@key=VALUE", or "" if there is no such tag. The string is
 * borrowed. Pure. */
const char *restic_snapshot_tag(const struct restic_snapshot *snapshot, const char *key);

/* Restore @entry ("data", "data/conf/a.ini", "dump") of @snapshot to @destination, which must not
 * exist, and verify the result. Owners, modes, times, links and extended attributes are preserved.
 * @destination appears complete and synced, or not at all; the work is done in "@destination.part".
 * ERR_NOTFOUND when the snapshot has no such entry, ERR_NOSPACE when this disk is too small. restic
 * 0.14 fills the holes of sparse files. */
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
    int64_t uid;
    int64_t gid;
    int64_t mode; /* as for chmod(2) */
} RECORD(restic_entry);

/* List the contents of the directory @entry in @snapshot. If @entry is a file, list only that file.
 * "" is the snapshot's top directory. */
int restic_list(const struct restic *r, const struct restic_snapshot *snapshot, const char *entry,
                struct restic_entry **ret, size_t *ret_n, struct err *err);

struct restic_size {
    int64_t bytes;
    bool may_be_less; /* this version of restic restores the holes of sparse files */
    bool is_missing;
};

/* Work out how much room @entry of @snapshot takes when it is restored. A missing one takes none.
 */
int restic_measure(const struct restic *r, const struct restic_snapshot *snapshot,
                   const char *entry, struct restic_size *ret, struct err *err);

/* --- maintenance ------------------------------------------------------------------------------ */

/* Remove the @n snapshots @ids with 'restic forget'. Unknown IDs are ignored. */
int restic_forget(const struct restic *r, const char *const *ids, size_t n, struct err *err);

/* Delete the data that no snapshot needs. Fails with BACKUP_DAMAGED if any snapshot's data is
 * missing. */
int restic_prune(const struct restic *r, struct err *err);

/* The snapshots that are affected by damage to the repository. */
struct restic_affected {
    char **ids; /* snapshot IDs; only a prefix if the snapshot cannot be read */
    size_t ids_n;
    bool is_complete; /* no other snapshot needs the data that was found damaged */
} RECORD(restic_affected);

/* Check the repository without changing it. Also divide its data into @parts parts and read part
 * number @part (from 1); with 0, no data is read. On BACKUP_DAMAGED, @ret_affected receives the
 * snapshots that need the damaged data. Backups may run at the same time, but a prune must not. */
int restic_check(const struct restic *r, int64_t part, int64_t parts,
                 struct restic_affected *ret_affected, struct err *err);

/* True when whoever ran restic as @holder is known to have stopped. */
typedef bool (*restic_has_ended_cb)(void *arg, const char *holder);

/* Remove the locks whose holders have stopped according to @has_ended, and all locks that are over
 * 30 minutes old. */
int restic_unlock(const struct restic *r, restic_has_ended_cb has_ended, void *arg,
                  struct err *err);

#endif
