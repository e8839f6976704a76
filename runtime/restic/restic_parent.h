/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restic_parent - choose the parent snapshot when a temporary copy of a volume is backed up, so
 * that restic can skip unchanged files.
 *
 * In a copy, restic can only compare sizes and modification times. So the node keeps the originals'
 * stamps (runtime/common/file_stamps.h) for the last such snapshot of each path, beside restic's
 * cache. Without them, as for a snapshot from another node or an older release, every file is read.
 * Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_RESTIC_RESTIC_PARENT_H
#define WHERRY_RUNTIME_RESTIC_RESTIC_PARENT_H

#include "runtime/restic/restic.h"

/* True when the repository has a snapshot, @ret_id, in which each file that has the size and time
 * of one in @backup also has its content. */
bool restic_parent_find(const struct restic *r, const struct restic_backup *backup,
                        char ret_id[RESTIC_ID_SIZE]);

/* Keep the stamps of @backup, which was saved as the snapshot @id. A failure only costs time. */
void restic_parent_keep(const struct restic *r, const struct restic_backup *backup, const char *id);

#endif
