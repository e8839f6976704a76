/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_hold - keep the tasks that use some volumes stopped on this node, for a backup or restore.
 *
 * The tasks stop as they do for `wherry stop`, keep their containers, and start again at the
 * release. That counts as no failure and no restart. A hold is only in memory, so no service stays
 * stopped once the daemon has restarted. Work that runs once (store/task/run_once.h) is
 * not stopped: nothing stops until it has ended. Stopping needs a leader. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_STORAGE_VOLUME_HOLD_H
#define WHERRY_NODE_TASK_STORAGE_VOLUME_HOLD_H

#include <stdbool.h>
#include <stddef.h>

struct agent;
struct daemon;
struct volume_hold;

/* Stop the tasks that mount one of @volumes (their names on this node), and let none start. With
 * @writers_only, which is for backups, read-only mounts do not count. @purpose ends the sentence
 * "waits for": "the backup of volume shop_db". Everything is copied. */
struct volume_hold *volume_hold_take(struct daemon *d, const char *const *volumes, size_t n,
                                     bool writers_only, const char *purpose);

/* True once none of those tasks runs. Poll it. */
bool volume_hold_is_quiet(const struct volume_hold *hold);

/* Let them start again, and free @hold. NULL is fine. */
void volume_hold_release(struct volume_hold *hold);

/* True when the task of @a mounts @name: a volume, a slot volume or a project file
 * (written_file_name()). With @writable, a read-only mount does not count. */
bool volume_hold_applies(const struct agent *a, const char *name, bool writable);

#endif
