/* SPDX-License-Identifier: Apache-2.0 */
/*
 * watch_files - tell the cluster when a program changes this node's copy of a single
 * project file (store/storage/written_file.h). That is a file from beside the Compose file,
 * such as
 * ./conf.json, which a task mounts.
 *
 * A copy is checked when a task that mounts it starts or is removed, and whenever inotify reports a
 * write in between. A change is reported once.
 *
 * Loop thread.
 */
#ifndef WHERRY_NODE_TASK_STORAGE_WATCH_FILES_H
#define WHERRY_NODE_TASK_STORAGE_WATCH_FILES_H

struct agent_view;

/* Start watching the project files that the task of the agent @a mounts (storage_watch.h). Call
 * this when the task has started, or was found running. */
void watch_files_on_start(const struct agent_view *a);

/* Check the project files of @a once more, and stop watching those whose change was already
 * reported. Call this when the container of @a has been removed. */
void watch_files_on_removed(const struct agent_view *a);

#endif
