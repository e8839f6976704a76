/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/quota/quota_round.h"

#include "base/base.h"
#include "store/store.h"

enum {
    MIB = 1 << 20,
    PERIOD_MS = 100,
    THROTTLE_WINDOW_MS = 3000, /* a shorter burst is not worth a report */
};

enum resource_kind {
    MEMORY,
    CPU,
    PROCESSES,
};

static int64_t min_of(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static int64_t max_of(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

static bool is_in(const struct quota_task *task, const struct quota_pool *pool)
{
    for (size_t i = 0; i < task->pools_n; i++)
        if (task->pools[i] == pool)
            return true;
    return false;
}

/* --- measuring ---------------------------------------------------------------------------------
 */

static void find_stray(struct quota_task *task, struct runtime *rt)
{
    cleanup_free char *group = task->pools_n > 0 ? quota_group_of_container(rt, task->id) : NULL;
    task->stray = group && !str_equal(group, task->group);
    task->usage = task->stray ? quota_group_container_usage(rt, task->id) : (struct group_usage){0};
    task->cap = (struct group_limits){0};
}

/* Returns what the cgroup alone uses. */
static struct group_usage measure(struct quota_round *round, struct quota_pool *pool,
                                  struct runtime *rt)
{
    struct group_usage inside = quota_group_usage(rt, pool->group);
    if (inside.processes == 0 && inside.memory_bytes < QUOTA_START_BYTES)
        inside.memory_bytes = 0; /* what the kernel has yet to free of former tasks */
    pool->usage = inside;
    pool->has_strays = false;
    for (size_t i = 0; i < round->tasks_n; i++) {
        const struct quota_task *task = &round->tasks[i];
        if (!task->stray || !is_in(task, pool))
            continue;
        pool->has_strays = true;
        pool->usage.memory_bytes += task->usage.memory_bytes;
        pool->usage.processes += task->usage.processes;
        if (task->limits.cpu_milli == 0)
            pool->usage.throttled_periods += task->usage.throttled_periods;
    }
    pool->usage.memory_bytes = (pool->usage.memory_bytes + MIB - 1) / MIB * MIB;
    return inside;
}

/* Both flags are harder to raise than to keep, so that they do not flap. */
static void judge(struct quota_pool *pool, int64_t now_ms)
{
    struct pool_history *h = &pool->history;
    const int64_t limit = pool->process_limit;
    h->forks_refused = pool->usage.processes >= limit - limit / (h->forks_refused ? 4 : 16);
    if (h->sampled_ms != 0 && now_ms - h->sampled_ms < THROTTLE_WINDOW_MS)
        return;
    const int64_t throttled_ms = (pool->usage.throttled_periods - h->throttled_periods) * PERIOD_MS;
    if (h->sampled_ms != 0)
        h->throttled = pool->row.limits.cpu_milli > 0 &&
                       throttled_ms > (now_ms - h->sampled_ms) / (h->throttled ? 20 : 4);
    h->sampled_ms = now_ms;
    h->throttled_periods = pool->usage.throttled_periods;
}

/* --- deciding ----------------------------------------------------------------------------------
 */

int64_t quota_round_pool_ceiling(const struct quota_pool *pool)
{
    const struct pool_history *h = &pool->history;
    if (pool->grant && pool->grant->memory_bytes > 0)
        return min_of(pool->grant->memory_bytes, h->asked_bytes ?: INT64_MAX);
    return h->allowed_bytes ?: INT64_MAX;
}

/* Memory that is in use is never taken away: the limit follows it down. */
static int64_t memory_to_allow(const struct quota_pool *pool)
{
    const int64_t ceiling = quota_round_pool_ceiling(pool);
    const int64_t kept =
        quota_division_memory_kept_within(pool->usage.memory_bytes, pool->part.memory_most);
    if (ceiling == INT64_MAX && kept == 0)
        return 0;
    return min_of(ceiling, max_of(pool->part.limits.memory_bytes, kept));
}

static int64_t *limit_at(struct group_limits *limits, enum resource_kind kind)
{
    return kind == MEMORY ? &limits->memory_bytes
           : kind == CPU  ? &limits->cpu_milli
                          : &limits->processes;
}

static int64_t used_of(const struct group_usage *usage, enum resource_kind kind)
{
    return kind == MEMORY ? usage->memory_bytes : kind == CPU ? 0 : usage->processes;
}

/* Divide @total between the cgroup and each stray. Returns the cgroup's part. */
static int64_t share(struct quota_round *round, const struct quota_pool *pool,
                     enum resource_kind kind, int64_t total, const struct group_usage *inside)
{
    if (!pool->has_strays)
        return total;
    cleanup_free struct quota_sharer *sharers = mem_alloc(round->tasks_n + 1, sizeof(*sharers));
    struct quota_sharer *group = &sharers[round->tasks_n];
    group->used = used_of(inside, kind);
    for (size_t i = 0; i < round->tasks_n; i++) {
        const struct quota_task *task = &round->tasks[i];
        struct quota_sharer *sharer = task->stray ? &sharers[i] : group;
        const int64_t own = kind == MEMORY ? task->limits.memory_bytes
                            : kind == CPU  ? task->limits.cpu_milli
                                           : 0;
        if (!is_in(task, pool))
            continue;
        sharer->tasks++;
        sharer->unlimited += own == 0;
        sharer->declared += min_of(own, total + 1);
        sharer->used += used_of(&task->usage, kind);
    }
    quota_division_run(total, sharers, round->tasks_n + 1);
    for (size_t i = 0; i < round->tasks_n; i++) {
        int64_t *cap = limit_at(&round->tasks[i].cap, kind);
        const int64_t part = max_of(max_of(sharers[i].part, sharers[i].used), 1);
        if (sharers[i].tasks > 0)
            *cap = *cap > 0 ? min_of(*cap, part) : part;
    }
    return group->tasks > 0 ? max_of(group->part, group->used) : total;
}

/* On cgroup v1 a container cannot have a higher CPU limit than the group around it. */
static int64_t largest_cpu_limit(const struct quota_round *round, const struct quota_pool *pool)
{
    int64_t largest = 1;
    for (size_t i = 0; i < round->tasks_n; i++)
        if (!round->tasks[i].stray && is_in(&round->tasks[i], pool))
            largest = max_of(largest, round->tasks[i].limits.cpu_milli);
    return min_of(largest, INT32_MAX);
}

/* Returns the memory that the pool is allowed by that. */
static int64_t decide(struct quota_round *round, struct quota_pool *pool,
                      const struct group_usage *inside)
{
    const struct quota_amounts *limits = &pool->row.limits, *part = &pool->part.limits;
    const int64_t memory = limits->memory_bytes > 0 ? memory_to_allow(pool) : 0;
    pool->limits = (struct group_limits){0};
    if (limits->memory_bytes > 0)
        pool->limits.memory_bytes =
            max_of(share(round, pool, MEMORY, memory, inside), QUOTA_START_BYTES);
    if (limits->cpu_milli > 0)
        pool->limits.cpu_milli = max_of(share(round, pool, CPU, part->cpu_milli, inside),
                                        largest_cpu_limit(round, pool));
    pool->process_limit =
        limits->processes > 0 ? max_of(part->processes, 1) : QUOTA_PROCESSES_DEFAULT;
    pool->limits.processes = max_of(share(round, pool, PROCESSES, pool->process_limit, inside), 1);
    return memory;
}

static void nest_cpu_limits(const struct quota_task *task)
{
    if (task->pools_n < 2 || task->pools[1]->limits.cpu_milli == 0)
        return;
    int64_t *inner = &task->pools[0]->limits.cpu_milli;
    *inner = min_of(*inner, task->pools[1]->limits.cpu_milli);
}

/* --- writing -----------------------------------------------------------------------------------
 */

static void write_pools(struct quota_round *round, enum quota_kind kind, struct runtime *rt)
{
    for (size_t i = 0; i < round->pools_n; i++) {
        struct quota_pool *pool = round->pools[i];
        struct pool_history *h = &pool->history;
        if (pool->row.kind != kind ||
            (h->is_written && memcmp(&h->written, &pool->limits, sizeof(h->written)) == 0))
            continue;
        pool->err = (struct err){0};
        h->is_written = quota_group_limit(rt, pool->group, &pool->limits, &pool->err) == 0;
        h->written = pool->limits;
    }
}

static void write_cap(struct quota_task *task, struct runtime *rt)
{
    struct err err;
    if (!task->stray && !task->may_be_capped)
        return;
    const int rv = quota_group_cap_container(rt, task->id, &task->cap, &err);
    task->may_be_capped = task->stray || (rv < 0 && rv != ERR_NOTFOUND);
    for (size_t i = 0; i < task->pools_n && rv < 0 && task->stray; i++)
        /* NOLINTNEXTLINE(clang-analyzer-core.FixedAddressDereference): pools_n fits the array */
        if (task->pools[i]->err.code == 0)
            task->pools[i]->err = err;
}

static bool is_wanted(void *arg, const char *group)
{
    const struct quota_round *round = arg;
    for (size_t i = 0; i < round->tasks_n; i++)
        if (str_equal(round->tasks[i].group, group))
            return true;
    for (size_t i = 0; i < round->pools_n; i++)
        if (str_equal(round->pools[i]->group, group))
            return true;
    return false;
}

/* Lift the limits of quotas that are gone. */
static void clean_up(struct quota_round *round, struct runtime *rt)
{
    quota_group_sweep(rt, is_wanted, round);
    for (size_t i = 0; i < round->tasks_n; i++) {
        const struct quota_task *task = &round->tasks[i];
        if (task->pools_n == 1 && task->pools[0]->row.kind == QUOTA_TOKEN)
            quota_group_lift(rt, task->group);
    }
}

void quota_round_run(struct quota_round *round, struct runtime *rt, int64_t now_ms)
{
    cleanup_free int64_t *memory = mem_alloc(round->pools_n, sizeof(*memory));
    /* A task becomes a stray only by a change of the state. */
    for (size_t i = 0; i < round->tasks_n; i++)
        if (!round->has_run || round->tasks[i].stray)
            find_stray(&round->tasks[i], rt);
    for (size_t i = 0; i < round->pools_n; i++) {
        const struct group_usage inside = measure(round, round->pools[i], rt);
        memory[i] = decide(round, round->pools[i], &inside);
        judge(round->pools[i], now_ms);
        round->pools[i]->err = (struct err){0};
    }
    for (size_t i = 0; i < round->tasks_n; i++)
        nest_cpu_limits(&round->tasks[i]);
    if (!round->has_run)
        clean_up(round, rt);
    /* CPU limits are lowered from the inside out, and raised from the outside in. */
    write_pools(round, QUOTA_STACK, rt);
    write_pools(round, QUOTA_TOKEN, rt);
    write_pools(round, QUOTA_STACK, rt);
    for (size_t i = 0; i < round->tasks_n; i++)
        write_cap(&round->tasks[i], rt);
    for (size_t i = 0; i < round->pools_n; i++) {
        struct pool_history *h = &round->pools[i]->history;
        const int code = round->pools[i]->err.code;
        h->failures = code != 0 ? h->failures + 1 : 0;
        h->allowed_bytes = code == ERR_CONFLICT ? max_of(h->allowed_bytes, memory[i]) : memory[i];
    }
    round->has_run = true;
}

/* --- from the state to a round ---------------------------------------------------------------- */

struct reader {
    struct store *store;
    int64_t node_id;
    const struct quota_round *before;
    struct stack_quota *quotas;
    size_t quotas_n;
    struct quota_round *round;
};

static struct quota_pool *find_pool(const struct quota_round *round, int64_t quota_id)
{
    for (size_t i = 0; round && i < round->pools_n; i++)
        if (round->pools[i]->row.id == quota_id)
            return round->pools[i];
    return NULL;
}

static struct quota_pool *get_pool(struct reader *r, const struct stack_quota *quota,
                                   const char *group)
{
    struct quota_pool *pool = find_pool(r->round, quota->id);
    if (pool)
        return pool;
    const struct quota_pool *old = find_pool(r->before, quota->id);
    pool = mem_alloc(1, sizeof(*pool));
    record_copy(&stack_quota_type, quota, &pool->row);
    pool->grant = quota_scope_grant_of(&pool->row, r->node_id);
    pool->part = quota_division_node_part(r->store, quota, r->node_id);
    pool->group = str_copy(group);
    if (old) {
        pool->history = old->history;
        pool->history.is_written &= str_equal(old->group, group);
    } else if (pool->grant) {
        pool->history.throttled = pool->grant->throttled;
    }
    LIST_ADD(r->round->pools) = pool;
    return pool;
}

static const struct stack_quota *find_quota(const struct reader *r, enum quota_kind kind,
                                            const char *stack)
{
    for (size_t i = 0; i < r->quotas_n; i++)
        if (r->quotas[i].kind == kind && quota_scope_lists(&r->quotas[i], stack))
            return &r->quotas[i];
    return NULL;
}

/* A stack has its cgroup even without a quota of its own, so that one can be added at once. */
static void add_task(struct reader *r, const struct task *task)
{
    cleanup_free char *stack = quota_scope_stack_of(r->store, task->stack);
    const struct stack_quota *own = find_quota(r, QUOTA_STACK, stack);
    const struct stack_quota *token = find_quota(r, QUOTA_TOKEN, stack);
    const struct quota_task *old = r->before ? quota_round_task(r->before, task->id) : NULL;
    cleanup_free char *outer =
        token ? str_printf(QUOTA_GROUP_PREFIX "token-%s", token->name) : NULL;
    cleanup_of(spec) struct spec spec = {0};
    struct quota_task entry = {.task_id = task->id,
                               .desired = task->desired,
                               .may_be_capped = !r->before || (old && old->may_be_capped)};
    snprintf(entry.id, sizeof(entry.id), "t%" PRId64, task->id);
    entry.group = own || token ? str_printf("%s%s" QUOTA_GROUP_PREFIX "stack-%s",
                                            str_or_empty(outer), outer ? "/" : "", stack)
                               : str_copy("");
    if (own)
        entry.pools[entry.pools_n++] = get_pool(r, own, entry.group);
    if (token)
        entry.pools[entry.pools_n++] = get_pool(r, token, outer);
    if (entry.pools_n > 0 && store_task_spec(r->store, task, &spec) == 0)
        entry.limits = spec.limits;
    LIST_ADD(r->round->tasks) = entry;
}

struct quota_round *quota_round_read(struct store *store, int64_t node_id,
                                     const struct quota_round *before)
{
    struct reader r = {.store = store,
                       .node_id = node_id,
                       .before = before,
                       .round = mem_alloc(1, sizeof(struct quota_round))};
    struct task *tasks;
    size_t n;
    store_list(store, TABLE_STACK_QUOTA, BY_NONE, 0, &r.quotas, &r.quotas_n);
    store_list(store, TABLE_TASK, BY_NODE_ID, node_id, &tasks, &n);
    for (size_t i = 0; i < n; i++)
        if (!task_is_terminal(tasks[i].state))
            add_task(&r, &tasks[i]);
    for (size_t i = 0; i < r.quotas_n; i++)
        if (quota_scope_grant_of(&r.quotas[i], node_id) && !find_pool(r.round, r.quotas[i].id))
            LIST_ADD(r.round->unused) = r.quotas[i].id;
    record_free_list(&task_type, tasks, n);
    record_free_list(&stack_quota_type, r.quotas, r.quotas_n);
    return r.round;
}

void quota_round_free(struct quota_round *round)
{
    if (!round)
        return;
    for (size_t i = 0; i < round->pools_n; i++) {
        record_release(&stack_quota_type, &round->pools[i]->row);
        free(round->pools[i]->group);
        free(round->pools[i]);
    }
    for (size_t i = 0; i < round->tasks_n; i++)
        free(round->tasks[i].group);
    free(round->pools);
    free(round->tasks);
    free(round->unused);
    free(round);
}

const struct quota_task *quota_round_task(const struct quota_round *round, int64_t task_id)
{
    for (size_t i = 0; i < round->tasks_n; i++)
        if (round->tasks[i].task_id == task_id)
            return &round->tasks[i];
    return NULL;
}
