/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restore_origin - gets the files of a restore that does not read a backup target. They
 * come from an uploaded archive, a volume snapshot, old data that was set aside, or the node that a
 * volume is moving from.
 *
 * The function names call that source the restore's "origin". @work is the restore that is in
 * progress (restore_work.h). Blocking; any thread.
 */
#ifndef WHERRY_NODE_BACKUP_RESTORE_RESTORE_ORIGIN_H
#define WHERRY_NODE_BACKUP_RESTORE_RESTORE_ORIGIN_H

#include "node/backup/restore/restore_work.h"

/* Copy the files into the directory @path, durably. When a volume is being moved, the transfer
 * stays open, and the next call continues it. */
int restore_origin_fetch(struct restore_work *work, const char *path, struct err *err);

/* Copy the last changes to a volume that is being moved. Call this once the volume's old node has
 * stopped the tasks that use it. */
int restore_origin_finish_move(struct restore_work *work, struct err *err);

/* Return the path of the uploaded archive, which the caller frees, or NULL for other origins. */
char *restore_origin_upload(const struct restore_work *work);

#endif
