/* SPDX-License-Identifier: Apache-2.0 */
#include "node/watchdog.h"

#include "base/base.h"
#include "base/os/sd_notify.h"
#include "base/text/plural.h"
#include "base/time/clock.h"
#include "cluster/raft/consensus.h"
#include "node/cluster/join/repair.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"

enum {
    LOOK_MS = 5000,
    BEATS = 4, /* in the time that the watchdog waits */
};

struct watchdog {
    struct daemon *daemon;
    struct controller *controller;
    int64_t period_ms;
    bool ready;          /* it was told */
    int64_t told_ms;     /* when it last heard of us */
    int64_t watchdog_ms; /* 0: it does not wait */
    char status[400];    /* as it knows it */
};

static size_t count_running(const struct daemon *d)
{
    struct task *tasks;
    size_t n, running = 0;
    store_list(d->store, TABLE_TASK, BY_NODE_ID, d->id, &tasks, &n);
    for (size_t i = 0; i < n; i++)
        running += tasks[i].state == TASK_RUNNING;
    record_free_list(&task_type, tasks, n);
    return running;
}

static void describe(const struct daemon *d, char *out, size_t size)
{
    char leader[80] = "";
    if (repair_text(d)) {
        str_fill(out, size, repair_text(d));
        return;
    }
    if (!d->waiters || !d->consensus) {
        str_fill(out, size,
                 "Not in a cluster yet: run 'wherry cluster init' or 'wherry node join'");
        return;
    }
    int64_t id = consensus_leader(d->consensus);
    if (id)
        daemon_node_name(d, id, leader, sizeof(leader));
    int64_t nodes = store_count(d->store, TABLE_NODE), tasks = (int64_t)count_running(d);
    snprintf(out, size,
             "%s at %s, in a cluster of %" PRId64 " node%s; %s%s; %" PRId64 " task%s running here",
             d->name, d->address, nodes, plural(nodes), id ? "leader: " : "no leader", leader,
             tasks, plural(tasks));
}

static void step(void *self)
{
    struct watchdog *p = self;
    char status[sizeof(p->status)];
    int64_t now = clock_boot_ms();
    controller_wake_in(p->controller, p->period_ms);
    describe(p->daemon, status, sizeof(status));
    bool due = p->watchdog_ms && now - p->told_ms >= p->watchdog_ms / BEATS;
    if (p->ready && !due && strcmp(status, p->status) == 0)
        return;
    cleanup_free char *lines =
        str_printf("%sWATCHDOG=1\nSTATUS=%s\n", p->ready ? "" : "READY=1\n", status);
    if (!sd_notify_send(lines))
        return; /* the next turn tries again */
    p->ready = true;
    p->told_ms = now;
    str_fill(p->status, sizeof(p->status), status);
}

static const struct controller_ops ops = {
    .flags = CONTROLLER_STOPS_LAST,
    .step = step,
    .release = free,
};

void watchdog_start(struct daemon *d)
{
    if (!sd_notify_listens())
        return;
    struct watchdog *p = mem_alloc(1, sizeof(*p));
    p->daemon = d;
    p->watchdog_ms = sd_notify_watchdog_ms();
    int64_t every = p->watchdog_ms / BEATS / 2;
    if (every == 0 || every > LOOK_MS)
        every = LOOK_MS;
    p->controller = controller_new(d, &ops, p);
    p->period_ms = every;
    controller_wake(p->controller);
}
