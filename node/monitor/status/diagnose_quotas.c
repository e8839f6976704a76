/* SPDX-License-Identifier: Apache-2.0 */
#include "node/monitor/status/diagnose_quotas.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/monitor/status/diagnose.h"
#include "node/security/auth/rights.h"
#include "store/quota/quota_demand.h"
#include "store/quota/quota_scope.h"

#define KIND "quota"

/* Returns the memory that the nodes' tasks use. Throttling is what a CPU quota is for: a note. */
static int64_t judge_nodes(struct store *store, const struct stack_quota *quota, const char *title,
                           const char *raise, struct health_reply *to)
{
    int64_t used = 0;
    for (size_t i = 0; i < quota->grants_n; i++) {
        const struct quota_grant *grant = &quota->grants[i];
        cleanup_of(node) struct node node = {0};
        if (store_get(store, TABLE_NODE, grant->node_id, &node) < 0 || node.status != NODE_UP)
            continue;
        used += grant->used_bytes;
        if (*str_or_empty(grant->error))
            diagnose_add(to, REASON_QUOTA_NOT_ENFORCED, FINDING_WARNING, KIND, title,
                         "run 'wherry machine check' on that node",
                         "%s cannot enforce this quota: %s", node.name, grant->error);
        if (grant->forks_refused)
            diagnose_add(to, REASON_QUOTA_REACHED, FINDING_WARNING, KIND, title, raise,
                         "tasks on %s are at this quota's process limit, so they cannot start more "
                         "processes",
                         node.name);
        if (grant->throttled)
            diagnose_add(to, REASON_QUOTA_REACHED, FINDING_NOTE, KIND, title, raise,
                         "tasks on %s are throttled at this quota's CPU limit", node.name);
    }
    return used;
}

static void judge(struct store *store, const struct stack_quota *quota, struct health_reply *to)
{
    cleanup_free char *title = quota_scope_title(quota->kind, quota->name);
    cleanup_free char *raise =
        str_printf("use less, or raise it with 'wherry cluster quota set %s%s'",
                   quota->kind == QUOTA_TOKEN ? "--token " : "", quota->name);
    const size_t first = to->findings_n;
    const struct quota_amounts declared = quota_demand_for(store, quota, "");
    const struct quota_amounts used = {.memory_bytes = judge_nodes(store, quota, title, raise, to)};
    cleanup_buf struct buf excess = BUF_INIT;
    if (quota_excess_text(&quota->limits, &declared, NULL, &excess))
        diagnose_add(to, REASON_OVER_QUOTA, FINDING_WARNING, KIND, title, raise,
                     "the services under this quota declare %s; they keep running, but cannot grow",
                     excess.data);
    buf_reset(&excess);
    if (quota_excess_text(&quota->limits, &used, NULL, &excess))
        diagnose_add(to, REASON_OVER_QUOTA, FINDING_WARNING, KIND, title, raise,
                     "the tasks under this quota use %s; they keep running, but are killed if they "
                     "take much more",
                     excess.data);
    /* So that a notifier of that stack reports them. */
    for (size_t i = first; i < to->findings_n && quota->stacks_n == 1; i++)
        to->findings[i].stack = str_copy(quota->stacks[0]);
}

void diagnose_quotas(struct store *store, const struct caller *caller, const char *stack,
                     struct health_reply *to)
{
    cleanup_free char *only = stack ? quota_scope_stack_of(store, stack) : NULL;
    struct stack_quota *quotas;
    size_t n;
    store_list(store, TABLE_STACK_QUOTA, BY_NONE, 0, &quotas, &n);
    for (size_t i = 0; i < n; i++) {
        bool sees = false;
        for (size_t k = 0; k < quotas[i].stacks_n && !sees; k++)
            sees = caller_sees(caller, quotas[i].stacks[k]);
        if (sees && (!only || quota_scope_lists(&quotas[i], only)))
            judge(store, &quotas[i], to);
    }
    record_free_list(&stack_quota_type, quotas, n);
}
