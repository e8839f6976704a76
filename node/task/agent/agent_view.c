/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/agent/agent_view.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/common/daemon.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/reconcile.h"
#include "store/task/run_once.h"

enum {
    GRACE_DEFAULT_MS = 10000,
};

static const struct agent_view *find_agent(const struct agent_view *a, int64_t task_id)
{
    const struct agent_view *other = task_id ? reconcile_agents(a->daemon->task->reconcile) : NULL;
    while (other && other->task_id != task_id)
        other = other->next;
    return other;
}

const struct agent_view *agent_view_host(const struct agent_view *a)
{
    return find_agent(a, a->task.network_task);
}

const struct agent_view *agent_view_partner(const struct agent_view *a)
{
    return find_agent(a, task_beside(&a->task));
}

bool agent_view_joins_processes(const struct agent_view *a)
{
    return *str_or_empty(a->spec.pid_of) || *str_or_empty(a->spec.ipc_of);
}

bool agent_view_is_running(const struct agent_view *a)
{
    return a->phase == AGENT_RUN || a->phase == AGENT_DRAIN || a->phase == AGENT_STOP;
}

bool agent_view_may_run(const struct agent_view *a)
{
    return agent_view_is_running(a) || (a->busy && a->phase != AGENT_FETCH);
}

bool agent_view_runs_once(const struct agent_view *a)
{
    struct store *store = a->daemon->store;
    cleanup_of(service) struct service service = {0};
    struct service *siblings;
    size_t n;
    /* The store is read only if the answer depends on the rest of the stack. */
    const bool by_itself = run_once_applies_to_spec(&a->spec);
    if (by_itself || !spec_may_complete(&a->spec) || spec_is_standalone(&a->spec) ||
        store_get(store, TABLE_SERVICE, a->task.service_id, &service) < 0)
        return by_itself;
    store_list(store, TABLE_SERVICE, BY_STACK_ID, service.stack_id, &siblings, &n);
    const bool runs_once = run_once_applies_to_service(&service, &a->spec, siblings, n);
    record_free_list(&service_type, siblings, n);
    return runs_once;
}

bool agent_view_should_end(const struct agent_view *a)
{
    return a->row_gone || a->halted || a->task.desired == DESIRED_END;
}

int64_t agent_view_grace_ms(const struct agent_view *a)
{
    if (spec_is_standalone(&a->spec) && a->spec.solo.grace_ms > 0)
        return a->spec.solo.grace_ms;
    if (a->task.stop_grace_ms > 0)
        return a->task.stop_grace_ms;
    return a->spec.stop_grace_ms ? a->spec.stop_grace_ms : GRACE_DEFAULT_MS;
}

bool agent_view_waits_for_storage(const struct agent_view *a)
{
    return a->state == TASK_WAITING && a->reason == REASON_STORAGE_MISSING;
}
