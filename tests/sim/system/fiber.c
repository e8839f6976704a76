/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Threads as coroutines, in a fixed order, and every call that would wait in the kernel. A thread
 * runs until it waits. When all of them wait, the process passes the turn on.
 * These definitions come before the C library's, so libuv and libraft use them too.
 */
#include "world.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/syscall.h>
#include <time.h>
#include <ucontext.h>
#include <unistd.h>

enum {
    STACK_BYTES = 1 << 20,
    SPINS_MAX = 1000, /* polls without a wait, after which a millisecond has passed */
};

struct fiber {
    struct fiber *next; /* a ring */
    ucontext_t context;
    void *stack;
    void *(*run)(void *arg);
    void *arg;
    bool ready, ended;
    const void *awaits; /* NULL: only its deadline */
    int64_t deadline_ms;
};

static struct fiber first = {.next = &first, .ready = true};
static struct fiber *current = &first;
static const char anything; /* what those wait for who poll descriptors */
static int inbox_fd = -1;

/* --- the scheduler ---------------------------------------------------------------------------- */

/* Wake those that wait for @what: one of them, or @all. */
static void wake(const void *what, bool all)
{
    struct fiber *f = current;
    do {
        f = f->next;
        if (!f->ready && !f->ended && f->awaits == what) {
            f->ready = true;
            if (!all)
                return;
        }
    } while (f != current);
}

static struct fiber *next_ready(void)
{
    for (;;) {
        struct fiber *f = current;
        me->wake_ms = NEVER;
        do {
            f = f->next;
            if (!f->ended && (f->ready || f->deadline_ms <= world->now_ms))
                return f;
            if (!f->ended)
                me->wake_ms = MIN(me->wake_ms, f->deadline_ms);
        } while (f != current);
        struct sim_process *next = world_next();
        if (next != me) {
            turn_give(next ? &next->turn : &world->turn);
            turn_take(&me->turn, 0);
        }
        if (me->poked)
            wake(&anything, true);
        me->poked = false;
    }
}

/* Returns false if it was the deadline that ended the wait. */
static bool block(const void *what, int64_t deadline_ms)
{
    struct fiber *self = current;
    const int saved = errno;
    /* It may have written to a descriptor that another one polls. */
    if (what != &anything)
        wake(&anything, true);
    self->ready = false;
    self->awaits = what;
    self->deadline_ms = deadline_ms;
    current = next_ready();
    if (current != self)
        swapcontext(&self->context, &current->context);
    const bool woken = self->ready;
    self->ready = true;
    errno = saved;
    return woken;
}

void fiber_sleep(int64_t ms)
{
    block(NULL, world->now_ms + MAX(ms, 1));
}

void fiber_await(int64_t deadline_ms)
{
    block(&anything, deadline_ms);
}

void fiber_reach_crash_point(void)
{
    if (!me || me >= world->processes + MACHINES || world->crash_points_left == 0 ||
        --world->crash_points_left > 0)
        return;
    world->crash_machine = me->machine;
    fiber_sleep(CRASH_POINT_MS + 1);
}

void process_exit(int status)
{
    fflush(NULL);
    me->exited = true;
    turn_give(&world->turn);
    _exit(status);
}

/* --- threads ---------------------------------------------------------------------------------- */

static void run_current(void)
{
    current->run(current->arg);
    current->ended = true;
    wake(current, true);
    block(NULL, NEVER);
}

static struct fiber *spare_fiber(void)
{
    for (struct fiber *f = first.next; f != &first; f = f->next)
        if (f->ended)
            return f;
    struct fiber *f = mem_alloc(1, sizeof(*f));
    f->stack = mmap(NULL, STACK_BYTES, PROT_READ | PROT_WRITE,
                    MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_STACK, -1, 0);
    check(f->stack != MAP_FAILED);
    f->next = first.next;
    first.next = f;
    return f;
}

int pthread_create(pthread_t *thread, const pthread_attr_t *attr, void *(*run)(void *), void *arg)
{
    struct fiber *volatile f = spare_fiber();
    (void)attr;
    getcontext(&f->context);
    f->context.uc_stack = (stack_t){.ss_sp = f->stack, .ss_size = STACK_BYTES};
    makecontext(&f->context, run_current, 0);
    f->run = run;
    f->arg = arg;
    f->ready = true;
    f->ended = false;
    *thread = (pthread_t)f;
    return 0;
}

/* Two threads that write the same file need different names for their temporary files. */
pid_t gettid(void)
{
    pid_t older = 0;
    for (const struct fiber *f = current; f != &first; f = f->next)
        older++;
    return getpid() + older;
}

int pthread_detach(pthread_t thread)
{
    (void)thread;
    return 0;
}

int pthread_join(pthread_t thread, void **result)
{
    const struct fiber *f = (const struct fiber *)thread;
    check(!result);
    while (!f->ended)
        block(f, NEVER);
    return 0;
}

int pthread_mutex_lock(pthread_mutex_t *mutex)
{
    int rv;
    while ((rv = pthread_mutex_trylock(mutex)) == EBUSY)
        fiber_sleep(1);
    return rv;
}

static int64_t ms_of(const struct timespec *t)
{
    return t->tv_sec * 1000 + (t->tv_nsec + 999999) / 1000000;
}

/* The two clocks are so far apart that a time says which one it is of. */
static int64_t deadline_of(const struct timespec *t)
{
    const int64_t ms = ms_of(t);
    return ms - (ms > EPOCH_MS / 2 ? EPOCH_MS + world->machines[me->machine].skew_ms : BOOTED_MS);
}

int pthread_mutex_timedlock(pthread_mutex_t *mutex, const struct timespec *t)
{
    int rv;
    while ((rv = pthread_mutex_trylock(mutex)) == EBUSY && world->now_ms < deadline_of(t))
        fiber_sleep(1);
    return rv == EBUSY ? ETIMEDOUT : rv;
}

static int wait_on(pthread_cond_t *cond, pthread_mutex_t *mutex, int64_t deadline_ms)
{
    pthread_mutex_unlock(mutex);
    const bool woken = block(cond, deadline_ms);
    pthread_mutex_lock(mutex);
    return woken ? 0 : ETIMEDOUT;
}

int pthread_cond_wait(pthread_cond_t *cond, pthread_mutex_t *mutex)
{
    return wait_on(cond, mutex, NEVER);
}

int pthread_cond_timedwait(pthread_cond_t *cond, pthread_mutex_t *mutex, const struct timespec *t)
{
    return wait_on(cond, mutex, deadline_of(t));
}

int pthread_cond_clockwait(pthread_cond_t *cond, pthread_mutex_t *mutex, clockid_t clock,
                           const struct timespec *t)
{
    (void)clock;
    return wait_on(cond, mutex, deadline_of(t));
}

int pthread_cond_signal(pthread_cond_t *cond)
{
    wake(cond, false);
    return 0;
}

int pthread_cond_broadcast(pthread_cond_t *cond)
{
    wake(cond, true);
    return 0;
}

int sem_init(sem_t *sem, int shared, unsigned value)
{
    (void)shared;
    sem->__align = value;
    return 0;
}

int sem_post(sem_t *sem)
{
    sem->__align++;
    wake(sem, false);
    return 0;
}

int sem_wait(sem_t *sem)
{
    while (sem->__align == 0)
        block(sem, NEVER);
    sem->__align--;
    return 0;
}

/* --- waiting for time and descriptors --------------------------------------------------------- */

int nanosleep(const struct timespec *t, struct timespec *left)
{
    (void)left;
    fiber_sleep(ms_of(t));
    return 0;
}

int usleep(useconds_t us)
{
    fiber_sleep((us + 999) / 1000);
    return 0;
}

unsigned sleep(unsigned seconds)
{
    fiber_sleep((int64_t)seconds * 1000);
    return 0;
}

static int64_t deadline_in(int timeout_ms)
{
    return timeout_ms < 0 ? NEVER : world->now_ms + timeout_ms;
}

int poll(struct pollfd *fds, nfds_t n, int timeout_ms)
{
    const int64_t deadline_ms = deadline_in(timeout_ms);
    for (;;) {
        const int ready = (int)syscall(SYS_ppoll, fds, n, &(struct timespec){0}, NULL, 0);
        if (ready != 0 || world->now_ms >= deadline_ms)
            return ready;
        fiber_await(deadline_ms);
    }
}

void fiber_report_inbox(int fd)
{
    inbox_fd = fd;
}

static int poll_events(int epoll_fd, struct epoll_event *events, int max)
{
    int n = (int)syscall(SYS_epoll_pwait, epoll_fd, events, max - 1, 0, NULL, 0);
    if (n >= 0 && inbox_fd >= 0 && me->inbox.first)
        events[n++] = (struct epoll_event){.events = EPOLLIN, .data.fd = inbox_fd};
    return n;
}

int epoll_wait(int epoll_fd, struct epoll_event *events, int max, int timeout_ms)
{
    static int spins;
    const int64_t deadline_ms = deadline_in(timeout_ms);
    /* The other threads get their turn first, so that one poll sees what they have done. */
    block(NULL, world->now_ms + (++spins % SPINS_MAX == 0));
    for (;;) {
        const int n = poll_events(epoll_fd, events, max);
        if (n != 0 || world->now_ms >= deadline_ms)
            return n;
        spins = 0;
        if (!block(&anything, deadline_ms))
            return 0;
    }
}

int epoll_pwait(int epoll_fd, struct epoll_event *events, int max, int timeout_ms,
                const sigset_t *mask)
{
    (void)mask;
    return epoll_wait(epoll_fd, events, max, timeout_ms);
}
