/* SPDX-License-Identifier: Apache-2.0 */
#include "node/monitor/usage/usage_reading.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "node/common/daemon.h"
#include "node/task/daemon_state_for_tasks.h"
#include "runtime/container/inspect/stats.h"
#include "store/network/route.h"
#include "store/network/ui_site.h"

#include <sys/statvfs.h>
#include <unistd.h>

enum {
    PROC_FILE_MAX = 1 << 20,
};

/* --- what the state says ---------------------------------------------------------------------- */

static void copy_lists(struct usage_reading *reading, const struct usage_reading *before)
{
    reading->tasks = mem_alloc(before->tasks_n, sizeof(*reading->tasks));
    for (; reading->tasks_n < before->tasks_n; reading->tasks_n++) {
        struct usage_task *task = &reading->tasks[reading->tasks_n];
        *task = before->tasks[reading->tasks_n];
        task->service = str_copy(task->service);
        task->counters = (struct usage_counters){0};
    }
    reading->routes = mem_alloc(before->routes_n, sizeof(*reading->routes));
    for (; reading->routes_n < before->routes_n; reading->routes_n++) {
        const struct usage_route *route = &before->routes[reading->routes_n];
        reading->routes[reading->routes_n] = (struct usage_route){
            str_copy(route->address), str_copy(route->name), str_copy(route->service)};
    }
}

static int compare_usage_tasks(const void *a, const void *b)
{
    return strcmp(((const struct usage_task *)a)->service, ((const struct usage_task *)b)->service);
}

static void list_tasks(struct usage_reading *reading, struct daemon *d)
{
    struct task *tasks;
    size_t n;
    store_list(d->store, TABLE_TASK, BY_NODE_ID, d->id, &tasks, &n);
    reading->tasks = mem_alloc(n, sizeof(*reading->tasks));
    for (size_t i = 0; i < n; i++)
        reading->tasks[reading->tasks_n++] =
            (struct usage_task){.id = tasks[i].id,
                                .service = str_printf("%s.%s", tasks[i].stack, tasks[i].service),
                                .starts = tasks[i].run,
                                .is_running = tasks[i].state == TASK_RUNNING,
                                .own_network = tasks[i].network_task == 0};
    record_free_list(&task_type, tasks, n);
    if (n > 0)
        qsort(reading->tasks, n, sizeof(*reading->tasks), compare_usage_tasks);
}

static int compare_usage_routes(const void *a, const void *b)
{
    return strcmp(((const struct usage_route *)a)->address,
                  ((const struct usage_route *)b)->address);
}

/* The web UI is left out, because its calls wait for changes and would look slow. */
static void list_routes(struct usage_reading *reading, struct store *store)
{
    struct service *services;
    size_t n;
    store_routed(store, &services, &n);
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < services[i].spec.routes_n && !ui_site_is(&services[i]); k++) {
            const struct route_spec *route = &services[i].spec.routes[k];
            LIST_ADD(reading->routes) = (struct usage_route){
                traffic_address(route), str_printf("%s%s", route->host, str_or_empty(route->path)),
                str_printf("%s.%s", services[i].stack, services[i].name)};
        }
    record_free_list(&service_type, services, n);
    if (reading->routes_n > 0)
        qsort(reading->routes, reading->routes_n, sizeof(*reading->routes), compare_usage_routes);
}

void usage_reading_init(struct usage_reading *reading, const struct usage_reading *before,
                        struct daemon *d)
{
    *reading = (struct usage_reading){.at_ms = daemon_now_ms(d),
                                      .index = store_index(d->store),
                                      .has_ingress = d->task->has_ingress};
    if (before->at_ms != 0 && before->index == reading->index) {
        copy_lists(reading, before);
        return;
    }
    list_tasks(reading, d);
    list_routes(reading, d->store);
}

/* --- counters --------------------------------------------------------------------------------- */

static int64_t meminfo_bytes(const struct buf *text, const char *key)
{
    const char *at = strstr(str_or_empty(text->data), key);
    return at ? strtoll(at + strlen(key), NULL, 10) * 1024 : 0;
}

/* Both files are described in proc(5). */
static void read_node(struct usage_counters *ret)
{
    enum {
        IDLE = 3,
        IOWAIT,
        COLUMNS = 7
    };
    cleanup_buf struct buf stat = BUF_INIT, memory = BUF_INIT;
    struct err err;
    if (file_read("/proc/stat", PROC_FILE_MAX, &stat, &err) < 0 ||
        file_read("/proc/meminfo", PROC_FILE_MAX, &memory, &err) < 0 || stat.len < sizeof("cpu"))
        return;
    char *at = stat.data + strlen("cpu");
    for (int i = 0; i < COLUMNS; i++) {
        int64_t ticks = strtoll(at, &at, 10);
        if (i != IDLE && i != IOWAIT)
            ret->cpu_ns += ticks * (1000000000 / sysconf(_SC_CLK_TCK));
    }
    ret->memory_bytes =
        meminfo_bytes(&memory, "MemTotal:") - meminfo_bytes(&memory, "MemAvailable:");
    ret->time_ns = clock_mono_ns();
}

void usage_reading_take(struct usage_reading *reading, const struct usage_reading *before,
                        const struct daemon *d)
{
    struct statvfs disk;
    double load;
    read_node(&reading->node);
    if (getloadavg(&load, 1) == 1)
        reading->load_milli = (int64_t)(load * 1000);
    if (statvfs(d->data_dir, &disk) == 0) {
        reading->disk_bytes = (int64_t)((disk.f_blocks - disk.f_bfree) * disk.f_frsize);
        reading->disk_total_bytes = reading->disk_bytes + (int64_t)(disk.f_bavail * disk.f_frsize);
    }
    for (size_t i = 0; i < reading->tasks_n && d->runtime; i++) {
        struct usage_task *task = &reading->tasks[i];
        struct container_stats stats;
        char id[24];
        snprintf(id, sizeof(id), "t%" PRId64, task->id);
        if (task->is_running && container_stats(d->runtime, id, &stats, NULL) == 0)
            task->counters =
                (struct usage_counters){.time_ns = stats.time_ns,
                                        .run = stats.run,
                                        .cpu_ns = stats.cpu_ns,
                                        .memory_bytes = stats.memory_working_bytes,
                                        .rx_bytes = task->own_network ? stats.rx_bytes : 0,
                                        .tx_bytes = task->own_network ? stats.tx_bytes : 0};
    }
    if (reading->has_ingress)
        traffic_counts_read(d->runtime, before->at_ms != 0 ? &before->traffic : NULL,
                            &reading->traffic);
}

void usage_reading_release(struct usage_reading *reading)
{
    for (size_t i = 0; i < reading->tasks_n; i++)
        free(reading->tasks[i].service);
    for (size_t i = 0; i < reading->routes_n; i++) {
        free(reading->routes[i].address);
        free(reading->routes[i].name);
        free(reading->routes[i].service);
    }
    free(reading->tasks);
    free(reading->routes);
    traffic_counts_release(&reading->traffic);
    *reading = (struct usage_reading){0};
}

/* --- samples ---------------------------------------------------------------------------------- */

static int64_t per_second(int64_t grown, int64_t span_ns)
{
    return grown > 0 ? (int64_t)((double)grown * 1e9 / (double)span_ns) : 0;
}

static void add_counters(const struct usage_counters *before, const struct usage_counters *now,
                         struct usage_point *sum)
{
    sum->memory_bytes += now->memory_bytes;
    if (!before->time_ns || before->run != now->run || now->time_ns <= before->time_ns)
        return;
    int64_t span_ns = now->time_ns - before->time_ns;
    sum->cpu_micro += per_second(now->cpu_ns - before->cpu_ns, span_ns) / 1000;
    sum->rx_bytes += per_second(now->rx_bytes - before->rx_bytes, span_ns);
    sum->tx_bytes += per_second(now->tx_bytes - before->tx_bytes, span_ns);
}

/* A task that is new has had its first start, which is no restart. */
static void add_task(const struct usage_reading *before, const struct usage_task *task,
                     struct usage_point *sum)
{
    const struct usage_task *old = &(struct usage_task){0};
    for (size_t i = 0; i < before->tasks_n; i++)
        if (before->tasks[i].id == task->id)
            old = &before->tasks[i];
    add_counters(&old->counters, &task->counters, sum);
    if (task->starts > (old->starts ?: 1))
        sum->restarts += task->starts - (old->starts ?: 1);
}

static void compare_sites(const struct usage_reading *now, usage_sample_cb cb, void *arg)
{
    for (size_t i = 0; i < now->traffic.sites_n && now->routes_n > 0; i++) {
        const struct traffic_site *site = &now->traffic.sites[i];
        if (site->requests == 0)
            continue;
        const struct usage_route *route =
            bsearch(&(struct usage_route){.address = site->address}, now->routes, now->routes_n,
                    sizeof(*now->routes), compare_usage_routes);
        const struct usage_point point = {
            .at_ms = now->at_ms,
            .requests = site->requests,
            .errors = site->errors,
            .latency_us = site->timed ? site->timed_ms * 1000 / site->timed : 0};
        if (route)
            cb(arg, &(struct usage_series){USAGE_SITE, route->name, .service = route->service},
               &point, site->timed);
    }
}

void usage_reading_compare(const struct usage_reading *before, const struct usage_reading *now,
                           char *node, usage_sample_cb cb, void *arg)
{
    struct usage_point all = {
        .at_ms = now->at_ms, .disk_bytes = now->disk_bytes, .load_milli = now->load_milli};
    for (size_t i = 0; i < now->tasks_n;) {
        char *service = now->tasks[i].service;
        struct usage_point sum = {.at_ms = now->at_ms};
        bool has_run = false;
        for (; i < now->tasks_n && str_equal(now->tasks[i].service, service); i++) {
            add_task(before, &now->tasks[i], &sum);
            has_run |= now->tasks[i].counters.time_ns != 0;
        }
        if (has_run || sum.restarts > 0)
            cb(arg, &(struct usage_series){USAGE_SERVICE, service, .service = service}, &sum, 0);
        all.rx_bytes += sum.rx_bytes;
        all.tx_bytes += sum.tx_bytes;
    }
    add_counters(&before->node, &now->node, &all);
    cb(arg, &(struct usage_series){USAGE_NODE, .name = node}, &all, 0);
    compare_sites(now, cb, arg);
}
