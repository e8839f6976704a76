/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite_file - saves and restores a changed project file
 * (store/storage/written_file.h) in an off-site snapshot.
 *
 * This is a single file of a Compose project that a container has written to. The entry "data" of
 * the snapshot is the directory that contains the file. The snapshot's tag "version" is the digest
 * of the file as it was deployed, before the container changed it.
 */
#ifndef WHERRY_NODE_BACKUP_STATE_OFFSITE_FILE_H
#define WHERRY_NODE_BACKUP_STATE_OFFSITE_FILE_H

#include "store/storage/written_file.h"

struct err;
struct runtime;
struct store;

/* Fill @ret with the stack, the source path and the deployed version of the file that is backed up
 * under the name @item (written_file_name()); ret->node_id is left 0. Returns ERR_NOTFOUND if no
 * service mounts the file writable. Call it on the thread that owns the store. */
int offsite_file_find(struct store *store, const char *item, struct change_file_written *ret);

/* Get the directory of this node's changed copy of @file, to back it up. Fails with ERR_NOTFOUND if
 * this node has no changed copy. The caller frees *@ret_dir. Blocks. */
int offsite_file_locate(struct runtime *rt, const struct change_file_written *file, char **ret_dir,
                        struct err *err);

/* Give this node's copy of @file the content, owner and mode that it has in the restored directory
 * @dir, durably. The deployed version is fetched from other nodes if needed. No task may be using
 * the copy. Afterwards, the caller must propose @file as CHANGE_FILE_WRITTEN. Blocks. */
int offsite_file_put(struct runtime *rt, const struct change_file_written *file, const char *dir,
                     struct err *err);

#endif
