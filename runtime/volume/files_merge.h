/* SPDX-License-Identifier: Apache-2.0 */
/*
 * files_merge - update a folder from one file set to the next, keeping what containers
 * wrote.
 *
 * A "file set" is one version of the project files that a deploy uploads (base/fs/fileset.h), and
 * an "entry" is a file, folder or link in it. Only entries that differ between the two sets are
 * touched:
 *
 *     the folder has     the new set has the entry          the new set lacks it
 *     nothing            written
 *     the old version    replaced                           deleted; a folder only if it is empty
 *     something else     kept as NAME.kept-N, then written  left alone
 *
 * Containers may be writing in the folder, so no link in it is followed. A merge that was cut off
 * can be repeated. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_VOLUME_FILES_MERGE_H
#define WHERRY_RUNTIME_VOLUME_FILES_MERGE_H

#include "runtime/image/image_fileset.h"

enum files_change {
    FILES_WRITTEN,
    FILES_DELETED,
    FILES_CONFLICT, /* both a program and the deploy changed the file */
};

typedef void (*files_change_cb)(void *arg, const char *path, enum files_change change);

/* Tell @cb what a merge from @old to @new would do in the folder @root_fd. */
void files_merge_foresee(int root_fd, const struct fileset *old, const struct fileset *new,
                         files_change_cb cb, void *arg);

/* Update the folder @root_fd from the set @old to @new, durably. @progress may be NULL; if it
 * returns false, the merge is canceled. If the folder @has_writers, nothing is kept as NAME.kept-N:
 * the merge fails with REASON_FILE_CONFLICT instead, and does so before its first change if
 * files_merge_foresee() shows the conflict. */
int files_merge(int root_fd, const struct fileset *old, const struct image_files *new,
                bool has_writers, image_progress_cb progress, void *arg, struct err *err);

/* Note on each file of @set, in an extended attribute, which version was deployed. The attribute
 * goes into backups with the file, and a merge uses it if the old set is empty. Failures are
 * ignored: a file without the attribute counts as written by a program. */
void files_merge_mark(int root_fd, const struct fileset *set);

/* True when the folder @root_fd has @entry with the same content. */
bool files_merge_has(int root_fd, const struct fileset_entry *entry);

/* True when the folder @root_fd has all of @set, which is not empty, and nothing else. */
bool files_merge_has_only(int root_fd, const struct fileset *set);

#endif
