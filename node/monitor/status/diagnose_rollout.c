/* SPDX-License-Identifier: Apache-2.0 */
#include "node/monitor/status/diagnose_rollout.h"

#include "base/base.h"
#include "scheduler/rollout/supervise.h"
#include "store/task/run_once.h"
#include "store/task/task_serving.h"
#include "store/task/task_standing.h"

#include <sys/param.h>

/* What @task has yet to do before the rollout goes on, or NULL. */
static const char *next_step_of(const struct service *service, const struct task *task)
{
    if (task->desired == DESIRED_END)
        return task_is_terminal(task->state) ? NULL : "to stop";
    if (task_standing_is_outdated(service, task) || task->state == TASK_COMPLETE || task->stopped)
        return NULL;
    if (task->state == TASK_FETCHING)
        return "to pull its image";
    if (task->state != TASK_RUNNING)
        return "to start";
    if (!task_is_healthy(task))
        return "to be healthy";
    if (task->ports.awaited || (task->ports.closed > 0 && task->problem.port == 0))
        return "to listen on its ports";
    return task_works(task) ? NULL : "to keep running";
}

static const struct unplaced *find_unplaced(const struct plan *plan, const struct service *service)
{
    for (size_t i = 0; i < plan->unplaced_n; i++)
        if (plan->unplaced[i].service_id == service->id && !plan->unplaced[i].waits_for_successor)
            return &plan->unplaced[i];
    return NULL;
}

static bool is_on_live_node(const struct view *view, const struct task *task)
{
    for (size_t i = 0; i < view->nodes_n; i++)
        if (view->nodes[i].id == task->node_id)
            return view->nodes[i].status == NODE_UP;
    return false;
}

bool diagnose_rollout(const struct view *view, const struct plan *plan,
                      const struct service *service, struct rollout_progress *ret)
{
    if (rollout_is_settled(service->rollout) || service->stopped || service->removed)
        return false;
    const struct unplaced *unplaced = find_unplaced(plan, service);
    const struct task *awaited = NULL;
    int64_t updated = 0, outdated = 0, tasks = 0;
    for (const struct task *t = view->tasks; t && t < view->tasks + view->tasks_n; t++) {
        if (t->service_id != service->id || !is_on_live_node(view, t))
            continue;
        if (next_step_of(service, t) && (!awaited || t->desired == DESIRED_END))
            awaited = t;
        if (t->desired != DESIRED_RUN)
            continue;
        tasks++;
        outdated += task_standing_is_outdated(service, t);
        updated += !task_standing_is_outdated(service, t) && !next_step_of(service, t);
    }
    const int64_t delay_ms = rollout_policy(service)->delay_ms;
    cleanup_buf struct buf text = BUF_INIT;
    if (rollout_is_paused(service))
        buf_puts(&text, "it is paused");
    else if (unplaced)
        unplaced_explain(unplaced, &text);
    else if (awaited)
        buf_printf(&text, "waits for %s.%s.%" PRId64 " %s", service->stack, service->name,
                   awaited->slot, next_step_of(service, awaited));
    else if (outdated == 0)
        return false;
    else if (service->spec.sidecar && updated == 0)
        buf_printf(&text, "waits for the update of %s.%s", service->stack,
                   service->spec.network_of);
    else if (delay_ms > 0 && updated > 0)
        buf_printf(&text, "waits for the delay of %" PRId64 " s between tasks",
                   (delay_ms + 999) / 1000);
    else
        buf_puts(&text, "waits for the new tasks to have run for a while");
    ret->wanted = mode_is_global(service->spec.mode) ? tasks : service->spec.replicas;
    ret->updated = MIN(updated, ret->wanted);
    str_fill(ret->waits_for, sizeof(ret->waits_for), text.data);
    return true;
}

/* When the first of the revisions was made that a rollback of @service would undo. */
static int64_t undone_since_ms(const struct view *view, const struct service *service)
{
    int64_t since_ms = service->revision_ms;
    for (size_t i = 0; i < view->revisions_n; i++) {
        const struct revision *r = &view->revisions[i];
        if (r->service_id == service->id && r->revision > service->stable_revision)
            since_ms = MIN(since_ms, r->revision_ms);
    }
    return since_ms;
}

char *diagnose_rollout_undo(const struct view *view, const struct service *service)
{
    const int64_t since_ms = undone_since_ms(view, service);
    bool is_shared = false;
    for (const struct service *s = view->services; s < view->services + view->services_n; s++)
        is_shared |= s->stack_id == service->stack_id && s->id != service->id && !s->removed &&
                     str_equal(s->cause, CAUSE_DEPLOYED) && s->revision_ms >= since_ms;
    if ((is_shared && str_equal(service->cause, CAUSE_DEPLOYED)) ||
        service_is_migration(service, view->services, view->services_n))
        return str_copy(service->stack);
    return str_printf("%s.%s", service->stack, service->name);
}
