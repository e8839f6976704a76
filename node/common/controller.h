/* SPDX-License-Identifier: Apache-2.0 */
/*
 * controller - the reconcile loop on which the daemon's background work is built.
 *
 * A controller calls its step when it is woken: by a change of the state, by a timer, or by another
 * module. A step looks at how things are, not at why it was woken, so an extra step does no harm.
 * It hands blocking work to jobs, and asks for its next step if it needs one:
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
 * The daemon stops all controllers, and releases them only after its loop has ended. So a module
 * needs no function to stop or free its controller, and pointers between modules stay valid. A
 * controller that serves a single operation is ended by its owner, and released after its last
 * callback. A "hold" is a reference that delays the release, for example while a job runs.
 *
 *     running ──controllers_stop(), controllers_close()──► stopped ──controllers_free()──► released
 *        └──────────controller_end()──────────► ended ──its last hold is dropped──► released
 *
 * Loop thread.
 */
#ifndef WHERRY_NODE_COMMON_CONTROLLER_H
#define WHERRY_NODE_COMMON_CONTROLLER_H

#include "node/common/job_pools.h"

#include <stdint.h>

struct controller;
struct daemon;

#define ANY_TABLE UINT64_MAX /* as controller_ops.tables: wake on every change of the state */

enum controller_flags {
    /* Steps do not run while the controller has a hold. A step that is due waits for the last hold
     * to be dropped. */
    CONTROLLER_SERIAL = 1 << 0,
    /* The controller steps only on the leader, and is woken when this node becomes the leader. */
    CONTROLLER_LEADER_ONLY = 1 << 1,
    /* The controller keeps running while the daemon stops, until controllers_close(). */
    CONTROLLER_STOPS_LAST = 1 << 2,
    /* Its step reads whole tables. So it waits a few turns of the loop for one that is not long
     * already, or all such steps would add up to one stall after a change. */
    CONTROLLER_YIELDS = 1 << 3,
};

/* The settings and callbacks of a controller. Each callback is optional, and gets the @self that
 * was passed to controller_new(). After stop(), only release() is called. */
struct controller_ops {
    unsigned flags;  /* a set of enum controller_flags */
    uint64_t tables; /* the tables of the state whose changes wake it, as a set of TABLE_BIT() */
    /* The delay from a wake to the step, so that a burst of changes causes only one step. */
    int64_t gather_ms;
    int64_t retry_ms;     /* the first pause of controller_back_off() */
    int64_t retry_max_ms; /* the longest pause; 0: the pause does not grow */
    void (*step)(void *self);
    /* If set, this is called at once when one of the watched tables changes, and the controller is
     * not woken. @tables has all tables that changed. */
    void (*on_change)(void *self, uint64_t tables);
    /* Called at once when the leader changes, or this node becomes ready to lead. */
    void (*on_leader)(void *self);
    /* Called when the daemon stops, to cancel work in progress. The callbacks of jobs and proposals
     * are still called afterwards. */
    void (*stop)(void *self);
    /* Free @self. This may use only controllers that were created earlier, because later ones are
     * already released. */
    void (*release)(void *self);
};

/* Create a controller, which does nothing until it is woken. @ops is borrowed for the controller's
 * whole life. A controller that is created when the daemon would already have stopped it never
 * steps. */
struct controller *controller_new(struct daemon *d, const struct controller_ops *ops, void *self);

/* Stop @c without calling its stop(). @c is released after its last hold is dropped, but never
 * inside this call. Until then, calling this function again is harmless. */
void controller_end(struct controller *c);

/* Return the daemon that @c belongs to. */
struct daemon *controller_daemon(const struct controller *c);

/* True once @c takes no more steps. Then its callbacks must start nothing new. */
bool controller_is_stopped(const struct controller *c);

/* --- steps: each call can only bring the next one forward --------------------------------------
 */

/* Request a step within gather_ms. */
void controller_wake(struct controller *c);

/* Request a step within @ms. The step never runs inside this call. */
void controller_wake_in(struct controller *c, int64_t ms);

/* Request a step at the next multiple of @period_ms that is at least a quarter of a period away.
 * The periodic work of all controllers then coincides, and wakes an idle daemon only once. Choose
 * periods that divide one another: 250, 1000, 10000. */
void controller_tick(struct controller *c, int64_t period_ms);

/* Return how long controller_tick() would wait. */
int64_t controller_next_tick_ms(const struct controller *c, int64_t period_ms);

/* Return the milliseconds until the next step, or -1 if no step has been requested. */
int64_t controller_due_in_ms(const struct controller *c);

/* --- steps: putting them off -------------------------------------------------------------------
 */

/* Cancel the step that has been requested. */
void controller_rest(struct controller *c);

/* Request a step after a pause, and allow no step before then, even if @c is woken. Call this after
 * a failure. The pause doubles with each call, from retry_ms up to retry_max_ms. */
void controller_back_off(struct controller *c);

/* Reset the pause of controller_back_off() to retry_ms. Call this after a success. */
void controller_reset_backoff(struct controller *c);

/* --- jobs, holds and fds -----------------------------------------------------------------------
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

/* Tell all controllers that the leader has changed. @leads is true if this node is ready to lead.
 */
void controllers_on_leader(struct daemon *d, bool leads);

/* Stop the controllers that do not have CONTROLLER_STOPS_LAST. The newest is stopped first, so that
 * each stops before the controllers that it uses. */
void controllers_stop(struct daemon *d);

/* Stop the remaining controllers. The oldest is stopped first, so that a pending request fails in
 * the controller where it waits, and the newer controllers that made it still get the error. */
void controllers_close(struct daemon *d);

/* Release all controllers, the newest first. Call it after controllers_close() and from outside the
 * event loop, because it runs the loop to close the controllers' handles. */
void controllers_free(struct daemon *d);

#endif
