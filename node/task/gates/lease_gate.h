/* SPDX-License-Identifier: Apache-2.0 */
/*
 * lease_gate - a task with `single: true` runs only while this node has a lease (lease.h).
 *
 * The lease is a time-limited right that the node must keep renewing with the cluster. When it
 * expires, the container's supervising process (its shim) kills the container, even if no daemon
 * runs. This gate, a check that the task's agent @a applies (gate.h), stops the task cleanly before
 * that. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_GATES_LEASE_GATE_H
#define WHERRY_NODE_TASK_GATES_LEASE_GATE_H

#include <stdint.h>

struct agent_view;

/* Call this when the lease was renewed, and once a second. It extends the time at which the shim
 * kills the container of @a. Returns true if @a needs a step, to start or to stop. */
bool lease_gate_on_lease(const struct agent_view *a);

/* Return the boot time at which the shim must kill the container of @a, or 0 for never. */
int64_t lease_gate_deadline_ms(const struct agent_view *a);

#endif
