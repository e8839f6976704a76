/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The scheduler lets work that runs once finish, but ends it while it only waits. So before it
 * starts, its row must say that the wait is over.
 */
#include "base/reason.h"
#include "node/task/agent/agent.h"
#include "store/task/run_once.h"

static struct ruling check_once(const struct agent *a, enum gate_stage stage)
{
    const bool said_waiting = a->state == TASK_WAITING && a->reason != REASON_READY;
    const bool row_waits = a->task.state == TASK_WAITING && !task_may_be_working(&a->task);
    if (stage != STAGE_START || (!said_waiting && !row_waits) || a->run_goes_on ||
        spec_is_standalone(&a->spec) || !agent_runs_once(a))
        return RULING_GO;
    return ruling_of(GATE_WAIT, REASON_READY, "ready to start");
}

const struct gate once_gate = {.ask = check_once};
