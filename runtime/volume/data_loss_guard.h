/* SPDX-License-Identifier: Apache-2.0 */
/*
 * data_loss_guard - keep containers from starting on a volume or host path that has lost its data.
 *
 * A key names the storage: a volume's name, or an absolute path. For each key this node records
 * which directory it was and whether it has held data (data_loss_record.h). Nothing is written to
 * the directory itself. Once it has held data, a container may start on
 *
 *     the same directory, even if it was emptied;
 *     another directory that contains data, such as a copy;
 *
 * but not on a missing one, another empty one, or the one that its disk normally covers. No volume
 * may be used while the disk for all of them is missing (volumes_disk.h). The old data that a move
 * left behind may not be used either, if the cluster was restored from a backup that predates the
 * move.
 *
 *     storage_identity_check → (create what is missing) → storage_identity_note → start
 *
 * Blocking; any thread. Functions that look at a path fail while its file system hangs.
 */
#ifndef WHERRY_RUNTIME_VOLUME_DATA_LOSS_GUARD_H
#define WHERRY_RUNTIME_VOLUME_DATA_LOSS_GUARD_H

#include "runtime/volume/data_loss_record.h"

/* A key, and what the caller knows about it. */
struct storage_use {
    char *key;
    /* These two count only while this node has no record of the key. */
    bool marked;      /* the cluster's state says that it has held data */
    bool existed;     /* a container ran on it under a release that kept no records */
    bool settle;      /* a task waits for it: a copy must have stopped changing */
    bool temporary;   /* a reboot may delete it */
    char cluster[33]; /* the ID of the cluster that takes it for the current data, or "" */
};

/* True when @record says that there should be data. */
bool storage_identity_has_held(const struct runtime *rt, const struct identity_record *record);

/* The path of @key. The caller frees it. */
char *storage_identity_path(const struct runtime *rt, const char *key);

/* 0 when a container may start on it. Otherwise ERR_UNAVAILABLE with REASON_STORAGE_MISSING and a
 * message that names the path and the way out, or the error of looking at it. The code is
 * ERR_CONFLICT if the data is there, but was moved to another node. */
int storage_identity_check(const struct runtime *rt, const struct storage_use *use,
                           struct err *err);

/* True when storage_identity_check() fails for REASON_STORAGE_MISSING. */
bool storage_identity_is_lost(const struct runtime *rt, const struct storage_use *use);

/* A container starts on it, after the check has passed: record what is there. A failure is only
 * logged, since a full disk must not keep containers from starting. */
void storage_identity_note(const struct runtime *rt, const struct storage_use *use);

/* Record it if it has got its first data, or has no record yet. A record of data is never changed.
 * While it is empty, @inotify_fd (or -1) gets an event when that may have changed. */
void storage_identity_survey(const struct runtime *rt, const struct storage_use *use,
                             int inotify_fd);

/* The cluster's state says that it has held data: record that, unless there is a record. */
void storage_identity_expect(const struct runtime *rt, const char *key);

/* Record that the cluster of @use has copied the last changes to @node. The record holds until the
 * storage is used or accepted here, or until a call with a NULL @node. A failure is only logged,
 * since a full disk must not keep a volume from leaving. */
void storage_identity_set_moved(const struct runtime *rt, const struct storage_use *use,
                                const char *node);

/* The user chose what is there now, even if that is nothing. */
int storage_identity_accept(const struct runtime *rt, const char *key, struct err *err);

/* While @restoring is set, the check fails. That lasts through a crash. */
int storage_identity_set_restoring(const struct runtime *rt, const char *key, bool restoring,
                                   struct err *err);

/* It was removed on purpose: new storage of that name starts empty. @marked as above. */
int storage_identity_forget(const struct runtime *rt, const char *key, bool marked,
                            struct err *err);

/* Delete the record that storage_identity_forget() left, unless the key is in use again. */
void storage_identity_purge(const struct runtime *rt, const char *key);

#endif
