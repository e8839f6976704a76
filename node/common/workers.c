/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The pools of worker threads that run blocking jobs (job.h).
 *
 * The loop never waits for a worker. A worker has a lower priority and can lose its processor for
 * tens of milliseconds, also while it holds a lock, is inside pthread_cond_wait() or inside
 * uv_async_send(). So jobs pass both ways on stacks without a lock, workers sleep on a semaphore,
 * and they wake the loop through an eventfd.
 */
#include "node/common/job.h"

#include "base/base.h"
#include "base/os/thread.h"
#include "base/time/clock.h"

#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <unistd.h>
#include <utlist.h>
#include <uv.h>

enum {
    RETRY_MS = 100,    /* when the system has no thread or descriptor to give, or jobs queue */
    ENDING_MS = 1,     /* between looks at whether the last worker is gone */
    OVERDUE_MAX = 512, /* threads beyond workers_max */
};

struct job {
    struct job *next;
    job_work_cb work; /* NULL: the worker that takes it is to end */
    job_done_cb done;
    void *arg;
    _Atomic int64_t began_ms;  /* 0: it waits */
    struct job *older, *newer; /* in jobs.pending */
};

struct jobs {
    /* Shared. */
    _Atomic(struct job *) queued;
    _Atomic(struct job *) finished;
    atomic_size_t unfinished; /* jobs that wait or run */
    atomic_size_t alive;      /* threads */
    sem_t wake;               /* posted once for each job */
    int event_fd;
    /* The workers'. */
    pthread_mutex_t lock;
    struct job *waiting; /* taken from queued, the oldest first */
    /* The loop's. */
    uv_poll_t poll;
    uv_timer_t timer;
    size_t busy;    /* jobs that are not handed back yet */
    size_t workers; /* that were not told to end */
    size_t needed;  /* the most of them in this period */
    size_t workers_max;
    int64_t idle_ms;
    int64_t patience_ms; /* 0: endless */
    struct job *pending; /* all that are not handed back yet, the oldest first */
    void (*on_stopped)(void *arg);
    void *stop_arg;
};

static void push(_Atomic(struct job *) *stack, struct job *job)
{
    job->next = atomic_load(stack);
    while (!atomic_compare_exchange_weak(stack, &job->next, job)) {
    }
}

/* The oldest first. */
static struct job *take_all(_Atomic(struct job *) *stack)
{
    struct job *list = NULL;
    for (struct job *job = atomic_exchange(stack, NULL), *next; job; job = next) {
        next = job->next;
        job->next = list;
        list = job;
    }
    return list;
}

/* --- a worker --------------------------------------------------------------------------------- */

/* The priority of the process before its loop was given a higher one. */
static int plain_nice;
static pthread_once_t plain_nice_once = PTHREAD_ONCE_INIT;

static void read_plain_nice(void)
{
    plain_nice = getpriority(PRIO_PROCESS, 0);
}

static struct job *wait_for_job(struct jobs *jobs)
{
    check(TEMP_FAILURE_RETRY(sem_wait(&jobs->wake)) == 0);
    pthread_mutex_lock(&jobs->lock);
    struct job *job = jobs->waiting ? jobs->waiting : take_all(&jobs->queued);
    check(job);
    jobs->waiting = job->next;
    pthread_mutex_unlock(&jobs->lock);
    return job;
}

static void *worker(void *arg)
{
    struct jobs *jobs = arg;
    setpriority(PRIO_PROCESS, 0, plain_nice); /* of this thread, and of what it starts */
    struct job *job;
    while ((job = wait_for_job(jobs))->work) {
        job->began_ms = clock_boot_ms();
        job->work(job->arg);
        job->began_ms = INT64_MAX;
        atomic_fetch_sub(&jobs->unfinished, 1);
        push(&jobs->finished, job);
        check(eventfd_write(jobs->event_fd, 1) == 0);
    }
    free(job);
    mem_thread_end();
    atomic_fetch_sub(&jobs->alive, 1); /* last: @jobs may be freed now */
    return NULL;
}

/* --- how many there are ----------------------------------------------------------------------- */

static void on_period(uv_timer_t *timer);
static void on_finished(uv_poll_t *poll, int status, int events);

/* False: the process has no descriptor left just now. */
static bool listen_to_workers(struct jobs *jobs)
{
    if (jobs->event_fd >= 0)
        return true;
    jobs->event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (jobs->event_fd < 0)
        return false;
    check(uv_poll_init(jobs->timer.loop, &jobs->poll, jobs->event_fd) == 0);
    jobs->poll.data = jobs;
    uv_poll_start(&jobs->poll, UV_READABLE, on_finished);
    return true;
}

static size_t count_overdue(const struct jobs *jobs)
{
    int64_t limit_ms = clock_boot_ms() - jobs->patience_ms;
    size_t n = 0;
    for (const struct job *job = jobs->pending; job && job->began_ms; job = job->newer)
        n += job->began_ms <= limit_ms && n < OVERDUE_MAX;
    return n;
}

/* One worker for each job, as far as they are allowed. */
static void hire(uv_timer_t *timer)
{
    struct jobs *jobs = timer->data;
    size_t wanted = atomic_load(&jobs->unfinished);
    size_t allowed = jobs->workers_max + (jobs->patience_ms ? count_overdue(jobs) : 0);
    bool queueing = wanted > allowed;
    if (queueing)
        wanted = allowed;
    if (wanted > jobs->needed)
        jobs->needed = wanted;
    while (jobs->workers < wanted && listen_to_workers(jobs) && thread_start(worker, jobs)) {
        atomic_fetch_add(&jobs->alive, 1);
        jobs->workers++;
    }
    if (jobs->workers < wanted || (queueing && jobs->patience_ms))
        uv_timer_start(timer, hire, RETRY_MS, 0);
    else if (jobs->workers > 0 && !uv_is_active((uv_handle_t *)timer))
        uv_timer_start(timer, on_period, (uint64_t)jobs->idle_ms, 0);
}

static void dismiss(struct jobs *jobs, size_t keep)
{
    for (; jobs->workers > keep; jobs->workers--) {
        push(&jobs->queued, mem_alloc(1, sizeof(struct job)));
        sem_post(&jobs->wake);
    }
}

static void on_period(uv_timer_t *timer)
{
    struct jobs *jobs = timer->data;
    dismiss(jobs, jobs->needed);
    jobs->needed = 0;
    hire(timer);
}

/* --- the end ---------------------------------------------------------------------------------- */

static void on_closed(uv_handle_t *handle)
{
    struct jobs *jobs = handle->data;
    void (*on_stopped)(void *arg) = jobs->on_stopped;
    void *arg = jobs->stop_arg;
    if (jobs->event_fd >= 0)
        close(jobs->event_fd);
    sem_destroy(&jobs->wake);
    pthread_mutex_destroy(&jobs->lock);
    free(jobs);
    on_stopped(arg);
}

static void on_timer_closed(uv_handle_t *handle)
{
    struct jobs *jobs = handle->data;
    if (jobs->event_fd >= 0)
        uv_close((uv_handle_t *)&jobs->poll, on_closed);
    else
        on_closed(handle);
}

static void finish_stop(uv_timer_t *timer)
{
    struct jobs *jobs = timer->data;
    dismiss(jobs, 0);
    if (atomic_load(&jobs->alive) > 0)
        uv_timer_start(timer, finish_stop, ENDING_MS, 0);
    else
        uv_close((uv_handle_t *)timer, on_timer_closed);
}

static void stop_when_done(struct jobs *jobs)
{
    if (jobs->on_stopped && jobs->busy == 0 && !uv_is_closing((uv_handle_t *)&jobs->timer))
        uv_timer_start(&jobs->timer, finish_stop, 0, 0);
}

/* --- the loop's side -------------------------------------------------------------------------- */

static void on_finished(uv_poll_t *poll, int status, int events)
{
    struct jobs *jobs = poll->data;
    eventfd_t count;
    (void)status, (void)events;
    eventfd_read(jobs->event_fd, &count);
    for (struct job *job = take_all(&jobs->finished), *next; job; job = next) {
        next = job->next;
        check(jobs->busy > 0);
        jobs->busy--;
        DL_DELETE2(jobs->pending, job, older, newer);
        job->done(job->arg);
        free(job);
    }
    stop_when_done(jobs);
}

struct jobs *jobs_new(struct uv_loop_s *loop, size_t threads)
{
    struct jobs *jobs = mem_alloc(1, sizeof(*jobs));
    check(sem_init(&jobs->wake, 0, 0) == 0);
    check(pthread_mutex_init(&jobs->lock, NULL) == 0);
    check(uv_timer_init(loop, &jobs->timer) == 0);
    jobs->timer.data = jobs;
    jobs->event_fd = -1;
    listen_to_workers(jobs);
    jobs->workers_max = threads;
    jobs->idle_ms = JOBS_IDLE_MS;
    pthread_once(&plain_nice_once, read_plain_nice);
    return jobs;
}

void jobs_set_idle(struct jobs *jobs, int64_t idle_ms)
{
    jobs->idle_ms = idle_ms;
}

void jobs_set_patience(struct jobs *jobs, int64_t patience_ms)
{
    jobs->patience_ms = patience_ms;
}

void jobs_run(struct jobs *jobs, job_work_cb work, job_done_cb done, void *arg)
{
    check(!jobs->on_stopped);
    struct job *job = mem_alloc(1, sizeof(*job));
    *job = (struct job){.work = work, .done = done, .arg = arg};
    jobs->busy++;
    DL_APPEND2(jobs->pending, job, older, newer);
    atomic_fetch_add(&jobs->unfinished, 1);
    push(&jobs->queued, job);
    hire(&jobs->timer);
    sem_post(&jobs->wake);
}

void jobs_stop(struct jobs *jobs, void (*on_stopped)(void *arg), void *arg)
{
    jobs->on_stopped = on_stopped;
    jobs->stop_arg = arg;
    stop_when_done(jobs);
}
