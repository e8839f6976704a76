/* SPDX-License-Identifier: Apache-2.0 */
#include "node/base/job.h"

#include "base/base.h"
#include "base/clock.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>
#include <uv.h>

enum {
    JOB_STACK_BYTES = 1536 << 10, /* file_remove_tree() goes 4,096 folders deep */
    RETRY_MS = 100,               /* when the system has no thread to give */
};

struct job {
    struct job *next;
    job_work_cb work;
    job_done_cb done;
    void *arg;
};

struct job_queue {
    struct job *first;
    struct job **last;
};

struct jobs {
    uv_async_t async;
    uv_timer_t retry;
    pthread_mutex_t lock;
    pthread_cond_t wake;
    struct job_queue waiting;  /* under lock */
    struct job_queue finished; /* under lock */
    bool stopping;             /* under lock */
    size_t busy;               /* loop only: queued, running or not yet handed back */
    size_t unfinished;         /* under lock: queued or running */
    size_t threads_n;          /* under lock */
    size_t threads_max;
    int64_t idle_ms;
    void (*on_stopped)(void *arg);
    void *stop_arg;
};

static void queue_init(struct job_queue *q)
{
    q->first = NULL;
    q->last = &q->first;
}

static void queue_push(struct job_queue *q, struct job *job)
{
    job->next = NULL;
    *q->last = job;
    q->last = &job->next;
}

static struct job *queue_pop(struct job_queue *q)
{
    struct job *job = q->first;
    if (!job)
        return NULL;
    q->first = job->next;
    if (!q->first)
        q->last = &q->first;
    return job;
}

/* The priority of the process before its loop was given a higher one. */
static int plain_nice;
static pthread_once_t plain_nice_once = PTHREAD_ONCE_INIT;

static void read_plain_nice(void)
{
    plain_nice = getpriority(PRIO_PROCESS, 0);
}

/* Under lock. NULL: the worker is to end. */
static struct job *wait_for_job(struct jobs *jobs)
{
    int64_t end_ns = clock_mono_ns() + jobs->idle_ms * 1000000;
    struct timespec end = {.tv_sec = end_ns / 1000000000, .tv_nsec = end_ns % 1000000000};
    while (!jobs->waiting.first && !jobs->stopping)
        if (pthread_cond_clockwait(&jobs->wake, &jobs->lock, CLOCK_MONOTONIC, &end) == ETIMEDOUT)
            break;
    return queue_pop(&jobs->waiting);
}

static void *worker(void *arg)
{
    struct jobs *jobs = arg;
    setpriority(PRIO_PROCESS, 0, plain_nice); /* of this thread, and of what it starts */
    pthread_mutex_lock(&jobs->lock);
    for (struct job *job; (job = wait_for_job(jobs));) {
        pthread_mutex_unlock(&jobs->lock);
        job->work(job->arg);
        pthread_mutex_lock(&jobs->lock);
        jobs->unfinished--;
        queue_push(&jobs->finished, job);
        pthread_mutex_unlock(&jobs->lock); /* else the loop wakes only to wait for it */
        uv_async_send(&jobs->async);
        pthread_mutex_lock(&jobs->lock);
    }
    jobs->threads_n--;
    if (jobs->stopping)
        uv_async_send(&jobs->async);
    pthread_mutex_unlock(&jobs->lock);
    return NULL;
}

static bool start_worker(struct jobs *jobs)
{
    pthread_t thread;
    pthread_attr_t attr;
    sigset_t all;
    sigset_t old;
    pthread_attr_init(&attr);
    pthread_attr_setstacksize(&attr, JOB_STACK_BYTES);
    pthread_attr_setdetachstate(&attr, PTHREAD_CREATE_DETACHED);
    /* Signals are for the loop's thread. */
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &old);
    bool started = pthread_create(&thread, &attr, worker, jobs) == 0;
    pthread_sigmask(SIG_SETMASK, &old, NULL);
    pthread_attr_destroy(&attr);
    return started;
}

/* One worker for each job, as far as they are allowed. */
static void hire(uv_timer_t *retry)
{
    struct jobs *jobs = retry->data;
    pthread_mutex_lock(&jobs->lock);
    while (jobs->threads_n < jobs->unfinished && jobs->threads_n < jobs->threads_max) {
        if (!start_worker(jobs)) {
            uv_timer_start(retry, hire, RETRY_MS, 0);
            break;
        }
        jobs->threads_n++;
    }
    pthread_mutex_unlock(&jobs->lock);
}

static void on_closed(uv_handle_t *handle)
{
    struct jobs *jobs = handle->data;
    void (*on_stopped)(void *arg) = jobs->on_stopped;
    void *arg = jobs->stop_arg;
    pthread_mutex_destroy(&jobs->lock);
    pthread_cond_destroy(&jobs->wake);
    free(jobs);
    on_stopped(arg);
}

static void on_retry_closed(uv_handle_t *handle)
{
    struct jobs *jobs = handle->data;
    uv_close((uv_handle_t *)&jobs->async, on_closed);
}

static void finish_stop(struct jobs *jobs)
{
    pthread_mutex_lock(&jobs->lock);
    bool all_gone = jobs->threads_n == 0;
    pthread_mutex_unlock(&jobs->lock);
    if (all_gone)
        uv_close((uv_handle_t *)&jobs->retry, on_retry_closed);
}

static void on_async(uv_async_t *handle)
{
    struct jobs *jobs = handle->data;
    for (;;) {
        pthread_mutex_lock(&jobs->lock);
        struct job *job = queue_pop(&jobs->finished);
        pthread_mutex_unlock(&jobs->lock);
        if (!job)
            break;
        check(jobs->busy > 0);
        jobs->busy--;
        job->done(job->arg);
        free(job);
    }
    if (jobs->on_stopped && jobs->busy == 0 && !uv_is_closing((uv_handle_t *)&jobs->retry))
        finish_stop(jobs);
}

struct jobs *jobs_new(struct uv_loop_s *loop, size_t threads)
{
    struct jobs *jobs = mem_alloc(1, sizeof(*jobs));
    queue_init(&jobs->waiting);
    queue_init(&jobs->finished);
    check(pthread_mutex_init(&jobs->lock, NULL) == 0);
    check(pthread_cond_init(&jobs->wake, NULL) == 0);
    check(uv_async_init(loop, &jobs->async, on_async) == 0);
    check(uv_timer_init(loop, &jobs->retry) == 0);
    jobs->async.data = jobs->retry.data = jobs;
    jobs->threads_max = threads;
    jobs->idle_ms = JOBS_IDLE_MS;
    pthread_once(&plain_nice_once, read_plain_nice);
    return jobs;
}

void jobs_set_idle(struct jobs *jobs, int64_t idle_ms)
{
    jobs->idle_ms = idle_ms;
}

void jobs_run(struct jobs *jobs, job_work_cb work, job_done_cb done, void *arg)
{
    check(!jobs->on_stopped);
    struct job *job = mem_alloc(1, sizeof(*job));
    job->work = work;
    job->done = done;
    job->arg = arg;
    jobs->busy++;
    pthread_mutex_lock(&jobs->lock);
    queue_push(&jobs->waiting, job);
    jobs->unfinished++;
    pthread_mutex_unlock(&jobs->lock);
    hire(&jobs->retry);
    pthread_cond_signal(&jobs->wake); /* last: else the worker wakes only to wait for the lock */
}

void jobs_stop(struct jobs *jobs, void (*on_stopped)(void *arg), void *arg)
{
    jobs->on_stopped = on_stopped;
    jobs->stop_arg = arg;
    pthread_mutex_lock(&jobs->lock);
    jobs->stopping = true;
    pthread_cond_broadcast(&jobs->wake);
    pthread_mutex_unlock(&jobs->lock);
    uv_async_send(&jobs->async);
}
