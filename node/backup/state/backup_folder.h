/* SPDX-License-Identifier: Apache-2.0 */
/*
 * backup_folder - the files of the backups that a member writes by itself.
 *
 * A file is there whole and durable or not at all; older ones go only then. They take no more than
 * a tenth of their file system together, and none is written that would leave less than a tenth of
 * it, or BACKUP_SPARE_BYTES, free. Several members may write into one folder: each lists and
 * removes its own only.
 *
 * Blocking; any thread.
 */
#ifndef WHERRY_NODE_BACKUP_STATE_BACKUP_FOLDER_H
#define WHERRY_NODE_BACKUP_STATE_BACKUP_FOLDER_H

#include "node/backup/state/backup_rules.h"

struct buf;
struct err;

enum {
    BACKUP_SPARE_BYTES = 1 << 30,
};

/* List the backups of member @node in @folder, the newest first, whatever their cluster. A folder
 * that is not there has none. Free @ret_files. */
int backup_folder_list(const char *folder, const char *node, struct backup_file **ret_files,
                       size_t *ret_n, struct err *err);

/* Write @content as the backup that @file describes, then remove those of its member and cluster
 * that are beyond the newest @keep. A missing @folder is made when @make says so. ERR_NOSPACE when
 * there is no room for it; an error has left all as it was. */
int backup_folder_write(const char *folder, bool make, const struct backup_file *file,
                        const struct buf *content, int64_t keep, struct err *err);

#endif
