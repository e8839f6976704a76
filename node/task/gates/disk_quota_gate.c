/* SPDX-License-Identifier: Apache-2.0 */
/* Forwards to the gate for disk quotas in node/storage/usage, which this directory may not call
 * directly. */
#include "node/common/daemon.h"
#include "node/task/agent/agent.h"
#include "node/task/daemon_state_for_tasks.h"

static struct ruling check_disk(const struct agent *a, enum gate_stage stage)
{
    const struct gate *gate = a->daemon->task->disk_gate;
    return gate ? gate->ask(a, stage) : RULING_GO;
}

static void on_disk_wait(struct agent *a)
{
    a->daemon->task->disk_gate->on_wait(a);
}

static void on_disk_start(struct agent *a)
{
    if (a->daemon->task->disk_gate)
        a->daemon->task->disk_gate->on_start(a);
}

const struct gate disk_gate = {
    .ask = check_disk, .on_wait = on_disk_wait, .on_start = on_disk_start};
