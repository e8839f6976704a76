/* SPDX-License-Identifier: Apache-2.0 */
/*
 * device_watch - keep this node's list of devices (runtime/cdi/cdi.h) up to date.
 *
 * The list is read at the start, and again when inotify reports a change of a path that it depends
 * on. A timer runs only if a watch could not be set, or while a device is unusable. The files that
 * such a device lacks may appear through a mount, which inotify does not report.
 *
 * Loop thread.
 */
#ifndef WHERRY_NODE_TASK_DEVICE_WATCH_H
#define WHERRY_NODE_TASK_DEVICE_WATCH_H

struct daemon;
struct device_inventory;
struct device_watch;

/* Start watching. @d must be in a cluster, and must not be a witness (a node that only votes, and
 * runs no containers). */
struct device_watch *device_watch_new(struct daemon *d);

/* Return the latest list of devices. Returns NULL if no list was read yet, or if @watch is NULL.
 * The list is valid until the caller returns to the event loop. */
const struct device_inventory *device_watch_inventory(const struct device_watch *watch);

#endif
