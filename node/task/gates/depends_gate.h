/* SPDX-License-Identifier: Apache-2.0 */
/*
 * depends_gate - the functions of the depends_on gate (gate.h) that a waking task needs outside of
 * a start. Loop thread.
 *
 * A gate is a check that can delay a task. This one makes a task wait for its dependencies, which
 * may be asleep: frozen or stopped while they are idle (node/task/sleep/sleep.h).
 */
#ifndef WHERRY_NODE_TASK_GATES_DEPENDS_GATE_H
#define WHERRY_NODE_TASK_GATES_DEPENDS_GATE_H

#include <stdbool.h>

struct agent;

/* Return true if a task that @a depends on was stopped to sleep, and does not serve again yet. */
bool depends_gate_has_stopped(const struct agent *a);

/* Wake the tasks that @a depends on, on any node. Those that are awake count it as a request. */
void depends_gate_wake(struct agent *a);

#endif
