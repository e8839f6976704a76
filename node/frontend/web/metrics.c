/* SPDX-License-Identifier: Apache-2.0 */
/*
 * /metrics: this member, what it knows of its cluster, and its own containers, in Prometheus' text
 * format (prometheus.io/docs/instrumenting/exposition_formats, names by
 * prometheus.io/docs/practices/naming). What the state says is read on the loop, what containers
 * use by a job.
 */
#include "base/base.h"
#include "base/fs/file.h"
#include "cluster/raft/consensus.h"
#include "node/backup/state/backup_schedule.h"
#include "node/cluster/leader/leader.h"
#include "node/cluster/member/heartbeat.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/frontend/http/http.h"
#include "node/frontend/web/metrics_offsite.h"
#include "node/frontend/web/web.h"
#include "node/monitor/status/diagnose.h"
#include "node/monitor/status/offsite_report.h"
#include "node/network/ingress/traffic_log.h"
#include "node/security/auth/rights.h"
#include "node/storage/usage/disk_watch.h"
#include "node/task/agent/agent_view.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/network/netsync.h"
#include "node/task/reconcile.h"
#include "node/task/sleep/sleep.h"
#include "node/task/standalone/standalone.h"
#include "runtime/container/inspect/stats.h"
#include "store/level.h"
#include "store/replication/replication.h"
#include "store/store.h"

#include <dirent.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

/* One container of this machine. */
struct measured {
    char id[24];
    char *stack, *service, *task;
    int64_t task_id;
    int64_t restarts;
    bool sleeping;
    bool beside; /* a task of its name was there before, and is about to go */
    bool known;
    struct container_stats stats;
};

struct measuring {
    struct http_request *request;
    struct daemon *daemon;
    struct runtime *runtime;
    struct buf out;
    struct measured *containers;
    size_t n;
};

/* --- the format ---------------------------------------------------------------------------- */

static void describe(struct buf *out, const char *name, const char *type, const char *help)
{
    buf_printf(out, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, type);
}

static void put_label(struct buf *out, const char *name, const char *value, const char *before)
{
    buf_printf(out, "%s%s=\"", before, name);
    for (const char *c = str_or_empty(value); *c; c++) {
        if (*c == '\\' || *c == '"')
            buf_putc(out, '\\');
        if (*c == '\n')
            buf_puts(out, "\\n");
        else
            buf_putc(out, *c);
    }
    buf_putc(out, '"');
}

static void put_one(struct buf *out, const char *name, const char *type, const char *help,
                    int64_t value)
{
    describe(out, name, type, help);
    buf_printf(out, "%s %" PRId64 "\n", name, value);
}

static void put_of(struct buf *out, const char *name, const char *label, const char *value,
                   int64_t number)
{
    buf_printf(out, "%s{", name);
    put_label(out, label, value, "");
    buf_printf(out, "} %" PRId64 "\n", number);
}

/* --- the cluster, as this member knows it -------------------------------------------------- */

static void put_nodes(struct daemon *d, struct buf *out)
{
    struct node *nodes;
    size_t n;
    store_list(d->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    describe(out, "wherry_node_up", "gauge", "1 if the node is up, 0 if it is down.");
    for (size_t i = 0; i < n; i++)
        put_of(out, "wherry_node_up", "node", nodes[i].name, nodes[i].status == NODE_UP);
    describe(out, "wherry_node_active", "gauge", "1 if the node accepts new tasks.");
    for (size_t i = 0; i < n; i++)
        put_of(out, "wherry_node_active", "node", nodes[i].name,
               nodes[i].availability == AVAILABLE_ACTIVE && !nodes[i].witness);
    describe(out, "wherry_node_certificate_expiry_timestamp_seconds", "gauge",
             "Expiry time of the node's certificate.");
    for (size_t i = 0; i < n; i++)
        if (nodes[i].cert_until_ms > 0)
            put_of(out, "wherry_node_certificate_expiry_timestamp_seconds", "node", nodes[i].name,
                   nodes[i].cert_until_ms / 1000);
    record_free_list(&node_type, nodes, n);
}

static void put_service(struct buf *out, const char *name, const struct service *s, int64_t value)
{
    buf_printf(out, "%s{", name);
    put_label(out, "stack", s->stack, "");
    put_label(out, "service", s->name, ",");
    buf_printf(out, "} %" PRId64 "\n", value);
}

static int64_t count_healthy(const struct task *tasks, size_t n, int64_t service_id)
{
    int64_t healthy = 0;
    for (size_t i = 0; i < n; i++)
        healthy += tasks[i].service_id == service_id && tasks[i].desired == DESIRED_RUN &&
                   task_is_healthy(&tasks[i]);
    return healthy;
}

static void put_problems(struct daemon *d, struct buf *out)
{
    const char *name = "wherry_service_problem";
    struct view view;
    struct plan plan = {0};
    view_read(d->store, daemon_now_ms(d), &view);
    scheduler_plan(&view, &plan);
    describe(
        out, name, "gauge",
        "What 'wherry status' reports about a service: 0 nothing, 1 needs attention, 2 broken.");
    for (size_t i = 0; i < view.services_n; i++) {
        cleanup_of(health_reply) struct health_reply findings = {0};
        if (view.services[i].removed)
            continue;
        diagnose_service(&view, &plan, &view.services[i], &findings);
        const struct health_finding *worst = diagnose_worst(&findings);
        put_service(out, name, &view.services[i],
                    worst ? 1 + str_equal(worst->level, FINDING_BROKEN) : 0);
    }
    plan_release(&plan);
    view_release(&view);
}

static void put_autoscale(const struct service *services, size_t n, struct buf *out)
{
    const char *min = "wherry_autoscale_min_replicas", *max = "wherry_autoscale_max_replicas";
    const char *scaled = "wherry_autoscale_last_scaled_timestamp_seconds";
    describe(out, min, "gauge", "The fewest tasks of an autoscaled service.");
    for (size_t i = 0; i < n; i++)
        if (services[i].spec.autoscale.max > 0 && !services[i].removed)
            put_service(out, min, &services[i], services[i].spec.autoscale.min);
    describe(out, max, "gauge", "The most tasks of an autoscaled service.");
    for (size_t i = 0; i < n; i++)
        if (services[i].spec.autoscale.max > 0 && !services[i].removed)
            put_service(out, max, &services[i], services[i].spec.autoscale.max);
    describe(out, scaled, "gauge", "When the count of an autoscaled service last changed.");
    for (size_t i = 0; i < n; i++)
        if (services[i].autoscale.scaled_ms > 0 && !services[i].removed)
            put_service(out, scaled, &services[i], services[i].autoscale.scaled_ms / 1000);
}

static void put_services(struct daemon *d, struct buf *out)
{
    struct service *services;
    struct task *tasks;
    size_t n, tasks_n;
    int64_t states[TASK_ENDED + 1] = {0};
    store_list(d->store, TABLE_SERVICE, BY_NONE, 0, &services, &n);
    store_list(d->store, TABLE_TASK, BY_NONE, 0, &tasks, &tasks_n);
    describe(out, "wherry_service_replicas", "gauge",
             "Desired number of tasks of a replicated service.");
    for (size_t i = 0; i < n; i++)
        if (services[i].spec.mode == MODE_REPLICATED && !services[i].removed)
            put_service(out, "wherry_service_replicas", &services[i],
                        services[i].stopped ? 0 : services[i].spec.replicas);
    describe(out, "wherry_service_healthy_tasks", "gauge",
             "Tasks of a service that are running, and healthy if they have a health check.");
    for (size_t i = 0; i < n; i++)
        if (!mode_is_job(services[i].spec.mode) && !services[i].removed)
            put_service(out, "wherry_service_healthy_tasks", &services[i],
                        count_healthy(tasks, tasks_n, services[i].id));
    put_autoscale(services, n, out);
    put_problems(d, out);
    for (size_t i = 0; i < tasks_n; i++)
        states[standalone_task_rests(&tasks[i]) ? TASK_COMPLETE : tasks[i].state]++;
    describe(out, "wherry_tasks", "gauge", "Tasks in the cluster, by state.");
    for (int i = 0; task_state_names[i]; i++)
        put_of(out, "wherry_tasks", "state", task_state_names[i], states[i]);
    record_free_list(&service_type, services, n);
    record_free_list(&task_type, tasks, tasks_n);
}

static void put_volumes(struct daemon *d, struct buf *out)
{
    const char *current = "wherry_volume_copy_current", *percent = "wherry_volume_resync_percent";
    const char *since = "wherry_volume_behind_since_timestamp_seconds";
    struct volume *volumes;
    size_t n;
    store_list(d->store, TABLE_VOLUME, BY_NONE, 0, &volumes, &n);
    describe(out, current, "gauge", "1 if the second copy of a replicated volume is current.");
    for (size_t i = 0; i < n; i++)
        if (volume_is_replicated(&volumes[i]))
            put_of(out, current, "volume", volumes[i].name,
                   replication_has_data(&volumes[i].replication) &&
                       volumes[i].replication.second_state == COPY_CURRENT);
    describe(out, since, "gauge", "Last time that a second copy which is behind was current.");
    for (size_t i = 0; i < n; i++)
        if (volumes[i].replication.second_state != COPY_CURRENT &&
            volumes[i].replication.behind_ms > 0)
            put_of(out, since, "volume", volumes[i].name, volumes[i].replication.behind_ms / 1000);
    describe(out, percent, "gauge", "Progress of a second copy that is catching up.");
    for (size_t i = 0; i < n; i++)
        if (volumes[i].replication.resync_percent > 0)
            put_of(out, percent, "volume", volumes[i].name, volumes[i].replication.resync_percent);
    record_free_list(&volume_type, volumes, n);
}

static void put_backups(struct daemon *d, struct buf *out)
{
    const char *last = "wherry_backup_last_success_timestamp_seconds";
    int64_t last_ms = backup_schedule_last_ms(d);
    put_one(out, "wherry_backup_failing", "gauge", "1 if this node's last scheduled backup failed.",
            *backup_schedule_error(d) != '\0');
    describe(out, last, "gauge", "Last time this node had an up-to-date backup.");
    if (last_ms > 0)
        buf_printf(out, "%s %" PRId64 "\n", last, last_ms / 1000);
    cleanup_of(offsite_list_reply) struct offsite_list_reply report = {0};
    offsite_report(d->store, &(struct caller){.trusted = true}, daemon_now_ms(d), &report);
    metrics_offsite(&report, out);
}

static void put_paths(struct daemon *d, struct buf *out)
{
    const char *name = "wherry_network_encrypted";
    cleanup_of(network_status_reply) struct network_status_reply net = {0};
    if (d->task->netsync)
        netsync_describe(d->task->netsync, &net);
    describe(out, name, "gauge", "1 if this node encrypts its container traffic to that node.");
    for (size_t i = 0; i < net.ways_n; i++)
        put_of(out, name, "node", str_or_empty(net.ways[i].to), net.ways[i].encrypted);
}

static void put_stack_bytes(void *arg, const char *stack, const struct disk_amount *used)
{
    if (used && used->bytes + used->files > 0)
        put_of(arg, "wherry_stack_disk_bytes", "stack", stack, used->bytes);
}

static void put_stack_files(void *arg, const char *stack, const struct disk_amount *used)
{
    if (used && used->bytes + used->files > 0)
        put_of(arg, "wherry_stack_disk_files", "stack", stack, used->files);
}

/* A scrape does not wait for a scan: the next one has its result. */
static void put_stack_disks(struct daemon *d, struct buf *out)
{
    enum {
        AGE_MS = 3600000, /* of the figures of stacks without a disk quota */
    };
    if (!d->task->disks)
        return;
    disk_watch_ask(d->task->disks, "", AGE_MS);
    describe(out, "wherry_stack_disk_bytes", "gauge", "Disk space that a stack uses on this node.");
    disk_watch_each(d->task->disks, put_stack_bytes, out);
    describe(out, "wherry_stack_disk_files", "gauge", "Files that a stack has on this node.");
    disk_watch_each(d->task->disks, put_stack_files, out);
}

static void put_member(struct daemon *d, struct buf *out)
{
    describe(out, "wherry_build_info", "gauge", "Version of this node's daemon.");
    put_of(out, "wherry_build_info", "version", WHERRY_VERSION, 1);
    put_one(out, "wherry_member", "gauge", "1 if this node is part of a cluster.",
            d->waiters != NULL);
    if (!d->waiters)
        return;
    int64_t leader = consensus_leader(d->consensus);
    put_one(out, "wherry_raft_has_leader", "gauge", "1 if this node knows of a leader.",
            leader != 0);
    put_one(out, "wherry_raft_is_leader", "gauge", "1 if this node is the leader.",
            leader == d->id);
    put_one(out, "wherry_raft_term", "gauge", "Current Raft term (number of elections so far).",
            consensus_term(d->consensus));
    put_one(out, "wherry_raft_commit_index", "gauge", "Index of the last committed Raft log entry.",
            consensus_commit_index(d->consensus));
    put_one(out, "wherry_raft_applied_index", "gauge",
            "Index of the last entry applied to this node's state.", store_index(d->store));
    put_one(out, "wherry_raft_contact", "gauge",
            "1 if this node has had recent contact with a leader.", daemon_is_synced(d));
    put_one(out, "wherry_raft_resting", "gauge",
            "1 while the cluster is idle and Raft heartbeats are suspended.",
            consensus_is_quiesced(d->consensus));
    put_one(out, "wherry_cluster_level", "gauge", "Feature level in use.", store_level(d->store));
}

static void put_cluster(struct daemon *d, struct buf *out)
{
    put_backups(d, out);
    put_paths(d, out);
    put_nodes(d, out);
    put_services(d, out);
    put_volumes(d, out);
    put_stack_disks(d, out);
}

/* --- this process -------------------------------------------------------------------------- */

static int64_t count_files(const char *path)
{
    DIR *dir = opendir(path);
    int64_t n = -3; /* ".", ".." and this one */
    while (dir && readdir(dir))
        n++;
    if (dir)
        closedir(dir);
    return n > 0 ? n : 0;
}

static void put_process(struct measuring *m)
{
    cleanup_buf struct buf stat = BUF_INIT;
    struct statvfs disk;
    struct err err;
    unsigned long long user = 0, system = 0, start = 0;
    long pages = 0;
    const char *rest = NULL;
    if (file_read("/proc/self/stat", 4096, &stat, &err) == 0) {
        buf_putc(&stat, '\0');
        rest = strrchr(stat.data, ')');
    }
    /* proc(5): utime, stime, starttime and rss are the 14th, 15th, 22nd and 24th field. */
    if (rest)
        sscanf(rest + 1,
               " %*c %*d %*d %*d %*d %*d %*u %*u %*u %*u %*u %llu %llu %*d %*d %*d %*d %*d %*d "
               "%llu %*u %ld",
               &user, &system, &start, &pages);
    double ticks = (double)sysconf(_SC_CLK_TCK);
    struct timespec boot, now;
    clock_gettime(CLOCK_BOOTTIME, &boot);
    clock_gettime(CLOCK_REALTIME, &now);
    describe(&m->out, "process_cpu_seconds_total", "counter", "CPU time used by the daemon.");
    buf_printf(&m->out, "process_cpu_seconds_total %.2f\n", (double)(user + system) / ticks);
    put_one(&m->out, "process_resident_memory_bytes", "gauge", "Memory used by the daemon.",
            (int64_t)pages * sysconf(_SC_PAGESIZE));
    put_one(&m->out, "process_open_fds", "gauge", "Open file descriptors of the daemon.",
            count_files("/proc/self/fd"));
    describe(&m->out, "process_start_time_seconds", "gauge", "Start time of the daemon.");
    buf_printf(&m->out, "process_start_time_seconds %.2f\n",
               (double)now.tv_sec - (double)boot.tv_sec + (double)start / ticks);
    if (statvfs(m->daemon->data_dir, &disk) == 0) {
        put_one(&m->out, "wherry_disk_free_bytes", "gauge",
                "Free space on the file system of the data directory.",
                (int64_t)(disk.f_bavail * disk.f_frsize));
        put_one(&m->out, "wherry_disk_size_bytes", "gauge",
                "Size of the file system of the data directory.",
                (int64_t)(disk.f_blocks * disk.f_frsize));
    }
}

/* --- containers ---------------------------------------------------------------------------- */

enum number {
    NUMBER_SECONDS, /* of nanoseconds */
    NUMBER_MICRO,   /* seconds of microseconds */
    NUMBER_PLAIN,
};

static const struct {
    const char *name, *type, *help;
    size_t offset;
    enum number number;
    bool if_set; /* 0 is not given: no limit */
} metrics[] = {
#define STAT(member) offsetof(struct container_stats, member)
    {"wherry_container_cpu_seconds_total", "counter", "CPU time used.", STAT(cpu_ns),
     NUMBER_SECONDS, false},
    {"wherry_container_cpu_throttled_seconds_total", "counter", "Time throttled by the CPU limit.",
     STAT(throttled_ns), NUMBER_SECONDS, false},
    {"wherry_container_memory_bytes", "gauge", "Memory usage, including the page cache.",
     STAT(memory_bytes), NUMBER_PLAIN, false},
    {"wherry_container_memory_working_set_bytes", "gauge",
     "Memory usage, excluding inactive file cache.", STAT(memory_working_bytes), NUMBER_PLAIN,
     false},
    {"wherry_container_memory_swap_bytes", "gauge", "Memory that is in swap.", STAT(swap_bytes),
     NUMBER_PLAIN, false},
    {"wherry_container_memory_limit_bytes", "gauge", "Memory limit.", STAT(memory_limit_bytes),
     NUMBER_PLAIN, true},
    {"wherry_container_oom_kills_total", "counter",
     "Processes killed by the OOM killer in this run.", STAT(oom_kills), NUMBER_PLAIN, false},
    {"wherry_container_processes", "gauge", "Number of processes and threads.", STAT(pids),
     NUMBER_PLAIN, false},
    {"wherry_container_fs_read_bytes_total", "counter", "Bytes read from block devices.",
     STAT(read_bytes), NUMBER_PLAIN, false},
    {"wherry_container_fs_written_bytes_total", "counter", "Bytes written to block devices.",
     STAT(write_bytes), NUMBER_PLAIN, false},
    {"wherry_container_network_receive_bytes_total", "counter",
     "Received on the container's own network interfaces.", STAT(rx_bytes), NUMBER_PLAIN, false},
    {"wherry_container_network_transmit_bytes_total", "counter",
     "Sent on the container's own network interfaces.", STAT(tx_bytes), NUMBER_PLAIN, false},
    {"wherry_container_network_receive_dropped_total", "counter",
     "Received packets that were dropped.", STAT(rx_dropped), NUMBER_PLAIN, false},
    {"wherry_container_pressure_cpu_waiting_seconds_total", "counter",
     "Time that at least one process waited for CPU (cgroup v2).", STAT(cpu_pressure.some_us),
     NUMBER_MICRO, false},
    {"wherry_container_pressure_memory_waiting_seconds_total", "counter",
     "Time that at least one process waited for memory (cgroup v2).", STAT(memory_pressure.some_us),
     NUMBER_MICRO, false},
    {"wherry_container_pressure_io_waiting_seconds_total", "counter",
     "Time that at least one process waited for disk I/O (cgroup v2).", STAT(io_pressure.some_us),
     NUMBER_MICRO, false},
#undef STAT
};

static void put_container(struct buf *out, const char *name, const struct measured *c)
{
    buf_printf(out, "%s{", name);
    put_label(out, "stack", c->stack, "");
    put_label(out, "service", c->service, ",");
    put_label(out, "task", c->task, ",");
    if (c->beside)
        put_label(out, "container", c->id, ",");
    buf_puts(out, "} ");
}

static void put_containers(struct measuring *m)
{
    for (size_t i = 0; i < ARRAY_SIZE(metrics); i++) {
        describe(&m->out, metrics[i].name, metrics[i].type, metrics[i].help);
        for (size_t k = 0; k < m->n; k++) {
            const struct measured *c = &m->containers[k];
            int64_t value = *(const int64_t *)((const char *)&c->stats + metrics[i].offset);
            if (!c->known || (metrics[i].if_set && value == 0))
                continue;
            put_container(&m->out, metrics[i].name, c);
            if (metrics[i].number == NUMBER_PLAIN)
                buf_printf(&m->out, "%" PRId64 "\n", value);
            else
                buf_printf(&m->out, "%.6f\n",
                           (double)value / (metrics[i].number == NUMBER_SECONDS ? 1e9 : 1e6));
        }
    }
    describe(&m->out, "wherry_container_restarts_total", "counter", "Number of task restarts.");
    for (size_t k = 0; k < m->n; k++) {
        put_container(&m->out, "wherry_container_restarts_total", &m->containers[k]);
        buf_printf(&m->out, "%" PRId64 "\n", m->containers[k].restarts);
    }
    describe(&m->out, "wherry_container_sleeping", "gauge", "1 while the task sleeps.");
    for (size_t k = 0; k < m->n; k++) {
        put_container(&m->out, "wherry_container_sleeping", &m->containers[k]);
        buf_printf(&m->out, "%d\n", m->containers[k].sleeping);
    }
}

/* The tasks here that run. */
static void list_containers(struct measuring *m)
{
    const struct agent_view *agents =
        m->daemon->task->reconcile ? reconcile_agents(m->daemon->task->reconcile) : NULL;
    size_t n = 0;
    for (const struct agent_view *a = agents; a; a = a->next)
        n++;
    m->containers = mem_alloc(n, sizeof(*m->containers));
    for (const struct agent_view *a = agents; a; a = a->next) {
        struct measured *c = &m->containers[m->n];
        if ((!agent_view_is_running(a) || (a->ending && a->phase == AGENT_STOP)) &&
            !sleep_is_hidden(a))
            continue;
        c->sleeping = sleep_is_resting(a);
        memcpy(c->id, a->id, sizeof(c->id));
        c->stack = str_copy(a->task.stack);
        c->service = str_copy(a->task.service);
        c->task = str_printf("%s.%s.%" PRId64, a->task.stack, a->task.service, a->task.slot);
        c->task_id = a->task.id;
        c->restarts = a->run > 1 ? a->run - 1 : 0;
        m->n++;
    }
}

/* No two series may be the same: of tasks of one name the first has the plain labels. */
static void tell_apart(struct measuring *m)
{
    for (size_t i = 0; i < m->n; i++)
        for (size_t k = 0; k < m->n && !m->containers[i].beside; k++)
            m->containers[i].beside = m->containers[k].task_id < m->containers[i].task_id &&
                                      str_equal(m->containers[k].task, m->containers[i].task);
}

static void work(void *arg)
{
    struct measuring *m = arg;
    tell_apart(m);
    for (size_t i = 0; i < m->n; i++) {
        struct err err;
        m->containers[i].known =
            container_stats(m->runtime, m->containers[i].id, &m->containers[i].stats, &err) == 0;
    }
    put_process(m);
    put_containers(m);
    if (m->runtime)
        traffic_metrics(m->runtime, &m->out);
}

static void done(void *arg)
{
    struct measuring *m = arg;
    http_answer(m->request, 200, "text/plain; version=0.0.4; charset=utf-8", &m->out);
    for (size_t i = 0; i < m->n; i++) {
        free(m->containers[i].stack);
        free(m->containers[i].service);
        free(m->containers[i].task);
    }
    free(m->containers);
    free(m);
}

void web_metrics(struct daemon *d, struct http_request *r, bool node_only)
{
    struct measuring *m = mem_alloc(1, sizeof(*m));
    m->request = r;
    m->daemon = d;
    m->runtime = node_only ? NULL : d->runtime;
    m->out = (struct buf)BUF_INIT;
    put_member(d, &m->out);
    if (d->waiters && !node_only)
        put_cluster(d, &m->out);
    if (m->runtime)
        list_containers(m);
    daemon_job(d, POOL_CALLS, work, done, m);
}
