/* SPDX-License-Identifier: Apache-2.0 */
/* The blocking parts of sleeping. While a job makes its agent busy, it owns the sleeper's watch. */
#include "node/task/sleep/sleeper.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/task/daemon_parts.h"
#include "node/task/health/port_check.h"
#include "node/task/reconcile.h"
#include "runtime/container/exec/attach.h"
#include "runtime/container/inspect/processes.h"
#include "runtime/container/inspect/stats.h"
#include "runtime/container/lifecycle/sleep.h"
#include "runtime/net/listeners.h"
#include "runtime/net/netns.h"
#include "runtime/net/tcp_connections.h"
#include "runtime/swap/working_set.h"

#include <unistd.h>

enum {
    UNIX_TABLE_MAX = 4 << 20,
    PORT_FIRST_CLIENT = 32768,
    PORT_POSTGRES = 5432,
    LEARN_STEP_US = 50000, /* while it is still answering its first request */
    LEARN_STEPS_MAX = 40,
};

struct sleep_job {
    struct sleeper *sleeper;
    struct runtime *runtime;
    char id[24];
    char *netns;
    int64_t run;
    struct spec spec; /* of an attempt */
    char **shared;    /* likewise: the targets of mounts that others may have too */
    size_t shared_n;
    struct traffic_watch *watch;
    int guard_fd;
    struct traffic_filter filter;
    struct packet_hold *hold;
    struct held_ports ports;
    bool too_many_ports;
    /* Open connections get all of @after_ms, even under memory pressure: the server would close
     * them for their age as it wakes, and with them the request that woke it. */
    int64_t idle_ms, after_ms;
    int64_t cpu_ms, cpu_ns;
    bool was_working;
    struct sleep_result result;
    void (*done)(struct sleeper *s, const struct sleep_result *result);
};

static void free_job(void *arg)
{
    struct sleep_job *job = arg;
    record_release(&spec_type, &job->spec);
    free(job->shared);
    free(job->netns);
    free(job);
}

static void on_done(void *arg)
{
    struct sleep_job *job = arg;
    struct sleeper *s = job->sleeper;
    struct agent *a = s->agent;
    a->busy = false;
    s->watch = job->watch;
    s->guard_fd = job->guard_fd;
    s->hold = job->hold;
    s->ports = job->ports;
    if (!a->daemon->stopping && job->done)
        job->done(s, &job->result);
    free_job(job);
    agent_step(a);
}

static struct sleep_job *new_job(const struct sleeper *s)
{
    struct sleep_job *job = mem_alloc(1, sizeof(*job));
    job->runtime = s->agent->daemon->runtime;
    memcpy(job->id, s->agent->id, sizeof(job->id));
    return job;
}

static void begin(struct sleeper *s, struct sleep_job *job, job_work_cb work,
                  void (*done)(struct sleeper *, const struct sleep_result *))
{
    struct agent *a = s->agent;
    check(!a->busy);
    a->busy = true;
    job->sleeper = s;
    job->netns = str_copy(a->netns);
    job->run = a->run;
    job->watch = steal(&s->watch);
    job->guard_fd = steal_fd(&s->guard_fd);
    job->hold = steal(&s->hold);
    job->filter = s->filter;
    job->ports = s->ports;
    job->idle_ms = sleeper_idle_ms(s);
    job->after_ms = a->spec.sleep.after_ms;
    job->cpu_ms = s->cpu_ms;
    job->cpu_ns = s->cpu_ns;
    job->was_working = s->was_working;
    job->result.state = s->state;
    job->done = done;
    daemon_job(a->daemon, POOL_SLEEP, work, on_done, job);
}

/* --- what the task does ----------------------------------------------------------------------- */

/* Fill in the verdict. Returns true if the task is idle. */
static bool judge(struct sleep_job *job)
{
    cleanup_free struct tcp_connection *connections = NULL;
    struct idle_sample sample = {.filter = &job->filter,
                                 .idle_ms = job->after_ms,
                                 .cpu_ns = job->result.cpu_ns - job->cpu_ns,
                                 .has_work = job->was_working && job->result.is_working,
                                 .window_ms = clock_boot_ms() - job->cpu_ms};
    if (tcp_connections_read_all(job->netns, &connections, &sample.connections_n,
                                 &job->result.err) < 0)
        return false;
    sample.connections = connections;
    job->result.verdict = idle_judge(&sample);
    return job->result.verdict.idle;
}

static bool has_port(const struct held_ports *ports, struct held_port port)
{
    for (size_t i = 0; i < ports->n; i++)
        if (ports->list[i].protocol == port.protocol && ports->list[i].port == port.port)
            return true;
    return false;
}

static void add_port(struct sleep_job *job, struct held_ports *ports, struct held_port port)
{
    if (traffic_filter_ignores(&job->filter, port.port) || has_port(ports, port))
        return;
    if (ports->n == HELD_PORTS_MAX)
        job->too_many_ports = true;
    else
        ports->list[ports->n++] = port;
}

static bool is_localhost(const struct in6_addr *address)
{
    return IN6_IS_ADDR_LOOPBACK(address) ||
           (IN6_IS_ADDR_V4MAPPED(address) && address->s6_addr[12] == IN_LOOPBACKNET);
}

/* The ports that it can be reached on. With @unix_table, also read its Unix sockets. */
static int read_ports(struct sleep_job *job, struct held_ports *ret, struct buf *unix_table)
{
    cleanup_free struct listener *list = NULL;
    size_t n = 0;
    int home, rv = netns_enter(job->netns, &home, &job->result.err);
    if (rv < 0)
        return rv;
    rv = listeners_read(&list, &n, &job->result.err);
    if (rv == 0 && unix_table)
        rv = file_read("/proc/thread-self/net/unix", UNIX_TABLE_MAX, unix_table, &job->result.err);
    netns_leave(home);
    ret->n = 0;
    for (size_t i = 0; i < n; i++)
        if (!is_localhost(&list[i].address))
            add_port(job, ret, (struct held_port){list[i].protocol, list[i].port});
    return rv;
}

/* listeners.h takes these for the ports of clients. */
static bool is_unlisted(struct held_port port)
{
    return port.protocol == IPPROTO_UDP && port.port >= PORT_FIRST_CLIENT;
}

/* One that is frozen before it has opened a port would refuse the first request for it. */
static bool has_opened_all(const struct sleep_job *job)
{
    struct port_check *expected = port_check_new(&job->spec, NULL, 0, job->netns);
    bool all = true;
    for (size_t i = 0; expected && !job->too_many_ports && i < expected->ports_n; i++)
        all &= has_port(&job->ports, (struct held_port){IPPROTO_TCP, expected->ports[i]}) ||
               traffic_filter_ignores(&job->filter, expected->ports[i]);
    port_check_free(expected);
    return all;
}

/* True if only requests that we would see can come. */
static bool can_be_woken(struct sleep_job *job)
{
    cleanup_buf struct buf table = BUF_INIT;
    if (read_ports(job, &job->ports, job->shared_n ? &table : NULL) < 0)
        return false;
    for (size_t i = 0; i < job->spec.ports_n; i++) {
        const struct held_port port = {IPPROTO_UDP, (uint16_t)job->spec.ports[i].target};
        if (job->spec.ports[i].protocol == PROTOCOL_UDP && is_unlisted(port))
            add_port(job, &job->ports, port);
    }
    job->result.verdict.cause = AWAKE_UNIX_SOCKET;
    for (size_t i = 0; i < job->shared_n; i++)
        if (idle_has_socket_in(str_or_empty(table.data), job->shared[i]))
            return false;
    job->result.verdict.cause = job->ports.n > 0 ? AWAKE_NOT_WELL : AWAKE_NO_PORT;
    return job->ports.n > 0 && has_opened_all(job);
}

static void work_measure(void *arg)
{
    struct sleep_job *job = arg;
    struct container_stats stats;
    if (container_stats(job->runtime, job->id, &stats, &job->result.err) < 0)
        return;
    job->result.cpu_ns = stats.cpu_ns;
    job->result.is_working = container_is_working(job->runtime, job->id);
    job->result.size_bytes = stats.memory_anon_bytes;
    job->result.held_bytes = stats.memory_bytes;
}

void sleeper_run_measure(struct sleeper *s)
{
    begin(s, new_job(s), work_measure, sleeper_on_measured);
}

/* --- falling asleep --------------------------------------------------------------------------- */

/* Once nothing can slip past any more, see whether something just has. */
static bool is_still_idle(struct sleep_job *job)
{
    if (!traffic_watch_take(job->watch))
        return judge(job);
    job->result.verdict = (struct idle_verdict){.cause = AWAKE_TRAFFIC};
    return false;
}

static void attempt_freeze(struct sleep_job *job)
{
    struct err *err = &job->result.err;
    struct traffic_filter asleep = job->filter;
    struct err ignored;
    /* One that should stop does so once its connections are closed. */
    asleep.kind = job->spec.sleep.mode == SLEEP_STOP ? TRAFFIC_CLOSE : TRAFFIC_DATA;
    if (traffic_watch_set(job->watch, &asleep, err) == 0 && is_still_idle(job) &&
        container_freeze_idle(job->runtime, job->id, job->idle_ms, err) == 0)
        job->result.state = SLEEPER_FROZEN;
    else
        traffic_watch_set(job->watch, &job->filter, &ignored);
}

static void release(struct sleep_job *job)
{
    struct err err;
    if (packet_hold_release(job->netns, job->hold, &err) < 0 && err.code != ERR_NOTFOUND)
        log_warn("node", "%s: deliver its requests: %s", job->id, err.msg);
    packet_hold_free(steal(&job->hold));
}

static void attempt_stop(struct sleep_job *job)
{
    struct err *err = &job->result.err;
    if (packet_hold_begin(job->netns, &job->ports, &job->hold, err) < 0)
        return;
    if (is_still_idle(job) && !job->result.verdict.has_peers &&
        container_note_stop(job->runtime, job->id, job->run, &job->ports, job->idle_ms, err) == 0)
        job->result.state = SLEEPER_STOPPING;
    else
        release(job);
}

static void work_attempt(void *arg)
{
    struct sleep_job *job = arg;
    work_measure(job);
    if (job->result.err.code != 0 || !can_be_woken(job) || !judge(job))
        return;
    /* A stop would break the connections of a pool, and with them the next request. A worker would
     * no longer hear of its next job. */
    if (job->spec.sleep.mode == SLEEP_STOP && !job->result.verdict.has_peers &&
        !job->too_many_ports)
        attempt_stop(job);
    else
        attempt_freeze(job);
}

static bool is_shared(const struct agent *a, const struct mount_spec *mount)
{
    if (mount->kind != MOUNT_VOLUME)
        return true;
    for (const struct agent *other = reconcile_agents(a->daemon->task->reconcile); other;
         other = other->next)
        for (size_t i = 0; other->task.service_id != a->task.service_id && i < other->spec.mounts_n;
             i++)
            if (*str_or_empty(mount->source) &&
                str_equal(other->spec.mounts[i].source, mount->source))
                return true;
    return false;
}

void sleeper_run_attempt(struct sleeper *s)
{
    struct sleep_job *job = new_job(s);
    record_copy(&spec_type, &s->agent->spec, &job->spec);
    s->mode = job->spec.sleep.mode;
    for (size_t i = 0; i < job->spec.mounts_n; i++)
        if (is_shared(s->agent, &job->spec.mounts[i]))
            LIST_ADD(job->shared) = job->spec.mounts[i].target;
    begin(s, job, work_attempt, sleeper_on_attempted);
}

/* --- the watch -------------------------------------------------------------------------------- */

static void work_watch(void *arg)
{
    struct sleep_job *job = arg;
    const bool frozen = job->result.state == SLEEPER_FROZEN;
    int fds[1 + TRAFFIC_DEVICES_MAX];
    struct err err;
    /* Already now, so that the kernel can make room for a crowd rather than kill it. */
    if (job->spec.sleep.mode == SLEEP_FREEZE)
        container_allow_swap(job->runtime, job->id);
    if (frozen)
        job->filter.kind = job->spec.sleep.mode == SLEEP_STOP ? TRAFFIC_CLOSE : TRAFFIC_DATA;
    if (traffic_watch_open(job->netns, &job->filter, &job->watch, &job->result.err) < 0)
        return;
    fds[0] = job->watch->fd;
    memcpy(fds + 1, job->watch->sockets, job->watch->sockets_n * sizeof(*fds));
    if (attach_hand_over(job->runtime, job->id, fds, 1 + job->watch->sockets_n, &job->guard_fd,
                         &err) < 0)
        log_debug("node", "%s: %s", job->id, err.msg);
    if (frozen)
        judge(job);
}

void sleeper_run_watch(struct sleeper *s)
{
    struct sleep_job *job = new_job(s);
    job->spec.sleep.mode = s->state == SLEEPER_FROZEN ? s->mode : s->agent->spec.sleep.mode;
    begin(s, job, work_watch, sleeper_on_watching);
}

static void work_drop_watch(void *arg)
{
    struct sleep_job *job = arg;
    traffic_watch_free(job->watch);
    if (job->guard_fd >= 0)
        close(job->guard_fd);
}

void sleeper_drop_watch(struct sleeper *s)
{
    if (!s->watch)
        return;
    struct sleep_job *job = new_job(s);
    job->watch = steal(&s->watch);
    job->guard_fd = steal_fd(&s->guard_fd);
    if (!s->agent->daemon->stopping) {
        daemon_job(s->agent->daemon, POOL_SLEEP, work_drop_watch, free_job, job);
        return;
    }
    work_drop_watch(job);
    free_job(job);
}

/* --- a stopped task --------------------------------------------------------------------------- */

static void work_hold(void *arg)
{
    struct sleep_job *job = arg;
    packet_hold_begin(job->netns, &job->ports, &job->hold, &job->result.err);
}

void sleeper_run_hold(struct sleeper *s)
{
    begin(s, new_job(s), work_hold, sleeper_on_holding);
}

/* PostgreSQL opens its port early, and refuses clients until it has one of these processes. */
static bool is_postgres_starting(struct sleep_job *job)
{
    struct container_process *processes;
    size_t n;
    bool is_postgres = false, is_ready = false;
    if (container_processes(job->runtime, job->id, &processes, &n, &(struct err){0}) < 0)
        return false;
    for (size_t i = 0; i < n; i++) {
        const char *command = processes[i].command;
        const char *end = command + strcspn(command, " :");
        is_postgres |= end - command >= 8 && str_starts(end - 8, "postgres");
        is_ready |= str_starts(command, "postgres: ") &&
                    (strstr(command, "walwriter") || strstr(command, "walreceiver"));
    }
    container_processes_free(processes, n);
    return is_postgres && !is_ready;
}

static void work_ports(void *arg)
{
    struct sleep_job *job = arg;
    struct held_ports now = {0};
    job->result.listens_on_all = read_ports(job, &now, NULL) == 0;
    for (size_t i = 0; i < job->ports.n; i++) {
        const bool listens = has_port(&now, job->ports.list[i]);
        job->result.listens_on_any |= listens || is_unlisted(job->ports.list[i]);
        job->result.listens_on_all &= listens;
    }
    if (has_port(&now, (struct held_port){IPPROTO_TCP, PORT_POSTGRES}) && is_postgres_starting(job))
        job->result.listens_on_any = job->result.listens_on_all = false;
}

void sleeper_run_ports(struct sleeper *s)
{
    begin(s, new_job(s), work_ports, sleeper_on_ports);
}

static void work_release(void *arg)
{
    struct sleep_job *job = arg;
    release(job);
    container_drop_stop_note(job->runtime, job->id);
}

void sleeper_run_release(struct sleeper *s)
{
    s->owes_release = false;
    begin(s, new_job(s), work_release, NULL);
}

/* --- a frozen task ---------------------------------------------------------------------------- */

static void work_recheck(void *arg)
{
    judge(arg);
}

void sleeper_run_recheck(struct sleeper *s)
{
    s->due_ms = 0;
    begin(s, new_job(s), work_recheck, sleeper_on_rechecked);
}

static void work_thaw(void *arg)
{
    struct sleep_job *job = arg;
    container_wake(job->runtime, job->id);
}

static void work_thaw_from_swap(void *arg)
{
    struct sleep_job *job = arg;
    container_wake(job->runtime, job->id);
    container_swap_in(job->runtime, job->id);
}

void sleeper_thaw(struct sleeper *s, bool from_swap)
{
    sleeper_cancel_swap(s);
    daemon_job(s->agent->daemon, POOL_SLEEP, from_swap ? work_thaw_from_swap : work_thaw, free_job,
               new_job(s));
}

static void work_learn(void *arg)
{
    struct sleep_job *job = arg;
    for (int i = 0; i < LEARN_STEPS_MAX && container_is_working(job->runtime, job->id); i++)
        usleep(LEARN_STEP_US);
    working_set_note(job->runtime, job->id);
}

void sleeper_learn(struct sleeper *s)
{
    s->learn_ms = 0;
    daemon_job(s->agent->daemon, POOL_SLEEP, work_learn, free_job, new_job(s));
}

struct swap_job {
    struct sleeper *sleeper; /* NULL once it is canceled */
    struct runtime *runtime;
    char id[24];
    atomic_bool cancel;
};

static void work_swap_out(void *arg)
{
    struct swap_job *job = arg;
    container_swap_out(job->runtime, job->id, &job->cancel);
}

static void done_swap_out(void *arg)
{
    struct swap_job *job = arg;
    if (job->sleeper)
        job->sleeper->swapping = NULL;
    free(job);
}

void sleeper_swap_out(struct sleeper *s)
{
    struct daemon *d = s->agent->daemon;
    sleeper_cancel_swap(s);
    s->swapping = mem_alloc(1, sizeof(*s->swapping));
    s->swapping->sleeper = s;
    s->swapping->runtime = d->runtime;
    memcpy(s->swapping->id, s->agent->id, sizeof(s->swapping->id));
    daemon_job(d, POOL_SWAP, work_swap_out, done_swap_out, s->swapping);
}

void sleeper_cancel_swap(struct sleeper *s)
{
    struct swap_job *job = steal(&s->swapping);
    s->postponed = false;
    if (!job)
        return;
    job->sleeper = NULL;
    atomic_store(&job->cancel, true);
}
