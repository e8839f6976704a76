/* SPDX-License-Identifier: Apache-2.0 */
#include "store/quota/preview_yield.h"

#include "base/base.h"
#include "store/level.h"
#include "store/quota/quota_demand.h"
#include "store/quota/quota_scope.h"

enum {
    MEMORY_FULL_PERCENT = 90,
};

static bool runs(struct store *store, const char *name)
{
    cleanup_of(stack) struct stack stack = {0};
    struct service *services = NULL;
    size_t n = 0;
    bool found = false;
    if (store_find(store, TABLE_STACK, name, &stack) == 0)
        store_list(store, TABLE_SERVICE, BY_STACK_ID, stack.id, &services, &n);
    for (size_t i = 0; i < n; i++)
        found |= !services[i].stopped && !services[i].removed;
    record_free_list(&service_type, services, n);
    return found;
}

static void describe_use(struct store *store, const struct stack_quota *quota, struct buf *out)
{
    int64_t used = 0;
    bool forks_refused = false;
    for (size_t i = 0; i < quota->grants_n; i++) {
        cleanup_of(node) struct node node = {0};
        if (store_get(store, TABLE_NODE, quota->grants[i].node_id, &node) < 0 ||
            node.status != NODE_UP)
            continue;
        used += quota->grants[i].used_bytes;
        forks_refused |= quota->grants[i].forks_refused;
    }
    if (forks_refused)
        buf_puts(out, "the process limit was reached");
    else if (quota->limits.memory_bytes > 0 &&
             used >= quota->limits.memory_bytes / 100 * MEMORY_FULL_PERCENT)
        buf_puts(out, "its memory was nearly used up");
}

/* A stop frees none of the shares. */
static void describe_demand(struct store *store, const struct stack_quota *quota, struct buf *out)
{
    struct stack_quota of_tasks = *quota; /* borrows */
    of_tasks.limits = (struct quota_amounts){.memory_bytes = quota->limits.memory_bytes,
                                             .cpu_milli = quota->limits.cpu_milli,
                                             .tasks = quota->limits.tasks};
    const struct quota_amounts demand = quota_demand(store, &of_tasks);
    quota_excess_text(&of_tasks.limits, &demand, NULL, out);
}

char *preview_yield_is_due(struct store *store, const struct git_stack *row, bool by_use)
{
    cleanup_of(quota_cover) struct quota_cover cover = {0};
    if (!row->owns_stack || row->state == GIT_REMOVING || store_level(store) < QUOTA_SHARES_LEVEL)
        return NULL;
    quota_scope_cover_get(store, row->name, &cover);
    for (size_t i = 0; i < cover.quotas_n && runs(store, row->name); i++) {
        const struct stack_quota *quota = &cover.quotas[i];
        cleanup_buf struct buf cause = BUF_INIT;
        describe_demand(store, quota, &cause);
        if (cause.len == 0 && by_use)
            describe_use(store, quota, &cause);
        if (cause.len > 0)
            return str_printf("it was stopped to make room in the quota of %s %s: %s",
                              quota_kind_names[quota->kind], quota->name, cause.data);
    }
    return NULL;
}

bool preview_yield_is_done(struct store *store, const struct git_stack *row)
{
    return *str_or_empty(row->yielded) && row->owns_stack && !runs(store, row->name);
}
