/* SPDX-License-Identifier: Apache-2.0 */
/*
 * live_move_gate - this node's part in a live move (store/task/live_move.h).
 *
 *     old task    freeze and write the checkpoint ─► say so ─► wait ─► thaw, or be killed
 *     successor   copy the checkpoint ─► ask to run ─► restore ─► say so
 *
 * A daemon may start from a state that is out of date. So the old task is thawed only by a row that
 * is newer than the move that holds its container, and the successor is restored only after the
 * leader has accepted a request of this very process. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_GATES_LIVE_MOVE_GATE_H
#define WHERRY_NODE_TASK_GATES_LIVE_MOVE_GATE_H

struct agent_view;

/* Return true if @a is a successor whose old task is frozen, so that it may copy the last changes
 * and start although it is still held. */
bool live_move_gate_has_turn(const struct agent_view *a);

#endif
