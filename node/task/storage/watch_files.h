/* SPDX-License-Identifier: Apache-2.0 */
/*
 * watch_files - tell the cluster when a program changes this node's copy of a single project file
 * (store/storage/changed_project_file.h).
 *
 * A copy is checked when a task that mounts it starts or is removed, and whenever inotify reports a
 * write in between. A change is reported once.
 *
 * Loop thread.
 */
#ifndef WHERRY_NODE_TASK_STORAGE_WATCH_FILES_H
#define WHERRY_NODE_TASK_STORAGE_WATCH_FILES_H

struct agent;

/* The task of @a has started, or was found running. Add its files to the watcher (data_watch.h). */
void watch_files_on_start(const struct agent *a);

/* The container of @a has been removed. */
void watch_files_on_removed(const struct agent *a);

#endif
