/* SPDX-License-Identifier: Apache-2.0 */
/*
 * disk_watch - keep the stacks on this node within their disk quotas, and know what each one uses.
 *
 * It scans a stack (disk_scan.h) when its tasks or volumes change, when somebody asks, and when the
 * free space of the disk has changed by enough to matter to it. That is read once a second, and
 * only while a stack with a disk quota has tasks here: otherwise no timer runs. Tasks that grow a
 * stack beyond its quota are stopped (disk_growth.h), and start again once it is back within. The
 * results go to the state (store/quota/disk_report.h), but nothing here needs a leader. Loop
 * thread.
 */
#ifndef WHERRY_NODE_STORAGE_USAGE_DISK_WATCH_H
#define WHERRY_NODE_STORAGE_USAGE_DISK_WATCH_H

#include "store/quota/disk_balance.h"

struct daemon;
struct disk_watch;

/* Start. d->task->reconcile must exist already. */
void disk_watch_start(struct daemon *d);

/* Have @stack, or all if it is "", scanned unless that was done within @age_ms, or so recently that
 * scans would take more than a twentieth of the time. Wakes the waiters when one has ended. */
void disk_watch_ask(struct disk_watch *watch, const char *stack, int64_t age_ms);

/* True while a scan that was asked for @stack, or for any if it is "", has not ended. */
bool disk_watch_is_pending(const struct disk_watch *watch, const char *stack);

/* Call @cb for each stack that it follows. @used is NULL before the first scan has ended. */
void disk_watch_each(const struct disk_watch *watch,
                     void (*cb)(void *arg, const char *stack, const struct disk_amount *used),
                     void *arg);

/* True when the kernel of this node can enforce disk quotas. */
bool disk_watch_has_project_quotas(const struct disk_watch *watch);

#endif
