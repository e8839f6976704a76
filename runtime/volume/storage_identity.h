/* SPDX-License-Identifier: Apache-2.0 */
/*
 * storage_identity - keep containers from starting on a volume or host path that has lost its data.
 *
 * "Storage" is a volume or a host path, and its "key" is the volume's name or the absolute path.
 * For each key this node records the "identity" of its directory (inode number, birth time and file
 * system type), and whether that has held data (identity_record.h). The storage_identity_*()
 * functions check and update these records. Nothing is written to the directory itself. Once it has
 * held data, a container may start on
 *
 *     the same directory, even if it was emptied;
 *     another directory that contains data, such as a copy;
 *
 * but not on a missing one, another empty one, or the bare mount point of its unmounted disk. No
 * volume may be used while the disk that holds all volumes is missing
 * (volumes_disk.h). The old data that a move left behind may not be used either, if
 * the cluster was restored from a backup that predates the move.
 *
 *     storage_identity_check → (create what is missing) → storage_identity_note → start
 *
 * Blocking; any thread. Functions that look at a path fail while its file system hangs.
 */
#ifndef WHERRY_RUNTIME_VOLUME_STORAGE_IDENTITY_H
#define WHERRY_RUNTIME_VOLUME_STORAGE_IDENTITY_H

#include "runtime/volume/identity_record.h"

/* A key, and what the caller knows about it. */
struct storage_use {
    char *key;
    /* @marked and @existed count only while this node has no record of the key. */
    bool marked;      /* the cluster's state says that the storage has held data */
    bool existed;     /* a container ran on it under a release that kept no records */
    bool settle;      /* refuse a copy of the data whose files are still changing */
    bool temporary;   /* a reboot may delete the storage */
    char cluster[33]; /* the ID of the cluster that wants to use the data, or "" */
};

/* True when @record says that there should be data. */
bool storage_identity_has_held(const struct runtime *rt, const struct identity_record *record);

/* The path of @key. The caller frees it. */
char *storage_identity_path(const struct runtime *rt, const char *key);

/* Return 0 if a container may start on the storage of @use. Otherwise fail with ERR_UNAVAILABLE,
 * REASON_STORAGE_MISSING and a message that names the path and the remedy, or with the error from
 * accessing the path. The code is ERR_CONFLICT if the data is there, but was moved to another node.
 */
int storage_identity_check(const struct runtime *rt, const struct storage_use *use,
                           struct err *err);

/* Fail with ERR_UNAVAILABLE if @key is a host path whose data is lost together with its disk. Files
 * that were restored there would land on another disk, and be hidden once that one is back. */
int storage_identity_check_disk(const struct runtime *rt, const char *key, struct err *err);

/* True when storage_identity_check() fails for REASON_STORAGE_MISSING. */
bool storage_identity_is_lost(const struct runtime *rt, const struct storage_use *use);

/* Record the current state of the storage of @use. Call this when a container starts on it, after
 * the check has passed. A failure is only logged, since a full disk must not keep containers from
 * starting. */
void storage_identity_note(const struct runtime *rt, const struct storage_use *use);

/* Record the storage of @use if it has received its first data, or has no record yet. A record that
 * says it has held data is never changed. If the directory is empty, @inotify_fd (unless it is -1)
 * gets an event when something is created in it. */
void storage_identity_survey(const struct runtime *rt, const struct storage_use *use,
                             int inotify_fd);

/* Record that the storage @key has held data, unless it has a record already. Call this when the
 * cluster's state says that it has. */
void storage_identity_expect(const struct runtime *rt, const char *key);

/* Record that the cluster of @use has moved the storage's data, with its last changes, to @node.
 * The record holds until the storage is used or accepted here, or until a call with a NULL @node. A
 * failure is only logged, since a full disk must not keep a volume from leaving. */
void storage_identity_set_moved(const struct runtime *rt, const struct storage_use *use,
                                const char *node);

/* Record that the directory @key has just been saved in a backup with the time @backup_ms. This
 * walks the whole directory. A failure is only logged. */
void storage_identity_note_backup(const struct runtime *rt, const char *key, int64_t backup_ms);

/* Record that the storage @key has been saved in a backup with the time @backup_ms. A failure is
 * only logged: a restored cluster then asks whether to use this copy. */
void storage_identity_confirm(const struct runtime *rt, const char *key, int64_t backup_ms);

/* Return the last time at which the storage @key is known to have been current. That is its last
 * change, or a later backup that was recorded, unless its files have gone back in time since. */
int64_t storage_identity_current_ms(const struct runtime *rt, const char *key);

/* Accept the current content of the storage @key as its data, even if it is empty or missing, so
 * that the check passes again. */
int storage_identity_accept(const struct runtime *rt, const char *key, struct err *err);

/* Record whether a restore of the storage @key is in progress. While @restoring is set,
 * storage_identity_check() fails, even after a crash. */
int storage_identity_set_restoring(const struct runtime *rt, const char *key, bool restoring,
                                   struct err *err);

/* Record that the storage @key was removed on purpose, so that new storage of that name may start
 * empty. @marked is as in struct storage_use. */
int storage_identity_forget(const struct runtime *rt, const char *key, bool marked,
                            struct err *err);

/* Where a failure is only logged, a record that did not fit on the disk is kept in memory. Write
 * those records now. */
void storage_identity_write_missed(const struct runtime *rt);

/* Delete the record that storage_identity_forget() left, unless the key is in use again. */
void storage_identity_purge(const struct runtime *rt, const char *key);

#endif
