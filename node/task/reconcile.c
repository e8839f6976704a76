/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/reconcile.h"

#include "base/base.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "node/cluster/member/heartbeat.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/task/agent/agent.h"
#include "node/task/container_poll.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/device_watch.h"
#include "node/task/gates/lease_gate.h"
#include "node/task/gates/restore_gate.h"
#include "node/task/history/task_history.h"
#include "node/task/network/netsync.h"
#include "node/task/quota/quota_keeper.h"
#include "node/task/sleep/sleep.h"
#include "node/task/standalone/standalone.h"
#include "node/task/storage/kept_files.h"
#include "node/task/storage/slot_mounts.h"
#include "node/task/storage/slot_move.h"
#include "node/task/storage/watch_files.h"
#include "node/task/storage/watch_layers.h"
#include "node/task/storage/watch_mounts.h"
#include "runtime/image/image.h"
#include "runtime/net/network.h"
#include "runtime/volume/files_copy.h"

enum {
    ALONE_MS = 4000, /* without a leader for so long after the start, act alone */
};

/* A container that was found at the start. */
struct found {
    char *id;
    struct container_state state;
};

struct reconcile {
    struct daemon *daemon;
    struct controller *controller;
    uv_fs_event_t exits;
    struct agent *agents;
    bool discovered; /* the runtime was asked what there is */
    bool acting;
    bool has_read;
    bool dirty; /* tasks changed */
    bool woken; /* the timer is set for that */
    int64_t started_ms, acting_ms;
    struct found *found;
    size_t found_n;
    size_t removing; /* jobs that remove strays */
};

/* --- what is here at the start --------------------------------------------------------------- */

struct discovery {
    struct reconcile *reconcile;
    struct found *found;
    size_t found_n;
    struct err err;
};

static void work_discover(void *arg)
{
    struct discovery *job = arg;
    struct runtime *rt = job->reconcile->daemon->runtime;
    char **ids = NULL;
    if (container_list(rt, &ids, &job->err) < 0)
        return;
    size_t n = 0;
    while (ids[n])
        n++;
    job->found = mem_alloc(n, sizeof(*job->found));
    for (size_t i = 0; i < n; i++) {
        if (standalone_is_id(ids[i]))
            continue; /* it belongs to no task, and never did */
        struct found *f = &job->found[job->found_n++];
        f->id = str_copy(ids[i]);
        struct err err;
        if (container_state(rt, f->id, &f->state, &err) < 0)
            f->state.status = CONTAINER_CREATED;
    }
    image_strings_free(ids);
}

static void done_discover(void *arg)
{
    struct discovery *job = arg;
    struct reconcile *r = job->reconcile;
    if (job->err.code != 0) {
        struct err err = job->err;
        err_wrap(&err, "list containers");
        daemon_stop(r->daemon, err.code, &err);
    }
    r->found = job->found;
    r->found_n = job->found_n;
    r->discovered = true;
    free(job);
    reconcile_wake(r);
}

static struct found *take_found(struct reconcile *r, const char *id)
{
    for (size_t i = 0; i < r->found_n; i++)
        if (str_equal(r->found[i].id, id))
            return &r->found[i];
    return NULL;
}

/* --- strays: containers of tasks that are no more -------------------------------------------- */

struct stray {
    struct reconcile *reconcile;
    char *id;
    char *netns;
    struct earlier_task earlier;
    struct kept_files kept;
    struct err err;
};

static void work_stray(void *arg)
{
    struct stray *s = arg;
    struct runtime *rt = s->reconcile->daemon->runtime;
    if (slot_mounts_rescue(rt, NULL, s->id, &s->err) < 0)
        return;
    earlier_task_keep_stray(rt, s->id, &s->earlier);
    /* Nobody knows any more why it has ended. */
    if (s->earlier.stack && s->earlier.job_id == 0)
        s->kept.task =
            str_printf("%s.%s.%" PRId64, s->earlier.stack, s->earlier.service, s->earlier.slot);
    if (kept_files_save(rt, s->id, &s->kept, &s->err) < 0 ||
        container_remove(rt, s->id, &s->err) < 0)
        return;
    network_netns_remove(s->netns, &s->err);
    files_copy_release(rt, s->id);
}

static void done_stray(void *arg)
{
    struct stray *s = arg;
    s->reconcile->removing--;
    if (s->err.code != 0)
        log_warn("node", "remove orphaned container %s: %s", s->id, s->err.msg);
    task_history_finish(s->reconcile->daemon, &s->earlier);
    earlier_task_cleanup(&s->earlier);
    kept_files_finish(s->reconcile->daemon, &s->kept);
    kept_files_cleanup(&s->kept);
    free(s->id);
    free(s->netns);
    free(s);
}

static void remove_strays(struct reconcile *r)
{
    struct daemon *d = r->daemon;
    for (size_t i = 0; i < r->found_n; i++) {
        struct found *f = &r->found[i];
        if (!f->id)
            continue;
        log_info("node", "container %s no longer belongs to a task", f->id);
        struct stray *s = mem_alloc(1, sizeof(*s));
        s->reconcile = r;
        s->netns = str_printf("%s/netns/%s", d->run_dir, f->id);
        s->id = steal(&f->id);
        r->removing++;
        controller_job(r->controller, POOL_GENERAL, work_stray, done_stray, s);
    }
    free(r->found);
    r->found = NULL;
    r->found_n = 0;
}

/* --- the loop -------------------------------------------------------------------------------- */

static struct agent *agent_of(struct reconcile *r, int64_t task_id)
{
    struct agent *a = agent_list_find(r->agents, task_id);
    check(a);
    return a;
}

const struct agent_view *reconcile_find(struct reconcile *r, int64_t task_id)
{
    const struct agent *a = agent_list_find(r->agents, task_id);
    return a ? agent_view_of(a) : NULL;
}

void reconcile_step(struct reconcile *r, int64_t task_id)
{
    agent_step(agent_of(r, task_id));
}

void reconcile_notify(struct reconcile *r, int64_t task_id, const struct gate *gate)
{
    agent_on_notified(agent_of(r, task_id), gate);
}

void reconcile_note(struct reconcile *r, int64_t task_id, int reason, const char *text)
{
    agent_on_noticed(agent_of(r, task_id), reason, text);
}

static void add_agent(struct reconcile *r, const struct task *task)
{
    struct spec spec;
    if (store_task_spec(r->daemon->store, task, &spec) < 0) {
        log_warn("node", "task %lld has no spec", (long long)task->id);
        return;
    }
    struct agent *a = agent_new(r->daemon, agent_owner_of_cluster(&spec), NULL, task, &spec);
    record_release(&spec_type, &spec);
    agent_list_add(&r->agents, a);
    struct found *f = take_found(r, agent_view_of(a)->id);
    if (f) {
        agent_adopt(a, &f->state);
        watch_files_on_start(agent_view_of(a));
        free(f->id);
        f->id = NULL;
    } else {
        agent_adopt(a, NULL);
    }
}

static bool has_task(const struct task *tasks, size_t n, int64_t id)
{
    for (size_t i = 0; i < n; i++)
        if (tasks[i].id == id)
            return true;
    return false;
}

static void read_tasks(struct reconcile *r)
{
    struct daemon *d = r->daemon;
    struct task *tasks = NULL;
    size_t n = 0;
    r->dirty = false;
    /* Once we are no member, none of our copy's tasks is ours any more. */
    if (!d->removed)
        store_list(d->store, TABLE_TASK, BY_NODE_ID, d->id, &tasks, &n);
    for (size_t i = 0; i < n; i++) {
        struct agent *a = agent_list_find(r->agents, tasks[i].id);
        if (a)
            agent_set_task(a, &tasks[i]);
        else
            add_agent(r, &tasks[i]);
    }
    for (struct agent *a = r->agents; a; a = agent_list_next(a))
        if (!has_task(tasks, n, agent_view_of(a)->task_id))
            agent_set_task(a, NULL);
    record_free_list(&task_type, tasks, n);
    watch_mounts_wake(r->daemon);
    watch_layers_wake(d);
    if (!r->has_read) {
        r->has_read = true;
        netsync_request(d->task->netsync);
    }
}

/* A copy of the state without us is none: our log is new, and its beginning not here yet. */
static bool has_own_row(struct daemon *d)
{
    struct node node;
    if (store_get(d->store, TABLE_NODE, d->id, &node) < 0)
        return false;
    record_release(&node_type, &node);
    return true;
}

static bool may_act(struct reconcile *r)
{
    if (r->daemon->is_copy)
        return false; /* our tasks run where the other one is */
    if (r->acting)
        return true;
    bool alone = clock_boot_ms() - r->started_ms >= ALONE_MS && has_own_row(r->daemon);
    r->acting = daemon_is_synced(r->daemon) || alone;
    r->acting_ms = clock_boot_ms();
    if (r->acting && !daemon_is_synced(r->daemon))
        log_warn("node", "no leader is reachable: using the local copy of the cluster state");
    return r->acting;
}

static void step(void *self)
{
    struct reconcile *r = self;
    const bool woken = r->woken;
    const int64_t now = clock_boot_ms();
    r->woken = false;
    if (!r->discovered)
        return;
    if (!may_act(r)) {
        controller_wake_in(r->controller, 100);
        return;
    }
    if (r->dirty)
        read_tasks(r);
    container_poll_gather(r->daemon->task->looks);
    for (struct agent *a = r->agents; a; a = agent_list_next(a))
        if (woken || !agent_is_dormant(a, now))
            agent_step(a);
    container_poll_run(r->daemon->task->looks);
    agent_list_prune(&r->agents);
    if (r->found_n > 0 && (daemon_is_synced(r->daemon) || r->daemon->removed))
        remove_strays(r);
    reconcile_arm(r);
}

void reconcile_read(struct reconcile *r)
{
    if (!controller_is_stopped(r->controller) && r->discovered && r->acting)
        read_tasks(r);
}

void reconcile_halt(struct reconcile *r, int64_t task_id, bool removing)
{
    const struct agent_view *a = reconcile_find(r, task_id);
    if (!a || spec_is_standalone(&a->spec)) /* it would lose its files */
        return;
    if (!a->halted)
        log_info("node", "stopping %s on request while the disk is full", a->id);
    agent_on_halted(agent_of(r, task_id), removing);
    reconcile_wake(r);
}

bool reconcile_replace(struct reconcile *r, const char *id)
{
    const struct agent_view *a = reconcile_agents(r);
    while (a && !str_equal(a->id, id))
        a = a->next;
    if (!a || spec_is_standalone(&a->spec) || mode_is_job(a->spec.mode) ||
        task_is_terminal(a->state))
        return false;
    log_info("node", "replacing %s on request", a->id);
    agent_on_dismissed(agent_of(r, a->task_id));
    /* The scheduler would end them only when their network is gone. */
    for (const struct agent_view *sharer = reconcile_agents(r); sharer; sharer = sharer->next)
        if (sharer->task.network_task == a->task_id && agent_view_is_running(sharer) &&
            !spec_is_standalone(&sharer->spec))
            agent_on_dismissed(agent_of(r, sharer->task_id));
    reconcile_wake(r);
    return true;
}

bool reconcile_has_single(const struct reconcile *r)
{
    for (const struct agent_view *a = reconcile_agents(r); a; a = a->next)
        if (a->spec.single && a->phase < AGENT_REMOVE && a->phase != AGENT_DONE)
            return true;
    return false;
}

bool reconcile_is_removing(const struct reconcile *r)
{
    for (const struct agent_view *a = reconcile_agents(r); a; a = a->next) {
        cleanup_of(task) struct task task = {0};
        const bool row_gone = a->row_gone || (r->dirty && store_get(r->daemon->store, TABLE_TASK,
                                                                    a->task_id, &task) < 0);
        if (row_gone && a->phase != AGENT_GONE)
            return true;
    }
    return false;
}

void reconcile_on_lease(struct reconcile *r)
{
    if (controller_is_stopped(r->controller) || !r->discovered)
        return;
    for (struct agent *a = r->agents; a; a = agent_list_next(a))
        if (lease_gate_on_lease(agent_view_of(a)))
            agent_step(a);
}

void reconcile_arm(struct reconcile *r)
{
    int64_t now = clock_boot_ms();
    if (r->woken)
        return;
    if (!r->agents && r->found_n == 0)
        return; /* only a change can bring work */
    const int64_t due = agent_list_due_ms(r->agents, looks_next_ms(now));
    uv_update_time(&r->daemon->loop); /* or it fires too early, and then once more */
    controller_rest(r->controller);
    controller_wake_in(r->controller, due > now ? due - now : 1);
}

static void on_exit_seen(uv_fs_event_t *event, const char *filename, int events, int status)
{
    struct reconcile *r = event->data;
    (void)events;
    if (status < 0 || !filename || controller_is_stopped(r->controller))
        return;
    for (struct agent *a = r->agents; a; a = agent_list_next(a))
        if (strcmp(agent_view_of(a)->id, filename) == 0) {
            sleep_on_touched(agent_view_of(a));
            agent_look(a);
        }
}

void reconcile_wake(struct reconcile *r)
{
    r->woken = true;
    controller_wake(r->controller);
}

void reconcile_on_change(struct reconcile *r, uint64_t tables)
{
    if ((restore_gate_on_change(r->daemon, tables) || tables & TABLE_BIT(TABLE_VOLUME)) &&
        r->agents)
        reconcile_wake(r); /* for restore_gate.h and volume_gate.h */
    /* Slot volumes are recorded as soon as the feature level allows it. */
    if (!(tables & (TABLE_BIT(TABLE_TASK) | TABLE_BIT(TABLE_CLUSTER))))
        return;
    r->dirty = true;
    reconcile_wake(r);
}

static void on_change(void *self, uint64_t tables)
{
    reconcile_on_change(self, tables);
}

static void stop(void *self)
{
    struct reconcile *r = self;
    uv_close((uv_handle_t *)&r->exits, NULL);
}

static void release(void *self)
{
    struct reconcile *r = self;
    while (r->agents) {
        struct agent *a = r->agents;
        r->agents = agent_list_next(a);
        agent_free(a);
    }
    for (size_t i = 0; i < r->found_n; i++)
        free(r->found[i].id);
    free(r->found);
    restore_gate_release(r->daemon);
    free(r);
}

static const struct controller_ops ops = {
    .tables = ANY_TABLE,
    .step = step,
    .on_change = on_change,
    .stop = stop,
    .release = release,
};

void reconcile_start(struct daemon *d)
{
    struct reconcile *r = d->task->reconcile = mem_alloc(1, sizeof(*r));
    r->daemon = d;
    r->started_ms = clock_boot_ms();
    r->dirty = true;
    r->controller = controller_new(d, &ops, r);
    d->task->looks = container_poll_new(d);
    slot_move_sweep(d);
    d->task->devices = device_watch_new(d);
    d->task->quotas = quota_keeper_new(d);
    uv_fs_event_init(&d->loop, &r->exits);
    r->exits.data = r;
    int rv = uv_fs_event_start(&r->exits, on_exit_seen, container_exits_dir(d->runtime), 0);
    if (rv < 0)
        log_warn("node", "watch %s: %s; container exits will take a few seconds to detect",
                 container_exits_dir(d->runtime), uv_strerror(rv));
    struct discovery *job = mem_alloc(1, sizeof(*job));
    job->reconcile = r;
    controller_job(r->controller, POOL_GENERAL, work_discover, done_discover, job);
}

void reconcile_on_network(struct reconcile *r, const char *id, int64_t generation, bool connected)
{
    for (struct agent *a = r->agents; a; a = agent_list_next(a))
        if (strcmp(agent_view_of(a)->id, id) == 0)
            agent_on_network(a, generation, connected);
}

bool reconcile_has_read(const struct reconcile *r)
{
    return r->has_read;
}

int64_t reconcile_age_ms(const struct reconcile *r)
{
    return clock_boot_ms() - r->acting_ms;
}

const struct agent_view *reconcile_agents(const struct reconcile *r)
{
    return r->agents ? agent_view_of(r->agents) : NULL;
}
