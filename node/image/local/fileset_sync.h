/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fileset_sync - fetches and keeps the file sets (base/fs/fileset.h) that this node must have.
 *
 * The first FILES_KEEPERS nodes that are up fetch every set that a service, an earlier revision or
 * a volume names; when one of them is lost, the next steps in. The home of a volume also merges the
 * newest set into it. imagecare.c says when.
 */
#ifndef WHERRY_NODE_IMAGE_LOCAL_FILESET_SYNC_H
#define WHERRY_NODE_IMAGE_LOCAL_FILESET_SYNC_H

#include "store/model.h"

struct daemon;
struct store;

/* One round of work. Begin with a zeroed one. */
struct fileset_sync {
    char **digests; /* of the sets that the state names */
    size_t digests_n;
    bool keeper;
    struct volume *volumes; /* that have their home here and get files */
    size_t volumes_n;
};

/* Note the sets that @spec mounts. */
void fileset_sync_add_spec(struct fileset_sync *care, const struct spec *spec);

/* Note the sets of volumes, and what this node has to do. Loop thread. */
void fileset_sync_plan(struct fileset_sync *care, struct daemon *d);

/* Do the planned work. Returns false if something failed and should be tried again. Blocks. */
bool fileset_sync_work(const struct fileset_sync *care, struct daemon *d);

/* Free what @care holds and zero it. */
void fileset_sync_release(struct fileset_sync *care);

/* The names of the nodes that are up and are not witnesses, oldest first; the caller frees them.
 * Returns how many there would be if all were up. Loop thread. */
size_t fileset_sync_members(struct store *store, char ***ret_names, size_t *ret_n);

#endif
