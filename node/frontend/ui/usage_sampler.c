/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/ui/usage_sampler.h"

#include "base/base.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/frontend/ui/daemon_state_for_ui.h"
#include "node/frontend/ui/read_usage_counters.h"
#include "node/frontend/ui/usage_history.h"
#include "node/security/auth/rights.h"

enum {
    SERIES_MAX = 256, /* services; the one that has been gone longest makes room */
    FIRST_MS = 500,   /* between the first two readings: somebody is waiting for a rate */
    DAY_MS = SAMPLES_STEPS * SAMPLES_COARSE_MS,
    UNASKED_DAYS = 30,
};

struct series {
    char *stack;
    char *service;
    struct usage_point sum; /* of its tasks in the newest reading that had any */
    struct samples samples;
};

struct sampler {
    struct daemon *daemon;
    struct controller *controller;
    int64_t asked_ms;
    struct reading before;
    struct reading now; /* the job's, while that runs */
    struct samples machine;
    struct series *series[SERIES_MAX];
    size_t series_n;
};

static void drop(struct sampler *s, size_t i)
{
    free(s->series[i]->stack);
    free(s->series[i]->service);
    free(s->series[i]);
    s->series[i] = s->series[--s->series_n];
}

/* NULL: there is no room for another. */
static struct series *series_of(struct sampler *s, const struct reading_task *task)
{
    size_t oldest = 0;
    for (size_t i = 0; i < s->series_n; i++) {
        if (str_equal(s->series[i]->service, task->service))
            return s->series[i];
        if (s->series[i]->sum.at_ms < s->series[oldest]->sum.at_ms)
            oldest = i;
    }
    if (s->series_n == SERIES_MAX) {
        if (s->series[oldest]->sum.at_ms >= s->before.at_ms)
            return NULL;
        drop(s, oldest);
    }
    struct series *series = mem_alloc(1, sizeof(*series));
    series->stack = str_copy(task->stack);
    series->service = str_copy(task->service);
    s->series[s->series_n++] = series;
    return series;
}

static const struct counters *counters_before(const struct sampler *s, int64_t task_id)
{
    for (size_t i = 0; i < s->before.tasks_n; i++)
        if (s->before.tasks[i].id == task_id)
            return &s->before.tasks[i].counters;
    return NULL;
}

static bool is_removed(const struct sampler *s, const struct series *series)
{
    cleanup_of(service) struct service service = {0};
    return s->daemon->store &&
           store_find(s->daemon->store, TABLE_SERVICE, series->service, &service) < 0;
}

static void note(struct sampler *s)
{
    int64_t at_ms = s->now.at_ms;
    struct usage_point machine = {.at_ms = at_ms, .disk_bytes = s->now.disk_bytes};
    for (size_t i = 0; i < s->now.tasks_n; i++) {
        const struct reading_task *task = &s->now.tasks[i];
        struct series *series = task->counters.time_ns ? series_of(s, task) : NULL;
        if (!series)
            continue;
        if (series->sum.at_ms != at_ms)
            series->sum = (struct usage_point){.at_ms = at_ms};
        counters_sum(counters_before(s, task->id), &task->counters, &series->sum);
    }
    for (size_t i = s->series_n; i-- > 0;) {
        struct series *series = s->series[i];
        if (series->sum.at_ms == at_ms) {
            usage_samples_add(&series->samples, &series->sum);
            machine.rx_bytes += series->sum.rx_bytes;
            machine.tx_bytes += series->sum.tx_bytes;
        } else if (at_ms - series->sum.at_ms > DAY_MS ||
                   (s->now.index != s->before.index && is_removed(s, series))) {
            drop(s, i);
        }
    }
    counters_sum(&s->before.machine, &s->now.machine, &machine);
    usage_samples_add(&s->machine, &machine);
}

static void work_read(void *arg)
{
    struct sampler *s = arg;
    usage_reading_take(&s->now, s->daemon);
}

static void done_read(void *arg)
{
    struct sampler *s = arg;
    bool first = s->before.at_ms == 0;
    if (!first)
        note(s);
    usage_reading_release(&s->before);
    s->before = s->now;
    s->now = (struct reading){0};
    /* Just after the next step begins, so that a late timer skips none. */
    int64_t rest_ms = SAMPLES_FINE_MS - daemon_now_ms(s->daemon) % SAMPLES_FINE_MS;
    controller_wake_in(s->controller, FIRST_MS + (first ? 0 : rest_ms));
}

static void step(void *self)
{
    struct sampler *s = self;
    struct daemon *d = s->daemon;
    if (!d->waiters || (clock_boot_ms() - s->asked_ms) / DAY_MS >= UNASKED_DAYS) {
        controller_end(steal(&d->page->sampler)->controller);
        return;
    }
    usage_reading_init(&s->now, &s->before, d);
    controller_job(s->controller, POOL_CALLS, work_read, done_read, s);
}

static void release(void *self)
{
    struct sampler *s = self;
    for (size_t i = s->series_n; i-- > 0;)
        drop(s, i);
    usage_reading_release(&s->before);
    free(s);
}

static const struct controller_ops ops = {
    .step = step,
    .release = release,
};

static struct sampler *usage_sampler_new(struct daemon *d)
{
    struct sampler *s = mem_alloc(1, sizeof(*s));
    s->daemon = d;
    s->controller = controller_new(d, &ops, s);
    controller_wake(s->controller);
    return s;
}

static void list_points(const struct samples *const *chosen, size_t n, int64_t now_ms,
                        const struct usage_request *request, struct usage_reply *reply)
{
    reply->points = mem_alloc(SAMPLES_STEPS, sizeof(*reply->points));
    for (int64_t back = SAMPLES_STEPS - 1; back >= 0; back--) {
        struct usage_point sum = {.at_ms = (now_ms / reply->step_ms - back) * reply->step_ms};
        bool any = false;
        for (size_t i = 0; i < n && sum.at_ms >= request->since_ms; i++)
            any |= usage_samples_sum(chosen[i], request->day, &sum);
        if (any)
            reply->points[reply->points_n++] = sum;
    }
}

void usage_sampler_ask(struct daemon *d, const struct caller *caller,
                       const struct usage_request *request, struct usage_reply *ret)
{
    if (!d->page->sampler)
        d->page->sampler = usage_sampler_new(d);
    struct sampler *s = d->page->sampler;
    s->asked_ms = clock_boot_ms();
    *ret = (struct usage_reply){.step_ms = request->day ? SAMPLES_COARSE_MS : SAMPLES_FINE_MS,
                                .now = s->machine.last,
                                .disk_total_bytes = s->before.disk_total_bytes};
    if (request->since_ms < 0)
        return;
    const char *name = str_or_empty(request->name);
    const struct samples *chosen[SERIES_MAX] = {&s->machine};
    size_t n = *name ? 0 : 1;
    ret->services = mem_alloc(s->series_n, sizeof(*ret->services));
    for (size_t i = 0; i < s->series_n; i++) {
        const struct series *series = s->series[i];
        bool named = str_equal(series->stack, name) || str_equal(series->service, name);
        if (!caller_sees(caller, series->stack) || (*name && !named))
            continue;
        if (*name)
            chosen[n++] = &series->samples;
        if (series->sum.at_ms == ret->now.at_ms)
            ret->services[ret->services_n++] =
                (struct usage_service){str_copy(series->service), series->sum};
    }
    list_points(chosen, n, daemon_now_ms(d), request, ret);
}
