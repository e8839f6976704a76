/* SPDX-License-Identifier: Apache-2.0 */
/* Makes a task that joins another task's network, PID or IPC namespace wait until the other task
 * runs on this node. */
#include "base/base.h"
#include "base/reason.h"
#include "node/common/daemon.h"
#include "node/task/agent/agent.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/gates/sidecar_gate.h"
#include "node/task/reconcile.h"

/* The partner may keep exiting, but its PID and IPC namespaces can only be joined while it runs. */
static bool has_partner(const struct agent *a)
{
    const struct agent *partner = agent_partner(a);
    if (!partner || !partner->has_netns)
        return task_beside(&a->task) == 0;
    const bool started =
        partner->phase == AGENT_RUN || (partner->phase == AGENT_DELAY && !agent_joins_processes(a));
    return (started && partner->step == 0) || spec_is_standalone(&a->spec);
}

/* Each run of the partner has a new IPC namespace, and this task would stay alone in the old one.
 * A task in its PID namespace was killed with it. One that might not come back is left running. */
static bool follows_ipc_namespace(const struct spec *spec)
{
    return *str_or_empty(spec->ipc_of) && !*str_or_empty(spec->pid_of) &&
           !spec_is_standalone(spec) && spec->restart.condition != RESTART_NONE &&
           spec->restart.max_attempts == 0;
}

static struct ruling check_partner(const struct agent *a, enum gate_stage stage)
{
    const bool joins = stage == STAGE_CREATE || (stage == STAGE_START && agent_joins_processes(a) &&
                                                 !spec_is_standalone(&a->spec));
    if (joins && !has_partner(a) && sidecar_gate_place(a) == 0)
        return ruling_of(GATE_WAIT, REASON_WAITING_FOR_NETWORK,
                         "waits for the task whose %s it shares",
                         a->task.network_task ? "network" : "namespace");
    const struct agent *partner = stage == STAGE_RUN && a->host_run ? agent_partner(a) : NULL;
    if (partner && partner->run != a->host_run && follows_ipc_namespace(&a->spec) && has_partner(a))
        return ruling_of(GATE_RESTART, REASON_STOPPING,
                         "the task whose IPC namespace it shares restarted");
    return RULING_GO;
}

static void note_partner_run(struct agent *a)
{
    const struct agent *partner = *str_or_empty(a->spec.ipc_of) ? agent_partner(a) : NULL;
    a->host_run = partner ? partner->run : 0;
}

/* A container that an earlier daemon started is taken to be in the present namespace. */
static void step_partner(struct agent *a)
{
    if (a->phase == AGENT_RUN && a->host_run == 0)
        note_partner_run(a);
}

static void wake_companions(struct agent *a)
{
    for (const struct agent *other = reconcile_agents(a->daemon->task->reconcile); other;
         other = other->next)
        if (task_beside(&other->task) == a->task_id &&
            (other->phase == AGENT_CREATE || agent_joins_processes(other)))
            reconcile_wake(a->daemon->task->reconcile);
}

const struct gate partner_gate = {.ask = check_partner,
                                  .step = step_partner,
                                  .on_start = note_partner_run,
                                  .on_running = wake_companions};
