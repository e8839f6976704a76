/* SPDX-License-Identifier: Apache-2.0 */
#include "node/storage/usage/node_usage.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/common/waiters.h"
#include "node/storage/usage/disk_watch.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/reconcile.h"
#include "runtime/container/inspect/stats.h"
#include "runtime/net/netns.h"

enum {
    CPU_WINDOW_MS = 200, /* two periods of a CPU limit */
    NET_DEV_MAX = 1 << 16,
};

struct measured {
    char id[AGENT_ID_BYTES];
    char *stack;
    char *netns; /* NULL: it has no network of its own */
    int64_t created_ms;
    struct container_stats first, last; /* zero: it does not run */
};

struct measuring {
    struct daemon *daemon;
    char *stack;
    struct measured *tasks;
    size_t tasks_n;
    int64_t first_ms;
    node_usage_cb cb;
    void *arg;
};

struct stack_usage *stack_usage_of(struct stack_usage_reply *reply, const char *name)
{
    for (size_t i = 0; i < reply->stacks_n; i++)
        if (str_equal(reply->stacks[i].name, name))
            return &reply->stacks[i];
    LIST_ADD(reply->stacks) = (struct stack_usage){.name = str_copy(name)};
    return &reply->stacks[reply->stacks_n - 1];
}

void stack_usage_add(struct stack_usage *sum, const struct stack_usage *part)
{
    sum->tasks += part->tasks;
    sum->cpu_milli += part->cpu_milli;
    sum->memory_bytes += part->memory_bytes;
    sum->swap_bytes += part->swap_bytes;
    sum->disk_bytes += part->disk_bytes;
    sum->disk_files += part->disk_files;
    sum->disk_incomplete |= part->disk_incomplete;
    sum->received_bytes += part->received_bytes;
    sum->sent_bytes += part->sent_bytes;
    if (part->traffic_since_ms &&
        (!sum->traffic_since_ms || part->traffic_since_ms < sum->traffic_since_ms))
        sum->traffic_since_ms = part->traffic_since_ms;
}

static void finish(struct measuring *m, const struct stack_usage_reply *usage)
{
    m->cb(m->arg, usage);
    for (size_t i = 0; i < m->tasks_n; i++) {
        free(m->tasks[i].stack);
        free(m->tasks[i].netns);
    }
    free(m->tasks);
    free(m->stack);
    free(m);
}

/* The namespace and its counters stay while the container is stopped. */
static void read_traffic(const char *netns, struct container_stats *stats)
{
    cleanup_buf struct buf text = BUF_INIT;
    struct err err;
    int home;
    if (netns_enter(netns, &home, &err) < 0)
        return;
    if (file_read("/proc/thread-self/net/dev", NET_DEV_MAX, &text, &err) == 0)
        stats_parse_network(str_or_empty(text.data), stats);
    netns_leave(home);
}

static void work_last(void *arg)
{
    struct measuring *m = arg;
    for (size_t i = 0; i < m->tasks_n; i++) {
        struct measured *t = &m->tasks[i];
        if (container_stats(m->daemon->runtime, t->id, &t->last, NULL) < 0 && t->netns)
            read_traffic(t->netns, &t->last);
    }
}

static struct stack_usage usage_of_task(const struct measured *t)
{
    const int64_t boot_ms = clock_wall_ms() - clock_boot_ms();
    struct stack_usage usage = {.memory_bytes = t->last.memory_working_bytes,
                                .swap_bytes = t->last.swap_bytes};
    if (t->first.time_ns && t->last.time_ns > t->first.time_ns && t->first.run == t->last.run)
        usage.cpu_milli =
            (t->last.cpu_ns - t->first.cpu_ns) * 1000 / (t->last.time_ns - t->first.time_ns);
    if (t->netns && t->last.network_known) {
        usage.received_bytes = t->last.rx_bytes;
        usage.sent_bytes = t->last.tx_bytes;
        usage.traffic_since_ms = t->created_ms > boot_ms ? t->created_ms : boot_ms;
    }
    return usage;
}

struct adding {
    const char *stack;
    struct stack_usage_reply *reply;
};

static void add_disk(void *arg, const char *stack, const struct disk_amount *used)
{
    const struct adding *adding = arg;
    if ((*adding->stack && !str_equal(stack, adding->stack)) ||
        (used && !used->bytes && !used->files))
        return;
    struct stack_usage *usage = stack_usage_of(adding->reply, stack);
    usage->disk_incomplete = !used;
    usage->disk_bytes = used ? used->bytes : 0;
    usage->disk_files = used ? used->files : 0;
}

static void done_last(void *arg)
{
    struct measuring *m = arg;
    const struct daemon *d = m->daemon;
    cleanup_of(stack_usage_reply) struct stack_usage_reply reply = {0};
    if (d->stopping || !d->task->disks) {
        finish(m, NULL);
        return;
    }
    disk_watch_each(d->task->disks, add_disk, &(struct adding){m->stack, &reply});
    for (size_t i = 0; i < m->tasks_n; i++) {
        const struct stack_usage usage = usage_of_task(&m->tasks[i]);
        stack_usage_add(stack_usage_of(&reply, m->tasks[i].stack), &usage);
    }
    LIST_ADD(reply.nodes) = (struct usage_node){
        .name = str_copy(d->name), .project_quotas = disk_watch_has_project_quotas(d->task->disks)};
    finish(m, &reply);
}

static bool poll_window(void *arg, bool last)
{
    struct measuring *m = arg;
    struct daemon *d = m->daemon;
    if (d->stopping || !d->task->disks) {
        finish(m, NULL);
        return true;
    }
    if (!last && (clock_boot_ms() - m->first_ms < CPU_WINDOW_MS ||
                  disk_watch_is_pending(d->task->disks, m->stack)))
        return false;
    daemon_job(d, POOL_CALLS, work_last, done_last, m);
    return true;
}

static void work_first(void *arg)
{
    struct measuring *m = arg;
    for (size_t i = 0; i < m->tasks_n; i++)
        container_stats(m->daemon->runtime, m->tasks[i].id, &m->tasks[i].first, NULL);
}

static void done_first(void *arg)
{
    struct measuring *m = arg;
    m->first_ms = clock_boot_ms();
    if (m->daemon->stopping)
        finish(m, NULL);
    else
        waiters_add(m->daemon->waiters, NODE_USAGE_DISK_MS, poll_window, m);
}

void node_usage_read(struct daemon *d, const char *stack, node_usage_cb cb, void *arg)
{
    struct measuring *m = mem_alloc(1, sizeof(*m));
    *m = (struct measuring){.daemon = d, .stack = str_copy(stack), .cb = cb, .arg = arg};
    for (const struct agent_view *a = reconcile_agents(d->task->reconcile); a; a = a->next) {
        if (a->phase == AGENT_GONE || (*stack && !str_equal(a->task.stack, stack)))
            continue;
        bool own_network = !a->task.network_task && !a->spec.options.network_host;
        struct measured task = {.stack = str_copy(str_or_empty(a->task.stack)),
                                .netns = own_network ? str_copy(a->netns) : NULL,
                                .created_ms = a->task.created_ms};
        memcpy(task.id, a->id, sizeof(task.id));
        LIST_ADD(m->tasks) = task;
    }
    if (d->task->disks)
        disk_watch_ask(d->task->disks, stack, 0);
    daemon_job(d, POOL_CALLS, work_first, done_first, m);
}
