/* SPDX-License-Identifier: Apache-2.0 */
/*
 * task_files - provides a task's mounts of "project files": the files and directories
 * beside its Compose file, such as ./conf, which the deploy has uploaded.
 *
 * These functions block, so call them on a worker thread.
 */
#ifndef WHERRY_NODE_TASK_STORAGE_TASK_FILES_H
#define WHERRY_NODE_TASK_STORAGE_TASK_FILES_H

#include "runtime/image/image.h"
#include "store/model.h"

/* The task whose files are provided. All pointers are borrowed. */
struct task_files {
    struct runtime *runtime;
    int64_t node_id; /* the ID of this node */
    const char *stack;
    const char *id; /* the ID of the container */
    const struct spec *spec;
    const struct service *service; /* gives the files' modification times; may be NULL */
    const struct volume *volumes;  /* the volume of each mount; zeroed for a mount without one */
    /* For each mount, whether a container has changed this node's copy of the file
     * (store/storage/written_file.h). This may be NULL. */
    const bool *written;
    /* Fail unless its volumes get the files of the last deploy. Otherwise the task has had those of
     * its own deploy already, and can go on with them. */
    bool needs_newest;
    image_progress_cb progress;
    void *arg;
};

/* Return true if mount @i of the task's spec is a mount of project files. */
bool task_files_has(const struct task_files *task, size_t i);

/* Fetch the files of mount @i and write them to this node's disk. This is cheap if they are already
 * there. *@ret_path is the path for the container to mount, and the caller frees it. */
int task_files_mount(const struct task_files *task, size_t i, char **ret_path, struct err *err);

/* Fetch and write the files of all mounts for which task_files_has() is true. */
int task_files_prepare(const struct task_files *task, struct err *err);

/* Before a start, point the container's mounts at the files that their symlinks now lead to. @paths
 * has the result of task_files_mount() for each mount. */
int task_files_follow_links(const struct task_files *task, char *const *paths, struct err *err);

/* Record that the container has the files of its spec. Returns true if it had different files until
 * now and must get its on_change signal. */
bool task_files_note(const struct task_files *task);

/* True when the files of @spec may change while its tasks run. Pure. */
bool task_files_are_live(const struct spec *spec);

#endif
