/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_gate - a task starts only while its replicated volumes are mounted on this node.
 *
 * The gate closes as soon as the row asks tasks to stop, as it does to move or convert the volume,
 * so no task can begin to use the volume after that. node/storage/copies mounts the volumes. Loop
 * thread.
 *
 * A gate (gate.h) is a check that can delay a task, and is "closed" while it does so. "The row" is
 * the volume's record in the cluster's state.
 */
#ifndef WHERRY_NODE_TASK_GATES_VOLUME_GATE_H
#define WHERRY_NODE_TASK_GATES_VOLUME_GATE_H

struct daemon;
struct volume;

/* True when containers on this node may mount @volume now. Always true for an ordinary volume. */
bool volume_gate_is_open(const struct daemon *d, const struct volume *volume);

/* True when a task on this node may be running with volume @name. */
bool volume_gate_is_in_use(const struct daemon *d, const char *name);

#endif
