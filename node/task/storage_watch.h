/* SPDX-License-Identifier: Apache-2.0 */
/*
 * storage_watch - notice directories that were replaced, deleted or mounted over under this node's
 * running tasks.
 *
 * Such a task reports REASON_STORAGE_REPLACED, and the next deploy replaces it. The check runs
 * every ten seconds while a task has storage, and whenever a caller needs a current answer. Loop
 * thread.
 */
#ifndef WHERRY_NODE_TASK_STORAGE_WATCH_H
#define WHERRY_NODE_TASK_STORAGE_WATCH_H

struct daemon;
struct storage_survey;
struct storage_watch;

enum {
    STORAGE_REFRESH_MS = 1000,
};

/* Start. @survey is borrowed. */
struct storage_watch *storage_watch_new(struct daemon *d, struct storage_survey *survey);

/* The tasks of this node have changed. NULL is fine. */
void storage_watch_wake(struct storage_watch *watch);

/* Check now, and call @done once the cluster's state has the result, or after STORAGE_REFRESH_MS.
 * With nothing to check, it is called before this returns. */
void storage_watch_refresh(struct daemon *d, void (*done)(void *arg), void *arg);

#endif
