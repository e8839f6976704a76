/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/sleep/sleep.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/task/agent/agent_view.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/gates/depends_gate.h"
#include "node/task/health/port_check.h"
#include "node/task/reconcile.h"
#include "node/task/sleep/idle.h"
#include "node/task/sleep/sleep_status.h"
#include "node/task/sleep/wake_order.h"
#include "node/task/storage/slot_gate.h"
#include "runtime/container/exec/attach.h"
#include "runtime/container/inspect/processes.h"
#include "runtime/container/inspect/stats.h"
#include "runtime/container/lifecycle/idle_sleep.h"
#include "runtime/net/listeners.h"
#include "runtime/net/netns.h"
#include "runtime/net/packet_hold.h"
#include "runtime/net/tcp_connections.h"
#include "runtime/net/traffic_watch.h"
#include "runtime/swap/swap_out.h"
#include "runtime/swap/working_set.h"
#include "store/storage/write_rule.h"

#include <sys/resource.h>
#include <unistd.h>
#include <uv.h>

enum sleep_state {
    SLEEPER_AWAKE,
    SLEEPER_FROZEN,
    SLEEPER_STOPPING,
    SLEEPER_STOPPED,
    SLEEPER_STARTING,
};

/* Times are boot times, and 0 is none. */
/* NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): its fields are grouped by meaning */
struct sleeper {
    const struct agent_view *agent;
    struct sleepers *all;
    enum sleep_state state;
    enum sleep_mode mode; /* of its spec when it fell asleep */
    bool ending;
    int64_t since_ms; /* of @state */
    int64_t due_ms;   /* of the next attempt to sleep, look at its ports, or recheck */
    int64_t save_ms;  /* when it is thawed to save its data; 0: it is not */
    int saves;        /* how often that was done since its last request */

    struct traffic_watch *watch;  /* NULL: not open yet, or it is stopped */
    int guard_fd;                 /* to its shim; -1: none */
    struct traffic_filter filter; /* that @watch has while it is awake */
    struct packet_hold *hold;
    struct held_ports ports;
    bool owes_release; /* the rules of a hold and the stop note may still be there */
    int awaited_fd;    /* of @watch or @hold, while it rests; 0: none */

    int64_t traffic_ms;
    int64_t cpu_ms, cpu_ns; /* the first of two readings; health checks pause in between */
    bool was_working;       /* at that reading; see container_is_working() */
    enum awake_cause cause;
    int64_t listening_ms; /* STARTING: since when it listens on any of @ports */
    int64_t check_ms;     /* STARTING: when a health check was last brought forward */

    int64_t wanted_ms;     /* since when it waits to wake or start */
    bool admitted;         /* there is memory for that */
    int64_t depends_ms;    /* when it last woke what it depends on */
    int64_t warm_until_ms; /* until then, it is expected to take @warm_bytes more */
    int64_t warm_bytes;
    int64_t size_bytes; /* its memory when it last fell asleep */
    int64_t held_bytes; /* the same with its caches, which a swap-out frees too */
    bool early;         /* it is to sleep as soon as it can, to free memory */
    bool swapped;       /* FROZEN: its memory goes to swap */
    bool postponed;     /* but not yet, because others are waking */
    int64_t learn_ms;   /* when its working set is noted, after a wake-up */
    struct swap_job *swapping;

    /* For its next ruling: see sleeper_take_ruling(). */
    unsigned requests;
    struct gate_job job;
};

struct sleep_gate {
    struct sleeper *sleeper; /* NULL for a task that does not sleep */
};

/* All of this node. It exists from the first task with sleep. */
struct sleepers {
    struct daemon *daemon;
    struct controller *controller;
    int64_t status_ms; /* when the other nodes are told of a change */
    struct memory_room room;
    int64_t room_ms;            /* of that reading */
    int64_t forced_ms;          /* before which nobody else is admitted who does not fit */
    int64_t woke_task, woke_ms; /* the last thaw */
    int64_t busy_until_ms;      /* several tasks have just woken, and more are expected */
    bool is_short;
};

/* What a job has found. */
struct sleep_result {
    struct err err;
    enum sleep_state state; /* that the container is in now */
    struct idle_verdict verdict;
    int64_t cpu_ns, size_bytes, held_bytes;
    bool is_working;
    bool listens_on_any, listens_on_all;
};

static void sleeper_want(struct sleeper *s);
static void sleeper_on_admitted(struct sleeper *s);
static int64_t sleeper_idle_ms(const struct sleeper *s);
static void sleeper_on_watching(struct sleeper *s, const struct sleep_result *result);
static void sleeper_on_measured(struct sleeper *s, const struct sleep_result *result);
static void sleeper_on_attempted(struct sleeper *s, const struct sleep_result *result);
static void sleeper_on_rechecked(struct sleeper *s, const struct sleep_result *result);
static void sleeper_on_holding(struct sleeper *s, const struct sleep_result *result);
static void sleeper_on_ports(struct sleeper *s, const struct sleep_result *result);
static void sleeper_swap_out(struct sleeper *s);
static void sleeper_cancel_swap(struct sleeper *s);
static void sleeper_drop_watch(struct sleeper *s);
static void sleepers_share_memory(struct sleepers *all);
static void sleeper_stop_awaiting(struct sleeper *s);
static void sleeper_on_tick(struct sleeper *s);

/* --- a sleeper and its agent ------------------------------------------------------------------ */

struct sleeper *sleeper_find(const struct agent_view *a)
{
    const struct sleep_gate *gate = gate_state(a, &sleep_gate);
    return gate ? gate->sleeper : NULL;
}

/* Return what @s, which may be NULL, has come to want from its agent since its last ruling. */
static struct ruling sleeper_take_ruling(struct sleeper *s)
{
    if (!s)
        return RULING_GO;
    const struct ruling ruling = {.requests = s->requests, .job = s->job};
    s->requests = 0;
    s->job = (struct gate_job){0};
    return ruling;
}

/* Have the agent fetch that ruling, after an event that did not come from the agent. */
static void sleeper_notify(const struct sleeper *s)
{
    if (s->requests != 0 || s->job.work)
        reconcile_notify(s->all->daemon->task->reconcile, s->agent->task_id, &sleep_gate);
}

static bool sleeper_is_hidden(const struct sleeper *s)
{
    return s && s->state >= SLEEPER_STOPPING;
}

static bool sleeper_is_resting(const struct sleeper *s)
{
    return s && s->awaited_fd && s->state != SLEEPER_STOPPING && s->agent->stop.verdict == GATE_GO;
}

/* After a failover, it would run beside its replacement, or write to data that was left behind. */
static bool is_superseded(const struct agent_view *a)
{
    struct task *tasks;
    size_t n;
    store_list(a->daemon->store, TABLE_TASK, BY_SERVICE_ID, a->task.service_id, &tasks, &n);
    const bool found = write_rule_is_superseded(&a->task, &a->spec, tasks, n);
    record_free_list(&task_type, tasks, n);
    return found;
}

/* It must answer the requests that have woken it before it ends. */
static bool sleeper_delays_end(const struct sleeper *s)
{
    return sleeper_is_hidden(s) && !s->agent->row_gone && !s->agent->halted &&
           (s->wanted_ms || (s->hold && packet_hold_has_any(s->hold))) && !is_superseded(s->agent);
}

static bool sleeper_is_busy(const struct sleeper *s)
{
    return s->agent->busy || s->job.work;
}

/* --- what all sleeping tasks of this node share ----------------------------------------------- */

/* While all sleepers rest, no timer runs. */

enum {
    TICK_MS = 1000,
    TICK_SHORT_MS = 250, /* while memory is short */
    TICK_MIN_MS = 25,
    ADMISSION_MS = 50,
    STATUS_MS = 100,
    FILES_WANTED = 65536, /* each sleeper takes four descriptors */
};

/* The sleeper after @s, or with NULL the first. NULL after the last. */
static struct sleeper *sleepers_next(const struct sleepers *all, const struct sleeper *s)
{
    const struct agent_view *a =
        s ? s->agent->next : reconcile_agents(all->daemon->task->reconcile);
    struct sleeper *next = NULL;
    for (; a && !next; a = a->next)
        next = sleeper_find(a);
    return next;
}

/* --- timers ----------------------------------------------------------------------------------- */

static void arm(struct sleepers *all, int64_t due_ms)
{
    if (due_ms == 0)
        return;
    const int64_t now = clock_boot_ms();
    uv_update_time(&all->daemon->loop);
    controller_wake_in(all->controller, due_ms > now ? due_ms - now + 1 : 1);
}

/* At multiples of the period, so that all tasks share one tick. */
static int64_t next_tick_ms(int64_t period_ms)
{
    return (clock_boot_ms() / period_ms + 1) * period_ms;
}

/* Have the clock come by when @s next needs it. */
static void sleeper_arm(const struct sleeper *s)
{
    struct sleepers *all = s->all;
    const int64_t now = clock_boot_ms(), quarter_ms = s->agent->spec.sleep.after_ms / 4;
    if (s->due_ms > now ||
        (s->due_ms && !sleeper_is_busy(s) && s->state == SLEEPER_FROZEN && !s->wanted_ms))
        arm(all, s->due_ms);
    if (s->learn_ms > now)
        arm(all, s->learn_ms);
    if (s->wanted_ms && (!s->admitted || s->state == SLEEPER_FROZEN || s->state == SLEEPER_STOPPED))
        arm(all, next_tick_ms(ADMISSION_MS));
    else if (s->state == SLEEPER_AWAKE && quarter_ms < TICK_SHORT_MS)
        arm(all, next_tick_ms(quarter_ms > TICK_MIN_MS ? quarter_ms : TICK_MIN_MS));
    else if (s->postponed)
        arm(all, next_tick_ms(TICK_SHORT_MS));
    else if (!sleeper_is_resting(s))
        arm(all, next_tick_ms(all->is_short || quarter_ms < TICK_MS ? TICK_SHORT_MS : TICK_MS));
}

enum sleep_shown sleeper_shown(const struct sleeper *s)
{
    static const enum sleep_shown shown[] = {
        [SLEEPER_AWAKE] = SHOWN_AWAKE,       [SLEEPER_FROZEN] = SHOWN_FROZEN,
        [SLEEPER_STOPPING] = SHOWN_STOPPED,  [SLEEPER_STOPPED] = SHOWN_STOPPED,
        [SLEEPER_STARTING] = SHOWN_STARTING,
    };
    if (s->wanted_ms && !s->admitted)
        return SHOWN_QUEUED;
    if (s->wanted_ms && s->state == SLEEPER_FROZEN) /* it waits for a dependency */
        return SHOWN_STARTING;
    return s->swapped ? SHOWN_SWAPPED : shown[s->state];
}

static void publish(struct sleepers *all)
{
    struct sleep_status status = {0};
    const int64_t offset_ms = clock_wall_ms() - clock_boot_ms();
    for (const struct sleeper *s = NULL; (s = sleepers_next(all, s));)
        if (s->state != SLEEPER_AWAKE || s->cause != AWAKE_TRAFFIC)
            LIST_ADD(status.tasks) = (struct sleep_entry){.task_id = s->agent->task_id,
                                                          .state = sleeper_shown(s),
                                                          .cause = s->cause,
                                                          .since_ms = s->since_ms + offset_ms};
    all->status_ms = sleep_status_publish(all->daemon, &status) ? 0 : clock_boot_ms() + TICK_MS;
}

static void step(void *self)
{
    struct sleepers *all = self;
    const int64_t now = clock_boot_ms();
    sleepers_share_memory(all);
    for (struct sleeper *next, *s = sleepers_next(all, NULL); s; s = next) {
        const struct agent_view *a = s->agent;
        next = sleepers_next(all, s);
        if (!sleeper_is_resting(s) || (s->due_ms && now >= s->due_ms))
            sleeper_on_tick(s);
        s = sleeper_find(a); /* a step may have freed it */
        if (s)
            sleeper_arm(s);
    }
    if (all->status_ms && now >= all->status_ms)
        publish(all);
    arm(all, all->status_ms);
}

/* What `ps` and `why` say of a sleeper has changed. */
static void sleepers_announce(struct sleepers *all)
{
    if (all->status_ms == 0)
        all->status_ms = clock_boot_ms() + STATUS_MS;
    arm(all, all->status_ms);
}

/* --- descriptors ------------------------------------------------------------------------------ */

static void on_readable(void *arg)
{
    sleeper_want(arg);
}

/* Call sleeper_want() once @fd is readable. Replaces an earlier wait. */
static void sleeper_await(struct sleeper *s, int fd)
{
    sleeper_stop_awaiting(s);
    check(fd > 0);
    s->awaited_fd = fd;
    controller_watch_fd(s->all->controller, fd, on_readable, s);
}

/* Cancel that wait, if there is one. */
static void sleeper_stop_awaiting(struct sleeper *s)
{
    if (s->awaited_fd)
        controller_unwatch_fd(s->all->controller, s->awaited_fd);
    s->awaited_fd = 0;
}

/* --- starting and stopping the controller ----------------------------------------------------- */

static void stop(void *self)
{
    for (struct sleeper *s = NULL; (s = sleepers_next(self, s));) {
        sleeper_stop_awaiting(s);
        sleeper_cancel_swap(s);
        /* From here on its shim wakes it, however long the daemon takes to exit. */
        sleeper_drop_watch(s);
    }
}

static const struct controller_ops ops = {
    .step = step,
    .stop = stop,
    .release = free,
};

/* Those of @d, created at the first call. */
static struct sleepers *sleepers_of(struct daemon *d)
{
    struct rlimit files;
    if (d->task->sleepers)
        return d->task->sleepers;
    if (getrlimit(RLIMIT_NOFILE, &files) == 0 && files.rlim_cur < FILES_WANTED) {
        files.rlim_cur = files.rlim_max < FILES_WANTED ? files.rlim_max : FILES_WANTED;
        setrlimit(RLIMIT_NOFILE, &files);
    }
    struct sleepers *all = d->task->sleepers = mem_alloc(1, sizeof(*all));
    all->daemon = d;
    all->controller = controller_new(d, &ops, all);
    return all;
}

/* --- memory: who may wake, who sleeps early, and who goes to swap ----------------------------- */

enum {
    ROOM_FRESH_MS = 100,
    THAW_MS = 100,         /* until a thawed task has what it needs for its first request */
    THAW_PART = 4,         /* of its memory that this is */
    START_MS = 10000,      /* the same for a start, unless it is seen to listen earlier */
    SLOW_START_MS = 50000, /* more, while its health check has not passed */
    FORCED_START_MS = 500, /* between starts that do not fit */
    START_DEFAULT_BYTES = 64 << 20,
    START_MAX_PART = 4, /* of the node's memory */
    EARLY_AT_ONCE = 4,
    BUSY_GAP_MS = 2000, /* between the thaws of two tasks, which makes the node busy */
    BUSY_MS = 5000,
    POSTPONE_MAX_MS = 300000,
    POSTPONE_PART = 3, /* of the node's memory, which must be available for that */
};

/* The node's memory, as of the last tenth of a second. */
static const struct memory_room *sleepers_room(struct sleepers *all)
{
    const int64_t now = clock_boot_ms();
    if (now - all->room_ms >= ROOM_FRESH_MS) {
        all->room = swap_out_read_room(all->daemon->runtime);
        all->room_ms = now;
    }
    return &all->room;
}

static int64_t cost_of(const struct sleeper *s, const struct memory_room *room)
{
    const int64_t most = room->total_bytes / START_MAX_PART;
    const int64_t size = s->size_bytes ? s->size_bytes : START_DEFAULT_BYTES;
    if (s->state == SLEEPER_FROZEN)
        return s->swapped && !s->postponed ? (size < most ? size : most) / THAW_PART : 0;
    return size < most ? size : most;
}

static bool is_needed(const struct sleeper *s)
{
    for (const struct sleeper *o = NULL; (o = sleepers_next(s->all, o));)
        if (o != s && !o->awaited_fd && (!o->wanted_ms || o->admitted) &&
            str_equal(o->agent->task.stack, s->agent->task.stack))
            return true;
    return false;
}

static bool frees_memory(const struct sleeper *s, const struct memory_room *room)
{
    return s->agent->spec.sleep.mode == SLEEP_STOP || room->swap_free_bytes > 0;
}

/* Mark the @count tasks that have been without traffic for longest. */
static void choose_early(struct sleepers *all, size_t count)
{
    for (struct sleeper *s = NULL; (s = sleepers_next(all, s));) {
        s->early &= count > 0 && s->cpu_ms != 0; /* one that is being measured goes on */
        count -= s->early;
    }
    for (; count > 0; count--) {
        struct sleeper *oldest = NULL;
        for (struct sleeper *s = NULL; (s = sleepers_next(all, s));)
            if (s->state == SLEEPER_AWAKE && s->agent->phase == AGENT_RUN && !s->early &&
                s->due_ms <= all->room_ms + ROOM_FRESH_MS && frees_memory(s, &all->room) &&
                (!oldest || s->traffic_ms < oldest->traffic_ms))
                oldest = s;
        if (!oldest)
            return;
        oldest->early = true;
    }
}

/* --- when memory goes to swap ----------------------------------------------------------------- */

static void note_thaw(struct sleeper *s, int64_t now)
{
    struct sleepers *all = s->all;
    if (all->woke_task != s->agent->task_id && now - all->woke_ms < BUSY_GAP_MS)
        all->busy_until_ms = now + BUSY_MS;
    all->woke_task = s->agent->task_id;
    all->woke_ms = now;
}

static bool may_postpone(const struct sleeper *s, int64_t now)
{
    return now < s->all->busy_until_ms && !s->all->is_short && now - s->since_ms < POSTPONE_MAX_MS;
}

/* Swap out a frozen task: now, or later if that would compete with others that are waking. */
static void sleeper_give_back_memory(struct sleeper *s)
{
    if (may_postpone(s, clock_boot_ms()))
        s->postponed = true;
    else
        sleeper_swap_out(s);
}

/* While memory is wanted but not short, one at a time goes, and the largest first. */
static void resume_postponed(struct sleepers *all, int64_t now)
{
    struct sleeper *largest = NULL;
    bool any_swapping = false;
    for (struct sleeper *s = NULL; (s = sleepers_next(all, s));) {
        if (s->postponed && !may_postpone(s, now))
            sleeper_swap_out(s);
        if (s->postponed && (!largest || s->held_bytes > largest->held_bytes))
            largest = s;
        any_swapping |= s->swapping != NULL;
    }
    if (largest && !any_swapping &&
        all->room.available_bytes < all->room.total_bytes / POSTPONE_PART)
        sleeper_swap_out(largest);
}

/* --- who may wake ----------------------------------------------------------------------------- */

/* Admit those that are wanted and fit, resume postponed swap-outs, and choose those that sleep
 * early. */
static void sleepers_share_memory(struct sleepers *all)
{
    struct memory_room room = *sleepers_room(all);
    cleanup_free struct wake_request *requests = NULL;
    const int64_t now = clock_boot_ms();
    size_t n = 0, waiting = 0;
    for (struct sleeper *s = NULL; (s = sleepers_next(all, s));) {
        const bool is_slow = s->warm_until_ms && s->agent->health->status == HEALTH_STARTING;
        if (now < s->warm_until_ms + (is_slow ? SLOW_START_MS : 0))
            room.available_bytes -= s->warm_bytes;
        if (s->wanted_ms && !s->admitted && s->state <= SLEEPER_STOPPED &&
            s->state != SLEEPER_STOPPING)
            ARRAY_ADD(requests, n) = (struct wake_request){.owner = s,
                                                           .since_ms = s->wanted_ms,
                                                           .bytes = cost_of(s, &room),
                                                           .is_needed = is_needed(s)};
    }
    all->is_short = wake_order_admit(requests, n, &room, now >= all->forced_ms);
    for (size_t i = 0; i < n; i++) {
        struct sleeper *s = requests[i].owner;
        const bool frozen = s->state == SLEEPER_FROZEN;
        if (!requests[i].admitted) {
            waiting++;
            sleeper_arm(s);
            continue;
        }
        if (requests[i].forced)
            all->forced_ms = now + (frozen ? THAW_MS / 2 : FORCED_START_MS);
        s->warm_bytes = requests[i].bytes;
        s->warm_until_ms = now + (frozen ? THAW_MS : START_MS);
        if (frozen)
            note_thaw(s, now);
        sleeper_on_admitted(s);
    }
    resume_postponed(all, now);
    choose_early(all, all->is_short ? EARLY_AT_ONCE + waiting : 0);
}

/* --- jobs: the blocking parts ----------------------------------------------------------------- */

/* A job that makes its agent busy owns the sleeper's watch, and ends with its handler and
 * agent_step(). */

enum {
    UNIX_TABLE_MAX = 4 << 20,
    PORT_FIRST_CLIENT = 32768,
    PORT_POSTGRES = 5432,
    LEARN_STEP_US = 50000, /* while it is still answering its first request */
    LEARN_STEPS_MAX = 40,
};

struct sleep_job {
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

static struct ruling on_done(const struct agent_view *a, void *state, void *arg)
{
    const struct sleep_gate *gate = state;
    struct sleeper *s = gate->sleeper;
    struct sleep_job *job = arg;
    s->watch = job->watch;
    s->guard_fd = job->guard_fd;
    s->hold = job->hold;
    s->ports = job->ports;
    if (!a->daemon->stopping && job->done)
        job->done(s, &job->result);
    free_job(job);
    return sleeper_take_ruling(s);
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
    const struct agent_view *a = s->agent;
    check(!sleeper_is_busy(s));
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
    s->job = (struct gate_job){POOL_SLEEP, work, on_done, job};
}

/* --- jobs: is the task idle? ------------------------------------------------------------------ */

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

/* Read its CPU time. */
static void sleeper_run_measure(struct sleeper *s)
{
    begin(s, new_job(s), work_measure, sleeper_on_measured);
}

/* --- jobs: putting a task to sleep ------------------------------------------------------------ */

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
        idle_sleep_freeze(job->runtime, job->id, job->idle_ms, err) == 0)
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
        idle_sleep_note_stop(job->runtime, job->id, job->run, &job->ports, job->idle_ms, err) == 0)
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

static bool is_shared(const struct agent_view *a, const struct mount_spec *mount)
{
    if (mount->kind != MOUNT_VOLUME)
        return true;
    for (const struct agent_view *other = reconcile_agents(a->daemon->task->reconcile); other;
         other = other->next)
        for (size_t i = 0; other->task.service_id != a->task.service_id && i < other->spec.mounts_n;
             i++)
            if (*str_or_empty(mount->source) &&
                str_equal(other->spec.mounts[i].source, mount->source))
                return true;
    return false;
}

/* If it is idle, freeze it, or hold its ports for a stop. */
static void sleeper_run_attempt(struct sleeper *s)
{
    struct sleep_job *job = new_job(s);
    record_copy(&spec_type, &s->agent->spec, &job->spec);
    s->mode = job->spec.sleep.mode;
    for (size_t i = 0; i < job->spec.mounts_n; i++)
        if (is_shared(s->agent, &job->spec.mounts[i]))
            LIST_ADD(job->shared) = job->spec.mounts[i].target;
    begin(s, job, work_attempt, sleeper_on_attempted);
}

/* --- jobs: watching for traffic --------------------------------------------------------------- */

static void work_watch(void *arg)
{
    struct sleep_job *job = arg;
    const bool frozen = job->result.state == SLEEPER_FROZEN;
    int fds[1 + TRAFFIC_DEVICES_MAX];
    struct err err;
    /* Already now, so that the kernel can make room for a crowd rather than kill it. */
    if (job->spec.sleep.mode == SLEEP_FREEZE)
        swap_out_allow(job->runtime, job->id);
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

/* Open s->watch, and hand it to the shim. Of a frozen task, also judge its connections. */
static void sleeper_run_watch(struct sleeper *s)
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

/* Close s->watch and s->guard_fd. */
static void sleeper_drop_watch(struct sleeper *s)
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

/* --- jobs: a stopped task --------------------------------------------------------------------- */

static void work_hold(void *arg)
{
    struct sleep_job *job = arg;
    packet_hold_begin(job->netns, &job->ports, &job->hold, &job->result.err);
}

/* Open s->hold for a task that was found stopped. */
static void sleeper_run_hold(struct sleeper *s)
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

/* See which of s->ports it listens on. */
static void sleeper_run_ports(struct sleeper *s)
{
    begin(s, new_job(s), work_ports, sleeper_on_ports);
}

static void work_release(void *arg)
{
    struct sleep_job *job = arg;
    release(job);
    idle_sleep_drop_stop_note(job->runtime, job->id);
}

/* Deliver what is held, and remove the stop note. It has no handler. */
static void sleeper_run_release(struct sleeper *s)
{
    s->owes_release = false;
    begin(s, new_job(s), work_release, NULL);
}

/* --- jobs: a frozen task ---------------------------------------------------------------------- */

static void work_recheck(void *arg)
{
    judge(arg);
}

/* Judge the connections of a frozen task again. It may wake meanwhile. */
static void sleeper_run_recheck(struct sleeper *s)
{
    s->due_ms = 0;
    begin(s, new_job(s), work_recheck, sleeper_on_rechecked);
}

static void work_thaw(void *arg)
{
    struct sleep_job *job = arg;
    idle_sleep_wake(job->runtime, job->id);
}

static void work_thaw_from_swap(void *arg)
{
    struct sleep_job *job = arg;
    idle_sleep_wake(job->runtime, job->id);
    swap_out_undo(job->runtime, job->id);
}

/* Thaw it, and with @from_swap read ahead what it will need. This and the functions below do not
 * make the agent busy. */
static void sleeper_thaw(struct sleeper *s, bool from_swap)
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

/* Record its working set. */
static void sleeper_learn(struct sleeper *s)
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
    swap_out_container(job->runtime, job->id, &job->cancel);
}

static void done_swap_out(void *arg)
{
    struct swap_job *job = arg;
    if (job->sleeper)
        job->sleeper->swapping = NULL;
    free(job);
}

/* Begin to move its memory to swap. */
static void sleeper_swap_out(struct sleeper *s)
{
    struct daemon *d = s->agent->daemon;
    sleeper_cancel_swap(s);
    s->swapping = mem_alloc(1, sizeof(*s->swapping));
    s->swapping->sleeper = s;
    s->swapping->runtime = d->runtime;
    memcpy(s->swapping->id, s->agent->id, sizeof(s->swapping->id));
    daemon_job(d, POOL_SWAP, work_swap_out, done_swap_out, s->swapping);
}

/* Cancel a swap-out, if one is running or postponed. Does not wait for it. */
static void sleeper_cancel_swap(struct sleeper *s)
{
    struct swap_job *job = steal(&s->swapping);
    s->postponed = false;
    if (!job)
        return;
    job->sleeper = NULL;
    atomic_store(&job->cancel, true);
}

/* --- the states of one task ------------------------------------------------------------------- */

enum {
    EARLY_IDLE_MS = 2000,
    ATTEMPT_AGAIN_MS = 5000,
    FAILURE_AGAIN_MS = 60000,
    SAVE_FIRST_MS = 300000, /* until a frozen task may save its data; it doubles each time */
    SAVES = 6,
    WINDOW_MAX_MS = 500, /* between the two readings of CPU time */
    LEARN_MS = 100,      /* after a wake-up: its first request is done, and little else */
    PORTS_STEP_MS = 10,
    LATE_PORTS_MS = 2000, /* after its first port, for the others */
    CHECK_AGAIN_MS = 200,
    DEPENDS_AGAIN_MS = 250,
    MEMORY_SAID_MS = 5000, /* a shorter wait is not reported */
};

static struct sleeper *sleeper_of(const struct agent_view *a, struct sleep_gate *gate)
{
    if (!gate->sleeper)
        gate->sleeper =
            mem_copy(&(struct sleeper){.agent = a, .all = sleepers_of(a->daemon), .guard_fd = -1},
                     sizeof(struct sleeper));
    return gate->sleeper;
}

static int64_t at_most(int64_t value, int64_t limit)
{
    return value < limit ? value : limit;
}

/* The time without traffic after which @s sleeps now. */
static int64_t sleeper_idle_ms(const struct sleeper *s)
{
    return at_most(s->agent->spec.sleep.after_ms, s->early ? EARLY_IDLE_MS : INT64_MAX);
}

static void enter(struct sleeper *s, enum sleep_state state)
{
    s->state = state;
    s->since_ms = clock_boot_ms();
    s->due_ms = s->cpu_ms = 0;
    s->early = false;
    s->cause = AWAKE_TRAFFIC;
    if (state == SLEEPER_AWAKE) {
        sleeper_stop_awaiting(s);
        sleeper_cancel_swap(s);
        s->traffic_ms = s->since_ms;
        s->wanted_ms = 0;
        s->admitted = s->swapped = false;
    }
    sleepers_announce(s->all);
}

static void stay_awake(struct sleeper *s, enum awake_cause cause, int64_t again_ms)
{
    s->cpu_ms = 0;
    s->due_ms = clock_boot_ms() + again_ms;
    if (s->cause != cause)
        sleepers_announce(s->all);
    s->cause = cause;
}

static void on_failure(struct sleeper *s, const struct err *err)
{
    if (s->cause != AWAKE_FAILED && err->code != ERR_NOTFOUND)
        log_warn("node", "%s cannot sleep: %s", s->agent->id, err->msg);
    stay_awake(s, AWAKE_FAILED, FAILURE_AGAIN_MS);
}

static struct traffic_filter filter_of(const struct sleep_spec *spec)
{
    struct traffic_filter filter = {.kind = TRAFFIC_REQUESTS};
    for (size_t i = 0; i < spec->ignored_n && i < TRAFFIC_IGNORED_MAX; i++)
        filter.ignored[filter.ignored_n++] = (uint16_t)spec->ignored[i].port;
    return filter;
}

/* True if the spec asks for another filter than the watch has. */
static bool is_filter_outdated(const struct sleeper *s)
{
    const struct traffic_filter filter = filter_of(&s->agent->spec.sleep);
    return filter.ignored_n != s->filter.ignored_n ||
           memcmp(filter.ignored, s->filter.ignored, sizeof(filter.ignored)) != 0;
}

static void reset_filter(struct sleeper *s)
{
    struct err err;
    s->filter = filter_of(&s->agent->spec.sleep);
    if (s->watch && traffic_watch_set(s->watch, &s->filter, &err) < 0)
        sleeper_drop_watch(s);
}

static bool has_companion(const struct agent_view *a)
{
    const struct agent_view *other = reconcile_agents(a->daemon->task->reconcile);
    while (other && (task_beside(&other->task) != a->task_id || other->phase == AGENT_GONE))
        other = other->next;
    return other != NULL;
}

/* --- falling asleep --------------------------------------------------------------------------- */

static bool is_well(const struct agent_view *a)
{
    const bool healthy = a->health->status == HEALTH_NONE || a->health->status == HEALTH_HEALTHY;
    /* Its predecessor stays until its ports are reported as open. */
    return healthy && a->said_ports.closed == 0 && !a->said_ports.awaited &&
           a->health->failures == 0 && !a->hooks && a->stop.verdict == GATE_GO &&
           !*str_or_empty(a->problem->reported.reason);
}

static void step_awake(struct sleeper *s, int64_t now)
{
    const struct agent_view *a = s->agent;
    if (s->learn_ms && now >= s->learn_ms)
        sleeper_learn(s);
    if (s->watch && is_filter_outdated(s))
        reset_filter(s);
    if (s->watch && traffic_watch_take(s->watch)) {
        s->traffic_ms = now;
        s->saves = 0;
        stay_awake(s, AWAKE_TRAFFIC, 0);
    }
    if (a->health->status == HEALTH_STARTING)
        s->traffic_ms = now;
    if (now < s->due_ms || a->health->is_checking)
        return;
    if (!s->watch) {
        reset_filter(s);
        sleeper_run_watch(s);
    } else if (now - s->traffic_ms < sleeper_idle_ms(s)) {
        s->cpu_ms = 0;
    } else if (!is_well(a) || agent_view_runs_once(a)) {
        stay_awake(s, AWAKE_NOT_WELL, 0);
    } else if (has_companion(a)) {
        stay_awake(s, AWAKE_SHARED_NETWORK, ATTEMPT_AGAIN_MS);
    } else if (!traffic_watch_is_whole(s->watch)) {
        sleeper_drop_watch(s);
    } else if (s->cpu_ms == 0) {
        sleeper_run_measure(s);
    } else {
        sleeper_run_attempt(s);
    }
}

/* Begin the window in which its CPU use is judged. */
static void sleeper_on_measured(struct sleeper *s, const struct sleep_result *result)
{
    if (result->err.code != 0) {
        on_failure(s, &result->err);
        return;
    }
    s->cpu_ms = clock_boot_ms();
    s->cpu_ns = result->cpu_ns;
    s->was_working = result->is_working;
    s->due_ms = s->cpu_ms + at_most(sleeper_idle_ms(s) / 4, WINDOW_MAX_MS);
}

static void rest_frozen(struct sleeper *s, const struct idle_verdict *verdict)
{
    const struct agent_view *a = s->agent;
    const bool may_save =
        s->saves < SAVES && (spec_writes_storage(&a->spec) || slot_gate_has_volumes(a));
    s->save_ms = may_save ? clock_boot_ms() + ((int64_t)SAVE_FIRST_MS << s->saves) : 0;
    s->due_ms = verdict->recheck_ms ? clock_boot_ms() + verdict->recheck_ms : s->save_ms;
    s->swapped = sleepers_room(s->all)->swap_free_bytes > 0;
    sleeper_await(s, s->watch->fd);
    if (s->swapped)
        sleeper_give_back_memory(s);
}

/* Enter the state that the attempt reached, or schedule another attempt. */
static void sleeper_on_attempted(struct sleeper *s, const struct sleep_result *result)
{
    const struct idle_verdict *verdict = &result->verdict;
    const int64_t again_ms = at_most(sleeper_idle_ms(s), ATTEMPT_AGAIN_MS);
    if (result->state != SLEEPER_AWAKE) {
        s->size_bytes = result->size_bytes;
        s->held_bytes = result->held_bytes;
        s->warm_until_ms = 0;
        enter(s, result->state);
    }
    if (result->state == SLEEPER_FROZEN) {
        rest_frozen(s, verdict);
    } else if (result->state == SLEEPER_STOPPING) {
        sleeper_drop_watch(s);
        sleeper_await(s, packet_hold_fd(s->hold));
    } else if (result->err.code == ERR_BUSY) {
        stay_awake(s, AWAKE_IN_USE, again_ms);
    } else if (result->err.code != 0) {
        on_failure(s, &result->err);
    } else if (verdict->cause == AWAKE_TRAFFIC) {
        s->traffic_ms = clock_boot_ms() - verdict->traffic_ago_ms;
        stay_awake(s, AWAKE_TRAFFIC, s->early ? again_ms : 0);
    } else { /* not in step with whatever it does at regular times */
        stay_awake(s, verdict->cause, again_ms + clock_boot_ms() % (again_ms / 4 + 1));
    }
}

/* --- waking ----------------------------------------------------------------------------------- */

static void on_thawed(struct sleeper *s)
{
    enter(s, SLEEPER_AWAKE);
    reset_filter(s);
    s->requests |= REQUEST_POLL;
    sleeper_arm(s);
}

static void wake_frozen(struct sleeper *s)
{
    const bool learns = s->wanted_ms && s->swapped && !s->swapping && !s->postponed;
    s->learn_ms = learns ? clock_boot_ms() + LEARN_MS : 0;
    sleeper_thaw(s, learns);
    on_thawed(s);
}

/* Somebody needs @s: wake it as soon as memory allows. */
static void sleeper_want(struct sleeper *s)
{
    sleeper_stop_awaiting(s);
    s->saves = 0;
    if (s->wanted_ms)
        return;
    s->wanted_ms = clock_boot_ms();
    sleepers_share_memory(s->all);
    sleepers_announce(s->all);
}

void sleeper_on_needed(struct sleeper *s)
{
    if (s->state == SLEEPER_AWAKE)
        s->traffic_ms = clock_boot_ms();
    else
        sleeper_want(s);
}

/* Again and again, or a quick one could be asleep before this task gets to use it. */
static void wake_dependencies(struct sleeper *s, int64_t now)
{
    if (now - s->depends_ms < DEPENDS_AGAIN_MS)
        return;
    s->depends_ms = now;
    depends_gate_wake(s->agent);
}

/* A frozen dependency accepts connections and wakes at once, so only a stopped one is waited for.
 */
static bool may_thaw(const struct sleeper *s)
{
    return clock_boot_ms() - s->wanted_ms > SLEEP_START_MAX_MS ||
           !depends_gate_has_stopped(s->agent);
}

/* There is memory for @s to wake. */
static void sleeper_on_admitted(struct sleeper *s)
{
    s->admitted = true;
    if (s->state == SLEEPER_FROZEN && may_thaw(s))
        wake_frozen(s);
    else
        reconcile_wake(s->all->daemon->task->reconcile);
    sleeper_notify(s);
}

/* Unless it then responds or works, it sleeps again at once. */
static void let_timers_fire(struct sleeper *s)
{
    const int64_t now = clock_boot_ms();
    wake_frozen(s);
    s->traffic_ms = now - s->agent->spec.sleep.after_ms;
    s->due_ms = now + WINDOW_MAX_MS;
}

/* Wake the frozen task for a moment if a client still waits for it.
 * A client may be waiting for a timer of the task. */
static void sleeper_on_rechecked(struct sleeper *s, const struct sleep_result *result)
{
    if (s->state != SLEEPER_FROZEN)
        reset_filter(s); /* it woke while the job had its watch */
    else if (!s->wanted_ms && (result->err.code != 0 || result->verdict.recheck_ms))
        let_timers_fire(s);
    else
        s->due_ms = s->save_ms;
}

/* Programs such as Redis write what they have in memory only after a while. */
static void let_save(struct sleeper *s)
{
    s->saves++;
    let_timers_fire(s);
}

static void step_frozen(struct sleeper *s, bool ending, int64_t now)
{
    const struct agent_view *a = s->agent;
    if (ending || a->phase != AGENT_RUN || a->stop.verdict != GATE_GO ||
        (s->admitted && may_thaw(s)))
        wake_frozen(s);
    else if (s->admitted)
        wake_dependencies(s, now);
    else if (!s->watch && !s->wanted_ms)
        sleeper_run_watch(s);
    else if (!a->spec.sleep.after_ms || is_filter_outdated(s) || has_companion(a) ||
             s->mode != a->spec.sleep.mode)
        sleeper_want(s);
    else if (s->save_ms && now >= s->save_ms && !s->wanted_ms)
        let_save(s);
    else if (s->due_ms && now >= s->due_ms && !s->wanted_ms)
        sleeper_run_recheck(s);
}

/* The watch is open: begin to count idle time, or wake a frozen task that has unread data. */
static void sleeper_on_watching(struct sleeper *s, const struct sleep_result *result)
{
    if (s->state == SLEEPER_FROZEN && (result->err.code != 0 || result->verdict.has_unread))
        wake_frozen(s);
    else if (s->state == SLEEPER_FROZEN)
        rest_frozen(s, &result->verdict);
    else if (result->err.code != 0)
        on_failure(s, &result->err);
    else
        s->traffic_ms = clock_boot_ms();
    s->requests |= REQUEST_POLL; /* its shim may have woken it meanwhile */
}

static struct ruling on_sleep_polled(const struct agent_view *a, void *state,
                                     const struct container_state *found)
{
    struct sleep_gate *gate = state;
    if (found->status != CONTAINER_RUNNING)
        return RULING_GO;
    struct sleeper *s = gate->sleeper;
    const bool frozen = s && s->state == SLEEPER_FROZEN;
    if (frozen && !found->asleep)
        on_thawed(s);
    else if (found->asleep && !frozen)
        sleeper_thaw(sleeper_of(a, gate), false);
    return sleeper_take_ruling(s);
}

void sleep_on_touched(const struct agent_view *a)
{
    if (sleep_is_stopped(a) && idle_sleep_is_wanted(a->daemon->runtime, a->id))
        sleeper_want(sleeper_find(a));
}

/* Report it as it is again, and let its requests through. */
static void end_hiding(struct sleeper *s)
{
    enter(s, SLEEPER_AWAKE);
    s->owes_release = true;
    s->warm_until_ms = 0;
    s->requests |= REQUEST_REPORT;
}

void sleep_give_up(const struct agent_view *a)
{
    struct sleeper *s = sleeper_find(a);
    if (!sleeper_is_hidden(s))
        return;
    end_hiding(s);
    sleeper_notify(s);
}

/* Wait for the first held packet. If packets cannot be held, stop treating it as asleep. */
static void sleeper_on_holding(struct sleeper *s, const struct sleep_result *result)
{
    if (result->err.code != 0) {
        log_warn("node", "%s: %s", s->agent->id, result->err.msg);
        end_hiding(s);
    } else if (s->state != SLEEPER_STARTING) {
        sleeper_await(s, packet_hold_fd(s->hold));
        sleep_on_touched(s->agent);
    }
}

/* Finish the start once it listens and is past its first health check. */
static void sleeper_on_ports(struct sleeper *s, const struct sleep_result *result)
{
    const struct agent_view *a = s->agent;
    const int64_t now = clock_boot_ms();
    s->due_ms = now + PORTS_STEP_MS + (now - s->since_ms) / 50;
    if (result->listens_on_any && s->listening_ms == 0)
        s->listening_ms = now;
    if (!result->listens_on_all && (!s->listening_ms || now - s->listening_ms < LATE_PORTS_MS))
        return;
    if (a->health->status != HEALTH_STARTING) {
        end_hiding(s);
    } else if (!a->hooks && !a->health->is_checking && now - s->check_ms >= CHECK_AGAIN_MS) {
        s->check_ms = now;
        s->requests |= REQUEST_CHECK;
    }
}

/* STOPPING, STOPPED and STARTING. */
static void step_hidden(struct sleeper *s, bool ending, int64_t now)
{
    const struct agent_view *a = s->agent;
    const bool stopping = s->state == SLEEPER_STOPPING;
    const int64_t waits_ms = s->wanted_ms ? s->wanted_ms : s->hold ? now : s->since_ms;
    const enum gate_stage stage = a->phase == AGENT_RUN ? STAGE_RUN : STAGE_START;
    const bool restore =
        !stopping && restore_gate.ask(a, gate_state(a, &restore_gate), stage).verdict != GATE_GO;
    const bool cannot_wake = restore || a->task.stopped || now - waits_ms > SLEEP_START_MAX_MS;
    if ((ending && !sleeper_delays_end(s)) || (!stopping && cannot_wake)) {
        end_hiding(s);
    } else if (!s->hold && a->has_netns && a->phase >= AGENT_START) {
        sleeper_run_hold(s);
    } else if (s->state == SLEEPER_STARTING) {
        wake_dependencies(s, now);
        if (a->phase == AGENT_RUN && now >= s->due_ms)
            sleeper_run_ports(s);
    } else if (!stopping &&
               (a->spec.sleep.mode != SLEEP_STOP || is_filter_outdated(s) || has_companion(a))) {
        sleeper_want(s);
    }
}

/* --- steps ------------------------------------------------------------------------------------ */

/* A sleeping task stays asleep. */
static void release_sleeper(void *state)
{
    struct sleep_gate *gate = state;
    struct sleeper *s = steal(&gate->sleeper);
    if (!s)
        return;
    sleeper_stop_awaiting(s);
    sleeper_cancel_swap(s);
    sleeper_drop_watch(s);
    packet_hold_free(s->hold);
    free(s);
}

static struct ruling step_sleep(const struct agent_view *a, void *state)
{
    struct sleep_gate *gate = state;
    const bool ending = agent_view_should_end(a);
    if (!gate->sleeper && (!a->spec.sleep.after_ms || a->phase != AGENT_RUN))
        return RULING_GO;
    struct sleeper *s = sleeper_of(a, gate);
    const int64_t now = clock_boot_ms();
    s->ending = ending;
    if (s->state == SLEEPER_FROZEN)
        step_frozen(s, ending, now);
    else if (s->state != SLEEPER_AWAKE)
        step_hidden(s, ending, now);
    if (s->state == SLEEPER_AWAKE && a->phase != AGENT_START) {
        s->wanted_ms = 0;
        s->admitted = false;
    }
    if (sleeper_is_busy(s) || s->state != SLEEPER_AWAKE) {
        sleeper_arm(s);
    } else if (s->owes_release) {
        sleeper_run_release(s);
    } else if (!a->spec.sleep.after_ms || ending || a->phase == AGENT_DONE) {
        const struct ruling last = sleeper_take_ruling(s);
        sleepers_announce(s->all);
        release_sleeper(gate);
        return last;
    } else {
        if (a->phase == AGENT_RUN)
            step_awake(s, now);
        sleeper_arm(s);
    }
    return sleeper_take_ruling(s);
}

/* It would start with the old content, and get its signal before it can handle one. */
static bool needs_files(const struct agent_view *a)
{
    return sleep_is_hidden(a) && a->files_due && clock_boot_ms() >= a->files_ms;
}

static struct ruling check_sleep(const struct agent_view *a, const void *state,
                                 enum gate_stage stage)
{
    const struct sleep_gate *gate = state;
    const struct sleeper *s = gate->sleeper;
    if (stage == STAGE_RUN && s && s->state == SLEEPER_STOPPING)
        return ruling_of(GATE_SUSPEND, REASON_STOPPING, "it is being stopped to sleep");
    if (stage != STAGE_START || (!a->spec.sleep.after_ms && !sleep_is_hidden(a)) ||
        (s && s->admitted && !needs_files(a)))
        return RULING_GO;
    if (s && s->state == SLEEPER_AWAKE && s->wanted_ms &&
        clock_boot_ms() - s->wanted_ms > MEMORY_SAID_MS)
        return ruling_of(GATE_WAIT, REASON_WAITING_FOR_MEMORY, "waits for free memory on its node");
    return RULING_WAIT;
}

static struct ruling on_sleep_wait(const struct agent_view *a, void *state)
{
    struct sleep_gate *gate = state;
    struct sleeper *s = sleeper_of(a, gate);
    if (s->state == SLEEPER_AWAKE) {
        sleeper_want(s);
    } else if (s->admitted) {
        s->requests |= REQUEST_FILES;
    }
    sleeper_arm(s);
    return sleeper_take_ruling(s);
}

static struct ruling on_sleep_start(const struct agent_view *a, void *state)
{
    struct sleep_gate *gate = state;
    struct sleeper *s = gate->sleeper;
    (void)a;
    if (!s || s->state != SLEEPER_STOPPED)
        return RULING_GO;
    enter(s, SLEEPER_STARTING);
    s->listening_ms = 0;
    sleeper_arm(s);
    return RULING_GO;
}

/* Do what is due by the clock. */
static void sleeper_on_tick(struct sleeper *s)
{
    const struct agent_view *a = s->agent;
    const bool was_measuring = s->cpu_ms != 0;
    if (s->state != SLEEPER_AWAKE || a->phase != AGENT_RUN) {
        reconcile_step(a->daemon->task->reconcile, a->task_id);
    } else if (!a->busy && !s->ending) { /* the usual case, which needs no more than this */
        step_awake(s, clock_boot_ms());
        sleeper_notify(s);
        if (was_measuring && !a->busy && !s->cpu_ms)
            reconcile_step(a->daemon->task->reconcile, a->task_id);
    }
}

static struct ruling on_sleep_adopted(const struct agent_view *a, void *state,
                                      const struct container_state *found)
{
    struct sleep_gate *gate = state;
    struct held_ports ports;
    if (task_is_terminal(a->state))
        return RULING_GO;
    const bool runs = found->status == CONTAINER_RUNNING;
    const bool noted = a->spec.sleep.mode == SLEEP_STOP || !runs
                           ? idle_sleep_has_stop_note(a->daemon->runtime, a->id, a->run, &ports)
                           : false;
    if (!found->asleep && !noted)
        return RULING_GO;
    struct sleeper *s = sleeper_of(a, gate);
    reset_filter(s);
    s->mode = a->spec.sleep.mode;
    if (found->asleep) {
        enter(s, SLEEPER_FROZEN);
        return RULING_GO;
    }
    s->ports = ports;
    if (a->task.state != TASK_RUNNING || a->task.run != a->run) {
        s->owes_release = true;
    } else if (runs && !found->stop_due_ms) {
        enter(s, SLEEPER_STARTING);
        s->wanted_ms = s->since_ms;
        s->admitted = true; /* by the previous daemon */
    } else {
        enter(s, runs ? SLEEPER_STOPPING : SLEEPER_STOPPED);
    }
    return (struct ruling){.verdict = runs ? GATE_GO : GATE_SUSPEND};
}

static struct ruling on_sleep_run_ended(const struct agent_view *a, void *state)
{
    const struct sleep_gate *gate = state;
    struct sleeper *s = gate->sleeper;
    (void)a;
    if (!s)
        return RULING_GO;
    if (s->state != SLEEPER_STOPPING) {
        if (sleeper_is_hidden(s))
            end_hiding(s);
        enter(s, SLEEPER_AWAKE);
        sleeper_drop_watch(s);
        return sleeper_take_ruling(s);
    }
    enter(s, SLEEPER_STOPPED);
    if (s->wanted_ms)
        sleepers_share_memory(s->all);
    return (struct ruling){.verdict = GATE_SUSPEND};
}

static struct ruling on_sleep_setback(const struct agent_view *a, void *state)
{
    const struct sleep_gate *gate = state;
    (void)a;
    if (sleeper_is_hidden(gate->sleeper))
        end_hiding(gate->sleeper);
    return sleeper_take_ruling(gate->sleeper);
}

static struct ruling on_sleep_notify(const struct agent_view *a, void *state)
{
    const struct sleep_gate *gate = state;
    (void)a;
    return sleeper_take_ruling(gate->sleeper);
}

static bool has_sleep_trait(const struct agent_view *a, const void *state, enum gate_trait trait)
{
    const struct sleep_gate *gate = state;
    const struct sleeper *s = gate->sleeper;
    (void)a;
    switch (trait) {
    case TRAIT_HIDDEN:
        return sleeper_is_hidden(s);
    case TRAIT_DORMANT:
        return sleeper_is_resting(s);
    case TRAIT_UNCHECKED:
        return s && (s->cpu_ms != 0 || s->state == SLEEPER_FROZEN || s->state == SLEEPER_STOPPING);
    case TRAIT_NEEDED:
        return sleeper_delays_end(s);
    case TRAIT_RESUMES:
        break;
    }
    return false;
}

const struct gate sleep_gate = {
    .state_bytes = sizeof(struct sleep_gate),
    .release = release_sleeper,
    .ask = check_sleep,
    .has_trait = has_sleep_trait,
    .on[ON_STEP] = step_sleep,
    .on[ON_WAIT] = on_sleep_wait,
    .on[ON_START] = on_sleep_start,
    .on[ON_RUN_ENDED] = on_sleep_run_ended,
    .on[ON_SETBACK] = on_sleep_setback,
    .on[ON_NOTIFY] = on_sleep_notify,
    .on_adopted = on_sleep_adopted,
    .on_polled = on_sleep_polled,
};

/* --- queries ---------------------------------------------------------------------------------- */

bool sleep_is_hidden(const struct agent_view *a)
{
    return sleeper_is_hidden(sleeper_find(a));
}

bool sleep_is_stopped(const struct agent_view *a)
{
    const struct sleeper *s = sleeper_find(a);
    return sleeper_is_hidden(s) && s->state != SLEEPER_STARTING;
}

bool sleep_is_resting(const struct agent_view *a)
{
    return sleeper_is_resting(sleeper_find(a));
}
