/* SPDX-License-Identifier: Apache-2.0 */
/*
 * write_gate - keeps a task from starting unless it may write its data
 * (store/storage/write_rule.h).
 *
 * Of the tasks on other nodes, it waits only for those whose node is up, because no other node will
 * say when they have stopped. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_GATES_WRITE_GATE_H
#define WHERRY_NODE_TASK_GATES_WRITE_GATE_H

struct agent_view;

/* Return true if the rule makes @a wait for another task of its slot. The slot's volumes may be
 * taken over only afterwards, and the task starts only with them (slot_gate.h). */
bool write_gate_awaits_predecessor(const struct agent_view *a);

#endif
