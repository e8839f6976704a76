/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fileset_sync - fetches and keeps the file sets (base/fs/fileset.h) that this node must
 * have.
 *
 * A file set is a tree of files that a deploy has sent, identified by a digest. The first
 * FILES_KEEPERS nodes that are up fetch every set that a service, an earlier revision or a volume
 * refers to. When one of those nodes is lost, the next node replaces it. The node that stores a
 * volume also merges the volume's newest set into the volume. imagecare.c decides when this work
 * runs.
 */
#ifndef WHERRY_NODE_IMAGE_LOCAL_FILESET_SYNC_H
#define WHERRY_NODE_IMAGE_LOCAL_FILESET_SYNC_H

#include "store/model.h"

struct daemon;
struct err;
struct store;

/* One round of work. Zero the struct before use. */
struct fileset_sync {
    char **digests; /* the digests of the sets that the cluster's state refers to */
    size_t digests_n;
    bool keeper;            /* this node is one of the FILES_KEEPERS that fetch every set */
    struct volume *volumes; /* the volumes on this node that a set is merged into */
    size_t volumes_n;
    struct err *errors; /* those of the merges that have failed */
    size_t errors_n;
};

/* Add the sets that @spec mounts to care->digests. */
void fileset_sync_add_spec(struct fileset_sync *care, const struct spec *spec);

/* Add the sets of all volumes to care->digests, and fill in care->keeper and care->volumes. Loop
 * thread. */
void fileset_sync_plan(struct fileset_sync *care, struct daemon *d);

/* Do the planned work. Returns false if something failed and should be tried again. Blocks. */
bool fileset_sync_work(struct fileset_sync *care, struct daemon *d);

/* Free what @care holds and zero it. */
void fileset_sync_release(struct fileset_sync *care);

/* Set *@ret_names to the names of the nodes that are up, oldest first, without witnesses (nodes
 * that only vote). The caller frees the names. Returns the number of all nodes that are not
 * witnesses, including nodes that are down. Loop thread. */
size_t fileset_sync_members(struct store *store, char ***ret_names, size_t *ret_n);

#endif
