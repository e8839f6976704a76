/* SPDX-License-Identifier: Apache-2.0 */
/* What sleepers wait for. While all of them rest, no timer runs. */
#include "node/task/sleep/sleeper.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/task/daemon_parts.h"
#include "node/task/reconcile.h"
#include "node/task/sleep/sleep_status.h"

#include <sys/resource.h>

enum {
    TICK_MS = 1000,
    TICK_SHORT_MS = 250, /* while memory is short */
    TICK_MIN_MS = 25,
    ADMISSION_MS = 50,
    STATUS_MS = 100,
    FILES_WANTED = 65536, /* each sleeper takes four descriptors */
};

struct sleeper *sleepers_next(const struct sleepers *all, const struct sleeper *s)
{
    const struct agent *a = s ? s->agent->next : reconcile_agents(all->daemon->task->reconcile);
    while (a && !a->sleeper)
        a = a->next;
    return a ? a->sleeper : NULL;
}

/* --- the clock -------------------------------------------------------------------------------- */

static void arm(struct sleepers *all, int64_t due_ms)
{
    if (due_ms == 0)
        return;
    const int64_t now = clock_boot_ms();
    uv_update_time(&all->daemon->loop);
    controller_wake_in(all->controller, due_ms > now ? due_ms - now + 1 : 1);
}

/* At multiples of the period, so that all tasks share one tick. */
static int64_t next_tick_ms(int64_t period_ms)
{
    return (clock_boot_ms() / period_ms + 1) * period_ms;
}

void sleeper_arm(const struct sleeper *s)
{
    struct sleepers *all = s->all;
    const int64_t now = clock_boot_ms(), quarter_ms = s->agent->spec.sleep.after_ms / 4;
    if (s->due_ms > now ||
        (s->due_ms && !s->agent->busy && s->state == SLEEPER_FROZEN && !s->wanted_ms))
        arm(all, s->due_ms);
    if (s->learn_ms > now)
        arm(all, s->learn_ms);
    if (s->wanted_ms && (!s->admitted || s->state == SLEEPER_FROZEN || s->state == SLEEPER_STOPPED))
        arm(all, next_tick_ms(ADMISSION_MS));
    else if (s->state == SLEEPER_AWAKE && quarter_ms < TICK_SHORT_MS)
        arm(all, next_tick_ms(quarter_ms > TICK_MIN_MS ? quarter_ms : TICK_MIN_MS));
    else if (s->postponed)
        arm(all, next_tick_ms(TICK_SHORT_MS));
    else if (!sleep_is_resting(s->agent))
        arm(all, next_tick_ms(all->is_short || quarter_ms < TICK_MS ? TICK_SHORT_MS : TICK_MS));
}

enum sleep_shown sleeper_shown(const struct sleeper *s)
{
    static const enum sleep_shown shown[] = {
        [SLEEPER_AWAKE] = SHOWN_AWAKE,       [SLEEPER_FROZEN] = SHOWN_FROZEN,
        [SLEEPER_STOPPING] = SHOWN_STOPPED,  [SLEEPER_STOPPED] = SHOWN_STOPPED,
        [SLEEPER_STARTING] = SHOWN_STARTING,
    };
    if (s->wanted_ms && !s->admitted)
        return SHOWN_QUEUED;
    if (s->wanted_ms && s->state == SLEEPER_FROZEN) /* it waits for a dependency */
        return SHOWN_STARTING;
    return s->swapped ? SHOWN_SWAPPED : shown[s->state];
}

static void publish(struct sleepers *all)
{
    struct sleep_status status = {0};
    const int64_t offset_ms = clock_wall_ms() - clock_boot_ms();
    for (const struct sleeper *s = NULL; (s = sleepers_next(all, s));)
        if (s->state != SLEEPER_AWAKE || s->cause != AWAKE_TRAFFIC)
            LIST_ADD(status.tasks) = (struct sleep_entry){.task_id = s->agent->task_id,
                                                          .state = sleeper_shown(s),
                                                          .cause = s->cause,
                                                          .since_ms = s->since_ms + offset_ms};
    all->status_ms = sleep_status_publish(all->daemon, &status) ? 0 : clock_boot_ms() + TICK_MS;
}

static void step(void *self)
{
    struct sleepers *all = self;
    const int64_t now = clock_boot_ms();
    sleepers_share_memory(all);
    for (struct sleeper *next, *s = sleepers_next(all, NULL); s; s = next) {
        const struct agent *a = s->agent;
        next = sleepers_next(all, s);
        if (!sleep_is_resting(a) || (s->due_ms && now >= s->due_ms))
            sleeper_on_tick(s);
        if (a->sleeper)
            sleeper_arm(a->sleeper);
    }
    if (all->status_ms && now >= all->status_ms)
        publish(all);
    arm(all, all->status_ms);
}

void sleepers_announce(struct sleepers *all)
{
    if (all->status_ms == 0)
        all->status_ms = clock_boot_ms() + STATUS_MS;
    arm(all, all->status_ms);
}

/* --- descriptors ------------------------------------------------------------------------------ */

static void on_readable(void *arg)
{
    sleeper_want(arg);
}

void sleeper_await(struct sleeper *s, int fd)
{
    sleeper_stop_awaiting(s);
    check(fd > 0);
    s->awaited_fd = fd;
    controller_watch_fd(s->all->controller, fd, on_readable, s);
}

void sleeper_stop_awaiting(struct sleeper *s)
{
    if (s->awaited_fd)
        controller_unwatch_fd(s->all->controller, s->awaited_fd);
    s->awaited_fd = 0;
}

/* --- beginning and end ------------------------------------------------------------------------ */

static void stop(void *self)
{
    for (struct sleeper *s = NULL; (s = sleepers_next(self, s));) {
        sleeper_stop_awaiting(s);
        sleeper_cancel_swap(s);
        /* From here on its shim wakes it, however long the daemon takes to exit. */
        sleeper_drop_watch(s);
    }
}

static const struct controller_ops ops = {
    .step = step,
    .stop = stop,
    .release = free,
};

struct sleepers *sleepers_of(struct daemon *d)
{
    struct rlimit files;
    if (d->task->sleepers)
        return d->task->sleepers;
    if (getrlimit(RLIMIT_NOFILE, &files) == 0 && files.rlim_cur < FILES_WANTED) {
        files.rlim_cur = files.rlim_max < FILES_WANTED ? files.rlim_max : FILES_WANTED;
        setrlimit(RLIMIT_NOFILE, &files);
    }
    struct sleepers *all = d->task->sleepers = mem_alloc(1, sizeof(*all));
    all->daemon = d;
    all->controller = controller_new(d, &ops, all);
    return all;
}
