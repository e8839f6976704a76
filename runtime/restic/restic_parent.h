/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restic_parent - choose the parent snapshot when a temporary copy of a volume is backed
 * up, so that restic can skip unchanged files.
 *
 * In a copy, restic can only compare sizes and modification times. So the node keeps the inode
 * numbers and change times of the original files ("stamps", runtime/common/file_stamps.h) for the
 * last such snapshot of each path, beside restic's cache. Without stamps, as for a snapshot from
 * another node or an older release, every file is read. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_RESTIC_RESTIC_PARENT_H
#define WHERRY_RUNTIME_RESTIC_RESTIC_PARENT_H

#include "runtime/restic/restic.h"

/* Find a snapshot that is safe to use as the parent of @backup, and store its ID in @ret_id. A
 * snapshot is safe if every file whose size and modification time are unchanged also has unchanged
 * content. Returns false if the repository has no such snapshot. */
bool restic_parent_find(const struct restic *r, const struct restic_backup *backup,
                        char ret_id[RESTIC_ID_SIZE]);

/* Store the stamps of @backup, which was saved as the snapshot @id. A failure only makes the next
 * backup slower. */
void restic_parent_keep(const struct restic *r, const struct restic_backup *backup, const char *id);

#endif
