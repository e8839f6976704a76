/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite_state - saves the cluster's state and key in an off-site snapshot, and reads them back.
 *
 *     offsite_state_copy()    loop thread: copies the state, and lists the images it needs
 *     offsite_state_write()   worker: writes two temporary files for restic_backup()
 *     offsite_state_copy_release()
 *
 *     offsite_state_fetch()   worker: reads a snapshot into memory
 *     offsite_state_release()
 */
#ifndef WHERRY_NODE_BACKUP_STATE_OFFSITE_STATE_H
#define WHERRY_NODE_BACKUP_STATE_OFFSITE_STATE_H

#include "base/buf.h"
#include "cluster/backup.h"
#include "cluster/pki/seal.h"
#include "runtime/restic/restic.h"
#include "store/offsite/offsite_images.h"

struct daemon;

enum {
    OFFSITE_STATE_FILES = 2, /* one file for the state and one for the key */
};

/* A copy of the cluster's state and key that is about to be backed up. */
struct offsite_state_copy {
    struct offsite_image *images; /* the images that must be backed up with this state */
    size_t images_n;
    struct backup_header header; /* offsite_state_copy() already sets time_ms and index */
    /* Set by offsite_state_write(). */
    struct restic_source sources[OFFSITE_STATE_FILES]; /* the files for restic to save */
    int64_t bytes;                                     /* their total size */

    struct buf state; /* the serialized state, until it has been written */
    struct seal_key key;
    char *dir; /* the temporary directory that has the files */
    char *paths[OFFSITE_STATE_FILES];
};

/* Copy the state as it is now. Fails while this node lacks the cluster key. Loop thread. */
int offsite_state_copy(struct daemon *d, struct offsite_state_copy *ret, struct err *err);

/* Check that the copy can be restored, and write its files, which only root can read. Blocks. */
int offsite_state_write(struct offsite_state_copy *copy, struct err *err);

/* Delete the files, wipe the key, and zero @copy. @copy may already be zeroed. Any thread. */
void offsite_state_copy_release(struct offsite_state_copy *copy);

/* Delete the files that a killed daemon left. Call this only while no struct offsite_state_copy is
 * in use. Any thread. */
void offsite_state_sweep(const struct daemon *d);

/* A cluster state that was read from a snapshot. Only one thread may use it at a time. */
struct offsite_state {
    struct backup_header header;
    struct store *store;
    struct seal_key key; /* decrypts the secrets in @store */
};

/* Read and check the state in @snapshot. Nothing is written to disk. Fails with ERR_CORRUPT if the
 * backup is damaged, and with ERR_UNSUPPORTED if a newer release made it. Blocks. */
int offsite_state_fetch(const struct restic *r, const struct restic_snapshot *snapshot,
                        struct offsite_state *ret, struct err *err);

/* Free the store, wipe the key, and zero @state, which may already be zeroed. */
void offsite_state_release(struct offsite_state *state);

#endif
