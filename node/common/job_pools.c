/* SPDX-License-Identifier: Apache-2.0 */
#include "node/common/job_pools.h"

#include "base/base.h"
#include "node/common/daemon.h"

#include <utlist.h>

enum {
    HUNG_MS = 2000, /* a job that should be short may hang on a user's file system */
};

static const struct {
    size_t threads;
    int64_t patience_ms; /* 0: endless */
    int64_t idle_ms;     /* 0: JOBS_IDLE_MS */
} pools[JOB_POOLS] = {
    [POOL_OFFSITE] = {.threads = 4, .patience_ms = 200},
    /* Mail servers delay their greeting. */
    [POOL_NOTIFY] = {.threads = 2, .patience_ms = 30000},
    [POOL_UPDATES] = {.threads = 4},
    [POOL_GIT] = {.threads = POOL_GIT_THREADS},
    [POOL_ACME] = {.threads = POOL_ACME_THREADS},
    [POOL_GENERAL] = {.threads = 4, .patience_ms = HUNG_MS},
    [POOL_BOOTS] = {.threads = 4},
    /* A thaw must not wait behind a slow job. */
    [POOL_SLEEP] = {.threads = 4, .patience_ms = 20},
    [POOL_SWAP] = {.threads = 2},
    [POOL_CALLS] = {.threads = 4, .patience_ms = HUNG_MS},
    [POOL_PULLS] = {.threads = 4},
    [POOL_IMAGES] = {.threads = 2},
    [POOL_BUILDS] = {.threads = POOL_BUILDS_THREADS},
    [POOL_COPIES] = {.threads = 2, .patience_ms = 30000},
    [POOL_CHECKS] = {.threads = 4, .patience_ms = HUNG_MS},
    [POOL_POLLS] = {.threads = 1},
    [POOL_REGISTRIES] = {.threads = 4},
    [POOL_PUSHES] = {.threads = 4},
    [POOL_BLOBS] = {.threads = 2},
    /* It has a job every ten seconds, and keeps its worker for that. */
    [POOL_NETWORK] = {.threads = 1, .idle_ms = 10000 + JOBS_IDLE_MS},
    [POOL_INGRESS] = {.threads = 1},
    [POOL_FLOATING_IP] = {.threads = 1},
    /* A job on a frozen volume must not hold up the one that unfreezes it. */
    [POOL_VOLUMES] = {.threads = 4, .patience_ms = 1000},
};

static struct jobs *jobs_of(struct daemon *d, enum job_pool pool)
{
    struct jobs **jobs = &d->pools.jobs[pool];
    check(!d->pools.stopped);
    if (*jobs)
        return *jobs;
    *jobs = jobs_new(&d->loop, pools[pool].threads);
    jobs_set_patience(*jobs, pools[pool].patience_ms);
    jobs_set_idle(*jobs, pools[pool].idle_ms ? pools[pool].idle_ms : JOBS_IDLE_MS);
    return *jobs;
}

void job_pools_start(struct daemon *d)
{
    jobs_of(d, POOL_GENERAL);
    jobs_of(d, POOL_CALLS);
}

void daemon_job(struct daemon *d, enum job_pool pool, job_work_cb work, job_done_cb done, void *arg)
{
    jobs_run(jobs_of(d, pool), work, done, arg);
}

struct tenant_job {
    struct tenant_job *prev, *next;
    struct daemon *daemon;
    struct tenant tenant;
    enum job_pool pool;
    job_work_cb work;
    job_done_cb done;
    void *arg;
};

static void start_waiting(struct daemon *d);

static void work_for_tenant(void *arg)
{
    const struct tenant_job *job = arg;
    job->work(job->arg);
}

static void done_for_tenant(void *arg)
{
    cleanup_free struct tenant_job *job = arg;
    fair_share_give(&job->daemon->pools.shares[job->pool], &job->tenant);
    start_waiting(job->daemon);
    job->done(job->arg);
}

/* A pool that is stopping takes no more jobs, so all are handed over before that. */
static void start_waiting(struct daemon *d)
{
    struct tenant_job *job, *next;
    DL_FOREACH_SAFE(d->pools.waiting, job, next)
    {
        struct fair_share *share = &d->pools.shares[job->pool];
        share->places = pools[job->pool].threads;
        if (!d->pools.on_stopped && !fair_share_has_room(share, &job->tenant))
            continue;
        DL_DELETE(d->pools.waiting, job);
        fair_share_take(share, &job->tenant);
        daemon_job(d, job->pool, work_for_tenant, done_for_tenant, job);
    }
}

void daemon_job_for(struct daemon *d, const struct tenant *tenant, enum job_pool pool,
                    job_work_cb work, job_done_cb done, void *arg)
{
    struct tenant_job *job = mem_alloc(1, sizeof(*job));
    *job = (struct tenant_job){
        .daemon = d, .tenant = *tenant, .pool = pool, .work = work, .done = done, .arg = arg};
    DL_APPEND(d->pools.waiting, job);
    start_waiting(d);
}

static void stop_next(void *arg)
{
    struct daemon *d = arg;
    for (size_t i = 0; i < JOB_POOLS; i++)
        if (d->pools.jobs[i]) {
            jobs_stop(steal(&d->pools.jobs[i]), stop_next, d);
            return;
        }
    d->pools.stopped = true;
    d->pools.on_stopped(d);
}

void job_pools_stop(struct daemon *d, void (*on_stopped)(struct daemon *d))
{
    d->pools.on_stopped = on_stopped;
    start_waiting(d);
    stop_next(d);
}
