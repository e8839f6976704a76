/* SPDX-License-Identifier: Apache-2.0 */
#include "node/storage/usage/disk_stack.h"

#include "base/base.h"
#include "base/log.h"
#include "base/reason.h"
#include "node/common/daemon.h"
#include "node/task/daemon_parts.h"
#include "node/task/reconcile.h"
#include "node/task/sleep/sleep.h"

struct stopping {
    struct disk_stack *stack;
    int64_t *tasks;
    size_t tasks_n;
};

static bool take_id(int64_t *ids, size_t *n, int64_t id)
{
    for (size_t i = 0; i < *n; i++)
        if (ids[i] == id) {
            ids[i] = ids[--*n];
            return true;
        }
    return false;
}

static void on_writer(void *arg, int64_t task_id)
{
    struct stopping *stopping = arg;
    take_id(stopping->tasks, &stopping->tasks_n, task_id);
    LIST_ADD(stopping->tasks) = task_id;
}

/* Without figures: they would change the task's row all the time. */
static struct ruling over_quota(const struct disk_stack *s, enum verdict verdict)
{
    struct ruling ruling =
        ruling_of(verdict, REASON_DISK_QUOTA, "stopped because %s is over its disk quota",
                  s->room.limit->title);
    ruling.is_urgent = true;
    return ruling;
}

static struct disk_writer *find_writer(const struct disk_watch *w, const struct agent *a)
{
    for (size_t i = 0; i < w->writers_n; i++)
        if (w->writers[i].task_id == a->task_id && w->writers[i].started_ms == a->started_ms)
            return &w->writers[i];
    return NULL;
}

static void forget_ended_writers(struct disk_watch *w)
{
    for (size_t i = w->writers_n; i-- > 0;) {
        const struct agent *a = reconcile_find(w->daemon->task->reconcile, w->writers[i].task_id);
        if (!a || !agent_is_running(a) || a->started_ms != w->writers[i].started_ms)
            w->writers[i] = w->writers[--w->writers_n];
    }
}

/* It gets its stop signal first. Its grace period is its owner's choice, so it is killed if it goes
 * on writing. Returns true for the first step. */
static bool stop_task(struct disk_stack *s, struct agent *a)
{
    struct disk_watch *w = s->watch;
    if (sleep_is_resting(a) || !agent_is_running(a)) /* another task writes to its volume */
        return false;
    struct disk_writer *known = find_writer(w, a);
    const bool is_first = !known && a->phase == AGENT_RUN;
    struct disk_writer *writer = known ? known : &ARRAY_ADD(w->writers, w->writers_n);
    *writer = (struct disk_writer){a->task_id, a->started_ms,
                                   over_quota(s, a->phase == AGENT_RUN ? GATE_SUSPEND : GATE_KILL)};
    if (is_first) {
        sleep_give_up(a);
        log_warn("node", "%s %s", a->id, writer->ruling.text);
    }
    reconcile_wake(w->daemon->task->reconcile);
    return is_first;
}

void disk_gate_stop_writers(struct disk_stack *s, struct disk_scan *scan)
{
    struct reconcile *reconcile = s->watch->daemon->task->reconcile;
    struct stopping stopping = {.stack = s};
    bool stopped = false;
    forget_ended_writers(s->watch);
    disk_growth_update(&s->growth, scan, &s->room, on_writer, &stopping);
    for (size_t i = 0; i < stopping.tasks_n; i++) {
        struct agent *a = reconcile_find(reconcile, stopping.tasks[i]);
        stopped |= a && stop_task(s, a);
    }
    free(stopping.tasks);
    if (stopped)
        disk_stack_use(s)->stops++;
}

/* A new task may start, so that somebody can delete files in it. But each one can write a little
 * before it is stopped, so their number is limited, and a schedule does not use it up. */
static bool must_wait(struct disk_stack *s, const struct agent *a)
{
    int64_t stops = disk_stack_use(s)->stops;
    return s->room.level == DISK_OVER &&
           (a->reason == REASON_DISK_QUOTA || stops >= DISK_STOPS_MAX ||
            (stops > 0 && *str_or_empty(a->spec.job.schedule)));
}

static bool is_joining(const struct disk_stack *s)
{
    for (size_t i = 0; s->scan && i < s->scan->tasks_n; i++)
        if (s->scan->tasks[i].waits)
            return true;
    return false;
}

/* The stack of @a if it has a disk quota, or else NULL. */
static struct disk_stack *limited_stack(const struct agent *a)
{
    struct disk_watch *w = a->daemon->task->disks;
    disk_stacks_read(w);
    struct disk_stack *s = disk_stacks_find(w, a->task.stack);
    return s && s->project ? s : NULL;
}

static bool is_admitted(const struct disk_stack *s, const struct agent *a)
{
    for (size_t i = 0; i < s->admitted_n; i++)
        if (s->admitted[i] == a->task_id)
            return true;
    return false;
}

static struct ruling check_disk_quota(const struct agent *a, enum gate_stage stage)
{
    const struct disk_watch *w = a->daemon->task->disks;
    const struct disk_writer *writer = stage == STAGE_RUN ? find_writer(w, a) : NULL;
    if (writer)
        return writer->ruling;
    struct disk_stack *s = stage == STAGE_START ? limited_stack(a) : NULL;
    if (s && must_wait(s, a))
        return over_quota(s, GATE_WAIT);
    return s && w->project_quotas && (is_joining(s) || !is_admitted(s, a)) ? RULING_WAIT
                                                                           : RULING_GO;
}

static void on_disk_quota_wait(struct agent *a)
{
    struct disk_stack *s = limited_stack(a);
    if (must_wait(s, a)) {
        sleep_give_up(a);
        return;
    }
    disk_watch_wake(s->watch);
    if (is_joining(s)) /* its end wakes the agents */
        return;
    take_id(s->waiting, &s->waiting_n, a->task_id);
    LIST_ADD(s->waiting) = a->task_id;
}

static void on_disk_quota_start(struct agent *a)
{
    struct disk_stack *s = limited_stack(a);
    if (!s)
        return;
    take_id(s->admitted, &s->admitted_n, a->task_id);
    disk_watch_wake(s->watch);
}

const struct gate disk_quota_gate = {
    .ask = check_disk_quota, .on_wait = on_disk_quota_wait, .on_start = on_disk_quota_start};
