/* SPDX-License-Identifier: Apache-2.0 */
/* The gates for a task whose row says that it is not to run now. */
#include "base/reason.h"
#include "node/task/agent/agent_view.h"
#include "node/task/gates/live_move_gate.h"

static struct ruling check_stopped(const struct agent_view *a, const void *state,
                                   enum gate_stage stage)
{
    (void)state;
    struct ruling ruling = RULING_GO;
    if (a->task.stopped && stage == STAGE_RUN)
        ruling = ruling_of(a->task.stop_grace_ms < 0 ? GATE_KILL : GATE_SUSPEND, REASON_STOPPING,
                           "it is being stopped");
    else if (a->task.stopped && stage == STAGE_WANTED && a->task.desired != DESIRED_READY)
        ruling = ruling_of(GATE_WAIT, REASON_STOPPED, "stopped through Docker's API");
    ruling.by_person = ruling.verdict != GATE_GO;
    return ruling;
}

const struct gate stopped_gate = {.ask = check_stopped};

static struct ruling check_turn(const struct agent_view *a, const void *state,
                                enum gate_stage stage)
{
    (void)state;
    /* A node that has booted with an old state may have started a task that is over. */
    if (task_is_terminal(a->task.state) && (stage == STAGE_WANTED || stage == STAGE_RUN))
        return ruling_of(stage == STAGE_RUN ? GATE_SUSPEND : GATE_WAIT, REASON_STOPPING,
                         "it has already ended");
    if (stage != STAGE_WANTED || a->task.desired != DESIRED_READY || live_move_gate_has_turn(a))
        return RULING_GO;
    return ruling_of(GATE_WAIT, REASON_READY, "ready; waiting for its turn");
}

const struct gate turn_gate = {.ask = check_turn};
