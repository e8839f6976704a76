/* SPDX-License-Identifier: Apache-2.0 */
#include "node/storage/usage/disk_watch.h"

#include "base/base.h"
#include "base/log.h"
#include "base/reason.h"
#include "node/cluster/member/controller_propose.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/common/waiters.h"
#include "node/storage/usage/disk_growth.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/gates/gate.h"
#include "node/task/reconcile.h"
#include "node/task/sleep/sleep.h"
#include "runtime/common/quota.h"
#include "store/owner.h"

#include <sys/statvfs.h>
#include <uv.h>

struct agent_view;

enum {
    IDLE_FACTOR = 20,  /* the pause after a scan that is not urgent, in its durations */
    SETTLE_MS = 10000, /* from a change of volumes in the state until their files have followed */
};

struct disk_stack {
    struct disk_watch *watch;
    char *name;
    uint32_t project; /* 0: it has no disk quota */
    bool listed;      /* in the state, or under a quota */
    char **volumes;
    size_t volumes_n;
    uint64_t shape; /* a hash of its tasks and volumes here, as last scanned */
    bool has_tasks;

    struct disk_scan *scan; /* under way */
    bool due;               /* it must be scanned */
    bool asked;             /* … for a caller */
    bool answering;         /* @scan is for a caller */
    int64_t *waiting;       /* tasks that start after the next scan */
    size_t waiting_n;
    int64_t *admitted; /* and those that may start now */
    size_t admitted_n;

    bool known;
    struct disk_amount used;
    struct disk_room room;        /* its limit is valid until the balance is read again */
    struct disk_amount allowance; /* of the last scan */
    struct disk_amount churn;     /* by how much the disk has changed since then, up or down */
    int64_t cpu_ns;
    int64_t looked_ms, scanned_ms, cost_ms;
    struct disk_growth growth;
};

/* A run that has written while its stack was over the quota. */
struct disk_writer {
    int64_t task_id;
    int64_t started_ms; /* of that run */
    struct ruling ruling;
};

struct disk_watch {
    struct daemon *daemon;
    struct controller *controller;
    uint64_t changed; /* tables that were not read yet */
    bool project_quotas;
    struct disk_writer *writers;
    size_t writers_n;
    struct disk_stack **stacks;
    size_t stacks_n;
    int64_t asked_ms; /* stacks without a quota are followed for a while after that */
    /* This node's report in it is current, and may be ahead of @reported. */
    struct disk_balance balance;
    struct disk_report reported;
    bool must_report, reporting;
    bool has_stopped; /* a task since the last report; whoever sees that must find the cause too */
    int64_t report_ms;
    bool must_lift, lifting; /* the limits of projects whose quota is gone */
    struct disk_amount free; /* on the disk */
    int64_t busy_ms;         /* when that last fell quickly */
    int64_t settled_ms;      /* when to scan the stacks without tasks again; 0: not */
};

static void disk_watch_wake(struct disk_watch *w);

/* --- following the state ---------------------------------------------------------------------- */

/* The stack called @name, or NULL. */
static struct disk_stack *disk_stacks_find(const struct disk_watch *w, const char *name)
{
    for (size_t i = 0; i < w->stacks_n; i++)
        if (str_equal(w->stacks[i]->name, name))
            return w->stacks[i];
    return NULL;
}

static void clear_volumes(struct disk_stack *s)
{
    while (s->volumes_n > 0)
        free(s->volumes[--s->volumes_n]);
}

/* Free one that has no scan under way. */
static void disk_stack_free(struct disk_stack *s)
{
    clear_volumes(s);
    disk_growth_release(&s->growth);
    free(s->volumes);
    free(s->waiting);
    free(s->admitted);
    free(s->name);
    free(s);
}

/* Its line in this node's current report, which is added if necessary. Borrowed. */
static struct disk_use *disk_stack_use(struct disk_stack *s)
{
    struct disk_report *own = disk_balance_report(&s->watch->balance, s->watch->daemon->id);
    if (!disk_report_find(own, s->name))
        LIST_ADD(own->stacks) = (struct disk_use){.stack = str_copy(s->name)};
    return disk_report_find(own, s->name);
}

/* What it may have on this node. */
static struct disk_amount disk_stack_allowance(const struct disk_stack *s)
{
    return (struct disk_amount){s->used.bytes + s->room.left.bytes,
                                s->used.files + s->room.left.files};
}

/* Bring @room up to date, and wake the tasks that may start again. */
static void disk_stack_judge(struct disk_stack *s)
{
    struct disk_watch *w = s->watch;
    enum disk_level before = s->room.level;
    s->room = disk_balance_room(&w->balance, s->name);
    if (s->room.level != before) {
        w->must_report = true;
        reconcile_wake(w->daemon->task->reconcile);
    }
    if (s->room.level != DISK_OVER)
        disk_growth_release(&s->growth);
    if (!s->room.limit)
        return;
    if (s->room.level != DISK_OVER)
        disk_stack_use(s)->stops = 0;
    const struct disk_amount allowance = disk_stack_allowance(s);
    bool moved = llabs(allowance.bytes - s->allowance.bytes) > s->room.margin.bytes / 4 ||
                 llabs(allowance.files - s->allowance.files) > s->room.margin.files / 4;
    /* The kernel needs its new limit, and disk_growth.h a size to compare with. */
    s->due |= (moved && w->project_quotas) || (s->room.level == DISK_OVER && !s->growth.over);
}

/* --- what is left of each quota --------------------------------------------------------------- */

/* This node knows better than its row in the state, except just after a start. */
static void read_balance(struct disk_watch *w)
{
    struct daemon *d = w->daemon;
    struct disk_balance fresh;
    disk_balance_read(d->store, &fresh);
    if (!disk_balance_report(&fresh, d->id))
        LIST_ADD(fresh.reports) = (struct disk_report){.id = d->id};
    struct disk_report *own = disk_balance_report(&fresh, d->id);
    struct disk_report *current = disk_balance_report(&w->balance, d->id);
    record_release(&disk_report_type, &w->reported);
    record_copy(&disk_report_type, own, &w->reported);
    if (current) {
        struct disk_report stored = *own;
        *own = *current;
        *current = stored;
    }
    record_release(&disk_balance_type, &w->balance);
    w->balance = fresh;
}

/* Drop the lines of stacks that have no disk quota any more. */
static void trim_report(struct disk_watch *w)
{
    struct disk_report *own = disk_balance_report(&w->balance, w->daemon->id);
    size_t kept = 0;
    for (size_t i = 0; i < own->stacks_n; i++) {
        const struct disk_stack *s = disk_stacks_find(w, own->stacks[i].stack);
        if (s && s->project)
            own->stacks[kept++] = own->stacks[i];
        else
            record_release(&disk_use_type, &own->stacks[i]);
    }
    own->stacks_n = kept;
}

/* --- stacks and volumes ----------------------------------------------------------------------- */

static struct disk_stack *list_stack(struct disk_watch *w, const char *name)
{
    struct disk_stack *s = disk_stacks_find(w, name);
    if (!s) {
        s = mem_alloc(1, sizeof(*s));
        *s = (struct disk_stack){.watch = w, .name = str_copy(name)};
        LIST_ADD(w->stacks) = s;
    }
    s->listed = true;
    return s;
}

/* By the name, because data outlives its stack's row. Two stacks of one node must not share one. */
static uint32_t choose_project(const struct disk_watch *w, const char *name)
{
    uint32_t number = 0;
    for (const char *c = name; *c; c++)
        number = (number ^ (unsigned char)*c) * 16777619U;
    for (;; number++) {
        uint32_t project = disk_project_id(w->daemon->data_dir, number);
        size_t i = 0;
        while (i < w->stacks_n && w->stacks[i]->project != project)
            i++;
        if (i == w->stacks_n)
            return project;
    }
}

static void list_limited(struct disk_watch *w, const char *name)
{
    struct disk_stack *s = list_stack(w, name);
    if (s->project)
        return;
    const struct disk_use *use = disk_stack_use(s);
    s->project = choose_project(w, name);
    s->used = (struct disk_amount){use->bytes, use->files};
    s->known = false;
    s->due = true;
}

static void on_stack(void *arg, const void *row)
{
    list_stack(arg, str_or_empty(((const struct stack *)row)->name));
}

static struct disk_stack *stack_of(struct disk_watch *w, const struct volume *volume)
{
    const struct owner owner = owner_of_volume(w->daemon->store, volume);
    cleanup_free char *name = str_copy(str_or_empty(volume->name));
    if (owner.kind == OWNER_STACK)
        return disk_stacks_find(w, owner.stack);
    /* Otherwise it counts for the longest name that fits. */
    for (char *end; (end = strrchr(name, '_'));) {
        *end = '\0';
        if (disk_stacks_find(w, name))
            return disk_stacks_find(w, name);
    }
    return NULL;
}

static void read_volumes(struct disk_watch *w)
{
    struct volume *volumes;
    size_t n;
    store_list(w->daemon->store, TABLE_VOLUME, BY_NONE, 0, &volumes, &n);
    for (size_t i = 0; i < n; i++) {
        /* A copy that a move has left behind is not the owner's to delete. */
        bool elsewhere = volumes[i].home_node_id != 0 && volumes[i].home_node_id != w->daemon->id &&
                         volumes[i].replication.second_node_id != w->daemon->id;
        struct disk_stack *s = elsewhere ? NULL : stack_of(w, &volumes[i]);
        if (s)
            LIST_ADD(s->volumes) = steal(&volumes[i].name);
    }
    record_free_list(&volume_type, volumes, n);
}

static void read_stacks(struct disk_watch *w)
{
    for (size_t i = 0; i < w->stacks_n; i++) {
        w->stacks[i]->listed = false;
        clear_volumes(w->stacks[i]);
    }
    for (size_t i = 0; i < w->balance.limits_n; i++)
        for (size_t k = 0; k < w->balance.limits[i].stacks_n; k++)
            list_limited(w, w->balance.limits[i].stacks[k]);
    for (size_t i = 0; i < w->stacks_n; i++) {
        struct disk_stack *s = w->stacks[i];
        if (s->listed || !s->project)
            continue;
        s->project = 0;
        s->waiting_n = 0;
        w->must_lift = true;
        disk_growth_release(&s->growth);
        reconcile_wake(w->daemon->task->reconcile);
    }
    if (w->asked_ms)
        store_each(w->daemon->store, TABLE_STACK, on_stack, w);
    if (w->stacks_n > 0)
        read_volumes(w);
    trim_report(w);
}

/* Read the tables that have changed. */
static void disk_stacks_read(struct disk_watch *w)
{
    const uint64_t quotas = TABLE_BIT(TABLE_STACK_QUOTA) | TABLE_BIT(TABLE_GIT_STACK);
    uint64_t changed = w->changed;
    w->changed = 0;
    if (changed & (quotas | TABLE_BIT(TABLE_DISK_REPORT)))
        read_balance(w);
    if (changed & (quotas | TABLE_BIT(TABLE_STACK) | TABLE_BIT(TABLE_VOLUME)))
        read_stacks(w);
    if (changed &
        (TABLE_BIT(TABLE_VOLUME) | TABLE_BIT(TABLE_SLOT_DATA) | TABLE_BIT(TABLE_STORAGE_MARK)))
        w->settled_ms = clock_boot_ms() + SETTLE_MS;
    for (size_t i = 0; i < w->stacks_n && changed & (quotas | TABLE_BIT(TABLE_DISK_REPORT)); i++)
        disk_stack_judge(w->stacks[i]);
}

/* --- stopping and starting tasks -------------------------------------------------------------- */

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

static struct disk_writer *find_writer(const struct disk_watch *w, const struct agent_view *a)
{
    for (size_t i = 0; i < w->writers_n; i++)
        if (w->writers[i].task_id == a->task_id && w->writers[i].started_ms == a->started_ms)
            return &w->writers[i];
    return NULL;
}

static void forget_ended_writers(struct disk_watch *w)
{
    for (size_t i = w->writers_n; i-- > 0;) {
        const struct agent_view *a =
            reconcile_find(w->daemon->task->reconcile, w->writers[i].task_id);
        if (!a || !agent_view_is_running(a) || a->started_ms != w->writers[i].started_ms)
            w->writers[i] = w->writers[--w->writers_n];
    }
}

/* It gets its stop signal first. Its grace period is its owner's choice, so it is killed if it goes
 * on writing. Returns true for the first step. */
static bool stop_task(struct disk_stack *s, const struct agent_view *a)
{
    struct disk_watch *w = s->watch;
    if (sleep_is_resting(a) || !agent_view_is_running(a)) /* another task writes to its volume */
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

/* Stop the tasks that made the stack grow according to @scan, if it is over its quota. */
static void disk_gate_stop_writers(struct disk_stack *s, struct disk_scan *scan)
{
    struct reconcile *reconcile = s->watch->daemon->task->reconcile;
    struct stopping stopping = {.stack = s};
    bool stopped = false;
    forget_ended_writers(s->watch);
    disk_growth_update(&s->growth, scan, &s->room, on_writer, &stopping);
    for (size_t i = 0; i < stopping.tasks_n; i++) {
        const struct agent_view *a = reconcile_find(reconcile, stopping.tasks[i]);
        stopped |= a && stop_task(s, a);
    }
    free(stopping.tasks);
    if (stopped)
        disk_stack_use(s)->stops++;
    s->watch->has_stopped |= stopped;
}

/* A new task may start, so that somebody can delete files in it. But each one can write a little
 * before it is stopped, so their number is limited, and a schedule does not use it up. */
static bool must_wait(struct disk_stack *s, const struct agent_view *a)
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
static struct disk_stack *limited_stack(const struct agent_view *a)
{
    struct disk_watch *w = a->daemon->task->disks;
    disk_stacks_read(w);
    struct disk_stack *s = disk_stacks_find(w, a->task.stack);
    return s && s->project ? s : NULL;
}

static bool is_admitted(const struct disk_stack *s, const struct agent_view *a)
{
    for (size_t i = 0; i < s->admitted_n; i++)
        if (s->admitted[i] == a->task_id)
            return true;
    return false;
}

static struct ruling check_disk_quota(const struct agent_view *a, const void *state,
                                      enum gate_stage stage)
{
    (void)state;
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

static struct ruling on_disk_quota_wait(const struct agent_view *a, void *state)
{
    (void)state;
    struct disk_stack *s = limited_stack(a);
    if (must_wait(s, a)) {
        sleep_give_up(a);
        return RULING_GO;
    }
    disk_watch_wake(s->watch);
    if (is_joining(s)) /* its end wakes the agents */
        return RULING_GO;
    take_id(s->waiting, &s->waiting_n, a->task_id);
    LIST_ADD(s->waiting) = a->task_id;
    return RULING_GO;
}

static struct ruling on_disk_quota_start(const struct agent_view *a, void *state)
{
    (void)state;
    struct disk_stack *s = limited_stack(a);
    if (!s)
        return RULING_GO;
    take_id(s->admitted, &s->admitted_n, a->task_id);
    disk_watch_wake(s->watch);
    return RULING_GO;
}

/* node/task/gates/disk_quota_gate.c asks this. */
static const struct gate disk_quota_gate = {
    .ask = check_disk_quota,
    .on[ON_WAIT] = on_disk_quota_wait,
    .on[ON_START] = on_disk_quota_start,
};

/* --- when to scan ----------------------------------------------------------------------------- */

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

static bool is_running(const struct agent_view *a)
{
    return agent_view_may_run(a) && a->phase != AGENT_CREATE;
}

static void list_tasks(struct disk_stack *s, struct disk_scan *scan)
{
    for (const struct agent_view *a = reconcile_agents(s->watch->daemon->task->reconcile); a;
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

/* Start the scans that are due. Returns true if some have to wait.
 * The stack that has waited longest goes first. */
static bool disk_schedule_scans(struct disk_watch *w, int64_t now)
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

/* --- this node's row in the state ------------------------------------------------------------- */

enum {
    REPORT_MS = 1000,
};

static bool is_news(const struct disk_stack *s, const struct disk_use *use)
{
    const struct disk_use none = {0}, *old = disk_report_find(&s->watch->reported, s->name);
    if (!old)
        old = &none;
    if (use->stops != old->stops || use->watched != old->watched)
        return true;
    if (s->watch->must_report || !use->files || !old->files)
        return use->bytes != old->bytes || use->files != old->files;
    return llabs(use->bytes - old->bytes) > s->room.margin.bytes / 2 ||
           llabs(use->files - old->files) > s->room.margin.files / 2;
}

static bool has_news(struct disk_watch *w)
{
    const struct disk_report *own = disk_balance_report(&w->balance, w->daemon->id);
    if (w->balance.limits_n > 0 &&
        (!w->reported.created_index || w->reported.project_quotas != w->project_quotas))
        return true;
    for (size_t i = 0; i < w->reported.stacks_n; i++)
        if (!disk_report_find(own, w->reported.stacks[i].stack))
            return true;
    for (size_t i = 0; i < w->stacks_n; i++)
        if (w->stacks[i]->project && is_news(w->stacks[i], disk_stack_use(w->stacks[i])))
            return true;
    w->must_report = false;
    return false;
}

static void on_reported(void *arg, const struct change_result *result)
{
    struct disk_watch *w = arg;
    w->reporting = false;
    w->must_report |= result->err.code != 0;
    w->report_ms = clock_boot_ms();
    w->changed |= TABLE_BIT(TABLE_DISK_REPORT);
    disk_watch_wake(w);
}

/* Propose the current report if it differs enough. Returns true if that has to wait. */
static bool disk_publish(struct disk_watch *w, int64_t now)
{
    struct daemon *d = w->daemon;
    if (w->reporting || !has_news(w))
        return false;
    if (now - w->report_ms < REPORT_MS && !w->has_stopped)
        return true;
    const struct disk_report *own = disk_balance_report(&w->balance, d->id);
    cleanup_free struct disk_use *used = mem_alloc(own->stacks_n, sizeof(*used));
    struct change_disk_report change = {
        .report = {.id = d->id, .project_quotas = w->project_quotas, .stacks = used}};
    for (size_t i = 0; i < own->stacks_n; i++)
        if (own->stacks[i].bytes > 0 || own->stacks[i].files > 0 || own->stacks[i].stops > 0)
            used[change.report.stacks_n++] = own->stacks[i];
    w->must_report = w->has_stopped = false;
    w->reporting = true;
    controller_propose(w->controller, CHANGE_DISK_REPORT, &change, on_reported, w);
    return false;
}

/* --- the controller --------------------------------------------------------------------------- */

enum {
    POLL_MS = 1000,
    BUSY_POLL_MS = 250,
    BUSY_BYTES = 1 << 20, /* written between two polls */
    BUSY_FILES = 100,
    BUSY_FOR_MS = 2000,
    ASKED_FOR_MS = 900000,
};

static const uint64_t watched_tables = TABLE_BIT(TABLE_STACK_QUOTA) | TABLE_BIT(TABLE_GIT_STACK) |
                                       TABLE_BIT(TABLE_DISK_REPORT) | TABLE_BIT(TABLE_STACK) |
                                       TABLE_BIT(TABLE_VOLUME) | TABLE_BIT(TABLE_TASK) |
                                       TABLE_BIT(TABLE_SLOT_DATA) | TABLE_BIT(TABLE_STORAGE_MARK);

/* --- what triggers a scan --------------------------------------------------------------------- */

static void read_disk(struct disk_watch *w, int64_t now)
{
    cleanup_free char *volumes = str_printf("%s/volumes", w->daemon->data_dir);
    const char *paths[] = {w->daemon->data_dir, volumes};
    struct disk_amount left = {0};
    struct statvfs disk[ARRAY_SIZE(paths)];
    for (size_t i = 0; i < ARRAY_SIZE(paths); i++) {
        if (statvfs(paths[i], &disk[i]) < 0)
            return;
        if (i > 0 && disk[i].f_fsid == disk[0].f_fsid)
            break;
        left.bytes += (int64_t)(disk[i].f_bfree * disk[i].f_frsize);
        left.files += (int64_t)disk[i].f_ffree;
    }
    int64_t bytes = w->free.bytes - left.bytes, files = w->free.files - left.files;
    w->free = left;
    if (bytes > BUSY_BYTES || files > BUSY_FILES)
        w->busy_ms = now;
    for (size_t i = 0; i < w->stacks_n; i++) {
        if (!w->stacks[i]->has_tasks)
            continue;
        w->stacks[i]->churn.bytes += llabs(bytes);
        w->stacks[i]->churn.files += llabs(files);
    }
}

/* Notice tasks and volumes that came or went. Returns true if a stack with a quota has tasks. */
static bool read_shapes(struct disk_watch *w)
{
    bool any = false;
    for (size_t i = 0; i < w->stacks_n; i++) {
        struct disk_stack *s = w->stacks[i];
        uint64_t shape = s->volumes_n;
        s->has_tasks = false;
        for (const struct agent_view *a = reconcile_agents(w->daemon->task->reconcile);
             a && s->project; a = a->next)
            if (a->phase != AGENT_GONE && str_equal(a->task.stack, s->name)) {
                shape +=
                    ((uint64_t)a->task_id * 0x9e3779b97f4a7c15U >> 8) * (uint64_t)(1 + 2 * a->run);
                s->has_tasks = true;
            }
        s->due |= shape != s->shape;
        s->shape = shape;
        any |= s->has_tasks;
    }
    return any;
}

/* Nothing else notices that a stack without tasks has lost data. Returns true until it is time. */
static bool settle(struct disk_watch *w, int64_t now)
{
    bool any = false;
    for (size_t i = 0; i < w->stacks_n && w->settled_ms; i++) {
        struct disk_stack *s = w->stacks[i];
        if (!s->project || s->has_tasks || s->used.files + s->used.bytes == 0)
            continue;
        any = true;
        s->due |= now >= w->settled_ms;
    }
    if (!any || now >= w->settled_ms)
        w->settled_ms = 0;
    return w->settled_ms != 0;
}

/* --- quotas that are gone --------------------------------------------------------------------- */

struct lifting {
    struct disk_watch *watch;
    uint32_t *keep;
    size_t keep_n;
};

static void work_lift(void *arg)
{
    const struct lifting *l = arg;
    disk_project_lift_others(l->watch->daemon->data_dir, l->keep, l->keep_n);
}

static void done_lift(void *arg)
{
    struct lifting *l = arg;
    l->watch->lifting = false;
    disk_watch_wake(l->watch);
    free(l->keep);
    free(l);
}

static void lift_limits(struct disk_watch *w)
{
    struct lifting *l = mem_alloc(1, sizeof(*l));
    l->watch = w;
    for (size_t i = 0; i < w->stacks_n; i++)
        LIST_ADD(l->keep) = w->stacks[i]->project;
    w->must_lift = false;
    w->lifting = true;
    controller_job(w->controller, POOL_CALLS, work_lift, done_lift, l);
}

static void drop_unlisted(struct disk_watch *w)
{
    size_t kept = 0;
    for (size_t i = 0; i < w->stacks_n; i++)
        if (w->stacks[i]->listed || w->stacks[i]->scan)
            w->stacks[kept++] = w->stacks[i];
        else
            disk_stack_free(w->stacks[i]);
    w->stacks_n = kept;
}

/* --- the loop --------------------------------------------------------------------------------- */

static void step(void *self)
{
    struct disk_watch *w = self;
    int64_t now = clock_boot_ms();
    if (w->asked_ms && now - w->asked_ms > ASKED_FOR_MS) {
        w->asked_ms = 0;
        w->changed |= TABLE_BIT(TABLE_STACK);
    }
    disk_stacks_read(w);
    drop_unlisted(w);
    if (w->must_lift && w->project_quotas && !w->lifting)
        lift_limits(w);
    if (w->lifting) /* it could undo a limit that a scan sets now */
        return;
    if (w->stacks_n > 0 && !reconcile_has_read(w->daemon->task->reconcile)) {
        controller_tick(w->controller, BUSY_POLL_MS);
        return;
    }
    bool polls = read_shapes(w);
    polls |= settle(w, now);
    if (polls)
        read_disk(w, now);
    bool waits = disk_schedule_scans(w, now);
    waits |= disk_publish(w, now);
    if (waits || polls)
        controller_tick(w->controller,
                        waits || now - w->busy_ms < BUSY_FOR_MS ? BUSY_POLL_MS : POLL_MS);
}

/* Do what is due, soon. */
static void disk_watch_wake(struct disk_watch *w)
{
    controller_wake(w->controller);
}

static void on_change(void *self, uint64_t tables)
{
    const uint64_t always =
        TABLE_BIT(TABLE_STACK_QUOTA) | TABLE_BIT(TABLE_GIT_STACK) | TABLE_BIT(TABLE_DISK_REPORT);
    struct disk_watch *w = self;
    w->changed |= tables & watched_tables;
    if (tables & always || w->stacks_n > 0)
        disk_watch_wake(w);
}

static void stop(void *self)
{
    struct disk_watch *w = self;
    for (size_t i = 0; i < w->stacks_n; i++)
        if (w->stacks[i]->scan)
            atomic_store(&w->stacks[i]->scan->cancel, true);
}

static void release(void *self)
{
    struct disk_watch *w = self;
    for (size_t i = 0; i < w->stacks_n; i++)
        disk_stack_free(w->stacks[i]);
    free(w->stacks);
    free(w->writers);
    record_release(&disk_balance_type, &w->balance);
    record_release(&disk_report_type, &w->reported);
    free(w);
}

static const struct controller_ops ops = {
    .tables = watched_tables,
    .step = step,
    .on_change = on_change,
    .stop = stop,
    .release = release,
};

void disk_watch_start(struct daemon *d)
{
    struct disk_watch *w = d->task->disks = mem_alloc(1, sizeof(*w));
    *w = (struct disk_watch){.daemon = d,
                             .changed = watched_tables,
                             .project_quotas = disk_scan_has_project_quotas(d->data_dir),
                             .must_lift = true};
    w->controller = controller_new(d, &ops, w);
    d->task->disk_gate = &disk_quota_gate;
    disk_watch_wake(w);
}

/* --- for callers ------------------------------------------------------------------------------ */

void disk_watch_ask(struct disk_watch *w, const char *stack, int64_t age_ms)
{
    int64_t now = clock_boot_ms();
    if (!w->asked_ms)
        w->changed |= TABLE_BIT(TABLE_STACK);
    w->asked_ms = now;
    disk_stacks_read(w);
    for (size_t i = 0; i < w->stacks_n; i++) {
        struct disk_stack *s = w->stacks[i];
        bool old = now - s->scanned_ms >= age_ms + IDLE_FACTOR * s->cost_ms;
        s->asked |= (!*stack || str_equal(s->name, stack)) && (old || !s->known);
    }
    disk_watch_wake(w);
}

bool disk_watch_is_pending(const struct disk_watch *w, const char *stack)
{
    for (size_t i = 0; i < w->stacks_n; i++) {
        const struct disk_stack *s = w->stacks[i];
        if ((s->asked || (s->scan && s->answering)) && (!*stack || str_equal(s->name, stack)))
            return true;
    }
    return false;
}

void disk_watch_each(const struct disk_watch *w,
                     void (*cb)(void *arg, const char *stack, const struct disk_amount *used),
                     void *arg)
{
    for (size_t i = 0; i < w->stacks_n; i++)
        if (w->stacks[i]->listed)
            cb(arg, w->stacks[i]->name, w->stacks[i]->known ? &w->stacks[i]->used : NULL);
}

bool disk_watch_has_project_quotas(const struct disk_watch *w)
{
    return w->project_quotas;
}
