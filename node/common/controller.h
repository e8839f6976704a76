/* SPDX-License-Identifier: Apache-2.0 */
/*
 * controller - the reconcile loop on which the daemon's background work is built.
 *
 * A controller calls its step when it is woken: by a change of the state, by a timer, or by another
 * part. A step looks at how things are, not at why it was woken, so an extra step does no harm. It
 * hands blocking work to jobs, and asks for its next step if it needs one:
 *
 *     static void step(void *self)
 *     {
 *         struct sweeper *s = self;
 *         controller_job(s->controller, POOL_GENERAL, work_sweep, done_sweep, s);
 *         controller_tick(s->controller, PERIOD_MS);
 *     }
 *
 *     static const struct controller_ops ops = {.step = step, .release = free};
 *     s->controller = controller_new(d, &ops, s);
 *
 * The daemon stops all controllers, and releases them only after its loop has ended. So a part
 * needs no function to stop or free it, and pointers between parts stay valid. A controller for one
 * operation is ended by its owner, and released after its last callback.
 *
 *     running ──controllers_stop(), controllers_close()──► stopped ──controllers_free()──► released
 *        └──────────controller_end()──────────► ended ──its last hold is dropped──► released
 *
 * Loop thread.
 */
#ifndef WHERRY_NODE_COMMON_CONTROLLER_H
#define WHERRY_NODE_COMMON_CONTROLLER_H

#include "node/common/job_pools.h"

#include <stdbool.h>
#include <stdint.h>

struct controller;
struct daemon;

#define ANY_TABLE UINT64_MAX

enum controller_flags {
    /* A step that is due while the controller is held waits until it no longer is. */
    CONTROLLER_SERIAL = 1 << 0,
    /* It steps only on the leader, and is woken when this node becomes that. */
    CONTROLLER_LEADER_ONLY = 1 << 1,
    /* It goes on while the daemon stops, until controllers_close(). */
    CONTROLLER_STOPS_LAST = 1 << 2,
};

/* Each function gets the @self of controller_new(), and each is optional. None but release() is
 * called after stop(). */
struct controller_ops {
    unsigned flags;
    uint64_t tables;      /* a change of one of these wakes it: a set of TABLE_BIT() */
    int64_t gather_ms;    /* from a wake to its step, so that a burst of changes takes one step */
    int64_t retry_ms;     /* the first pause of controller_back_off() */
    int64_t retry_max_ms; /* the longest; 0: the pause does not grow */
    void (*step)(void *self);
    /* Called at once, in place of the wake, when one of @tables changes. It gets all that did. */
    void (*on_change)(void *self, uint64_t tables);
    /* Called at once when the leader changes, or this node becomes ready to lead. */
    void (*on_leader)(void *self);
    /* The daemon stops: cancel what is under way. Callbacks of jobs and proposals still come. */
    void (*stop)(void *self);
    /* Frees @self, and may use only controllers that are older. */
    void (*release)(void *self);
};

/* Create a controller, which does nothing until it is woken. @ops is borrowed for good. One that is
 * created after its time to stop never steps. */
struct controller *controller_new(struct daemon *d, const struct controller_ops *ops, void *self);

/* Stop @c without calling its stop(), and release it after its last hold, but never inside this
 * call. It may be called again until then. */
void controller_end(struct controller *c);

/* The daemon of @c. */
struct daemon *controller_daemon(const struct controller *c);

/* True once @c takes no more steps. Then its callbacks must start nothing new. */
bool controller_is_stopped(const struct controller *c);

/* --- steps: each call can only bring the next one forward --------------------------------------
 */

/* Step within gather_ms. */
void controller_wake(struct controller *c);

/* Step within @ms, but never inside this call. */
void controller_wake_in(struct controller *c, int64_t ms);

/* Step at the next multiple of @period_ms that is at least a quarter of it away, so that periodic
 * work wakes an idle daemon only once. Choose periods that divide one another: 250, 1000, 10000. */
void controller_tick(struct controller *c, int64_t period_ms);

/* Return how long controller_tick() would wait. */
int64_t controller_next_tick_ms(const struct controller *c, int64_t period_ms);

/* The time until the next step, or -1 if none has been asked for. */
int64_t controller_due_in_ms(const struct controller *c);

/* --- steps: putting them off -------------------------------------------------------------------
 */

/* Forget the step that has been asked for. */
void controller_rest(struct controller *c);

/* Something has failed: step after a pause, and not before even if woken. The pause doubles with
 * each call, from retry_ms to retry_max_ms. */
void controller_back_off(struct controller *c);

/* It has worked: the next pause is retry_ms again. */
void controller_reset_backoff(struct controller *c);

/* --- what it waits for -------------------------------------------------------------------------
 */

/* Run a job in @pool, and hold @c until @done has returned. @done may be NULL. */
void controller_job(struct controller *c, enum job_pool pool, job_work_cb work, job_done_cb done,
                    void *arg);

/* Keep @c from being released until controller_drop(), for a callback that is still to come. */
void controller_hold(struct controller *c);

/* Undo one controller_hold(). @c stays valid until the caller returns to the loop. */
void controller_drop(struct controller *c);

/* True while a job, a proposal or another hold of @c is under way. */
bool controller_is_busy(const struct controller *c);

/* Call @on_readable whenever @fd is readable or has failed, until @c stops. The descriptor is
 * borrowed, and is made non-blocking. */
void controller_watch_fd(struct controller *c, int fd, void (*on_readable)(void *arg), void *arg);

/* Stop watching @fd, which may then be closed. It is fine if it is not watched. */
void controller_unwatch_fd(struct controller *c, int fd);

/* --- for the daemon ----------------------------------------------------------------------------
 */

/* Tell all controllers that @tables have changed, the oldest first. */
void controllers_on_change(struct daemon *d, uint64_t tables);

/* Tell them that the leader has changed. @leads is true if this node is ready to lead. */
void controllers_on_leader(struct daemon *d, bool leads);

/* Stop those without CONTROLLER_STOPS_LAST, the newest first: users before what they use. */
void controllers_stop(struct daemon *d);

/* Stop the rest, the oldest first: a request fails where it waits, and its users hear of that. */
void controllers_close(struct daemon *d);

/* Release all controllers, the newest first. Call it after controllers_close() and outside the
 * loop, which it runs to close their handles. */
void controllers_free(struct daemon *d);

#endif
