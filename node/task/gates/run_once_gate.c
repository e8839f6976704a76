/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Delays work that runs once until its row no longer says that it is waiting. The scheduler lets
 * such work finish once it runs, but may stop it while it is only waiting.
 */
#include "base/reason.h"
#include "node/task/agent/agent_view.h"
#include "store/task/run_once.h"

static struct ruling check_once(const struct agent_view *a, const void *state,
                                enum gate_stage stage)
{
    (void)state;
    const bool said_waiting = a->state == TASK_WAITING && a->reason != REASON_READY;
    const bool row_waits = a->task.state == TASK_WAITING && !task_may_be_working(&a->task);
    /* The report that its last run has failed would arrive during the next one. */
    const bool row_lags = a->state == TASK_WAITING && a->task.state == TASK_RUNNING;
    if (stage != STAGE_START || (!said_waiting && !row_waits && !row_lags) || a->run_goes_on ||
        spec_is_standalone(&a->spec) || !agent_view_runs_once(a))
        return RULING_GO;
    return ruling_of(GATE_WAIT, REASON_READY, "ready to start");
}

const struct gate once_gate = {.ask = check_once};
