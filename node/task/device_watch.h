/* SPDX-License-Identifier: Apache-2.0 */
/*
 * device_watch - keep this node's list of devices (runtime/cdi/cdi.h) up to date.
 *
 * The list is read at the start, and again when inotify reports a change of a path that it depends
 * on. A timer runs only if a watch could not be set, or while a device is unusable: what it lacks
 * may come with a mount, which inotify does not report.
 *
 * Loop thread.
 */
#ifndef WHERRY_NODE_TASK_DEVICE_WATCH_H
#define WHERRY_NODE_TASK_DEVICE_WATCH_H

struct daemon;
struct device_inventory;
struct device_watch;

/* Start watching. @d must be in a cluster, and not be a witness. */
struct device_watch *device_watch_new(struct daemon *d);

/* The last list; NULL before the first, and for a NULL @watch. Borrowed until the loop runs. */
const struct device_inventory *device_watch_inventory(const struct device_watch *watch);

#endif
