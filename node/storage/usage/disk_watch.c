/* SPDX-License-Identifier: Apache-2.0 */
#include "node/storage/usage/disk_watch.h"

#include "base/base.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/storage/usage/disk_stack.h"
#include "node/task/daemon_parts.h"
#include "node/task/reconcile.h"
#include "runtime/common/quota.h"

#include <sys/statvfs.h>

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

/* --- what calls for a scan -------------------------------------------------------------------- */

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
        for (const struct agent *a = reconcile_agents(w->daemon->task->reconcile); a && s->project;
             a = a->next)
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

void disk_watch_wake(struct disk_watch *w)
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
