/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restore_gate - keep tasks stopped while they wait for their data to be restored from a backup
 * (store/offsite/data_operation.h).
 *
 * The gate depends only on the cluster's state, so it stays closed through restarts and on every
 * node. The tasks stop and start again in the way that volume_hold.h describes. Loop
 * thread.
 *
 * A gate (gate.h) is a check that can delay a task or stop its run. It is "closed" while it does
 * so.
 */
#ifndef WHERRY_NODE_TASK_GATES_RESTORE_GATE_H
#define WHERRY_NODE_TASK_GATES_RESTORE_GATE_H

#include <stdint.h>

struct daemon;
struct restore_waits;

/* Drop the cached list of waiting tasks if a change of @tables in the cluster's state affects it.
 * Returns true if the caller must then call agent_step() for the tasks on this node. */
bool restore_gate_on_change(struct daemon *d, uint64_t tables);

/* True when no task that has to wait for restore @id is running, on any node that is up. */
bool restore_gate_is_quiet(struct daemon *d, int64_t id);

/* True when restore @id has stopped its tasks, and this node would not start them even if it booted
 * without contact to the others. Call this repeatedly until it is true. */
bool restore_gate_is_closed(struct daemon *d, int64_t id);

/* Return the cached result of restore_waits_read(), which says which tasks must wait, or NULL if
 * none must. The result is valid until the cluster's state changes. This may read any table, so do
 * not call it from within store_each(). */
const struct restore_waits *restore_gate_waits(struct daemon *d);

/* Free the cached result of restore_gate_waits(). */
void restore_gate_release(struct daemon *d);

#endif
