/* SPDX-License-Identifier: Apache-2.0 */
/*
 * slot_gate - lets a task start only when it has its slot's data, or when the cluster has
 * recorded that it starts without the data.
 *
 *     read the container's mounts ─► wait for the slot's other tasks ─► where is the data?
 *         here, or nowhere yet    create the volumes, claim those that are new, and start
 *         on a node that is up    copy it, claim it, then as above
 *         on a node that is lost  record that the task starts without it, then as above
 *
 * A new task that is waiting to replace an old one (DESIRED_READY) copies the data before its
 * container is created. The old task runs until the new one is ready, so only the last changes are
 * copied while neither of them runs.
 *
 * So any placement is safe, and the scheduler only avoids needless copies. A task whose data is
 * here needs no leader. Only the slot's row in the cluster's state
 * (store/storage/slot_data.h) is durable, so a copy that was not claimed is made
 * again. In a cluster with old nodes (below feature level 10) there are no such rows, and data
 * stays on its node.
 *
 * Loop thread.
 *
 * A "slot" is the place of one replica in a service, and outlives the tasks that fill it. Its data
 * is its anonymous and per-replica volumes. To "claim" the data is to record in the slot's row that
 * this node has it. A gate (node/task/gates/gate.h) is a check that can delay a task.
 */
#ifndef WHERRY_NODE_TASK_STORAGE_SLOT_GATE_H
#define WHERRY_NODE_TASK_STORAGE_SLOT_GATE_H

#include "node/task/storage/slot_mounts.h"

struct agent_view;

/* Return true if the container of @a is known to mount volumes of its slot. */
bool slot_gate_has_volumes(const struct agent_view *a);

/* Return true unless the container of @a is known not to be a legacy one (slot_mounts.h). */
bool slot_gate_may_be_legacy(const struct agent_view *a);

#endif
