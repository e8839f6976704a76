/* SPDX-License-Identifier: Apache-2.0 */
/*
 * task_files - the mounts of a task that stand for files and directories beside its Compose file.
 *
 * Blocking; for the jobs of an agent.
 */
#ifndef WHERRY_NODE_TASK_STORAGE_TASK_FILES_H
#define WHERRY_NODE_TASK_STORAGE_TASK_FILES_H

#include "runtime/image/image.h"
#include "store/model.h"

/* All borrowed. */
struct task_files {
    struct runtime *runtime;
    int64_t node_id; /* ours */
    const char *stack;
    const char *id; /* of the container */
    const struct spec *spec;
    const struct service *service; /* for its files_times; may be NULL */
    const struct volume *volumes;  /* the row of each mount; zeroed if it has none */
    const bool *written;           /* of each mount: this node is its home
                                      (store/storage/changed_project_file.h); or NULL */
    image_progress_cb progress;
    void *arg;
};

/* True when mount @i is one of these. */
bool task_files_has(const struct task_files *task, size_t i);

/* Fetch and write what mount @i needs; cheap when that was done. The caller frees *@ret_path, which
 * is what the container mounts. */
int task_files_mount(const struct task_files *task, size_t i, char **ret_path, struct err *err);

/* The same for all such mounts. */
int task_files_prepare(const struct task_files *task, struct err *err);

/* Before a start, point the container's mounts at the files that their links lead to now. @paths
 * has the result of task_files_mount() for each mount. */
int task_files_follow_links(const struct task_files *task, char *const *paths, struct err *err);

/* Record that the container has the files of its spec. Returns true if it had different files until
 * now and must get its on_change signal. */
bool task_files_note(const struct task_files *task);

/* True when the files of @spec may change while its tasks run. Pure. */
bool task_files_are_live(const struct spec *spec);

#endif
