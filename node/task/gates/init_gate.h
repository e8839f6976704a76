/* SPDX-License-Identifier: Apache-2.0 */
/*
 * init_gate - a task waits while another replica runs the init containers that run once for all.
 * Init containers are called steps here (store/spec/pod_spec.h). Loop thread.
 */
#ifndef WHERRY_NODE_TASK_GATES_INIT_GATE_H
#define WHERRY_NODE_TASK_GATES_INIT_GATE_H

struct agent_view;

/* Return true if the task of the agent @a may skip the init containers that run once for all
 * replicas, because another task has run them. */
bool init_gate_skips_shared(const struct agent_view *a);

#endif
