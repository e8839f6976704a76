/* SPDX-License-Identifier: Apache-2.0 */
/*
 * host_paths - update the rows of host paths (store/storage/host_path.h) when tasks are
 * placed, nodes are removed or data is restored.
 *
 * Inside store/ only.
 *
 * A home of a path is a node on which a service may have written to it. The service is then tied to
 * that node. A project file is a file of a Compose project that a container has changed; it has
 * homes too (store/storage/written_file.h).
 */
#ifndef WHERRY_STORE_APPLY_STORAGE_HOST_PATHS_H
#define WHERRY_STORE_APPLY_STORAGE_HOST_PATHS_H

#include "store/apply/apply.h"

/* Make @node a home of the paths that @service writes to. Call this when a task of @service is
 * placed on @node. */
void host_paths_on_placed(struct apply *apply, const struct service *service,
                          const struct node *node);

/* Confirm @node as the home of the paths, files and volumes of @task. This matters if their home
 * was an earlier machine with the same name, as after a restore of the cluster. Call this when
 * @task has started on @node, which has then checked that the task's data is there or was given up.
 */
void host_paths_on_task_started(struct apply *apply, const struct task *task,
                                const struct node *node);

/* Delete the reports and the homes of @node, which is being removed. Homes that held data are kept,
 * so their tasks wait for a user's decision. */
void host_paths_on_node_removed(struct apply *apply, const struct node *node);

/* Delete the homes that the project file @name has on removed nodes, so that its tasks no longer
 * wait for those nodes. Call this when the file is restored from a backup. */
void host_paths_on_file_restore(struct apply *apply, const char *name);

/* Delete what the old cluster's nodes reported about paths. Call this when a cluster is restored.
 * If @forget_homes is true, all homes are deleted too. */
void host_paths_on_restore(struct apply *apply, bool forget_homes);

/* Record that the host path @key has held data on @node, so that the services with a home there
 * stay on @node. Does nothing if @key is not a host path. */
void host_paths_on_marked(struct apply *apply, const struct node *node, const char *key);

#endif
