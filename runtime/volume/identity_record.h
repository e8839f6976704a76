/* SPDX-License-Identifier: Apache-2.0 */
/*
 * identity_record - what this node remembers about a volume or a host path (storage_identity.h).
 *
 * A record holds the "identity" of the directory or file, which tells it from another at the same
 * path (directory_probe.h), and whether it has held data. Each record is one file in
 * DATA_DIR/storage. That is outside DATA_DIR/volumes, which may itself be the disk that is missing.
 * Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_VOLUME_IDENTITY_RECORD_H
#define WHERRY_RUNTIME_VOLUME_IDENTITY_RECORD_H

#include "runtime/volume/directory_probe.h"

struct runtime;

struct identity_record {
    char *key; /* a volume's name, or an absolute path */
    bool held; /* the storage has held data */
    bool is_file;
    struct directory_id id; /* the identity */
    int64_t mount_depth;    /* as in struct directory_probe */
    int64_t since_ms;       /* when @id was first seen at the path */
    char *boot_id;          /* if set, a reboot is expected to lose the data */
    bool restoring;         /* a restore has begun and not ended */
    bool removed;           /* removed on purpose; the record stays until the cluster knows */
    char *moved_to;    /* the node that the data moved to; cleared when it is used here again */
    char *moved_by;    /* the ID of the cluster that moved the data */
    int64_t backup_ms; /* the time of a project directory's last backup, or 0 */
    int64_t backup_modified_ms; /* its directory_modified_ms() at the end of that backup */
    /* When this copy last became the cluster's data, or was backed up as that. So it descends from
     * all backups up to then. 0 for a copy of 0.11.0 that has not been backed up since. */
    int64_t confirmed_ms;
} RECORD(identity_record);

/* The directory of the records. The caller frees it. */
char *identity_record_dir(const struct runtime *rt);

/* Read the record of @key. Returns false, and leaves @ret untouched, if the record is missing or
 * corrupt. */
bool identity_record_load(const struct runtime *rt, const char *key, struct identity_record *ret);

/* Write @record durably. */
int identity_record_save(const struct runtime *rt, const struct identity_record *record,
                         struct err *err);

/* Like identity_record_save(), but if the disk is full, @record also counts as "missed": it stays
 * in memory, where identity_record_load() finds it, until it is written, replaced or deleted. */
int identity_record_save_or_keep(const struct runtime *rt, const struct identity_record *record,
                                 struct err *err);

/* Return true if there are missed records. This does not block. */
bool identity_record_any_missed(void);

/* Try to write the missed records. No record may be saved or deleted meanwhile. */
void identity_record_write_missed(const struct runtime *rt);

/* When the disk is full, a save calls @release, and tries again if that returns true. Call this
 * before any thread saves a record. */
void identity_record_set_reserve(bool (*release)(void));

/* Read a record from the file @path. Returns false if the file is missing or corrupt. */
bool identity_record_read(const char *path, struct identity_record *ret);

/* Write @record durably to the file @path, which must be absolute. */
int identity_record_write(const char *path, const struct identity_record *record, struct err *err);

/* Delete the record of @key, if there is one. */
void identity_record_delete(const struct runtime *rt, const char *key);

/* List all readable records. Free them with record_free_list(). */
void identity_record_list(const struct runtime *rt, struct identity_record **ret, size_t *ret_n);

#endif
