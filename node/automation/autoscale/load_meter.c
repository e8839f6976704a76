/* SPDX-License-Identifier: Apache-2.0 */
#include "node/automation/autoscale/load_meter.h"

#include "base/base.h"

#include <sys/param.h>

#define RATE_MAX 1e13 /* sums of such rates cannot overflow */

/* A sample while it is put together. */
struct tally {
    struct load_meter *meter;
    const struct load_node *nodes;
    size_t nodes_n;
    struct autoscale_sample sample;
    int64_t open; /* requests at both this reading and the last, which leaves out a short burst */
};

static const struct meter_task *find_task(const struct load_meter *meter, int64_t id)
{
    for (size_t i = 0; i < meter->tasks_n; i++)
        if (meter->tasks[i].id == id)
            return &meter->tasks[i];
    return NULL;
}

void load_meter_set_tasks(struct load_meter *meter, const struct task *tasks, size_t n,
                          int64_t now_ms, int64_t wall_ms)
{
    struct meter_task *list = mem_alloc(n, sizeof(*list));
    size_t list_n = 0;
    for (size_t i = 0; i < n; i++) {
        const struct task *t = &tasks[i];
        if (task_is_terminal(t->state))
            continue;
        const struct meter_task *old = find_task(meter, t->id);
        struct meter_task *task = &list[list_n++];
        *task = old ? *old : (struct meter_task){.id = t->id, .node_id = t->node_id};
        if (!task->healthy || task->run != t->run)
            task->healthy_ms = now_ms - (meter->started ? 0 : MAX(wall_ms - t->state_ms, 0));
        task->healthy = t->desired == DESIRED_RUN && task_is_healthy(t);
        task->slot = t->slot;
        task->run = t->run;
    }
    free(meter->tasks);
    meter->tasks = list;
    meter->tasks_n = list_n;
    meter->started = true;
}

void load_meter_ask(const struct load_meter *meter, const struct autoscale *settings,
                    struct load_node *node)
{
    for (size_t i = 0; i < meter->tasks_n; i++) {
        const struct meter_task *task = &meter->tasks[i];
        if (settings->cpu_percent > 0 && task->healthy && task->node_id == node->id)
            LIST_ADD(node->reading.cpu) = (struct load_counter){.task_id = task->id};
        if (settings->requests_milli > 0)
            LIST_ADD(node->reading.requests) = (struct load_counter){.task_id = task->id};
    }
}

static void mark_partial(struct tally *t)
{
    t->sample.quality = MAX(t->sample.quality, SAMPLE_PARTIAL);
}

static void mark_missing(struct tally *t, const char *who, const char *what)
{
    t->sample.quality = SAMPLE_MISSING;
    snprintf(t->meter->missing, sizeof(t->meter->missing), "%s %s", who, what);
}

/* @grown in @span_ns as so many @units a nanosecond. */
static int64_t rate(int64_t grown, int64_t span_ns, double units)
{
    return (int64_t)MIN((double)grown * units / (double)span_ns, RATE_MAX);
}

static const struct load_node *node_of(const struct tally *t, const struct meter_task *task)
{
    for (size_t i = 0; i < t->nodes_n; i++)
        if (t->nodes[i].id == task->node_id)
            return &t->nodes[i];
    return NULL;
}

static void count_serving(struct tally *t)
{
    const struct load_meter *meter = t->meter;
    cleanup_free bool *serves = mem_alloc(meter->tasks_n + 2, sizeof(bool));
    for (size_t i = 0; i < meter->tasks_n; i++) {
        const struct meter_task *task = &meter->tasks[i];
        if (!task->healthy)
            continue;
        if (!node_of(t, task)) { /* it may still serve behind a partition */
            mark_partial(t);
            continue;
        }
        t->sample.serving++;
        if (task->slot > 0 && (size_t)task->slot <= meter->tasks_n)
            serves[task->slot] = true;
    }
    while (serves[t->sample.serving_slots + 1])
        t->sample.serving_slots++;
}

/* --- CPU -------------------------------------------------------------------------------------- */

/* False if there is no rate for @task this time. */
static bool measure_task(struct tally *t, const struct load_node *node, struct meter_task *task,
                         int64_t *ret_micro)
{
    const struct load_reading *r = &node->reading;
    const struct load_counter *now = load_counter_find(r->cpu, r->cpu_n, task->id);
    if (!now || now->value < 0) {
        mark_missing(t, node->name, now ? "cannot read a task's CPU time" : "does not answer");
        return false;
    }
    const bool follows = task->time_ns > 0 && r->time_ns > task->time_ns &&
                         now->run == task->cpu_run && now->value >= task->cpu_ns;
    /* A wake-up keeps the number of the run, but its counter starts again. */
    const bool reset =
        task->time_ns > 0 && (now->run != task->cpu_run || now->value < task->cpu_ns);
    /* Only an idle task is stopped to sleep, and a load that wakes it shows in the next sample. */
    if (follows)
        *ret_micro = rate(now->value - task->cpu_ns, r->time_ns - task->time_ns, 1e6);
    else if (!reset || !t->meter->stops_to_sleep)
        mark_partial(t);
    if (reset)
        task->healthy_ms = t->sample.at_ms; /* a new process warms up again */
    task->cpu_run = now->run;
    task->cpu_ns = now->value;
    task->time_ns = r->time_ns;
    return follows;
}

static void measure_cpu(struct tally *t, int64_t warm_up_ms)
{
    cleanup_free struct autoscale_task_cpu *used = mem_alloc(t->meter->tasks_n, sizeof(*used));
    size_t n = 0;
    for (size_t i = 0; i < t->meter->tasks_n; i++) {
        struct meter_task *task = &t->meter->tasks[i];
        const struct load_node *node = node_of(t, task);
        if (task->healthy && node && measure_task(t, node, task, &used[n].cpu_micro))
            used[n++].warm = t->sample.at_ms - task->healthy_ms >= warm_up_ms;
    }
    autoscale_sum_cpu(used, n, &t->sample);
}

/* --- requests --------------------------------------------------------------------------------- */

static struct meter_ingress *ingress_of(struct load_meter *meter, int64_t node_id)
{
    for (size_t i = 0; i < meter->ingresses_n; i++)
        if (meter->ingresses[i].node_id == node_id)
            return &meter->ingresses[i];
    struct meter_ingress *added = &LIST_ADD(meter->ingresses);
    *added = (struct meter_ingress){.node_id = node_id};
    return added;
}

static void measure_ingress(struct tally *t, const struct load_reading *r,
                            struct meter_ingress *last)
{
    struct load_reading kept = {0};
    int64_t grown = 0;
    for (size_t i = 0; i < t->meter->tasks_n; i++) {
        const struct meter_task *task = &t->meter->tasks[i];
        const struct load_counter *now = load_counter_find(r->requests, r->requests_n, task->id);
        const struct load_counter *was =
            load_counter_find(last->requests, last->requests_n, task->id);
        if (!now || now->value < 0)
            continue;
        /* A reload of HAProxy starts its counters again. */
        const bool reset = was && now->value < was->value;
        if (reset && task->healthy)
            mark_partial(t);
        grown += MIN(now->value - (was && !reset ? was->value : 0), (int64_t)RATE_MAX);
        if (was && was->open > 0 && now->open > 0)
            t->open += MIN(MIN(was->open, now->open), INT32_MAX);
        LIST_ADD(kept.requests) = *now;
    }
    if (last->time_ns > 0 && r->time_ns > last->time_ns)
        t->sample.requests_milli += rate(grown, r->time_ns - last->time_ns, 1e12);
    else
        mark_partial(t);
    load_reading_sort(&kept);
    free(last->requests);
    *last = (struct meter_ingress){last->node_id, r->time_ns, kept.requests, kept.requests_n};
}

static void measure_requests(struct tally *t)
{
    size_t absent = 0;
    for (size_t i = 0; i < t->nodes_n; i++) {
        const struct load_node *node = &t->nodes[i];
        struct meter_ingress *last = ingress_of(t->meter, node->id);
        if (node->reading.time_ns == 0) {
            mark_missing(t, node->name, "does not answer");
        } else if (node->reading.ingress == LOAD_INGRESS_READ) {
            measure_ingress(t, &node->reading, last);
        } else if (node->reading.ingress == LOAD_INGRESS_ABSENT) {
            last->time_ns = 0;
            absent++;
        } else {
            mark_missing(t, node->name, "cannot read the counters of its ingress");
        }
    }
    t->sample.requests_milli = MAX(t->sample.requests_milli, t->open * 1000);
    if (absent == t->nodes_n)
        mark_missing(t, "no node", "runs the ingress");
}

struct autoscale_sample load_meter_sample(struct load_meter *meter,
                                          const struct autoscale *settings,
                                          const struct load_node *nodes, size_t n, int64_t now_ms)
{
    struct tally t = {.meter = meter, .nodes = nodes, .nodes_n = n, .sample.at_ms = now_ms};
    count_serving(&t);
    if (settings->cpu_percent > 0)
        measure_cpu(&t, autoscale_warm_up_ms(settings));
    if (settings->requests_milli > 0 && meter->tasks_n > 0)
        measure_requests(&t);
    return t.sample;
}

void load_meter_release(struct load_meter *meter)
{
    for (size_t i = 0; i < meter->ingresses_n; i++)
        free(meter->ingresses[i].requests);
    free(meter->ingresses);
    free(meter->tasks);
    *meter = (struct load_meter){0};
}
