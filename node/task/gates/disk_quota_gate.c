/* SPDX-License-Identifier: Apache-2.0 */
/* Forwards to the gate for disk quotas in node/storage/usage, which this directory may not call
 * directly. */
#include "node/common/daemon.h"
#include "node/task/agent/agent_view.h"
#include "node/task/daemon_state_for_tasks.h"

static struct ruling check_disk(const struct agent_view *a, const void *state,
                                enum gate_stage stage)
{
    const struct gate *gate = a->daemon->task->disk_gate;
    return gate ? gate->ask(a, state, stage) : RULING_GO;
}

static struct ruling on_disk_wait(const struct agent_view *a, void *state)
{
    return a->daemon->task->disk_gate->on[ON_WAIT](a, state);
}

static struct ruling on_disk_start(const struct agent_view *a, void *state)
{
    const struct gate *gate = a->daemon->task->disk_gate;
    return gate ? gate->on[ON_START](a, state) : RULING_GO;
}

const struct gate disk_gate = {
    .ask = check_disk,
    .on[ON_WAIT] = on_disk_wait,
    .on[ON_START] = on_disk_start,
};
