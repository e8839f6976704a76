/* SPDX-License-Identifier: Apache-2.0 */
/*
 * lease_gate - a task with `single: true` runs only while this node has a lease (lease.h).
 *
 * Its shim kills it when the lease ends, even without a daemon. The gate stops it cleanly before
 * that. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_GATES_LEASE_GATE_H
#define WHERRY_NODE_TASK_GATES_LEASE_GATE_H

struct agent;

/* Call this when the lease was renewed, and once a second. It extends the time at which the shim
 * kills the container of @a. It calls agent_step() if @a waits to start or has to stop. */
void lease_gate_on_lease(struct agent *a);

#endif
