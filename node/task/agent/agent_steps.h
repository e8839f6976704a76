/* SPDX-License-Identifier: Apache-2.0 */
/*
 * agent_steps - runs the init containers of a task, which are called steps here
 * (store/spec/pod_spec.h).
 *
 *     START ──► RUN (step is 1) ──exit 0──► START ──► … ──► RUN (step is 0)
 *                 └──failed──► the restart policy, and then that step again
 *
 * @a is the agent, the state machine that runs the task, and START and RUN are two of its phases.
 * The step in its view is the number of the current init container, or 0 for the main container. A
 * step runs as the task's container (runtime/container/lifecycle/init_step.h), so it
 * passes the same checks before its start (gate.h) and is stopped in the same ways. But during a
 * step the task is reported as starting, and runs no health checks or hooks. The number of the next
 * step is read from the runtime at each start. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_AGENT_AGENT_STEPS_H
#define WHERRY_NODE_TASK_AGENT_AGENT_STEPS_H

#include <stddef.h>

struct agent;

/* Call this when an init container was started or found running. It turns off health checks,
 * and reports the task to the cluster as starting, unless the task is being stopped temporarily
 * (GATE_SUSPEND). */
void agent_steps_on_started(struct agent *a);

/* Put the title of the current step before @message, which has room for @size bytes. */
void agent_steps_describe(const struct agent *a, char *message, size_t size);

#endif
