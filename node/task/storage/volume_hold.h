/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_hold - keep the tasks that use some volumes stopped on this node, for a backup
 * or restore, or for a deploy (file_conflicts.h).
 *
 * Such a request is called a "hold". The tasks stop as they do for `wherry stop`, keep their
 * containers, and start again when the hold is released. This counts neither as a failure nor as a
 * restart. A hold exists only in memory, so no service stays stopped once the daemon has restarted.
 * A task that must run only once (store/task/run_once.h) is not stopped, and the other tasks keep
 * running until it has ended. Tasks can be stopped only while the cluster has a leader. Loop
 * thread.
 */
#ifndef WHERRY_NODE_TASK_STORAGE_VOLUME_HOLD_H
#define WHERRY_NODE_TASK_STORAGE_VOLUME_HOLD_H

#include <stddef.h>

struct agent_view;
struct daemon;
struct volume_hold;

/* Stop the tasks that mount one of @volumes (their names on this node), and let none start. With
 * @writers_only, which is not for restores, read-only mounts do not count. @purpose follows "waits
 * for" in the tasks' status, as in "the backup of volume shop_db". All arguments are copied. */
struct volume_hold *volume_hold_take(struct daemon *d, const char *const *volumes, size_t n,
                                     bool writers_only, const char *purpose);

/* Return true once none of the tasks that @hold covers is running. Call this repeatedly until then.
 */
bool volume_hold_is_quiet(const struct volume_hold *hold);

/* Let the tasks of @hold start again, and free @hold, which may be NULL. */
void volume_hold_release(struct volume_hold *hold);

/* Return true if the task of the agent @a mounts @name. That may be a named, anonymous or
 * per-replica volume, or a file from beside the Compose file, as written_file_name() names it. If
 * @writable is set, a read-only mount does not count. */
bool volume_hold_applies(const struct agent_view *a, const char *name, bool writable);

#endif
