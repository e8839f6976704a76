/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/gates/lease.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/cluster/peers/read.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/reconcile.h"

enum {
    TICK_MS = 1000,
    ASK_MS = 4000,
};

struct lease {
    struct daemon *daemon;
    struct controller *controller;
    bool asking;
    int64_t asked_ms;
    int64_t from_ms;
};

int64_t lease_from_ms(const struct lease *l)
{
    return l->from_ms;
}

static void on_confirmed(void *arg, const struct err *err)
{
    struct lease *l = arg;
    l->asking = false;
    if (err->code != 0 || controller_is_stopped(l->controller))
        return;
    /* The store has what the leader had when it confirmed; what runs by it must have it too, before
     * anything starts: a member that comes back may not know yet what was taken from it. */
    reconcile_read(l->daemon->task->reconcile);
    l->from_ms = l->asked_ms;
    reconcile_on_lease(l->daemon->task->reconcile);
}

static void step(void *self)
{
    struct lease *l = self;
    struct daemon *d = l->daemon;
    controller_tick(l->controller, TICK_MS);
    if (!reconcile_has_single(d->task->reconcile))
        return;
    reconcile_on_lease(d->task->reconcile); /* it may be running out */
    if (l->asking)
        return;
    l->asked_ms = clock_boot_ms();
    l->asking = read_barrier_wait(d->reach->read, ASK_MS, on_confirmed, l) == 0;
}

static const struct controller_ops ops = {
    .step = step,
    .release = free,
};

void lease_start(struct daemon *d)
{
    struct lease *l = d->task->lease = mem_alloc(1, sizeof(*l));
    l->daemon = d;
    l->controller = controller_new(d, &ops, l);
    controller_wake(l->controller);
}
