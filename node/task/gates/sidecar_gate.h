/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sidecar_gate - the order in which a task and its sidecars start and become ready
 * (store/spec/lifecycle_spec.h).
 *
 * The "host" is the task that a sidecar belongs to. An early sidecar needs the host's network
 * namespace and volumes, but not its program. So the host passes all other gates first, and then
 * waits at this one before the init container or program that comes after the sidecar. The sidecar
 * may start only once its host is waiting there. @a is the agent, the state machine that runs a
 * task. Loop thread.
 *
 * A gate (gate.h) is a check that can delay a task. An "early" sidecar is one that starts before
 * the main program of its host.
 */
#ifndef WHERRY_NODE_TASK_GATES_SIDECAR_GATE_H
#define WHERRY_NODE_TASK_GATES_SIDECAR_GATE_H

struct agent_view;

/* Return the position of @a among the early sidecars of its host, counted from 1. Returns 0 if @a
 * is not an early sidecar. */
int sidecar_gate_place(const struct agent_view *a);

/* Return the name of a sidecar that is not ready yet, and that must be healthy before @a counts as
 * healthy. Returns NULL if there is none. The name is borrowed. */
const char *sidecar_gate_find_unready(const struct agent_view *a);

/* Return true if a sidecar that @host needs has passed a health check. */
bool sidecar_gate_has_healthy(const struct agent_view *host);

#endif
