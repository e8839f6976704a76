/* SPDX-License-Identifier: Apache-2.0 */
/* Makes a task that joins another task's network, PID or IPC namespace wait until the other task
 * runs on this node. */
#include "base/base.h"
#include "base/reason.h"
#include "node/common/daemon.h"
#include "node/task/agent/agent_view.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/gates/sidecar_gate.h"
#include "node/task/reconcile.h"

struct partner_gate {
    int64_t host_run; /* of the task whose IPC namespace it joined; 0: not known */
};

/* The partner may keep exiting, but its PID and IPC namespaces can only be joined while it runs. */
static bool has_partner(const struct agent_view *a)
{
    const struct agent_view *partner = agent_view_partner(a);
    if (!partner || !partner->has_netns)
        return task_beside(&a->task) == 0;
    const bool started = partner->phase == AGENT_RUN ||
                         (partner->phase == AGENT_DELAY && !agent_view_joins_processes(a));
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

static struct ruling check_partner(const struct agent_view *a, const void *state,
                                   enum gate_stage stage)
{
    const struct partner_gate *gate = state;
    const bool joins =
        stage == STAGE_CREATE ||
        (stage == STAGE_START && agent_view_joins_processes(a) && !spec_is_standalone(&a->spec));
    if (joins && !has_partner(a) && sidecar_gate_place(a) == 0)
        return ruling_of(GATE_WAIT, REASON_WAITING_FOR_NETWORK,
                         "waits for the task whose %s it shares",
                         a->task.network_task ? "network" : "namespace");
    const struct agent_view *partner =
        stage == STAGE_RUN && gate->host_run ? agent_view_partner(a) : NULL;
    if (partner && partner->run != gate->host_run && follows_ipc_namespace(&a->spec) &&
        has_partner(a))
        return ruling_of(GATE_RESTART, REASON_STOPPING,
                         "the task whose IPC namespace it shares restarted");
    return RULING_GO;
}

static struct ruling note_partner_run(const struct agent_view *a, void *state)
{
    struct partner_gate *gate = state;
    const struct agent_view *partner = *str_or_empty(a->spec.ipc_of) ? agent_view_partner(a) : NULL;
    gate->host_run = partner ? partner->run : 0;
    return RULING_GO;
}

/* A container that an earlier daemon started is taken to be in the present namespace. */
static struct ruling step_partner(const struct agent_view *a, void *state)
{
    const struct partner_gate *gate = state;
    if (a->phase == AGENT_RUN && gate->host_run == 0)
        return note_partner_run(a, state);
    return RULING_GO;
}

static struct ruling wake_companions(const struct agent_view *a, void *state)
{
    (void)state;
    for (const struct agent_view *other = reconcile_agents(a->daemon->task->reconcile); other;
         other = other->next)
        if (task_beside(&other->task) == a->task_id &&
            (other->phase == AGENT_CREATE || agent_view_joins_processes(other)))
            reconcile_wake(a->daemon->task->reconcile);
    return RULING_GO;
}

const struct gate partner_gate = {
    .state_bytes = sizeof(struct partner_gate),
    .ask = check_partner,
    .on[ON_STEP] = step_partner,
    .on[ON_START] = note_partner_run,
    .on[ON_RUNNING] = wake_companions,
};
