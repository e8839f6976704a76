/* SPDX-License-Identifier: Apache-2.0 */
#include "node/common/controller.h"

#include "base/base.h"
#include "node/common/daemon.h"
#include "node/common/stalls.h"

#include <sys/param.h>
#include <utlist.h>

enum {
    YIELDS_MAX = 4,
};

struct fd_watch {
    struct fd_watch *next;
    uv_poll_t poll;
    int fd;
    void (*on_readable)(void *arg);
    void *arg;
};

/* It leaves the daemon's list only when its timer has closed, so callbacks can end any controller
 * while the list is walked. */
struct controller {
    struct controller *prev, *next;
    struct daemon *daemon;
    const struct controller_ops *ops;
    void *self;
    uv_timer_t timer;
    struct fd_watch *watches;
    size_t holds;
    int64_t pause_ms;       /* the last of controller_back_off(); 0: none */
    uint64_t not_before_ms; /* its end, on the loop's clock */
    int yields;             /* turns for which the step that is due has waited */
    bool stepping;
    bool deferred; /* a step waits for the holds */
    bool stopped, ended;
};

struct controller_work {
    struct controller *controller;
    job_work_cb work;
    job_done_cb done;
    void *arg;
};

static bool has_flag(const struct controller *c, enum controller_flags flag)
{
    return (c->ops->flags & flag) != 0;
}

/* --- steps ------------------------------------------------------------------------------------ */

bool controller_is_stopped(const struct controller *c)
{
    return c->stopped || (c->daemon->stopping && !has_flag(c, CONTROLLER_STOPS_LAST));
}

static void on_timer(uv_timer_t *timer)
{
    struct controller *c = timer->data;
    if (controller_is_stopped(c) || (has_flag(c, CONTROLLER_LEADER_ONLY) && !c->daemon->leads))
        return;
    c->deferred = has_flag(c, CONTROLLER_SERIAL) && c->holds > 0;
    if (c->deferred || !c->ops->step)
        return;
    if (has_flag(c, CONTROLLER_YIELDS) && c->yields < YIELDS_MAX &&
        stalls_turn_is_long(c->daemon->stalls)) {
        c->yields++;
        controller_wake_in(c, 1);
        return;
    }
    c->yields = 0;
    c->stepping = true;
    c->ops->step(c->self);
    c->stepping = false;
}

void controller_wake_in(struct controller *c, int64_t ms)
{
    if (c->stopped)
        return;
    const uint64_t now_ms = uv_now(c->timer.loop);
    /* libuv would run a step that asks for the next at once again before it polls for I/O. */
    uint64_t in_ms = (uint64_t)MAX(ms, c->stepping ? 1 : 0);
    if (c->not_before_ms > now_ms)
        in_ms = MAX(in_ms, c->not_before_ms - now_ms);
    if (!uv_is_active((uv_handle_t *)&c->timer) || uv_timer_get_due_in(&c->timer) > in_ms)
        uv_timer_start(&c->timer, on_timer, in_ms, 0);
}

void controller_wake(struct controller *c)
{
    controller_wake_in(c, c->ops->gather_ms);
}

int64_t controller_next_tick_ms(const struct controller *c, int64_t period_ms)
{
    check(period_ms > 0);
    const int64_t in_ms = period_ms - (int64_t)uv_now(c->timer.loop) % period_ms;
    return in_ms < period_ms / 4 ? in_ms + period_ms : in_ms;
}

void controller_tick(struct controller *c, int64_t period_ms)
{
    controller_wake_in(c, controller_next_tick_ms(c, period_ms));
}

int64_t controller_due_in_ms(const struct controller *c)
{
    if (uv_is_active((const uv_handle_t *)&c->timer))
        return (int64_t)uv_timer_get_due_in(&c->timer);
    return c->deferred ? 0 : -1;
}

void controller_rest(struct controller *c)
{
    c->deferred = false;
    uv_timer_stop(&c->timer);
}

void controller_back_off(struct controller *c)
{
    const struct controller_ops *ops = c->ops;
    check(ops->retry_ms > 0);
    c->pause_ms = MAX(ops->retry_ms, MIN(2 * c->pause_ms, ops->retry_max_ms));
    c->not_before_ms = uv_now(c->timer.loop) + (uint64_t)c->pause_ms;
    controller_rest(c);
    controller_wake_in(c, 0);
}

void controller_reset_backoff(struct controller *c)
{
    c->pause_ms = 0;
    c->not_before_ms = 0;
}

/* --- descriptors ------------------------------------------------------------------------------ */

static void on_poll(uv_poll_t *poll, int status, int events)
{
    const struct fd_watch *watch = poll->data;
    (void)events;
    /* libuv stops after an error, but a netlink socket that has overflowed is still good. */
    if (status < 0)
        uv_poll_start(poll, UV_READABLE, on_poll);
    watch->on_readable(watch->arg);
}

void controller_watch_fd(struct controller *c, int fd, void (*on_readable)(void *arg), void *arg)
{
    if (c->stopped)
        return;
    struct fd_watch *watch = mem_alloc(1, sizeof(*watch));
    *watch = (struct fd_watch){.fd = fd, .on_readable = on_readable, .arg = arg};
    LL_PREPEND(c->watches, watch);
    check(uv_poll_init(&c->daemon->loop, &watch->poll, fd) == 0);
    watch->poll.data = watch;
    uv_poll_start(&watch->poll, UV_READABLE, on_poll);
}

void controller_unwatch_fd(struct controller *c, int fd)
{
    for (struct fd_watch **link = &c->watches; *link; link = &(*link)->next) {
        struct fd_watch *watch = *link;
        if (watch->fd == fd) {
            *link = watch->next;
            uv_close((uv_handle_t *)&watch->poll, free_closed);
            return;
        }
    }
}

/* --- life ------------------------------------------------------------------------------------- */

struct controller *controller_new(struct daemon *d, const struct controller_ops *ops, void *self)
{
    struct controller *c = mem_alloc(1, sizeof(*c));
    *c = (struct controller){.daemon = d, .ops = ops, .self = self, .stopped = d->closed};
    uv_timer_init(&d->loop, &c->timer);
    c->timer.data = c;
    DL_APPEND(d->controllers, c);
    return c;
}

struct daemon *controller_daemon(const struct controller *c)
{
    return c->daemon;
}

static void halt(struct controller *c)
{
    c->stopped = true;
    controller_rest(c);
    while (c->watches)
        controller_unwatch_fd(c, c->watches->fd);
}

static void stop(struct controller *c)
{
    if (c->stopped)
        return;
    halt(c);
    if (c->ops->stop)
        c->ops->stop(c->self);
}

static void release(struct controller *c)
{
    DL_DELETE(c->daemon->controllers, c);
    if (c->ops->release)
        c->ops->release(c->self);
    free(c);
}

static void on_closed(uv_handle_t *handle)
{
    release(handle->data);
}

static bool is_closing(const struct controller *c)
{
    return uv_is_closing((const uv_handle_t *)&c->timer);
}

static void close_if_unused(struct controller *c)
{
    if (c->ended && c->holds == 0 && !is_closing(c))
        uv_close((uv_handle_t *)&c->timer, on_closed);
}

void controller_end(struct controller *c)
{
    halt(c);
    c->ended = true;
    close_if_unused(c);
}

/* --- holds ------------------------------------------------------------------------------------ */

void controller_hold(struct controller *c)
{
    check(!is_closing(c));
    c->holds++;
}

void controller_drop(struct controller *c)
{
    check(c->holds > 0);
    if (--c->holds == 0 && c->deferred) {
        c->deferred = false;
        controller_wake_in(c, 0);
    }
    close_if_unused(c);
}

bool controller_is_busy(const struct controller *c)
{
    return c->holds > 0;
}

static void on_work(void *arg)
{
    const struct controller_work *w = arg;
    w->work(w->arg);
}

static void on_worked(void *arg)
{
    cleanup_free struct controller_work *w = arg;
    if (w->done)
        w->done(w->arg);
    controller_drop(w->controller);
}

void controller_job(struct controller *c, enum job_pool pool, job_work_cb work, job_done_cb done,
                    void *arg)
{
    const struct controller_work w = {.controller = c, .work = work, .done = done, .arg = arg};
    controller_hold(c);
    daemon_job(c->daemon, pool, on_work, on_worked, mem_copy(&w, sizeof(w)));
}

/* --- all of them ------------------------------------------------------------------------------ */

static struct controller *newest(const struct daemon *d)
{
    return d->controllers ? d->controllers->prev : NULL;
}

static struct controller *older_than(const struct controller *c)
{
    return c == c->daemon->controllers ? NULL : c->prev;
}

void controllers_on_change(struct daemon *d, uint64_t tables)
{
    for (struct controller *c = d->controllers; c; c = c->next) {
        if (!(tables & c->ops->tables) || controller_is_stopped(c))
            continue;
        if (c->ops->on_change)
            c->ops->on_change(c->self, tables);
        else if (d->leads || !has_flag(c, CONTROLLER_LEADER_ONLY))
            controller_wake(c);
    }
}

void controllers_on_leader(struct daemon *d, bool leads)
{
    d->leads = leads;
    for (struct controller *c = d->controllers; c; c = c->next) {
        if (controller_is_stopped(c))
            continue;
        if (c->ops->on_leader)
            c->ops->on_leader(c->self);
        if (leads && has_flag(c, CONTROLLER_LEADER_ONLY))
            controller_wake(c);
    }
}

void controllers_stop(struct daemon *d)
{
    for (struct controller *c = newest(d); c; c = older_than(c))
        if (!has_flag(c, CONTROLLER_STOPS_LAST))
            stop(c);
}

void controllers_close(struct daemon *d)
{
    for (struct controller *c = d->controllers; c; c = c->next)
        stop(c);
    d->closed = true;
}

void controllers_free(struct daemon *d)
{
    check(d->closed);
    for (struct controller *c = d->controllers; c; c = c->next)
        if (!is_closing(c))
            uv_close((uv_handle_t *)&c->timer, NULL);
    uv_run(&d->loop, UV_RUN_NOWAIT);
    for (struct controller *c = newest(d), *older; c; c = older) {
        older = older_than(c);
        release(c);
    }
}
