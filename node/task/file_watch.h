/* SPDX-License-Identifier: Apache-2.0 */
/*
 * file_watch - tell the cluster when a program changes this node's copy of a single project file
 * (store/written_file.h).
 *
 * A copy is checked when a task that mounts it starts or is removed, and whenever inotify reports a
 * write in between. A change is reported once. While nothing is written, no timer runs.
 *
 * Loop thread.
 */
#ifndef WHERRY_NODE_TASK_FILE_WATCH_H
#define WHERRY_NODE_TASK_FILE_WATCH_H

struct agent;
struct daemon;
struct file_watch;

/* Create a watch that has no files yet. @d must have a runtime. */
struct file_watch *file_watch_new(struct daemon *d);

/* The task of @a has started, or was found running. NULL for @watch is fine. */
void file_watch_on_start(struct file_watch *watch, const struct agent *a);

/* The container of @a has been removed. NULL for @watch is fine. */
void file_watch_on_removed(struct file_watch *watch, const struct agent *a);

#endif
