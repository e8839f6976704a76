/* SPDX-License-Identifier: Apache-2.0 */
#include "node/monitor/status/task_condition.h"

#include "base/base.h"
#include "base/legacy_reason.h"
#include "base/net/hostport.h"
#include "base/net/netip.h"
#include "base/reason.h"
#include "base/text/plural.h"
#include "scheduler/placement/quota_cap.h"
#include "store/task/task_hold.h"
#include "store/task/task_summary.h"

static bool is_up(const struct view *view, int64_t node_id)
{
    for (size_t i = 0; i < view->nodes_n; i++)
        if (view->nodes[i].id == node_id)
            return view->nodes[i].status == NODE_UP;
    return false;
}

/* Nodes do not route a subnet that contains one of them (node/task/network/netstate.c). */
static const struct node *node_inside(const struct view *view, const struct network *network)
{
    struct network_prefix subnet;
    if (!network->own_range || !netprefix_parse(str_or_empty(network->prefix), &subnet))
        return NULL;
    for (size_t i = 0; i < view->nodes_n; i++)
        if (hostport_is_in(view->nodes[i].address, &subnet))
            return &view->nodes[i];
    return NULL;
}

/* One of the task's networks if all of them are disabled, else NULL. */
static const struct network *disabled_network(const struct view *view, const struct task *task)
{
    const struct network *found = NULL;
    for (size_t i = 0; i < task->addresses_n; i++) {
        found = NULL;
        for (size_t k = 0; k < view->networks_n && !found; k++)
            if (view->networks[k].id == task->addresses[i].network_id)
                found = &view->networks[k];
        if (!found || found->lan.on || !node_inside(view, found))
            return NULL;
    }
    return found;
}

static bool has_problem(const struct task *task)
{
    return *str_or_empty(task->problem.reason) != '\0';
}

/* A failing health check has its own limit, and a held task waits for its turn. */
static bool is_stuck(const struct view *view, const struct task *task)
{
    int64_t since_ms = task->state_ms > task->created_ms ? task->state_ms : task->created_ms;
    return task->desired == DESIRED_RUN && !task->ready && since_ms > 0 &&
           view->now_ms - since_ms >= STUCK_STARTING_MS &&
           reason_parse(task->reason) != REASON_HEALTH_CHECK_PENDING &&
           (task->state != TASK_WAITING || task->attempts == 0);
}

/* One crash is no problem, unless the restart policy then keeps the task down for long. */
static bool is_kept_down(const struct view *view, const struct task *task)
{
    return task->state == TASK_WAITING && !task->ready && task->attempts > 0 &&
           task->exit_code != 0 && view->now_ms - task->state_ms >= RESTART_OVERDUE_MS;
}

static bool waits_for_storage(const struct task *task)
{
    const int reason = legacy_reason_of_task(task->reason, task->message);
    return task->state == TASK_WAITING && !task->ready &&
           (reason == REASON_STORAGE_MISSING || reason == REASON_VOLUME_UNAVAILABLE);
}

static bool has_replaced_storage(const struct task *task)
{
    return task->state == TASK_RUNNING &&
           legacy_reason_of_task(task->reason, task->message) == REASON_STORAGE_REPLACED;
}

static bool is_over_disk_quota(const struct task *task)
{
    return task->state == TASK_WAITING && reason_parse(task->reason) == REASON_DISK_QUOTA;
}

enum task_condition task_condition(const struct view *view, const struct task *task)
{
    if (task->state == TASK_COMPLETE)
        return CONDITION_WELL;
    if (task->state == TASK_FAILED)
        return CONDITION_FAILED;
    if (!is_up(view, task->node_id))
        return CONDITION_AWAY;
    if (waits_for_storage(task))
        return CONDITION_NO_DATA;
    if (task_hold_applies(task))
        return CONDITION_STARTING;
    if (is_over_disk_quota(task) || task_cannot_pull(task) || task->health == HEALTH_UNHEALTHY ||
        disabled_network(view, task))
        return CONDITION_FAILING;
    if (has_problem(task))
        return task->problem.partial ? CONDITION_DEGRADED : CONDITION_FAILING;
    if (has_replaced_storage(task))
        return CONDITION_DEGRADED;
    if (task_is_healthy(task))
        return CONDITION_WELL;
    /* Attempts of a task that runs are those of a crash loop that is over. */
    bool retries = task->attempts > 1 && task->state != TASK_RUNNING;
    return retries || is_kept_down(view, task) || is_stuck(view, task) ? CONDITION_FAILING
                                                                       : CONDITION_STARTING;
}

const char *task_condition_word(enum task_condition condition)
{
    static const char *const words[] = {
        [CONDITION_WELL] = "running",    [CONDITION_STARTING] = "starting",
        [CONDITION_AWAY] = "waiting",    [CONDITION_DEGRADED] = "degraded",
        [CONDITION_NO_DATA] = "waiting", [CONDITION_FAILING] = "failing",
        [CONDITION_FAILED] = "failed"};
    return words[condition];
}

static int put_problem(const struct task_problem *problem, struct buf *out)
{
    buf_puts(out, str_or_empty(problem->message));
    if (problem->crashes > 0 && !problem->partial)
        buf_printf(out, " (%" PRId64 " times recently)", problem->crashes);
    return reason_parse(problem->reason);
}

static int put_stuck(const struct task *task, struct buf *out)
{
    const char *message = str_or_empty(task->message);
    buf_printf(out, "not started after %d minutes: %s", STUCK_STARTING_MS / 60000,
               *message                       ? message
               : task->state == TASK_FETCHING ? "pulling its image"
                                              : "starting");
    return REASON_TIMEOUT;
}

static int put_cause(const struct view *view, const struct task *task, struct buf *out)
{
    const char *message = str_or_empty(task->message);
    const struct network *network = disabled_network(view, task);
    int reason = legacy_reason_of_task(task->reason, task->message);
    bool over = task->state == TASK_FAILED;
    bool unhealthy = task->health == HEALTH_UNHEALTHY;
    if (waits_for_storage(task) || has_replaced_storage(task) || is_over_disk_quota(task)) {
        buf_puts(out, message);
        return reason;
    }
    if (network && !over) {
        buf_printf(out, "its network %s is disabled: subnet %s contains the address of node %s",
                   network->name, network->prefix, node_inside(view, network)->name);
        return REASON_NETWORK_DISABLED;
    }
    /* What keeps it from starting now matters more than how it crashed before. A task that was just
     * released still says that it is ready. */
    bool blocked = task->state == TASK_WAITING && *message && !task->ready &&
                   reason != REASON_READY && reason != reason_parse(task->problem.reason);
    if (has_problem(task) && !over && !unhealthy && !blocked)
        return put_problem(&task->problem, out);
    if (!over && !unhealthy && !blocked && task->attempts <= 1 && !task_cannot_pull(task))
        return put_stuck(task, out);
    const char *trouble = task_cannot_pull(task)
                              ? "a pull of its image has failed, and is being retried"
                          : task->run > 0 ? "it keeps exiting"
                                          : "it has failed to start";
    buf_puts(out, *message ? message : unhealthy ? "its health check fails" : trouble);
    if (!over && !unhealthy && task->attempts > 0)
        buf_printf(out, " (tried %" PRId64 " time%s)", task->attempts, plural(task->attempts));
    return reason != REASON_NONE ? reason : unhealthy ? REASON_UNHEALTHY : REASON_FAILED;
}

int task_condition_cause(const struct view *view, const struct task *task, struct buf *out)
{
    cleanup_buf struct buf cause = BUF_INIT;
    const int reason = put_cause(view, task, &cause);
    cleanup_free char *summary = task_summary(task, cause.data);
    buf_puts(out, summary);
    return reason;
}

/* Such as a server that puts itself in the background. */
static bool exits_cleanly(const struct task *task, int reason)
{
    bool has_exited = task->run > 1 || (task->run == 1 && task->state == TASK_WAITING);
    return reason == REASON_EXITED && has_exited && task->exit_code == 0;
}

static bool has_separate_checks(const struct view *view, const struct task *task)
{
    for (size_t i = 0; i < view->services_n; i++) {
        const struct spec *spec = &view->services[i].spec;
        if (view->services[i].id == task->service_id)
            return spec->health.readiness || health_is_checked(&spec->liveness) ||
                   health_is_checked(&spec->startup);
    }
    return false;
}

char *task_condition_advice(const struct view *view, const struct task *task, int reason)
{
    cleanup_free char *service =
        str_printf("%s.%s", str_or_empty(task->stack), str_or_empty(task->service));
    cleanup_free char *logs = str_printf("see 'wherry logs %s.%" PRId64 "'", service, task->slot);
    if (reason == REASON_DISK_QUOTA)
        return str_printf("run 'wherry restart %s' and delete files, or raise the quota", service);
    if (reason == REASON_STORAGE_MISSING || reason == REASON_VOLUME_UNAVAILABLE)
        return str_copy("it starts by itself when the data is back");
    if (reason == REASON_STORAGE_REPLACED)
        return str_printf("deploy again, or run 'wherry restart %s'", service);
    if (reason == REASON_NETWORK_DISABLED)
        return str_copy("remove the network, or its stack, and choose another subnet");
    if (reason == REASON_PORT_NOT_LISTENING)
        return str_printf("make it listen on 0.0.0.0:%" PRId64
                          ", or correct the port in 'ports', 'ingress' or 'forward-auth'",
                          task->problem.port);
    if (reason == REASON_OUT_OF_MEMORY && quota_limits_memory(view, task->service_id))
        return str_printf("if 'wherry cluster usage' shows a full quota, free memory or raise it; "
                          "otherwise give the service a higher memory limit");
    if (reason == REASON_OUT_OF_MEMORY)
        return str_printf("raise its memory limit, or %s", logs);
    if (reason == REASON_UNHEALTHY && has_separate_checks(view, task))
        return str_printf("%s; a slow task needs a 'startup' check or a longer 'timeout'", logs);
    if (reason == REASON_UNHEALTHY && task->run > 1)
        return str_printf("%s; 'x-wherry: {on-unhealthy: keep}' lets an unhealthy task run", logs);
    if (reason == REASON_UNHEALTHY)
        return str_printf("%s and check its healthcheck; a slow start needs a 'start_period'",
                          logs);
    if (reason == REASON_TIMEOUT && reason_parse(task->reason) == REASON_PRE_START_RUNNING)
        return str_printf("%s for what the step waits for", logs);
    if (reason == REASON_PULL_FAILED || reason == REASON_NO_SUCH_IMAGE)
        return str_copy(
            "check the image's name; a private image needs 'wherry image registry login'");
    if (reason_is_failed_start(reason))
        return str_copy("check its 'command', 'entrypoint', 'user' and mounts, then deploy again");
    if (task->state == TASK_FAILED && task->run > 0 && task->job_id == 0)
        return str_printf("%s; run 'wherry restart %s' to try again", logs, service);
    if (exits_cleanly(task, reason))
        return str_printf("%s; its command must stay in the foreground, or set 'restart: \"no\"'",
                          logs);
    if (task->problem.crashes > 0 || task->exit_code != 0 || task->state == TASK_RUNNING)
        return steal(&logs);
    return str_copy("it is retried until the cause is fixed");
}
