/* SPDX-License-Identifier: Apache-2.0 */
/*
 * task_layer - what becomes of the data in a task's writable layer.
 *
 * In Docker, such data (base/container/written_files.h) lasts until a user recreates or removes the
 * container. Wherry replaces tasks for other reasons too, and then keeps it as old data. Nodes
 * report it as task.written, so that the scheduler moves such a task only if it has to.
 *
 * Pure functions; any thread.
 */
#ifndef WHERRY_STORE_TASK_TASK_LAYER_H
#define WHERRY_STORE_TASK_TASK_LAYER_H

#include "store/model.h"

struct store;

enum {
    TASK_LAYER_LEVEL = 12,
};

/* Return true if the tasks of @spec may have data in their layers. Jobs and pods expect a new layer
 * for each run, and a container of 'docker run' is never replaced. */
bool task_layer_matters(const struct spec *spec);

/* Return true if the data of @task, which runs @spec, is kept when the task ends while its service
 * is @service. */
bool task_layer_is_kept(const struct task *task, const struct spec *spec,
                        const struct service *service);

/* Return true if a restart deletes the data of the tasks of @service. That is how a tenant, who
 * cannot delete old data, gets back within its disk quota. It holds only for a restart that names
 * the service, because only that one asks first. */
bool task_layer_restart_deletes(struct store *store, const struct service *service);

/* Return true if @task is being replaced by such a restart of @service. */
bool task_layer_frees_quota(const struct task *task, const struct service *service);

#endif
