/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_hold - keep the tasks that use some volumes stopped on this node, for a backup or restore.
 *
 * The tasks stop as they do for `wherry stop`, keep their containers, and start again at the
 * release. That counts as no failure and no restart. A hold is only in memory, so no service stays
 * stopped after the daemon has died. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_VOLUME_HOLD_H
#define WHERRY_NODE_TASK_VOLUME_HOLD_H

#include <stdbool.h>
#include <stddef.h>

struct daemon;
struct volume_hold;

/* Stop the tasks that mount one of @volumes (their names on this node), and let none start. With
 * @writers_only, read-only mounts do not count. @purpose ends the sentence "waits for": "the backup
 * of volume shop_db". Everything is copied. */
struct volume_hold *volume_hold_take(struct daemon *d, const char *const *volumes, size_t n,
                                     bool writers_only, const char *purpose);

/* True once none of those tasks runs. */
bool volume_hold_is_quiet(const struct volume_hold *hold);

/* Let them start again, and free @hold. NULL is fine. */
void volume_hold_release(struct volume_hold *hold);

#endif
