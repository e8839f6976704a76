/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Makes a starting task wait for its dependencies (store/spec/needs.h) that are still
 * starting, as after a reboot. It does not wait for one that is failing or stopped: the task may be
 * of use without it. The first start of a service, and every wait for a migration, is the
 * scheduler's (scheduler/rollout/depends.h).
 *
 * A dependency that sleeps counts as starting too, because the wait wakes it.
 */
#include "node/task/gates/depends_gate.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "cluster/bus/bus.h"
#include "node/common/daemon.h"
#include "node/task/agent/agent_view.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/peer_tasks.h"
#include "node/task/reconcile.h"
#include "node/task/sleep/sleep.h"
#include "node/task/sleep/sleep_status.h"
#include "scheduler/placement/filter.h"
#include "store/spec/needs.h"
#include "store/task/task_standing.h"

#include <sys/param.h>

enum {
    DEPENDS_WAIT_MAX_MS = 300000, /* our copy of the state may be old */
    REPORT_MS = 3000, /* that a node needs from its return until it has reported its tasks */
};

/* A later one counts for the whole service. */
enum readiness {
    READINESS_ABSENT,
    READINESS_COMING,
    READINESS_THERE,
    READINESS_FROZEN,  /* a connection may go to any task, so all must be awake */
    READINESS_STOPPED, /* to sleep, or it is starting after that */
};

/* A copy of @row that borrows from it. For a task of this node it has what the agent knows, because
 * after a reboot the row still says that it runs. */
static struct task as_it_is(const struct agent_view *a, const struct task *row)
{
    const struct agent_view *local = reconcile_find(a->daemon->task->reconcile, row->id);
    struct task task = *row;
    if (!local || sleep_is_hidden(local))
        return task;
    task.state = local->state == TASK_RUNNING && !local->has_netns ? TASK_WAITING : local->state;
    task.health = local->health->status;
    task.attempts = local->attempts + local->failures;
    return task;
}

/* After a power cut, the rows of the tasks of @node say that they run until it has reported. */
static bool may_be_booting(const struct daemon *d, const struct node *node)
{
    return node->status != NODE_UP || !bus_is_connected(d->bus, node->id) ||
           daemon_now_ms(d) - node->status_ms < REPORT_MS ||
           reconcile_age_ms(d->task->reconcile) < REPORT_MS;
}

/* A node that is gone for good must not delay every new task. */
static bool may_return(const struct daemon *d, const struct node *node)
{
    return daemon_now_ms(d) - node->status_ms <
           (node->status == NODE_UP ? REPORT_MS : DEPENDS_WAIT_MAX_MS);
}

static enum readiness judge_task(const struct agent_view *a, const struct task *row,
                                 const struct depends_spec *depends)
{
    const struct task task = as_it_is(a, row);
    cleanup_of(node) struct node node = {0};
    if (task.desired != DESIRED_RUN || task.stopped || task_is_terminal(task.state) ||
        store_get(a->daemon->store, TABLE_NODE, task.node_id, &node) < 0)
        return READINESS_ABSENT;
    if (node.id != a->daemon->id && !depends->optional &&
        (a->run > 0 ? may_be_booting(a->daemon, &node) : may_return(a->daemon, &node)))
        return READINESS_COMING;
    if (node.id != a->daemon->id && node.status != NODE_UP)
        return READINESS_ABSENT;
    const enum sleep_shown sleep = sleep_status_of(a->daemon, row);
    if (sleep != SHOWN_AWAKE && node.level >= SLEEP_WAKE_LEVEL)
        return sleep == SHOWN_FROZEN || sleep == SHOWN_SWAPPED ? READINESS_FROZEN
                                                               : READINESS_STOPPED;
    const bool needs_health = depends->condition == DEPENDS_HEALTHY;
    if (needs_health ? task_is_healthy(&task) : task.state == TASK_RUNNING) {
        /* A task that starts again after a power cut still finds the rows from before it. */
        const bool is_sure = node.id == a->daemon->id || a->run == 0 || depends->optional ||
                             peer_tasks_confirm(a->daemon, &node, row, needs_health);
        return is_sure ? READINESS_THERE : READINESS_COMING;
    }
    if (task.state == TASK_RUNNING && task.health == HEALTH_STARTING)
        return READINESS_COMING; /* whatever became of its earlier runs */
    return task.health == HEALTH_UNHEALTHY || task.attempts > 1 ? READINESS_ABSENT
                                                                : READINESS_COMING;
}

/* List the tasks that @depends is about, and fill @service if there are any. With @if_sleeps, only
 * those of a service with sleep are listed. */
static size_t list_dependency(const struct agent_view *a, const struct depends_spec *depends,
                              bool if_sleeps, struct service *service, struct task **ret)
{
    struct store *store = a->daemon->store;
    size_t n = 0;
    *ret = NULL;
    if (depends->condition != DEPENDS_COMPLETED &&
        store_find_service(store, a->task.stack, depends->service, service) == 0 &&
        !mode_is_job(service->spec.mode) && (!if_sleeps || service->spec.sleep.after_ms > 0))
        store_list(store, TABLE_TASK, BY_SERVICE_ID, service->id, ret, &n);
    return n;
}

static bool is_slot_refilled(struct store *store, const struct service *service,
                             const struct task *task)
{
    cleanup_of(node) struct node node = {0};
    if (task_standing_is_unwanted_slot(service, task->slot))
        return false;
    return service->spec.mode == MODE_REPLICATED ||
           (store_get(store, TABLE_NODE, task->node_id, &node) == 0 && node.status == NODE_UP &&
            node.availability == AVAILABLE_ACTIVE && filter_global(&service->spec, &node));
}

/* True if the slot of @task, one of the @n @tasks, is between two of them: @task starts once the
 * one before it has stopped, or it is to end and the scheduler has yet to add the next. */
static bool is_changing(struct store *store, const struct service *service, const struct task *task,
                        const struct task *tasks, size_t n)
{
    const bool gets_next = task->desired == DESIRED_END && is_slot_refilled(store, service, task);
    if ((task->desired != DESIRED_READY && !gets_next) || task->stopped)
        return false;
    for (size_t i = 0; i < n; i++)
        if (tasks[i].slot == task->slot && tasks[i].desired == DESIRED_RUN)
            return false;
    return true;
}

static enum readiness judge_dependency(const struct agent_view *a,
                                       const struct depends_spec *depends)
{
    enum readiness whole = READINESS_ABSENT;
    cleanup_of(service) struct service service = {0};
    struct task *tasks;
    const size_t n = list_dependency(a, depends, false, &service, &tasks);
    for (size_t i = 0; i < n; i++) {
        const enum readiness readiness =
            is_changing(a->daemon->store, &service, &tasks[i], tasks, n)
                ? READINESS_COMING
                : judge_task(a, &tasks[i], depends);
        whole = MAX(whole, readiness);
    }
    record_free_list(&task_type, tasks, n);
    return whole;
}

bool depends_gate_has_stopped(const struct agent_view *a)
{
    cleanup_of(needs) struct needs needs = needs_read(a->daemon->store, a->task.stack, &a->spec);
    for (size_t i = 0; i < needs.list_n; i++)
        if (judge_dependency(a, &needs.list[i]) == READINESS_STOPPED)
            return true;
    return false;
}

void depends_gate_wake(const struct agent_view *a)
{
    cleanup_of(needs) struct needs needs = needs_read(a->daemon->store, a->task.stack, &a->spec);
    for (size_t i = 0; i < needs.list_n; i++) {
        cleanup_of(service) struct service service = {0};
        struct task *tasks;
        const size_t n = list_dependency(a, &needs.list[i], true, &service, &tasks);
        for (size_t k = 0; k < n; k++)
            if (tasks[k].desired == DESIRED_RUN)
                sleep_status_wake(a->daemon, &tasks[k]);
        record_free_list(&task_type, tasks, n);
    }
}

static struct ruling check_depends(const struct agent_view *a, const void *state,
                                   enum gate_stage stage)
{
    (void)state;
    /* A stopped sleeper has been at this stage since it fell asleep, and has a limit of its own. */
    if (stage != STAGE_START ||
        (!sleep_is_hidden(a) && clock_boot_ms() - a->wanted_ms >= DEPENDS_WAIT_MAX_MS))
        return RULING_GO;
    cleanup_of(needs) struct needs needs = needs_read(a->daemon->store, a->task.stack, &a->spec);
    for (size_t i = 0; i < needs.list_n; i++) {
        const struct depends_spec *depends = &needs.list[i];
        const enum readiness readiness = judge_dependency(a, depends);
        if (readiness != READINESS_ABSENT && readiness != READINESS_THERE)
            return ruling_of(GATE_WAIT, REASON_WAITING_FOR_DEPENDENCY, "waits for %s.%s to be %s",
                             a->task.stack, depends->service,
                             depends->condition == DEPENDS_HEALTHY ? "healthy" : "started");
    }
    return RULING_GO;
}

static struct ruling on_depends_wait(const struct agent_view *a, void *state)
{
    (void)state;
    depends_gate_wake(a);
    return RULING_GO;
}

const struct gate depends_gate = {.ask = check_depends, .on[ON_WAIT] = on_depends_wait};
