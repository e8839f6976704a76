/* SPDX-License-Identifier: Apache-2.0 */
#include "node/automation/autoscale/load_reading.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/network/ingress/haproxy_usage.h"
#include "node/network/ingress/ingress.h"
#include "runtime/container/inspect/stats.h"

struct taking {
    struct runtime *runtime;
    struct load_reading reading;
    load_reading_cb cb;
    void *arg;
};

static int compare_counters(const void *a, const void *b)
{
    const struct load_counter *x = a, *y = b;
    return (x->task_id > y->task_id) - (x->task_id < y->task_id);
}

void load_reading_sort(struct load_reading *reading)
{
    if (reading->cpu_n > 1)
        qsort(reading->cpu, reading->cpu_n, sizeof(*reading->cpu), compare_counters);
    if (reading->requests_n > 1)
        qsort(reading->requests, reading->requests_n, sizeof(*reading->requests), compare_counters);
}

struct load_counter *load_counter_find(struct load_counter *list, size_t n, int64_t task_id)
{
    const struct load_counter key = {.task_id = task_id};
    return n > 0 ? bsearch(&key, list, n, sizeof(*list), compare_counters) : NULL;
}

static void read_cpu(struct runtime *rt, struct load_counter *counter)
{
    char id[24];
    snprintf(id, sizeof(id), "t%" PRId64, counter->task_id);
    if (container_cpu_time(rt, id, &counter->run, &counter->value, NULL) == ERR_IO)
        counter->value = -1;
}

static void on_requests(void *arg, int64_t task_id, int64_t requests, int64_t open)
{
    struct load_reading *r = arg;
    struct load_counter *counter = load_counter_find(r->requests, r->requests_n, task_id);
    if (!counter)
        return;
    counter->value += requests;
    counter->open += open;
}

static void work(void *arg)
{
    struct taking *t = arg;
    struct load_reading *r = &t->reading;
    struct err err;
    if (r->ingress == LOAD_INGRESS_READ &&
        haproxy_usage_totals(t->runtime, on_requests, r, &err) < 0)
        r->ingress = LOAD_INGRESS_FAILED;
    r->time_ns = clock_mono_ns();
    for (size_t i = 0; i < r->cpu_n; i++)
        read_cpu(t->runtime, &r->cpu[i]);
}

static void on_done(void *arg)
{
    struct taking *t = arg;
    t->cb(t->arg, &t->reading);
    record_release(&load_reading_type, &t->reading);
    free(t);
}

void load_reading_take(struct daemon *d, const struct load_reading *question, load_reading_cb cb,
                       void *arg)
{
    struct taking *t = mem_alloc(1, sizeof(*t));
    *t = (struct taking){.runtime = d->runtime, .cb = cb, .arg = arg};
    record_copy(&load_reading_type, question, &t->reading);
    t->reading.ingress = question->requests_n > 0 && ingress_serves(d->ingress)
                             ? LOAD_INGRESS_READ
                             : LOAD_INGRESS_ABSENT;
    daemon_job(d, POOL_CALLS, work, on_done, t);
}
