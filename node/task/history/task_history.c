/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/history/task_history.h"

#include "base/base.h"
#include "base/log.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "node/cluster/member/heartbeat.h"
#include "node/cluster/member/space.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/task/agent/agent_view.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/history/history_budget.h"
#include "runtime/container/inspect/log.h"
#include "store/spec/docker_run.h"

#include <sys/param.h>
#include <sys/statvfs.h>

enum {
    SWEEP_GATHER_MS = 500,
    DISK_POLL_MS = 10000,
    UNSYNCED_POLL_MS = 1000,
};

struct task_history {
    struct daemon *daemon;
    struct controller *controller;
    /* Sorted by service, so that each is read once. One without bytes is still being removed. */
    struct earlier_task *tasks;
    size_t tasks_n;
    int64_t held_bytes; /* of those within the budget, after the last sweep */
    bool changed;       /* the state or the list has, since the last sweep with a current state */
    bool grown;         /* the list has, since the last sweep */
};

/* --- the list --------------------------------------------------------------------------------- */

static void forget_task(struct task_history *h, size_t at)
{
    earlier_task_cleanup(&h->tasks[at]);
    memmove(&h->tasks[at], &h->tasks[at + 1], (--h->tasks_n - at) * sizeof(*h->tasks));
}

/* Add a copy of @task or replace the one that is there, and return its index. */
static size_t put_task(struct task_history *h, const struct earlier_task *task)
{
    size_t at = 0;
    for (; at < h->tasks_n && h->tasks[at].service_id <= task->service_id; at++) {
        const struct earlier_task *t = &h->tasks[at];
        if (t->service_id == task->service_id && t->task_id == task->task_id &&
            t->slot == task->slot) {
            forget_task(h, at);
            break;
        }
    }
    h->tasks = mem_resize(h->tasks, h->tasks_n + 1, sizeof(*h->tasks));
    memmove(&h->tasks[at + 1], &h->tasks[at], (h->tasks_n++ - at) * sizeof(*h->tasks));
    record_copy(&earlier_task_type, task, &h->tasks[at]);
    return at;
}

const struct earlier_task *task_history_list(const struct daemon *d, size_t *ret_n)
{
    const struct task_history *h = d->task->history;
    *ret_n = h ? h->tasks_n : 0;
    return h ? h->tasks : NULL;
}

bool task_history_service_of(const struct daemon *d, const struct earlier_task *task,
                             struct service *service)
{
    cleanup_of(job_run) struct job_run run = {0};
    if (service->id == 0 || service->id != task->service_id) {
        service_cleanup(service);
        if (store_get(d->store, TABLE_SERVICE, task->service_id, service) < 0)
            return false;
    }
    if (d->removed || service->removed)
        return false;
    if (task->version == 0)
        return service->stopped || task->ended_ms >= service->created_ms;
    return service->created_ms == task->service_created_ms &&
           str_equal(service->stack, task->stack) && str_equal(service->name, task->service) &&
           (task->job_id == 0 || store_get(d->store, TABLE_JOB_RUN, task->job_id, &run) == 0);
}

/* --- tasks that end --------------------------------------------------------------------------- */

void task_history_describe(const struct agent_view *a, struct earlier_task *ret)
{
    const struct daemon *d = a->daemon;
    const struct task *task = &a->task;
    cleanup_of(service) struct service service = {0};
    cleanup_of(job_run) struct job_run run = {0};
    *ret = (struct earlier_task){0};
    /* The log of a container of 'docker run' is removed with it, as in Docker. */
    if (task->service_id == 0 || d->removed ||
        store_get(d->store, TABLE_SERVICE, task->service_id, &service) < 0 || service.removed ||
        (spec_is_standalone(&a->spec) && !service.stopped) ||
        (task->job_id != 0 && store_get(d->store, TABLE_JOB_RUN, task->job_id, &run) < 0))
        return;
    *ret = (struct earlier_task){.version = EARLIER_TASK_VERSION,
                                 .task_id = task->id,
                                 .service_id = task->service_id,
                                 .slot = task->slot,
                                 .stack = str_copy(service.stack),
                                 .service = str_copy(service.name),
                                 .service_created_ms = service.created_ms,
                                 .revision = task->revision,
                                 .image = str_copy(a->spec.image),
                                 .job_id = task->job_id,
                                 .job_run = run.number,
                                 .created_ms = task->created_ms,
                                 .state = TASK_ENDED,
                                 .stopped = service.stopped};
}

static void describe_status(const struct agent_view *a, struct earlier_task *task)
{
    const bool was_failing =
        a->state == TASK_WAITING && (a->failures > 0 || (a->attempts > 0 && a->exit_code != 0));
    task->runs = a->run;
    task->exit_code = a->exit_code;
    task->ended_ms = clock_wall_ms();
    if (task_is_terminal(a->state) || was_failing || a->health->status == HEALTH_UNHEALTHY ||
        a->reason == REASON_UNHEALTHY) {
        task->state = task_is_terminal(a->state) ? a->state : TASK_FAILED;
        task->message = str_copy(a->message);
        task->reason = str_copy(reason_name(a->reason));
    } else if (a->problem->last_failure) {
        task->message = str_printf("last failure: %s", a->problem->last_failure);
    } else if (*a->last_words) {
        task->message = str_copy(a->last_words);
        task->reason = str_copy(reason_name(a->last_words_reason));
    }
}

void task_history_begin(const struct agent_view *a, struct earlier_task *ret)
{
    task_history_describe(a, ret);
    if (ret->task_id == 0 || (!ret->stopped && space_is_short(a->daemon))) {
        earlier_task_cleanup(ret);
        return;
    }
    describe_status(a, ret);
    put_task(a->daemon->task->history, ret);
}

void task_history_finish(struct daemon *d, const struct earlier_task *task)
{
    struct task_history *h = d->task->history;
    if (task->task_id == 0)
        return;
    const size_t at = put_task(h, task);
    if (task->bytes == 0)
        forget_task(h, at);
    h->changed = h->grown = true;
    controller_wake(h->controller);
}

/* --- the disk --------------------------------------------------------------------------------- */

struct history_job {
    struct task_history *history;
    struct runtime *runtime;
    struct earlier_task *tasks; /* that were loaded, or are to be cut down to their bytes */
    size_t tasks_n;
};

static struct history_job *new_history_job(struct task_history *h)
{
    return mem_copy(&(struct history_job){.history = h, .runtime = h->daemon->runtime},
                    sizeof(struct history_job));
}

static void free_history_job(void *arg)
{
    struct history_job *job = arg;
    record_free_list(&earlier_task_type, job->tasks, job->tasks_n);
    free(job);
}

static void on_kept_log(void *arg, const char *name)
{
    struct history_job *job = arg;
    struct earlier_task task;
    if (earlier_task_load(job->runtime, name, &task))
        LIST_ADD(job->tasks) = task;
}

static void work_load(void *arg)
{
    struct history_job *job = arg;
    log_list_kept(job->runtime, on_kept_log, job);
}

static void done_load(void *arg)
{
    struct history_job *job = arg;
    for (size_t i = 0; i < job->tasks_n; i++)
        task_history_finish(job->history->daemon, &job->tasks[i]);
    free_history_job(job);
}

static void work_cut(void *arg)
{
    const struct history_job *job = arg;
    for (size_t i = 0; i < job->tasks_n; i++) {
        const int64_t bytes = job->tasks[i].bytes - EARLIER_TASK_OVERHEAD_BYTES;
        char name[EARLIER_TASK_NAME_SIZE];
        struct err err;
        earlier_task_name(&job->tasks[i], name);
        if ((bytes > 0 ? log_trim(job->runtime, name, bytes, &err)
                       : log_discard(job->runtime, name, &err)) < 0)
            log_warn("node", "delete the log of an earlier task: %s", err.msg);
    }
}

/* --- limits ----------------------------------------------------------------------------------- */

static int64_t disk_limit(const struct task_history *h)
{
    struct statvfs fs;
    if (statvfs(h->daemon->data_dir, &fs) < 0)
        return INT64_MAX;
    return space_is_short(h->daemon)
               ? HISTORY_MIN_BYTES
               : history_budget_disk_limit(h->held_bytes, (int64_t)(fs.f_bavail * fs.f_frsize));
}

static int64_t configured_limit(const struct daemon *d)
{
    cleanup_of(cluster) struct cluster cluster = {0};
    if (store_get(d->store, TABLE_CLUSTER, 1, &cluster) < 0 || cluster.log_history_bytes == 0)
        return LOG_HISTORY_DEFAULT_BYTES;
    return MAX(cluster.log_history_bytes, 0);
}

/* Fill @shares with the tasks that the budget covers, and return their number. */
static size_t list_shares(struct task_history *h, bool is_current, struct history_share *shares)
{
    cleanup_of(service) struct service service = {0};
    size_t n = 0;
    h->held_bytes = 0;
    for (size_t i = 0; i < h->tasks_n; i++) {
        struct earlier_task *task = &h->tasks[i];
        const bool is_gone = !task_history_service_of(h->daemon, task, &service) && is_current;
        if (is_gone || (is_current && !service.stopped))
            task->stopped = false;
        if (task->stopped || task->bytes == 0)
            continue;
        h->held_bytes += task->bytes;
        shares[n++] = (struct history_share){.stack_id = service.stack_id,
                                             .service_id = task->service_id,
                                             .task_id = task->task_id,
                                             .slot = task->slot,
                                             .bytes = is_gone ? 0 : task->bytes,
                                             .owner = task};
    }
    return n;
}

/* A state that is not current may lack a service or the setting, so then only the disk counts. */
static void sweep(struct task_history *h, bool is_current)
{
    cleanup_free struct history_share *shares = mem_alloc(h->tasks_n, sizeof(*shares));
    struct history_job *job = new_history_job(h);
    const size_t n = list_shares(h, is_current, shares);
    const int64_t on_disk = disk_limit(h);
    const int64_t configured = is_current ? configured_limit(h->daemon) : INT64_MAX;
    history_budget_fit(shares, n, MIN(on_disk, configured));
    for (size_t i = 0; i < n; i++) {
        struct earlier_task *task = shares[i].owner;
        if (shares[i].bytes == task->bytes)
            continue;
        h->held_bytes -= task->bytes - shares[i].bytes;
        task->bytes = shares[i].bytes;
        record_copy(&earlier_task_type, task, &LIST_ADD(job->tasks));
        if (task->bytes == 0)
            task->task_id = 0;
    }
    for (size_t i = h->tasks_n; i-- > 0;)
        if (h->tasks[i].task_id == 0)
            forget_task(h, i);
    h->changed = !is_current;
    h->grown = false;
    if (job->tasks_n > 0)
        controller_job(h->controller, POOL_GENERAL, work_cut, free_history_job, job);
    else
        free_history_job(job);
}

static void step(void *self)
{
    struct task_history *h = self;
    const bool is_current = h->daemon->removed || daemon_is_synced(h->daemon);
    if (h->tasks_n == 0)
        return;
    if (h->grown || (h->changed && is_current) || h->held_bytes > disk_limit(h))
        sweep(h, is_current);
    if (h->changed)
        controller_tick(h->controller, UNSYNCED_POLL_MS);
    else if (h->held_bytes > HISTORY_MIN_BYTES)
        controller_tick(h->controller, DISK_POLL_MS);
}

static void on_change(void *self, uint64_t tables)
{
    struct task_history *h = self;
    (void)tables;
    h->changed = true;
    if (h->tasks_n > 0)
        controller_wake(h->controller);
}

static void release(void *self)
{
    struct task_history *h = self;
    h->daemon->task->history = NULL;
    record_free_list(&earlier_task_type, h->tasks, h->tasks_n);
    free(h);
}

static const struct controller_ops ops = {
    .flags = CONTROLLER_SERIAL,
    .tables = TABLE_BIT(TABLE_SERVICE) | TABLE_BIT(TABLE_JOB_RUN) | TABLE_BIT(TABLE_CLUSTER) |
              TABLE_BIT(TABLE_NODE),
    .gather_ms = SWEEP_GATHER_MS,
    .step = step,
    .on_change = on_change,
    .release = release,
};

void task_history_start(struct daemon *d)
{
    struct task_history *h = d->task->history = mem_alloc(1, sizeof(*h));
    h->daemon = d;
    h->controller = controller_new(d, &ops, h);
    controller_job(h->controller, POOL_GENERAL, work_load, done_load, new_history_job(h));
}
