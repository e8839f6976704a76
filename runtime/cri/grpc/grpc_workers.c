/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/grpc/grpc_workers.h"

#include "base/base.h"
#include "base/os/thread.h"

#include <poll.h>
#include <pthread.h>
#include <sys/eventfd.h>
#include <time.h>
#include <unistd.h>

enum {
    IDLE_MS = 5000,
};

/* A node that is drained stops all its containers at once, and each stop waits for its container.
 */
static const struct {
    size_t threads, queued;
} limits[GRPC_LANES] = {
    [GRPC_LANE_QUICK] = {8, 1024},
    [GRPC_LANE_SLOW] = {512, 1024},
    [GRPC_LANE_PULL] = {16, 512},
};

struct lane {
    struct grpc_workers *workers;
    pthread_cond_t work;
    struct grpc_call *first, **last_next;
    size_t queued, threads, busy;
    bool waiting; /* a thread waits for @work */
};

struct grpc_workers {
    const struct grpc_service *service;
    int finished_fd;
    pthread_mutex_t lock; /* for all below */
    pthread_cond_t thread_exited;
    struct lane lanes[GRPC_LANES];
    struct grpc_call *finished;
    size_t threads;
    bool stopping;
};

static struct timespec time_in(int ms)
{
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    time.tv_nsec += ms % 1000 * 1000000L;
    time.tv_sec += ms / 1000 + time.tv_nsec / 1000000000L;
    time.tv_nsec %= 1000000000L;
    return time;
}

/* With the lock. NULL if this thread is not needed any more. */
static struct grpc_call *next_call(struct lane *lane)
{
    struct grpc_workers *workers = lane->workers;
    if (!lane->first && !lane->waiting) {
        struct timespec until = time_in(IDLE_MS);
        lane->waiting = true;
        while (!lane->first && !workers->stopping &&
               pthread_cond_clockwait(&lane->work, &workers->lock, CLOCK_MONOTONIC, &until) == 0) {
        }
        lane->waiting = false;
    }
    struct grpc_call *call = lane->first;
    if (!call)
        return NULL;
    lane->first = call->next;
    if (!lane->first)
        lane->last_next = &lane->first;
    lane->queued--;
    return call;
}

static void run_call(const struct grpc_service *service, struct grpc_call *call)
{
    if (poll(&(struct pollfd){.fd = call->cancel_fd, .events = POLLIN}, 1, 0) > 0)
        err_set(&call->err, ERR_CANCELED, "the call was canceled");
    else
        service->run(service->arg, call);
}

static void *work(void *arg)
{
    struct lane *lane = arg;
    struct grpc_workers *workers = lane->workers;
    pthread_mutex_lock(&workers->lock);
    for (struct grpc_call *call; (call = next_call(lane));) {
        lane->busy++;
        pthread_mutex_unlock(&workers->lock);
        run_call(workers->service, call);
        pthread_mutex_lock(&workers->lock);
        lane->busy--;
        call->next = workers->finished;
        workers->finished = call;
        eventfd_write(workers->finished_fd, 1);
    }
    lane->threads--;
    workers->threads--;
    pthread_cond_signal(&workers->thread_exited);
    pthread_mutex_unlock(&workers->lock);
    mem_thread_end();
    return NULL;
}

int grpc_workers_submit(struct grpc_workers *workers, struct grpc_call *call, struct err *err)
{
    enum grpc_lane number = call->method->lane;
    struct lane *lane = &workers->lanes[number];
    int rv = 0;
    pthread_mutex_lock(&workers->lock);
    bool all_taken = lane->threads - lane->busy <= lane->queued;
    if (all_taken && lane->threads < limits[number].threads && thread_start(work, lane)) {
        lane->threads++;
        workers->threads++;
    }
    if (lane->threads == 0) {
        rv = err_set(err, ERR_TOOBIG, "cannot start a thread for this call");
    } else if (lane->busy + lane->queued >= limits[number].threads + limits[number].queued) {
        rv = err_set(err, ERR_TOOBIG, "too many calls of this kind are in progress (limit %zu)",
                     lane->busy + lane->queued);
    } else {
        call->next = NULL;
        *lane->last_next = call;
        lane->last_next = &call->next;
        lane->queued++;
        pthread_cond_signal(&lane->work);
    }
    pthread_mutex_unlock(&workers->lock);
    return rv;
}

struct grpc_workers *grpc_workers_new(const struct grpc_service *service)
{
    struct grpc_workers *workers = mem_alloc(1, sizeof(*workers));
    workers->service = service;
    workers->finished_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    check(workers->finished_fd >= 0);
    pthread_mutex_init(&workers->lock, NULL);
    pthread_cond_init(&workers->thread_exited, NULL);
    for (struct lane *lane = workers->lanes; lane < workers->lanes + GRPC_LANES; lane++) {
        lane->workers = workers;
        lane->last_next = &lane->first;
        pthread_cond_init(&lane->work, NULL);
    }
    return workers;
}

void grpc_workers_free(struct grpc_workers *workers)
{
    check(workers->threads == 0 && !workers->finished);
    for (size_t i = 0; i < GRPC_LANES; i++)
        pthread_cond_destroy(&workers->lanes[i].work);
    pthread_cond_destroy(&workers->thread_exited);
    pthread_mutex_destroy(&workers->lock);
    close(workers->finished_fd);
    free(workers);
}

int grpc_workers_fd(const struct grpc_workers *workers)
{
    return workers->finished_fd;
}

struct grpc_call *grpc_workers_take(struct grpc_workers *workers)
{
    eventfd_t count;
    pthread_mutex_lock(&workers->lock);
    eventfd_read(workers->finished_fd, &count);
    struct grpc_call *calls = steal(&workers->finished);
    pthread_mutex_unlock(&workers->lock);
    return calls;
}

bool grpc_workers_stop(struct grpc_workers *workers, int timeout_ms)
{
    struct timespec until = time_in(timeout_ms);
    pthread_mutex_lock(&workers->lock);
    workers->stopping = true;
    for (size_t i = 0; i < GRPC_LANES; i++)
        pthread_cond_signal(&workers->lanes[i].work);
    while (workers->threads > 0 && pthread_cond_clockwait(&workers->thread_exited, &workers->lock,
                                                          CLOCK_MONOTONIC, &until) == 0) {
    }
    bool stopped = workers->threads == 0;
    pthread_mutex_unlock(&workers->lock);
    return stopped;
}
