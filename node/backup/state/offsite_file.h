/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite_file - saves and restores a changed project file (store/storage/changed_project_file.h)
 * in an off-site snapshot.
 *
 * The snapshot's "data" is the directory that contains the file. Its tag "version" is the digest of
 * the deployed version that was changed.
 */
#ifndef WHERRY_NODE_BACKUP_STATE_OFFSITE_FILE_H
#define WHERRY_NODE_BACKUP_STATE_OFFSITE_FILE_H

#include "store/storage/changed_project_file.h"

struct err;
struct runtime;
struct store;

/* Get the stack, source and deployed version of the file @item (written_file_name()); node_id is
 * left 0. ERR_NOTFOUND: no service mounts it writable. The store's thread. */
int offsite_file_find(struct store *store, const char *item, struct change_file_written *ret);

/* Get the directory of this node's changed copy of @file, to back it up. ERR_NOTFOUND: there is
 * none. The caller frees *@ret_dir. Blocks. */
int offsite_file_locate(struct runtime *rt, const struct change_file_written *file, char **ret_dir,
                        struct err *err);

/* Give this node's copy of @file the content, owner and mode that it has in the restored directory
 * @dir, durably. The deployed version is fetched from other nodes if needed. No task may be using
 * the copy. Afterwards, propose @file as CHANGE_FILE_WRITTEN. Blocks. */
int offsite_file_put(struct runtime *rt, const struct change_file_written *file, const char *dir,
                     struct err *err);

#endif
