/* SPDX-License-Identifier: Apache-2.0 */
/*
 * disk_watch - keep the stacks on this node within their disk quotas, and know what each
 * one uses.
 *
 * A stack is scanned (disk_scan.h) when its tasks or volumes change, on request, and
 * when the disk's free space has changed by enough to matter for its quota. The free space is read
 * once a second, but only while a stack with a disk quota has tasks here. Otherwise no timer runs.
 * Tasks that grow a stack beyond its quota are stopped (disk_growth.h), and start again
 * once the stack is back within its quota. The results go to the cluster's state
 * (store/quota/disk_report.h), but nothing here needs a leader. Loop thread.
 */
#ifndef WHERRY_NODE_STORAGE_USAGE_DISK_WATCH_H
#define WHERRY_NODE_STORAGE_USAGE_DISK_WATCH_H

#include "store/quota/disk_balance.h"

struct daemon;
struct disk_watch;

/* Start watching the disk usage of the stacks on this node. d->task->reconcile must already exist.
 */
void disk_watch_start(struct daemon *d);

/* Request a scan of @stack, or of all stacks if @stack is "". A stack is skipped if it was scanned
 * within @age_ms, or so recently that its scans would take more than a twentieth of the time. When
 * a scan ends, the daemon's waiters (d->waiters) are woken. */
void disk_watch_ask(struct disk_watch *watch, const char *stack, int64_t age_ms);

/* Return true while a requested scan of @stack has not ended. If @stack is "", any stack counts. */
bool disk_watch_is_pending(const struct disk_watch *watch, const char *stack);

/* Call @cb for each stack that @watch tracks. @used is NULL before the first scan has ended. */
void disk_watch_each(const struct disk_watch *watch,
                     void (*cb)(void *arg, const char *stack, const struct disk_amount *used),
                     void *arg);

/* True when the kernel of this node can enforce disk quotas. */
bool disk_watch_has_project_quotas(const struct disk_watch *watch);

#endif
