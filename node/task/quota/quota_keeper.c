/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/quota/quota_keeper.h"

#include "base/base.h"
#include "base/log.h"
#include "base/reason.h"
#include "node/cluster/member/controller_propose.h"
#include "node/cluster/member/heartbeat.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/quota/quota_claims.h"
#include "node/task/reconcile.h"
#include "node/task/sleep/sleep.h"

enum {
    GATHER_MS = 10,
    BUSY_MS = 1000,   /* between rounds while tasks wait or stray, or a limit is reached */
    SHARED_MS = 2000, /* while memory is shared with other nodes */
    QUIET_MS = 10000,
    SILENT_MS = 3000,    /* a task waits so long before it says so */
    PATIENCE_MS = 10000, /* and so long for its node's whole part */
};

struct quota_gate {
    int64_t wait_ms; /* boot time since which the task is held; 0: it is not */
};

struct quota_keeper {
    struct daemon *daemon;
    struct controller *controller;
    struct quota_round *round; /* the job's while it is @busy */
    bool busy, proposing;
    bool stale;       /* the state has changed since @round was read */
    bool awaited;     /* an agent waits for the next round */
    int64_t retry_ms; /* boot time before which a claim is not repeated */
};

/* --- after a round -----------------------------------------------------------------------------
 */

static void on_claimed(void *arg, const struct change_result *result)
{
    struct quota_keeper *k = arg;
    k->proposing = false;
    k->stale = true;
    if (result->err.code != 0 && !controller_is_stopped(k->controller)) {
        log_debug("node", "cannot claim this node's part of a quota: %s", result->err.msg);
        k->retry_ms = clock_boot_ms() + BUSY_MS;
    }
    controller_wake_in(k->controller, result->err.code != 0 ? BUSY_MS : GATHER_MS);
}

static void claim(struct quota_keeper *k)
{
    struct daemon *d = k->daemon;
    cleanup_of(change_quota_claim) struct change_quota_claim change = {.node_id = d->id};
    if (k->proposing || d->is_copy || d->removed)
        return;
    quota_claims_make(k->round, &change);
    if (change.claims_n == 0)
        return;
    if (clock_boot_ms() < k->retry_ms || !daemon_is_synced(d)) {
        controller_wake_in(k->controller, BUSY_MS);
        return;
    }
    quota_claims_note(k->round, &change);
    k->proposing = true;
    controller_propose(k->controller, CHANGE_QUOTA_CLAIM, &change, on_claimed, k);
}

/* Any other note on a task matters more. */
static void note_limits(const struct agent_view *a, const struct quota_task *task)
{
    char note[sizeof(a->note)] = "";
    if (a->phase != AGENT_RUN || a->state != TASK_RUNNING ||
        a->health->status == HEALTH_UNHEALTHY ||
        (*a->note && a->note_reason != REASON_QUOTA_REACHED) || !str_equal(a->message, a->note))
        return;
    for (size_t i = 0; i < task->pools_n && !*note && !sleep_is_resting(a); i++) {
        const struct quota_pool *pool = task->pools[i];
        if (pool->history.forks_refused || pool->history.throttled)
            snprintf(note, sizeof(note), "%s the quota of %s %s",
                     pool->history.forks_refused ? "at the process limit of" : "CPU throttled by",
                     quota_kind_names[pool->row.kind], pool->row.name);
    }
    if (!str_equal(note, a->note))
        reconcile_note(a->daemon->task->reconcile, a->task_id, REASON_QUOTA_REACHED, note);
}

static void inform_agents(struct quota_keeper *k)
{
    struct reconcile *reconcile = k->daemon->task->reconcile;
    for (size_t i = 0; i < k->round->tasks_n; i++) {
        const struct quota_task *task = &k->round->tasks[i];
        const struct agent_view *a = reconcile_find(reconcile, task->task_id);
        if (a)
            note_limits(a, task);
    }
    const bool awaited = k->awaited;
    k->awaited = false;
    /* Now, because the next round may begin before the agents' own turn. */
    for (size_t i = 0; awaited && i < k->round->tasks_n; i++) {
        const struct agent_view *a = reconcile_find(reconcile, k->round->tasks[i].task_id);
        const struct quota_gate *gate = a ? gate_state(a, &quota_gate) : NULL;
        if (gate && gate->wait_ms != 0)
            reconcile_step(reconcile, a->task_id);
    }
    if (awaited)
        reconcile_wake(reconcile);
}

static void plan_next(struct quota_keeper *k)
{
    for (size_t i = 0; i < k->round->pools_n; i++) {
        const struct quota_pool *pool = k->round->pools[i];
        const bool shared = pool->part.nodes > 1 && pool->row.limits.memory_bytes > 0;
        const bool is_over = pool->history.allowed_bytes > pool->part.limits.memory_bytes;
        const bool busy = pool->has_strays || is_over || pool->history.throttled ||
                          pool->history.forks_refused || pool->err.code == ERR_CONFLICT;
        controller_wake_in(k->controller, busy                            ? BUSY_MS
                                          : shared || pool->err.code != 0 ? SHARED_MS
                                                                          : QUIET_MS);
    }
    if (k->stale)
        controller_wake_in(k->controller, GATHER_MS);
}

/* --- rounds ------------------------------------------------------------------------------------
 */

static void work(void *arg)
{
    struct quota_keeper *k = arg;
    quota_round_run(k->round, k->daemon->runtime, clock_boot_ms());
}

static void done(void *arg)
{
    struct quota_keeper *k = arg;
    k->busy = false;
    if (!controller_is_stopped(k->controller)) {
        claim(k);
        inform_agents(k);
        plan_next(k);
    }
}

static bool is_unused(const struct quota_keeper *k)
{
    return k->round && !k->busy && k->round->pools_n == 0 &&
           store_count(k->daemon->store, TABLE_STACK_QUOTA) == 0;
}

static void step(void *self)
{
    struct quota_keeper *k = self;
    struct daemon *d = k->daemon;
    if (k->busy)
        return;
    /* An older state might lack a quota, whose limits would be lifted. */
    if (!reconcile_has_read(d->task->reconcile)) {
        controller_wake_in(k->controller, BUSY_MS);
        return;
    }
    if (k->stale) {
        struct quota_round *next = quota_round_read(d->store, d->id, k->round);
        quota_round_free(k->round);
        k->round = next;
        k->stale = false;
    }
    k->busy = true;
    controller_job(k->controller, POOL_GENERAL, work, done, k);
}

static void on_change(void *self, uint64_t tables)
{
    struct quota_keeper *k = self;
    (void)tables;
    k->stale = true;
    if (!is_unused(k))
        controller_wake_in(k->controller, GATHER_MS);
}

static void release(void *self)
{
    struct quota_keeper *k = self;
    quota_round_free(k->round);
    free(k);
}

static const struct controller_ops ops = {
    .tables = TABLE_BIT(TABLE_STACK_QUOTA) | TABLE_BIT(TABLE_TASK) | TABLE_BIT(TABLE_SERVICE) |
              TABLE_BIT(TABLE_NODE) | TABLE_BIT(TABLE_GIT_STACK),
    .step = step,
    .on_change = on_change,
    .release = release,
};

struct quota_keeper *quota_keeper_new(struct daemon *d)
{
    struct quota_keeper *k = mem_alloc(1, sizeof(*k));
    *k = (struct quota_keeper){.daemon = d, .stale = true};
    k->controller = controller_new(d, &ops, k);
    controller_wake_in(k->controller, BUSY_MS);
    return k;
}

/* --- what agents ask ---------------------------------------------------------------------------
 */

static bool has_quota(const struct agent_view *a)
{
    cleanup_of(quota_cover) struct quota_cover cover;
    quota_scope_cover_get(a->daemon->store, a->task.stack, &cover);
    return cover.quotas_n > 0;
}

/* The task's entry, if the last round has dealt with it as it is now. */
static const struct quota_task *current_entry(const struct agent_view *a)
{
    const struct quota_keeper *k = a->daemon->task->quotas;
    const struct quota_task *task =
        k && k->round && !k->busy ? quota_round_task(k->round, a->task_id) : NULL;
    const bool same = task && task->pools_n > 0 && task->desired == a->task.desired &&
                      record_equal(&resources_type, &task->limits, &a->spec.limits);
    return same ? task : NULL;
}

static bool hold(const struct agent_view *a, struct quota_gate *gate, int64_t next_round_ms)
{
    struct quota_keeper *k = a->daemon->task->quotas;
    if (gate->wait_ms == 0)
        gate->wait_ms = clock_boot_ms();
    if (k) {
        k->awaited = true;
        controller_wake_in(k->controller, next_round_ms);
    }
    return true;
}

/* The other nodes need a moment to give back what this one is due. */
static bool lacks_memory(const struct quota_pool *pool, int64_t waited_ms)
{
    const int64_t allowed = pool->history.allowed_bytes, due = pool->part.limits.memory_bytes;
    const bool is_short = allowed < due - due / 8 || allowed < pool->part.memory_declared;
    return pool->row.limits.memory_bytes > 0 &&
           (allowed < QUOTA_START_BYTES || (is_short && waited_ms < PATIENCE_MS));
}

static int64_t waited_ms_of(const struct quota_gate *gate)
{
    return gate->wait_ms ? clock_boot_ms() - gate->wait_ms : 0;
}

static struct ruling check_quota(const struct agent_view *a, const void *state,
                                 enum gate_stage stage)
{
    const struct quota_gate *gate = state;
    if (stage != STAGE_START)
        return RULING_GO;
    const struct quota_task *task = current_entry(a);
    if (has_quota(a) && (!task || task->stray))
        return RULING_WAIT;
    for (size_t i = 0; task && i < task->pools_n; i++) {
        const struct stack_quota *quota = &task->pools[i]->row;
        if (!lacks_memory(task->pools[i], waited_ms_of(gate)))
            continue;
        if (waited_ms_of(gate) < SILENT_MS)
            return RULING_WAIT;
        return ruling_of(GATE_WAIT, REASON_WAITING_FOR_QUOTA,
                         "waits for free memory in the quota of %s %s",
                         quota_kind_names[quota->kind], quota->name);
    }
    return RULING_GO;
}

static struct ruling on_quota_wait(const struct agent_view *a, void *state)
{
    struct quota_gate *gate = state;
    const struct quota_task *task = current_entry(a);
    hold(a, gate,
         (!task || task->stray) && waited_ms_of(gate) < SILENT_MS ? 5 * GATHER_MS : BUSY_MS);
    return RULING_GO;
}

static struct ruling on_quota_start(const struct agent_view *a, void *state)
{
    struct quota_gate *gate = state;
    (void)a;
    gate->wait_ms = 0;
    return RULING_GO;
}

const struct gate quota_gate = {
    .state_bytes = sizeof(struct quota_gate),
    .ask = check_quota,
    .on[ON_WAIT] = on_quota_wait,
    .on[ON_START] = on_quota_start,
};

bool quota_holds_limits(const struct agent_view *a)
{
    struct quota_gate *gate = gate_state(a, &quota_gate);
    if (!current_entry(a) && has_quota(a))
        return hold(a, gate, BUSY_MS);
    gate->wait_ms = 0;
    return false;
}

char *quota_group_of(const struct agent_view *a)
{
    const struct quota_task *task = current_entry(a);
    return str_copy(task ? task->group : "");
}

void quota_name_memory_limit(const struct agent_view *a, char *out, size_t size)
{
    if (a->task_id == 0) {
        str_fill(out, size, "--memory");
        return;
    }
    cleanup_of(quota_cover) struct quota_cover cover;
    cleanup_buf struct buf text = BUF_INIT;
    quota_scope_cover_get(a->daemon->store, a->task.stack, &cover);
    for (size_t i = 0; i < cover.quotas_n; i++)
        if (cover.quotas[i].limits.memory_bytes > 0)
            buf_printf(&text, "%s %s %s", text.len ? " or of" : "the quota of",
                       quota_kind_names[cover.quotas[i].kind], cover.quotas[i].name);
    const bool has_own = a->spec.limits.memory_bytes > 0 || text.len == 0;
    snprintf(out, size, "%s%s%s", has_own ? "deploy.resources.limits.memory" : "",
             has_own && text.len ? ", or " : "", str_or_empty(text.data));
}
