/* SPDX-License-Identifier: Apache-2.0 */
/* The callbacks of agent_owner.h for the tasks that come from the cluster's state. */
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/common/daemon.h"
#include "node/task/agent/agent_internal.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/gates/docker_run_gate.h"
#include "node/task/network/netsync.h"
#include "node/task/reconcile.h"
#include "node/task/report.h"

static void report_to_leader(struct agent *a, const struct task_observation *observation)
{
    report_task(a->view.daemon->task->report, observation);
}

/* If it failed, it is requested again. */
static void on_removal_proposed(void *arg, const struct change_result *result)
{
    (void)arg;
    (void)result;
}

static void propose_removal(struct agent *a)
{
    const struct change_solo_act change = {.action = SOLO_REMOVE,
                                           .service_id = a->view.task.service_id};
    propose_change(a->view.daemon->member->propose, CHANGE_SOLO_ACT, &change, NULL,
                   PROPOSE_TIMEOUT_MS, on_removal_proposed, NULL);
}

static void on_task_stepped(struct agent *a)
{
    reconcile_arm(a->view.daemon->task->reconcile);
}

static void on_task_removed(struct agent *a)
{
    if (a->view.has_netns)
        netsync_request(a->view.daemon->task->netsync);
    if (a->view.row_gone)
        reconcile_wake(a->view.daemon->task->reconcile);
}

#define CLUSTER_CALLBACKS                                                                          \
    .gates = gates_list, .start = agent_run_start, .look = agent_run_look,                         \
    .remove = agent_run_remove, .report = report_to_leader, .request_end = propose_removal,        \
    .on_stepped = on_task_stepped, .on_removed = on_task_removed

const struct agent_owner *agent_owner_of_cluster(const struct spec *spec)
{
    static const struct agent_policy service_policy = {0};
    static const struct agent_owner of_service = {.policy = &service_policy, CLUSTER_CALLBACKS};
    static const struct agent_owner of_container = {.policy = &docker_run_policy,
                                                    CLUSTER_CALLBACKS};
    return spec_is_standalone(spec) ? &of_container : &of_service;
}
