/* SPDX-License-Identifier: Apache-2.0 */
#include "node/storage/usage/disk_stack.h"

#include "base/base.h"
#include "node/common/daemon.h"
#include "node/common/waiters.h"
#include "node/task/daemon_parts.h"
#include "node/task/reconcile.h"

enum {
    NOTICE_MS = 2000,     /* a change that cannot exceed a quota yet is noticed within this */
    OVER_AGAIN_MS = 5000, /* space can be freed without any task, as by deleting a volume */
    AGAIN_MS = 600000,
    SCANS_MAX = 2,
    SLOW_SCAN_MS = 1000, /* from then on it does not hold up the others */
};

static void work_scan(void *arg)
{
    disk_scan_run(((struct disk_stack *)arg)->scan);
}

static void take_scan(struct disk_stack *s, struct disk_scan *scan)
{
    struct disk_watch *w = s->watch;
    s->scanned_ms = clock_boot_ms();
    s->cost_ms = s->scanned_ms - s->looked_ms;
    s->known = true;
    s->used = scan->used;
    w->project_quotas = scan->project_quotas;
    w->must_lift |= scan->project && !s->project;
    if (!s->project)
        return;
    struct disk_use *use = disk_stack_use(s);
    use->bytes = s->used.bytes;
    use->files = s->used.files;
    use->watched = scan->watched;
    s->allowance = scan->allowance;
    disk_stack_judge(s);
    disk_gate_stop_writers(s, scan);
    /* The other stacks of a token's quota have less room now, or more. */
    for (size_t i = 0; i < w->balance.limits_n; i++) {
        const struct disk_limit *limit = &w->balance.limits[i];
        for (size_t k = 0;
             limit->stacks_n > 1 && disk_limit_covers(limit, s->name) && k < limit->stacks_n; k++)
            disk_stack_judge(disk_stacks_find(w, limit->stacks[k]));
    }
}

static void admit_tasks(struct disk_stack *s, const struct disk_scan *scan)
{
    size_t before = s->admitted_n;
    for (size_t i = 0; i < scan->tasks_n; i++)
        if (scan->tasks[i].waits)
            LIST_ADD(s->admitted) = scan->tasks[i].id;
    if (s->admitted_n > before)
        reconcile_wake(s->watch->daemon->task->reconcile);
}

static void done_scan(void *arg)
{
    struct disk_stack *s = arg;
    struct disk_watch *w = s->watch;
    struct disk_scan *scan = steal(&s->scan);
    if (!controller_is_stopped(w->controller)) {
        s->cpu_ns = scan->cpu_ns;
        if (!scan->skipped)
            take_scan(s, scan);
        admit_tasks(s, scan);
        disk_watch_wake(w);
        if (s->answering)
            waiters_wake(w->daemon->waiters);
    }
    disk_scan_free(scan);
}

static bool is_running(const struct agent *a)
{
    return agent_may_run(a) && a->phase != AGENT_CREATE;
}

static void list_tasks(struct disk_stack *s, struct disk_scan *scan)
{
    for (const struct agent *a = reconcile_agents(s->watch->daemon->task->reconcile); a;
         a = a->next) {
        if (!str_equal(a->task.stack, s->name))
            continue;
        struct scanned_task task = {.id = a->task_id, .runs = is_running(a)};
        for (size_t i = 0; i < s->waiting_n; i++)
            task.waits |= s->waiting[i] == a->task_id;
        LIST_ADD(scan->tasks) = task;
    }
    s->waiting_n = 0;
}

static void start_scan(struct disk_stack *s, int64_t now)
{
    struct daemon *d = s->watch->daemon;
    int64_t again_ms = s->room.level == DISK_BELOW ? AGAIN_MS : OVER_AGAIN_MS;
    bool forced = s->due || s->asked || s->waiting_n > 0 ||
                  now - s->scanned_ms >= again_ms + IDLE_FACTOR * s->cost_ms;
    struct disk_scan *scan = mem_alloc(1, sizeof(*scan));
    scan->runtime = d->runtime;
    scan->data_dir = d->data_dir;
    scan->stack = str_copy(s->name);
    scan->project = s->project;
    scan->allowance = disk_stack_allowance(s);
    scan->margin = s->room.margin;
    scan->cpu_ns = forced ? -1 : s->cpu_ns;
    for (size_t i = 0; i < s->volumes_n; i++)
        LIST_ADD(scan->volumes) = str_copy(s->volumes[i]);
    list_tasks(s, scan);
    s->scan = scan;
    s->answering = s->asked;
    s->due = s->asked = false;
    s->churn = (struct disk_amount){0};
    s->looked_ms = now;
    controller_job(s->watch->controller, POOL_CALLS, work_scan, done_scan, s);
}

/* Enough has happened on the disk to take the stack over its quota, or further. */
static bool is_urgent(const struct disk_stack *s)
{
    const struct disk_room *room = &s->room;
    if (room->level != DISK_BELOW)
        return s->churn.bytes > room->margin.bytes / 4 || s->churn.files > room->margin.files / 4;
    return s->churn.bytes > room->left.bytes || s->churn.files > room->left.files;
}

static bool wants_scan(const struct disk_stack *s, int64_t now)
{
    int64_t idle_ms = now - s->scanned_ms, unlooked_ms = now - s->looked_ms;
    if (s->asked || !s->project)
        return s->asked;
    if (s->due || (s->has_tasks && is_urgent(s)))
        return idle_ms >= s->cost_ms;
    if (idle_ms < IDLE_FACTOR * s->cost_ms || !s->has_tasks)
        return false;
    if (s->churn.bytes > s->room.margin.bytes / 2 || s->churn.files > s->room.margin.files / 2)
        return unlooked_ms >= NOTICE_MS;
    return s->churn.bytes + s->churn.files > 0 &&
           idle_ms >=
               (s->room.level == DISK_BELOW ? AGAIN_MS : OVER_AGAIN_MS) + IDLE_FACTOR * s->cost_ms;
}

/* The stack that has waited longest goes first. */
bool disk_schedule_scans(struct disk_watch *w, int64_t now)
{
    for (;;) {
        struct disk_stack *next = NULL;
        size_t running = 0;
        bool waits = false;
        for (size_t i = 0; i < w->stacks_n; i++) {
            struct disk_stack *s = w->stacks[i];
            if (!s->scan && s->waiting_n > 0)
                start_scan(s, now);
            running += s->scan && now - s->looked_ms < SLOW_SCAN_MS;
            waits |= s->due && s->project;
            if (!s->scan && wants_scan(s, now) && (!next || s->looked_ms < next->looked_ms))
                next = s;
        }
        if (!next || running >= SCANS_MAX)
            return waits || next;
        start_scan(next, now);
    }
}
