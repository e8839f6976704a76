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

/* The lease was renewed, or a second has passed: extend the deadline of @a, and step it. */
void lease_gate_on_lease(struct agent *a);

#endif
