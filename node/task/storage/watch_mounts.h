/* SPDX-License-Identifier: Apache-2.0 */
/*
 * watch_mounts - notice directories that were replaced, deleted or mounted over under this
 * node's running tasks.
 *
 * Such a task gets REASON_STORAGE_REPLACED in its status, and the next deploy replaces the task.
 * The check runs every ten seconds while a task has storage, and whenever a caller needs a current
 * answer. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_STORAGE_WATCH_MOUNTS_H
#define WHERRY_NODE_TASK_STORAGE_WATCH_MOUNTS_H

struct daemon;

enum {
    STORAGE_REFRESH_MS = 1000, /* the longest that watch_mounts_refresh() waits for a result */
};

/* Start these checks, as an item of the node's storage watcher (storage_watch.h). @d must have a
 * copy of the cluster's state. */
void watch_mounts_start(struct daemon *d);

/* Schedule a check soon, unless one is already scheduled. Call this when the tasks of this node
 * have changed. */
void watch_mounts_wake(struct daemon *d);

/* Check now, and call @done once the cluster's state has the result, or after STORAGE_REFRESH_MS.
 * If there is nothing to check, @done is called before this function returns. */
void watch_mounts_refresh(struct daemon *d, void (*done)(void *arg), void *arg);

#endif
