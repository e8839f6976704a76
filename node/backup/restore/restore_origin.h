/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restore_origin - get the files of a restore from any origin but a backup target.
 *
 * Blocking; any thread.
 */
#ifndef WHERRY_NODE_BACKUP_RESTORE_RESTORE_ORIGIN_H
#define WHERRY_NODE_BACKUP_RESTORE_RESTORE_ORIGIN_H

#include "node/backup/restore/restore_work.h"

/* Copy the files into the directory @path, durably. A move leaves its transfer open, and the next
 * call continues that. */
int restore_origin_fetch(struct restore_work *work, const char *path, struct err *err);

/* Copy the last changes of a move, once the old home has stopped the tasks. */
int restore_origin_finish_move(struct restore_work *work, struct err *err);

#endif
