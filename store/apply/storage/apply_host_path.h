/* SPDX-License-Identifier: Apache-2.0 */
/*
 * apply_host_path - update the rows of host paths (store/storage/host_path.h) when tasks are
 * placed, nodes are removed or data is restored.
 *
 * Inside store/ only.
 *
 * A home of a path is a node on which a service may have written to it. The service is then tied to
 * that node.
 */
#ifndef WHERRY_STORE_APPLY_STORAGE_APPLY_HOST_PATH_H
#define WHERRY_STORE_APPLY_STORAGE_APPLY_HOST_PATH_H

#include "store/apply/apply.h"

/* A task of @service was placed on @node, which becomes a home of the paths that it writes to. */
void host_paths_on_placed(struct apply *apply, const struct service *service,
                          const struct node *node);

/* Call this when @task has started on @node, which has checked that the task's data is there or was
 * given up. Until then, @node may only have had the same name as the old home of the task's paths,
 * files and volumes. From now on it is their home. */
void homes_on_task_started(struct apply *apply, const struct task *task, const struct node *node);

/* @node is being removed. Its homes that held data stay: their tasks wait for a user's decision. */
void host_paths_on_node_removed(struct apply *apply, const struct node *node);

/* The project file @name is restored from a backup, so its tasks no longer wait for nodes that have
 * been removed. */
void host_paths_on_file_restore(struct apply *apply, const char *name);

/* A restore: drop what the old cluster's nodes reported, and with @forget_homes all homes too. */
void host_paths_on_restore(struct apply *apply, bool forget_homes);

/* @node reports that the storage @key has held data. If @key is a host path, its homes on @node now
 * keep their services there. */
void host_paths_on_marked(struct apply *apply, const struct node *node, const char *key);

#endif
