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

#include "store/task/live_move.h"

struct agent;
struct container_state;
struct err;

/* The gate's state for one task. It is part of the task's agent, and starts zeroed. */
struct live_gate {
    int64_t held_for;         /* container_state.held_for */
    int64_t move;             /* the move that the following fields are about */
    enum live_phase next;     /* the phase that this node's work has earned; LIVE_NONE: none yet */
    enum live_phase accepted; /* the last one that the leader has accepted from this process */
    char *error;              /* why the move has to be given up, or NULL */
    bool is_proposing;
    int64_t retry_ms; /* boot time before which nothing that has failed is tried again */
};

/* Return true if @a is a successor whose old task is frozen, so that it may copy the last changes
 * and start although it is still held. */
bool live_gate_has_turn(const struct agent *a);

/* Return true if the next start of @a restores a checkpoint. */
bool live_gate_restores(const struct agent *a);

/* Return true if @a is frozen for a move, or is about to be, and so must not be checked. */
bool live_gate_pauses_checks(const struct agent *a);

/* Take in the @state that the runtime has just reported for the container of @a. */
void live_gate_on_state(struct agent *a, const struct container_state *state);

/* Take in the result of a start for which live_gate_restores() was true. */
void live_gate_on_restored(struct agent *a, const struct err *err);

#endif
