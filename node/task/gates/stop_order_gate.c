/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Orders the tasks that this node stops together, as for a shutdown or a backup: each stops before
 * the tasks that it depends on. Services that a person stops or removes are ordered by
 * scheduler/rollout/stop_order.h. Early sidecars (sidecar_gate.h) stop last in either case.
 * A task is removed only after the containers that share its network and scratch directories.
 */
#include "base/base.h"
#include "node/common/daemon.h"
#include "node/task/agent/shared_network.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/gates/sidecar_gate.h"
#include "node/task/reconcile.h"
#include "store/spec/stop_order.h"
#include "store/task/task_standing.h"

/* True if @sidecar has started before @a, which is its host or another sidecar of that. */
static bool is_earlier_sidecar(const struct agent_view *sidecar, const struct agent_view *a)
{
    if (sidecar->task.network_task != (a->task.network_task ?: a->task_id))
        return false;
    const int place = sidecar_gate_place(sidecar), own = sidecar_gate_place(a);
    return place > 0 && (own == 0 || own > place);
}

/* The scheduler may end a sidecar before its host if their service is stopped or scaled down. */
static bool ends_with_host(const struct agent_view *sidecar)
{
    const struct agent_view *host = agent_view_host(sidecar);
    cleanup_of(service) struct service service = {0};
    return !host || agent_view_should_end(host) ||
           (store_get(host->daemon->store, TABLE_SERVICE, host->task.service_id, &service) == 0 &&
            task_standing_is_unwanted_slot(&service, host->task.slot));
}

static bool are_suspended_together(const struct agent_view *a, const struct agent_view *b)
{
    const struct ruling of_a = gates_judge_run(a), of_b = gates_judge_run(b);
    return of_a.verdict == GATE_SUSPEND && of_b.verdict == GATE_SUSPEND &&
           of_a.reason == of_b.reason;
}

static bool task_stops_before(const void *items, size_t first_at, size_t then_at)
{
    const struct agent_view *const *agents = items;
    const struct agent_view *first = agents[first_at], *then = agents[then_at];
    if (!agent_view_is_running(first))
        return false;
    if (is_earlier_sidecar(then, first))
        return ends_with_host(then) || are_suspended_together(first, then);
    const bool is_same_stack = str_equal(first->task.stack, then->task.stack);
    if ((!is_same_stack && !*str_or_empty(spec_beside(&first->spec))) ||
        !are_suspended_together(first, then))
        return false;
    cleanup_of(needs) struct needs needs =
        needs_read(first->daemon->store, first->task.stack, &first->spec);
    return stop_order_is_before(&first->spec, &needs, first->task.stack, then->task.stack,
                                then->task.service);
}

static bool waits_for_other_stop(const struct agent_view *a)
{
    cleanup_free const struct agent_view **agents = NULL;
    size_t n = 0;
    ARRAY_ADD(agents, n) = a;
    for (const struct agent_view *b = reconcile_agents(a->daemon->task->reconcile); b; b = b->next)
        if (b != a)
            ARRAY_ADD(agents, n) = b;
    return stop_order_must_wait(agents, n, 0, task_stops_before);
}

static struct ruling check_stop_order(const struct agent_view *a, const void *state,
                                      enum gate_stage stage)
{
    (void)state;
    if (stage == STAGE_REMOVE &&
        shared_network_is_needed(reconcile_agents(a->daemon->task->reconcile), a))
        return RULING_WAIT;
    return stage == STAGE_STOP && waits_for_other_stop(a) ? RULING_WAIT : RULING_GO;
}

const struct gate stop_order_gate = {.ask = check_stop_order};
