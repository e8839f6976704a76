/* SPDX-License-Identifier: Apache-2.0 */
/*
 * kept_files - keep the data in the layer of a task that is removed (store/task/task_layer.h).
 *
 *     kept_files_begin(agent, &kept);           on the loop
 *     kept_files_save(rt, id, &kept, err);      in the job, before container_remove()
 *     kept_files_finish(daemon, &kept);         on the loop
 *
 * Each directory becomes old data, and an event names it. Nothing is deleted for the budget: a node
 * that is over it makes no more copies of images' files, and `wherry status` warns.
 */
#ifndef WHERRY_NODE_TASK_STORAGE_KEPT_FILES_H
#define WHERRY_NODE_TASK_STORAGE_KEPT_FILES_H

#include "runtime/volume/layer_data.h"

#define KEPT_FILES_BUDGET_BYTES (INT64_C(2) << 30)

struct agent_view;
struct daemon;

struct kept_files {
    char *task;       /* "shop.web.1"; NULL: nothing is to be kept */
    bool frees_quota; /* a user has restarted it with no disk quota left, so nothing is kept */
    char **events;
    size_t events_n;
} RECORD(kept_files);

/* Decide whether the data of the task of @a is kept. The caller releases *@ret. */
void kept_files_begin(const struct agent_view *a, struct kept_files *ret);

/* Keep the data of container @id. After a failure, the container must not be removed. Blocking. */
int kept_files_save(struct runtime *rt, const char *id, struct kept_files *kept, struct err *err);

/* Tell the cluster what was kept. */
void kept_files_finish(struct daemon *d, const struct kept_files *kept);

/* Count soon what this node has kept. Call it at the start, and after volumes were deleted. */
void kept_files_count(struct daemon *d);

/* Return the result of the last count. */
struct layer_data_sum kept_files_sum(const struct daemon *d);

#endif
