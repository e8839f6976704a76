/* SPDX-License-Identifier: Apache-2.0 */
/* The callbacks of agent_task_source.h for the tasks that come from the cluster's state. */
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/common/daemon.h"
#include "node/task/agent/agent.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/network/netsync.h"
#include "node/task/reconcile.h"
#include "node/task/report.h"

static void report_to_leader(struct agent *a, const struct task_observation *observation)
{
    report_task(a->daemon->task->report, observation);
}

/* If it failed, it is requested again. */
static void on_removal_proposed(void *arg, const struct change_result *result)
{
    (void)arg;
    (void)result;
}

static void propose_removal(struct agent *a)
{
    const struct change_solo_act change = {.action = SOLO_REMOVE, .service_id = a->task.service_id};
    propose_change(a->daemon->member->propose, CHANGE_SOLO_ACT, &change, NULL, PROPOSE_TIMEOUT_MS,
                   on_removal_proposed, NULL);
}

static void on_task_stepped(struct agent *a)
{
    reconcile_arm(a->daemon->task->reconcile);
}

static void on_task_removed(struct agent *a)
{
    if (a->has_netns)
        netsync_request(a->daemon->task->netsync);
    if (a->row_gone)
        reconcile_wake(a->daemon->task->reconcile);
}

const struct agent_owner cluster_owner = {
    .gates = gates_list,
    .start = agent_run_start,
    .look = agent_run_look,
    .remove = agent_run_remove,
    .report = report_to_leader,
    .request_end = propose_removal,
    .on_stepped = on_task_stepped,
    .on_removed = on_task_removed,
};
