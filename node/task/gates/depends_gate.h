/* SPDX-License-Identifier: Apache-2.0 */
/*
 * depends_gate - checks and wakes the sleeping dependencies (depends_on) of a task that is itself
 * waking. @a is the agent, the state machine that runs the task. Loop thread.
 *
 * A gate (gate.h) is a check that can delay a task. This gate makes a task wait for its
 * dependencies, which may be asleep: frozen or stopped while they are idle
 * (node/task/sleep/sleep.h).
 */
#ifndef WHERRY_NODE_TASK_GATES_DEPENDS_GATE_H
#define WHERRY_NODE_TASK_GATES_DEPENDS_GATE_H

struct agent_view;

/* Return true if a task that @a depends on was stopped to sleep, and does not serve again yet. */
bool depends_gate_has_stopped(const struct agent_view *a);

/* Wake the tasks that @a depends on, on any node. A task that is already awake treats this as a
 * request, and so stays awake longer. */
void depends_gate_wake(const struct agent_view *a);

#endif
