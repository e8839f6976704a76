/* SPDX-License-Identifier: Apache-2.0 */
#include "node/monitor/usage/usage_recorder.h"

#include "base/base.h"
#include "base/log.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/monitor/usage/usage_archive.h"
#include "node/monitor/usage/usage_marks.h"
#include "node/monitor/usage/usage_reading.h"
#include "node/task/daemon_state_for_tasks.h"
#include "store/network/route.h"

#include <inttypes.h>
#include <sys/param.h>

enum {
    PERIOD_MS = 30000,
    WATCHED_MS = 600000, /* for so long after a query, every step gets a sample of its own */
    FIRST_MS = 500,      /* between the first two readings: somebody may be waiting for a rate */
    GAP_MS = 300000,     /* a sample stands for at most this long a time before it */
    UNASKED_DAYS = 30,
    UNWRITTEN_SERIES_MAX = 512, /* of all hours that wait in memory; the oldest hours go */
    SAMPLES_PER_HOUR = USAGE_HOUR_MS / USAGE_SAMPLE_MS,
};

enum {
    LAST_HOUR,
    THIS_HOUR,
    HOURS
};

struct usage_recorder {
    struct daemon *daemon;
    struct controller *controller;
    int64_t asked_ms; /* by the boot clock; 0: never */
    int64_t due_ms;   /* of the next reading, likewise; 0: it is not sampling */
    int64_t marked_index, looked_index;
    bool is_on, has_work; /* as of @looked_index */
    struct usage_reading before;
    struct usage_reading now; /* the job's, while that runs */
    struct usage_point node;  /* the newest sample */
    /* They have all that is known of their time, including what the archive has. Without steps
     * while it is not sampling. */
    struct usage_block hours[HOURS];
    struct usage_block *unwritten; /* hours that have ended, as they will be stored */
    size_t unwritten_n;
    bool has_failed_write;
};

static bool is_on(const struct usage_recorder *r)
{
    cleanup_of(cluster) struct cluster cluster = {0};
    return store_get(r->daemon->store, TABLE_CLUSTER, 1, &cluster) == 0 &&
           !cluster.no_usage_history;
}

/* --- writing ---------------------------------------------------------------------------------- */

struct writing {
    struct usage_recorder *recorder;
    const char *data_dir;
    struct usage_block *hours;
    size_t hours_n;
    int64_t now_ms;
    struct err err;
};

static void forget_unwritten(struct usage_recorder *r, size_t i)
{
    record_release(&usage_block_type, &r->unwritten[i]);
    memmove(r->unwritten + i, r->unwritten + i + 1, (--r->unwritten_n - i) * sizeof(*r->unwritten));
}

static void forget_unwritten_at(struct usage_recorder *r, int64_t start_ms)
{
    for (size_t i = r->unwritten_n; i-- > 0;)
        if (r->unwritten[i].start_ms == start_ms)
            forget_unwritten(r, i);
}

static void keep_for_writing(struct usage_recorder *r, const struct usage_block *hour)
{
    if (hour->series_n == 0)
        return;
    struct usage_block stored =
        usage_block_new(hour->start_ms, USAGE_HOUR_STEP_MS, USAGE_HOUR_MS / USAGE_HOUR_STEP_MS);
    usage_block_add(&stored, hour, &(struct usage_choice){0});
    forget_unwritten_at(r, stored.start_ms);
    size_t series = 0;
    for (size_t i = r->unwritten_n; i-- > 0;) {
        series += r->unwritten[i].series_n;
        if (series > UNWRITTEN_SERIES_MAX || r->unwritten_n - i >= USAGE_HOURS_KEPT)
            forget_unwritten(r, i);
    }
    LIST_ADD(r->unwritten) = stored;
}

static void work_write(void *arg)
{
    struct writing *w = arg;
    usage_archive_write(w->data_dir, w->hours, w->hours_n, w->now_ms, &w->err);
}

static void done_write(void *arg)
{
    cleanup_free struct writing *w = arg;
    struct usage_recorder *r = w->recorder;
    if (w->err.code != 0 && !r->has_failed_write)
        log_warn("usage", "cannot save the usage history: %s", w->err.msg);
    r->has_failed_write = w->err.code != 0;
    for (size_t i = 0; i < w->hours_n && w->err.code == 0; i++)
        forget_unwritten_at(r, w->hours[i].start_ms);
    record_free_list(&usage_block_type, w->hours, w->hours_n);
}

static bool has_more_than_node(const struct usage_block *block)
{
    return block->series_n > 0 && block->series[block->series_n - 1].kind != USAGE_NODE;
}

/* Queries find the hours in memory until they are on disk. */
static void write_unwritten(struct usage_recorder *r)
{
    bool is_worth_it = false;
    for (size_t i = 0; i < r->unwritten_n; i++)
        is_worth_it |= has_more_than_node(&r->unwritten[i]);
    if (!is_worth_it || !is_on(r))
        return;
    struct writing *w = mem_alloc(1, sizeof(*w));
    *w = (struct writing){r, r->daemon->data_dir, .now_ms = daemon_now_ms(r->daemon)};
    for (size_t i = 0; i < r->unwritten_n; i++)
        record_copy(&usage_block_type, &r->unwritten[i], &LIST_ADD(w->hours));
    daemon_job(r->daemon, POOL_CALLS, work_write, done_write, w);
}

/* --- samples ---------------------------------------------------------------------------------- */

static struct usage_block new_hour(int64_t start_ms)
{
    return usage_block_new(start_ms, USAGE_SAMPLE_MS, SAMPLES_PER_HOUR);
}

static void add_sample(void *arg, const struct usage_series *key, const struct usage_point *point,
                       int64_t timed)
{
    struct usage_recorder *r = arg;
    const int64_t after_ms = MAX(r->before.at_ms, point->at_ms - GAP_MS);
    if (key->kind == USAGE_NODE)
        r->node = *point;
    for (int i = 0; i < HOURS; i++)
        usage_block_add_sample(&r->hours[i], key, after_ms, point, timed);
}

static void add_mark(void *arg, const struct usage_mark *mark)
{
    struct usage_recorder *r = arg;
    struct usage_mark late = *mark;
    const int64_t start_ms = r->hours[THIS_HOUR].start_ms;
    /* A long backup is known only when it ends, and its hour may have been written by then. */
    if (mark->kind == MARK_BACKUP && mark->at_ms < start_ms && r->before.at_ms >= start_ms &&
        mark->at_ms > start_ms - USAGE_HOUR_MS)
        late.at_ms = start_ms;
    usage_block_add_mark(&r->hours[LAST_HOUR], &late);
    usage_block_add_mark(&r->hours[THIS_HOUR], &late);
}

static void on_memory_kill(struct daemon *d, const struct task *task)
{
    cleanup_free char *name = str_printf("%s.%s.%" PRId64, task->stack, task->service, task->slot);
    char text[] = "killed for lack of memory";
    add_mark(d->usage, &(struct usage_mark){daemon_now_ms(d), MARK_OUT_OF_MEMORY, name, text});
}

struct sampling {
    struct usage_recorder *recorder;
    /* With steps if they are to be loaded, so that a restart does not overwrite its hour. */
    struct usage_block hours[HOURS];
};

static void work_sample(void *arg)
{
    struct sampling *s = arg;
    struct usage_recorder *r = s->recorder;
    usage_reading_take(&r->now, &r->before, r->daemon);
    for (int i = 0; i < HOURS && s->hours[i].steps > 0; i++)
        usage_archive_read(r->daemon->data_dir, &(struct usage_choice){0},
                           (bool[USAGE_QUERY_HOURS]){0}, &s->hours[i]);
}

static void put_hours_aside(struct usage_recorder *r)
{
    keep_for_writing(r, &r->hours[THIS_HOUR]);
    for (int i = 0; i < HOURS; i++) {
        record_release(&usage_block_type, &r->hours[i]);
        r->hours[i] = (struct usage_block){0};
    }
}

static void take_loaded_hours(struct usage_recorder *r, struct sampling *s)
{
    put_hours_aside(r);
    for (int i = 0; i < HOURS; i++) {
        r->hours[i] = s->hours[i];
        for (size_t k = 0; k < r->unwritten_n; k++) {
            if (r->unwritten[k].start_ms != r->hours[i].start_ms)
                continue;
            record_release(&usage_block_type, &r->hours[i]);
            r->hours[i] = new_hour(r->unwritten[k].start_ms);
            usage_block_add(&r->hours[i], &r->unwritten[k], &(struct usage_choice){0});
        }
    }
}

static int64_t hour_of(int64_t ms)
{
    return ms - ms % USAGE_HOUR_MS;
}

static bool is_watched(const struct usage_recorder *r)
{
    return r->asked_ms != 0 && clock_boot_ms() - r->asked_ms < WATCHED_MS;
}

static void done_sample(void *arg)
{
    cleanup_free struct sampling *s = arg;
    struct usage_recorder *r = s->recorder;
    struct daemon *d = r->daemon;
    const bool is_loaded = s->hours[THIS_HOUR].steps > 0, is_first = r->before.at_ms == 0;
    const bool has_turned = !is_loaded && hour_of(r->now.at_ms) != r->hours[THIS_HOUR].start_ms;
    if (is_loaded) {
        take_loaded_hours(r, s);
    } else if (has_turned) {
        record_release(&usage_block_type, &r->hours[LAST_HOUR]);
        r->hours[LAST_HOUR] = r->hours[THIS_HOUR];
        r->hours[THIS_HOUR] = new_hour(hour_of(r->now.at_ms));
    }
    if (!is_first)
        usage_reading_compare(&r->before, &r->now, d->name, add_sample, r);
    if (!controller_is_stopped(r->controller) && r->marked_index != store_index(d->store)) {
        usage_marks_of_node(d->store, d->id, r->marked_index, add_mark, r);
        r->marked_index = store_index(d->store);
    }
    usage_reading_release(&r->before);
    r->before = r->now;
    r->now = (struct usage_reading){0};
    if (has_turned)
        keep_for_writing(r, &r->hours[LAST_HOUR]);
    if (controller_is_stopped(r->controller))
        return;
    if (has_turned)
        write_unwritten(r);
    const int64_t wait_ms =
        is_first
            ? FIRST_MS
            : controller_next_tick_ms(r->controller, is_watched(r) ? USAGE_SAMPLE_MS : PERIOD_MS);
    r->due_ms = clock_boot_ms() + wait_ms;
    controller_wake_in(r->controller, wait_ms);
}

static void take_sample(struct usage_recorder *r)
{
    struct sampling *s = mem_alloc(1, sizeof(*s));
    s->recorder = r;
    usage_reading_init(&r->now, &r->before, r->daemon);
    const int64_t hour_ms = hour_of(r->now.at_ms),
                  ahead_ms = hour_ms - r->hours[THIS_HOUR].start_ms;
    if (r->hours[THIS_HOUR].steps == 0 || (ahead_ms != 0 && ahead_ms != USAGE_HOUR_MS)) {
        s->hours[LAST_HOUR] = new_hour(MAX(hour_ms - USAGE_HOUR_MS, 0));
        s->hours[THIS_HOUR] = new_hour(hour_ms);
    }
    controller_job(r->controller, POOL_CALLS, work_sample, done_sample, s);
}

/* --- the controller --------------------------------------------------------------------------- */

static bool has_tasks_or_routes(const struct daemon *d)
{
    struct service *routed;
    struct task *tasks;
    size_t n;
    store_list(d->store, TABLE_TASK, BY_NODE_ID, d->id, &tasks, &n);
    record_free_list(&task_type, tasks, n);
    if (n > 0 || d->witness)
        return n > 0;
    store_routed(d->store, &routed, &n);
    record_free_list(&service_type, routed, n);
    return n > 0;
}

/* While the state is the same, so is the answer, and SQLite's pages can stay unloaded. */
static void look_at_state(struct usage_recorder *r)
{
    const struct daemon *d = r->daemon;
    if (r->looked_index == store_index(d->store))
        return;
    r->looked_index = store_index(d->store);
    r->is_on = is_on(r);
    r->has_work = r->is_on && has_tasks_or_routes(d);
}

static void step(void *self)
{
    struct usage_recorder *r = self;
    const int64_t now_ms = clock_boot_ms();
    if (r->due_ms > now_ms) {
        controller_wake_in(r->controller, r->due_ms - now_ms);
        return;
    }
    look_at_state(r);
    const bool is_asked = r->asked_ms != 0 && (now_ms - r->asked_ms) / USAGE_DAY_MS < UNASKED_DAYS;
    /* After its last task has gone, a node goes on until that hour is written. */
    if (is_asked || r->has_work || (r->is_on && has_more_than_node(&r->hours[THIS_HOUR]))) {
        take_sample(r);
        return;
    }
    r->due_ms = 0;
    put_hours_aside(r);
    usage_reading_release(&r->before);
}

static void on_change(void *self, uint64_t tables)
{
    struct usage_recorder *r = self;
    (void)tables;
    if (r->due_ms == 0)
        controller_wake(r->controller);
}

static void stop(void *self)
{
    struct usage_recorder *r = self;
    keep_for_writing(r, &r->hours[THIS_HOUR]);
    write_unwritten(r);
}

static void release(void *self)
{
    struct usage_recorder *r = self;
    for (int i = 0; i < HOURS; i++)
        record_release(&usage_block_type, &r->hours[i]);
    record_free_list(&usage_block_type, r->unwritten, r->unwritten_n);
    usage_reading_release(&r->before);
    free(r);
}

static const struct controller_ops ops = {
    .flags = CONTROLLER_SERIAL,
    .tables = TABLE_BIT(TABLE_TASK) | TABLE_BIT(TABLE_SERVICE) | TABLE_BIT(TABLE_CLUSTER),
    .gather_ms = 1000,
    .step = step,
    .on_change = on_change,
    .stop = stop,
    .release = release,
};

void usage_recorder_start(struct daemon *d)
{
    struct usage_recorder *r = d->usage = mem_alloc(1, sizeof(*r));
    r->daemon = d;
    r->controller = controller_new(d, &ops, r);
    d->task->on_memory_kill = on_memory_kill;
    controller_wake(r->controller);
}

/* --- queries ---------------------------------------------------------------------------------- */

static struct usage_recorder *note_query(struct daemon *d)
{
    if (!d->usage)
        usage_recorder_start(d);
    struct usage_recorder *r = d->usage;
    if (!is_watched(r)) {
        r->due_ms = MIN(r->due_ms, clock_boot_ms());
        controller_wake_in(r->controller, 0);
    }
    r->asked_ms = clock_boot_ms();
    return r;
}

struct query {
    const char *data_dir;
    struct usage_block block;
    struct usage_choice choice;
    bool taken[USAGE_QUERY_HOURS];
    usage_query_cb cb;
    void *arg;
};

static void take_hour(struct query *q, const struct usage_block *hour)
{
    const int64_t i = hour->start_ms / USAGE_HOUR_MS - q->block.start_ms / USAGE_HOUR_MS;
    if (hour->steps == 0 || i < 0 || i >= USAGE_QUERY_HOURS || q->taken[i])
        return;
    q->taken[i] = true;
    usage_block_add(&q->block, hour, &q->choice);
}

static void work_query(void *arg)
{
    struct query *q = arg;
    usage_archive_read(q->data_dir, &q->choice, q->taken, &q->block);
}

static void done_query(void *arg)
{
    cleanup_free struct query *q = arg;
    q->cb(q->arg, &q->block);
    record_release(&usage_block_type, &q->block);
}

void usage_recorder_query(struct daemon *d, const struct usage_block *grid,
                          const struct usage_choice *choice, usage_query_cb cb, void *arg)
{
    const struct usage_recorder *r = note_query(d);
    struct query *q = mem_alloc(1, sizeof(*q));
    *q = (struct query){d->data_dir, usage_block_new(grid->start_ms, grid->step_ms, grid->steps),
                        *choice, .cb = cb, .arg = arg};
    for (int i = 0; i < HOURS; i++)
        take_hour(q, &r->hours[i]);
    for (size_t i = 0; i < r->unwritten_n; i++)
        take_hour(q, &r->unwritten[i]);
    daemon_job(d, POOL_CALLS, work_query, done_query, q);
}

void usage_recorder_describe_now(struct daemon *d, const struct usage_choice *choice,
                                 struct usage_reply *reply)
{
    const struct usage_recorder *r = note_query(d);
    const struct usage_block *hour = &r->hours[THIS_HOUR];
    const int64_t step = (r->node.at_ms - hour->start_ms) / USAGE_SAMPLE_MS;
    reply->now = r->node;
    reply->disk_total_bytes = r->before.disk_total_bytes;
    if (!choice || r->node.at_ms < hour->start_ms || step >= hour->steps)
        return;
    for (size_t i = 0; i < hour->series_n; i++) {
        const struct usage_series *series = &hour->series[i];
        struct usage_point point;
        if (series->kind != USAGE_SERVICE || !choice->wants(choice->arg, series->service) ||
            !usage_block_point(hour, series, step, r->node.at_ms, &point))
            continue;
        point.at_ms = r->node.at_ms;
        LIST_ADD(reply->services) = (struct usage_service){str_copy(series->name), point};
    }
}
