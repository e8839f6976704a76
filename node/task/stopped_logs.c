/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/stopped_logs.h"

#include "base/base.h"
#include "base/log.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/member/heartbeat.h"
#include "runtime/container/log.h"

static bool give_name(struct stopped_log *log)
{
    return snprintf(log->name, sizeof(log->name), "t%" PRId64 "-%" PRId64 "-%" PRId64, log->task_id,
                    log->service_id, log->slot) < (int)sizeof(log->name);
}

static void on_name(void *arg, const char *name)
{
    struct stopped_log log = {0};
    char *at;
    log.task_id = strtoll(name + 1, &at, 10);
    log.service_id = *at ? strtoll(at + 1, &at, 10) : 0;
    log.slot = *at ? strtoll(at + 1, &at, 10) : 0;
    if (give_name(&log) && str_equal(log.name, name))
        stopped_logs_add(arg, &log);
}

void stopped_logs_load(struct stopped_logs *logs, struct runtime *rt)
{
    log_list_kept(rt, on_name, logs);
}

static bool is_stopped(struct daemon *d, int64_t service_id)
{
    struct service service;
    if (d->removed || store_get(d->store, TABLE_SERVICE, service_id, &service) < 0)
        return false;
    bool stopped = service.stopped && !service.removed;
    record_release(&service_type, &service);
    return stopped;
}

bool stopped_log_of(struct daemon *d, const struct task *task, struct stopped_log *ret)
{
    *ret = (struct stopped_log){
        .task_id = task->id, .service_id = task->service_id, .slot = task->slot};
    return is_stopped(d, task->service_id) && give_name(ret);
}

void stopped_logs_add(struct stopped_logs *logs, const struct stopped_log *log)
{
    ARRAY_ADD(logs->all, logs->n) = *log;
    logs->check_due = true;
}

const struct stopped_log *stopped_logs_find(const struct stopped_logs *logs, int64_t task_id)
{
    for (size_t i = 0; i < logs->n; i++)
        if (logs->all[i].task_id == task_id)
            return &logs->all[i];
    return NULL;
}

struct discard {
    struct runtime *runtime;
    struct stopped_log log;
};

static void work_discard(void *arg)
{
    const struct discard *job = arg;
    struct err err;
    if (log_discard(job->runtime, job->log.name, &err) < 0)
        log_warn("node", "delete the log of a stopped task: %s", err.msg);
}

void stopped_logs_sweep(struct stopped_logs *logs, struct daemon *d)
{
    if (!d->removed && (!logs->check_due || !daemon_is_synced(d)))
        return;
    size_t left = 0;
    for (size_t i = 0; i < logs->n; i++) {
        struct discard job = {d->runtime, logs->all[i]};
        if (is_stopped(d, job.log.service_id))
            logs->all[left++] = job.log;
        else
            daemon_job(d, POOL_GENERAL, work_discard, free, mem_copy(&job, sizeof(job)));
    }
    logs->n = left;
    logs->check_due = false;
}
