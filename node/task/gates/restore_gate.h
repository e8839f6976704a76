/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restore_gate - keep tasks stopped while they wait for a restore
 * (store/offsite/offsite_restores.h).
 *
 * Only the state decides, so the gate stays closed through restarts and on every node. The tasks
 * stop and start as for a hold (volume_hold.h). Loop thread.
 *
 * A gate (gate.h) is a check that can delay a task or stop its run. It is "closed" while it does
 * so.
 */
#ifndef WHERRY_NODE_TASK_GATES_RESTORE_GATE_H
#define WHERRY_NODE_TASK_GATES_RESTORE_GATE_H

#include <stdbool.h>
#include <stdint.h>

struct daemon;
struct restore_waits;

/* Call this when @tables of the state have changed. Returns true if agent_step() should then be
 * called for the agents. */
bool restore_gate_on_change(struct daemon *d, uint64_t tables);

/* True when no task that has to wait for restore @id is running, on any node that is up. */
bool restore_gate_is_quiet(struct daemon *d, int64_t id);

/* True when restore @id has stopped its tasks, and this node would not start them even if it booted
 * without contact to the others. Poll it. */
bool restore_gate_is_closed(struct daemon *d, int64_t id);

/* Return what restore_waits_read() does. It is borrowed until the state changes. This may read any
 * table, so do not call it from within store_each(). */
const struct restore_waits *restore_gate_waits(struct daemon *d);

/* Free what the gate has read. */
void restore_gate_release(struct daemon *d);

#endif
