/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/ui/read_usage_counters.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "node/common/daemon.h"
#include "runtime/container/inspect/stats.h"

#include <sys/statvfs.h>
#include <unistd.h>

enum {
    PROC_FILE_MAX = 1 << 20,
};

static void copy_tasks(struct reading *reading, const struct reading *before)
{
    reading->tasks = mem_alloc(before->tasks_n, sizeof(*reading->tasks));
    for (size_t i = 0; i < before->tasks_n; i++)
        reading->tasks[reading->tasks_n++] =
            (struct reading_task){.id = before->tasks[i].id,
                                  .stack = str_copy(before->tasks[i].stack),
                                  .service = str_copy(before->tasks[i].service),
                                  .own_network = before->tasks[i].own_network};
}

void usage_reading_init(struct reading *reading, const struct reading *before, struct daemon *d)
{
    struct task *tasks;
    size_t n;
    *reading = (struct reading){.at_ms = daemon_now_ms(d), .index = store_index(d->store)};
    if (before->at_ms != 0 && before->index == reading->index) {
        copy_tasks(reading, before);
        return;
    }
    store_list(d->store, TABLE_TASK, BY_NODE_ID, d->id, &tasks, &n);
    reading->tasks = mem_alloc(n, sizeof(*reading->tasks));
    for (size_t i = 0; i < n; i++)
        if (tasks[i].state == TASK_RUNNING)
            reading->tasks[reading->tasks_n++] = (struct reading_task){
                .id = tasks[i].id,
                .stack = str_copy(tasks[i].stack),
                .service = str_printf("%s.%s", tasks[i].stack, tasks[i].service),
                .own_network = tasks[i].network_task == 0};
    record_free_list(&task_type, tasks, n);
}

static int64_t meminfo_bytes(const struct buf *text, const char *key)
{
    const char *at = strstr(str_or_empty(text->data), key);
    return at ? strtoll(at + strlen(key), NULL, 10) * 1024 : 0;
}

/* Both files are described in proc(5). */
static void read_machine(struct counters *ret)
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

void usage_reading_take(struct reading *reading, const struct daemon *d)
{
    struct statvfs disk;
    read_machine(&reading->machine);
    if (statvfs(d->data_dir, &disk) == 0) {
        reading->disk_bytes = (int64_t)((disk.f_blocks - disk.f_bfree) * disk.f_frsize);
        reading->disk_total_bytes = reading->disk_bytes + (int64_t)(disk.f_bavail * disk.f_frsize);
    }
    for (size_t i = 0; i < reading->tasks_n && d->runtime; i++) {
        struct reading_task *task = &reading->tasks[i];
        struct container_stats stats;
        char id[24];
        snprintf(id, sizeof(id), "t%" PRId64, task->id);
        if (container_stats(d->runtime, id, &stats, NULL) == 0)
            task->counters = (struct counters){.time_ns = stats.time_ns,
                                               .run = stats.run,
                                               .cpu_ns = stats.cpu_ns,
                                               .memory_bytes = stats.memory_working_bytes,
                                               .rx_bytes = task->own_network ? stats.rx_bytes : 0,
                                               .tx_bytes = task->own_network ? stats.tx_bytes : 0};
    }
}

void usage_reading_release(struct reading *reading)
{
    for (size_t i = 0; i < reading->tasks_n; i++) {
        free(reading->tasks[i].stack);
        free(reading->tasks[i].service);
    }
    free(reading->tasks);
    *reading = (struct reading){0};
}

static int64_t per_second(int64_t grown, int64_t span_ns)
{
    return grown > 0 ? (int64_t)((double)grown * 1e9 / (double)span_ns) : 0;
}

void counters_sum(const struct counters *before, const struct counters *now,
                  struct usage_point *sum)
{
    sum->memory_bytes += now->memory_bytes;
    if (!before || !before->time_ns || before->run != now->run || now->time_ns <= before->time_ns)
        return;
    int64_t span_ns = now->time_ns - before->time_ns;
    sum->cpu_micro += per_second(now->cpu_ns - before->cpu_ns, span_ns) / 1000;
    sum->rx_bytes += per_second(now->rx_bytes - before->rx_bytes, span_ns);
    sum->tx_bytes += per_second(now->tx_bytes - before->tx_bytes, span_ns);
}
