/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/shutdown.h"

#include "base/base.h"
#include "base/log.h"
#include "base/os/sd_notify.h"
#include "base/reason.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/network/open_requests.h"
#include "node/task/reconcile.h"
#include "node/task/standalone/standalone_item.h"
#include "node/task/storage/watch_layers.h"
#include "runtime/container/lifecycle/host_shutdown.h"

#include <sys/param.h>

enum {
    SHUTDOWN_POLL_MS = 100,
    SHUTDOWN_SLACK_MS = 20000, /* for a kill, and for a daemon that has only just started */
    LAST_REPORTS_MS = 300,
    EXIT_ALLOWED_S = 90, /* for the rest of the daemon's stop, and for replicated volumes */
};

struct shutdown {
    struct daemon *daemon;
    struct controller *controller;
    bool answer; /* the job's */
    bool is_under_way;
    size_t running;      /* at the last step */
    int64_t longest_ms;  /* likewise */
    int64_t deadline_ms; /* boot time at which the daemon exits, unless a container stops first */
};

/* The containers that may be running, and the longest time that the stop of one may take. */
struct stragglers {
    size_t n;
    int64_t longest_ms;
};

static void count_straggler(struct stragglers *left, const struct agent_view *a)
{
    if (!a || !agent_view_may_run(a))
        return;
    const int64_t hooks_and_signal_ms = 2 * agent_view_grace_ms(a);
    left->n++;
    left->longest_ms =
        MAX(left->longest_ms, MAX(a->spec.drain_ms, OPEN_REQUEST_MS) + hooks_and_signal_ms);
}

/* A list that has not been read yet counts as one container. */
static struct stragglers wake_agents(const struct task_parts *parts)
{
    struct stragglers left = {.n = !parts->standalone->loaded};
    controller_wake(parts->standalone->controller);
    for (const struct standalone_item *it = parts->standalone->items; it; it = it->next)
        count_straggler(&left, it->view);
    if (!parts->reconcile)
        return left;
    reconcile_wake(parts->reconcile);
    left.n += !reconcile_has_read(parts->reconcile);
    for (const struct agent_view *a = reconcile_agents(parts->reconcile); a; a = a->next)
        count_straggler(&left, a);
    return left;
}

static void step_shutdown(void *self)
{
    struct shutdown *s = self;
    const int64_t now = clock_boot_ms();
    if (s->is_under_way) {
        const struct stragglers left = wake_agents(s->daemon->task);
        cleanup_free char *lines = str_printf("EXTEND_TIMEOUT_USEC=%d000000\n", EXIT_ALLOWED_S);
        sd_notify_send(lines);
        if (left.n != s->running || left.longest_ms != s->longest_ms)
            s->deadline_ms = now + (left.n ? left.longest_ms + SHUTDOWN_SLACK_MS : LAST_REPORTS_MS);
        s->running = left.n;
        s->longest_ms = left.longest_ms;
    }
    if (now < s->deadline_ms) {
        controller_wake_in(s->controller, SHUTDOWN_POLL_MS);
        return;
    }
    if (s->running > 0)
        log_warn("node", "containers that did not stop in time: %zu", s->running);
    daemon_stop(s->daemon, 0, NULL);
}

static void ask_machine(void *arg)
{
    ((struct shutdown *)arg)->answer = host_shutdown_is_under_way();
}

static void on_machine_answered(void *arg)
{
    struct shutdown *s = arg;
    s->is_under_way = s->answer;
    s->deadline_ms = 0;
    if (s->is_under_way)
        log_info("node", "the machine is shutting down: stopping its containers");
    controller_wake(s->controller);
}

static void on_layers_reported(struct daemon *d)
{
    struct shutdown *s = d->shutdown;
    if (d->stopping)
        return;
    s->deadline_ms = clock_boot_ms() + MACHINE_QUERY_MS;
    /* Unlike the general pool, this one is never full of jobs that hang on a mount. */
    controller_job(s->controller, POOL_POLLS, ask_machine, on_machine_answered, s);
    controller_wake(s->controller);
}

bool shutdown_begin(struct daemon *d)
{
    static const struct controller_ops ops = {.step = step_shutdown, .release = free};
    if (d->shutdown || !d->task->standalone)
        return false;
    struct shutdown *s = d->shutdown = mem_alloc(1, sizeof(*s));
    *s = (struct shutdown){.daemon = d, .deadline_ms = INT64_MAX};
    s->controller = controller_new(d, &ops, s);
    /* The leader has to know which tasks should wait for this node. */
    watch_layers_refresh(d, on_layers_reported);
    return true;
}

bool shutdown_is_under_way(const struct daemon *d)
{
    return d->shutdown && d->shutdown->is_under_way;
}

/* --- the gate --------------------------------------------------------------------------------- */

struct shutdown_gate {
    const struct agent_view *noted; /* the task, once the writing of its note has begun */
};

/* The note comes before pre_stop, which may make the program exit. */
static bool owes_note(const struct agent_view *a, const struct shutdown_gate *gate)
{
    return a->stop.reason == REASON_NODE_SHUTTING_DOWN && !gate->noted;
}

static void write_note(void *arg)
{
    const struct shutdown_gate *gate = arg;
    const struct agent_view *a = gate->noted;
    struct err err;
    if (host_shutdown_note(a->daemon->runtime, a->id, &err) < 0)
        log_warn("node", "stop %s: %s", a->id, err.msg);
}

static struct ruling on_note_written(const struct agent_view *a, void *state, void *arg)
{
    (void)a, (void)state, (void)arg;
    return RULING_GO;
}

static struct ruling note_shutdown(const struct agent_view *a, void *state)
{
    struct shutdown_gate *gate = state;
    if (!owes_note(a, gate))
        return RULING_GO;
    gate->noted = a;
    return (struct ruling){.job = {POOL_GENERAL, write_note, on_note_written, gate}};
}

static struct ruling check_shutdown(const struct agent_view *a, const void *state,
                                    enum gate_stage stage)
{
    const struct shutdown_gate *gate = state;
    if (stage == STAGE_STOP)
        return owes_note(a, gate) ? RULING_WAIT : RULING_GO;
    if (!shutdown_is_under_way(a->daemon) || stage == STAGE_WANTED || stage == STAGE_REMOVE)
        return RULING_GO;
    struct ruling ruling = ruling_of(stage == STAGE_RUN ? GATE_SUSPEND : GATE_WAIT,
                                     REASON_NODE_SHUTTING_DOWN, "its node is shutting down");
    ruling.is_urgent = true;
    return ruling;
}

const struct gate shutdown_gate = {
    .state_bytes = sizeof(struct shutdown_gate),
    .ask = check_shutdown,
    .on[ON_STEP] = note_shutdown,
};
