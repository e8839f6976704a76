/* SPDX-License-Identifier: Apache-2.0 */
/* From the state to a round. */
#include "node/task/quota/quota_round.h"

#include "base/base.h"
#include "store/store.h"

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
    pool->grant = quota_grant_of(&pool->row, r->node_id);
    pool->part = quota_node_part(r->store, quota, r->node_id);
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
        if (r->quotas[i].kind == kind && quota_lists(&r->quotas[i], stack))
            return &r->quotas[i];
    return NULL;
}

/* A stack has its cgroup even without a quota of its own, so that one can be added at once. */
static void add_task(struct reader *r, const struct task *task)
{
    cleanup_free char *stack = quota_stack_of(r->store, task->stack);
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
        if (quota_grant_of(&r.quotas[i], node_id) && !find_pool(r.round, r.quotas[i].id))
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
