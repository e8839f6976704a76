/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite_state - saves the cluster's state and key in an off-site snapshot, and reads them back.
 *
 *     offsite_state_copy()    loop thread: at one index, with the images that it needs
 *     offsite_state_write()   a job: two files in the run directory, for restic_backup()
 *     offsite_state_copy_release()
 *
 *     offsite_state_fetch()   a job: from a snapshot into memory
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
    OFFSITE_STATE_FILES = 2,
};

struct offsite_state_copy {
    struct offsite_image *images; /* that this state needs */
    size_t images_n;
    struct backup_header header; /* time_ms and index are set from the start */
    /* Set by offsite_state_write(). */
    struct restic_source sources[OFFSITE_STATE_FILES];
    int64_t bytes;

    struct buf state;
    struct seal_key key;
    char *dir;
    char *paths[OFFSITE_STATE_FILES];
};

/* Copy the state as it is now. Fails while this node lacks the cluster key. Loop thread. */
int offsite_state_copy(struct daemon *d, struct offsite_state_copy *ret, struct err *err);

/* Check that the copy can be restored, and write its files, which only root can read. Blocks. */
int offsite_state_write(struct offsite_state_copy *copy, struct err *err);

/* Delete the files, wipe the key, and zero @copy. A zeroed one is fine. Any thread. */
void offsite_state_copy_release(struct offsite_state_copy *copy);

/* Delete the files that a killed daemon left. Call it while no copy exists. Any thread. */
void offsite_state_sweep(const struct daemon *d);

/* A state from a snapshot. One thread at a time. */
struct offsite_state {
    struct backup_header header;
    struct store *store;
    struct seal_key key; /* opens what is sealed in @store */
};

/* Read and check the state in @snapshot. Nothing is written to disk. ERR_CORRUPT when it is
 * damaged, ERR_UNSUPPORTED when a newer release made it. Blocks. */
int offsite_state_fetch(const struct restic *r, const struct restic_snapshot *snapshot,
                        struct offsite_state *ret, struct err *err);

/* Free the store, wipe the key, and zero @state. A zeroed one is fine. */
void offsite_state_release(struct offsite_state *state);

#endif
