/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tasks that this node stops together, as for a shutdown or a backup, stop before those that they
 * need. Services that a person stops or removes are ordered by scheduler/stop_order.h.
 * Early sidecars (sidecar_gate.h) stop last in either case.
 */
#include "base/base.h"
#include "node/common/daemon.h"
#include "node/task/daemon_parts.h"
#include "node/task/reconcile.h"
#include "node/task/sidecar_gate.h"
#include "store/depends_on.h"

/* True if @sidecar has started before @a, which is its host or another sidecar of that. */
static bool is_earlier_sidecar(const struct agent *sidecar, const struct agent *a)
{
    if (sidecar->task.network_task != (a->task.network_task ?: a->task_id))
        return false;
    const int place = sidecar_gate_place(sidecar), own = sidecar_gate_place(a);
    return place > 0 && (own == 0 || own > place);
}

/* The scheduler may end a sidecar before its host if their service is stopped or scaled down. */
static bool ends_with_host(const struct agent *sidecar)
{
    const struct agent *host = agent_host(sidecar);
    cleanup_of(service) struct service service = {0};
    return !host || agent_should_end(host) ||
           (store_get(host->daemon->store, TABLE_SERVICE, host->task.service_id, &service) == 0 &&
            (service.stopped || service.removed ||
             (service.spec.mode == MODE_REPLICATED && host->task.slot > service.spec.replicas)));
}

static bool needs_task(const struct agent *a, const struct agent *other)
{
    return (task_beside(&a->task) == other->task_id && !a->spec.sidecar) ||
           (spec_depends_on(&a->spec, other->task.service) &&
            str_equal(a->task.stack, other->task.stack));
}

static bool are_suspended_together(const struct agent *a, const struct agent *b)
{
    const struct ruling of_a = gates_judge_run(a), of_b = gates_judge_run(b);
    return of_a.verdict == GATE_SUSPEND && of_b.verdict == GATE_SUSPEND &&
           of_a.reason == of_b.reason;
}

/* True if @then must keep running until @first, which is being stopped, has exited. */
static bool stops_before(const struct agent *first, const struct agent *then)
{
    if (first == then || !agent_is_running(first))
        return false;
    if (is_earlier_sidecar(then, first))
        return ends_with_host(then) || are_suspended_together(first, then);
    return needs_task(first, then) && are_suspended_together(first, then);
}

/* True if @last waits for @first, perhaps through others. */
static bool waits_for_stop_of(const struct agent *last, const struct agent *first)
{
    const struct agent *all = reconcile_agents(first->daemon->task->reconcile);
    cleanup_free const struct agent **waiting = NULL;
    size_t n = 0;
    ARRAY_ADD(waiting, n) = first;
    for (size_t i = 0; i < n; i++) {
        if (waiting[i] == last)
            return true;
        for (const struct agent *next = all; next; next = next->next) {
            bool is_new = stops_before(waiting[i], next);
            for (size_t k = 0; k < n && is_new; k++)
                is_new = waiting[k] != next;
            if (is_new)
                ARRAY_ADD(waiting, n) = next;
        }
    }
    return false;
}

/* True if a sidecar is still stopping that stops last, or that uses a scratch directory of @host.
 */
static bool has_stopping_sidecar(const struct agent *host)
{
    for (const struct agent *b = reconcile_agents(host->daemon->task->reconcile); b; b = b->next)
        if (b->task.network_task == host->task_id && agent_is_running(b) &&
            (b->spec.scratch_n > 0 || sidecar_gate_place(b) > 0) &&
            (agent_should_end(b) || host->task.desired == DESIRED_END))
            return true;
    return false;
}

static struct ruling check_stop_order(const struct agent *a, enum gate_stage stage)
{
    if (stage == STAGE_REMOVE && has_stopping_sidecar(a))
        return RULING_WAIT;
    if (stage != STAGE_STOP)
        return RULING_GO;
    /* Tasks of different revisions may need each other. Then neither waits. */
    for (const struct agent *b = reconcile_agents(a->daemon->task->reconcile); b; b = b->next)
        if (stops_before(b, a) && !waits_for_stop_of(b, a))
            return RULING_WAIT;
    return RULING_GO;
}

const struct gate stop_order_gate = {.ask = check_stop_order};
