/* SPDX-License-Identifier: Apache-2.0 */
/* API methods about the quotas of stacks and tokens. */
#include "cluster/api/api_quota.h"

#include "base/base.h"
#include "node/api/api.h"
#include "node/common/daemon.h"
#include "store/level.h"
#include "store/owner.h"
#include "store/quota/disk_balance.h"
#include "store/quota/quota_demand.h"
#include "store/quota/quota_scope.h"
#include "store/quota/quota_shares.h"
#include "store/user.h"

static bool sees_any(const struct caller *caller, const struct stack_quota *quota)
{
    for (size_t i = 0; i < quota->stacks_n; i++)
        if (caller_sees(caller, quota->stacks[i]))
            return true;
    return false;
}

struct listing {
    const struct stack_quota *quota;
    struct quota_info *info;
};

static void add_preview(void *arg, const char *stack)
{
    const struct listing *l = arg;
    if (!quota_scope_lists(l->quota, stack))
        LIST_ADD(l->info->previews) = str_copy(stack);
}

static void describe(struct api_call *c, const struct stack_quota *quota, struct quota_info *ret)
{
    struct store *store = c->daemon->store;
    struct buf excess = BUF_INIT;
    *ret = (struct quota_info){.kind = quota->kind,
                               .name = str_copy(quota->name),
                               .limits = quota->limits,
                               .declared = quota_demand(store, quota)};
    cleanup_of(token) struct token user = {0};
    ret->is_user = quota->kind == QUOTA_TOKEN && user_find(store, quota->name, 0, &user, NULL) == 0;
    quota_excess_text(&quota->limits, &ret->declared, NULL, &excess);
    ret->excess = buf_take(&excess);
    for (size_t i = 0; i < quota->stacks_n; i++)
        LIST_ADD(ret->stacks) = str_copy(quota->stacks[i]);
    quota_scope_each_stack(store, quota, add_preview, &(struct listing){quota, ret});
    for (size_t i = 0; i < quota->grants_n; i++) {
        cleanup_of(node) struct node node = {0};
        if (store_get(store, TABLE_NODE, quota->grants[i].node_id, &node) < 0 ||
            node.status != NODE_UP)
            continue;
        struct quota_node_info *info = &LIST_ADD(ret->nodes);
        info->node = steal(&node.name);
        record_copy(&quota_grant_type, &quota->grants[i], &info->grant);
    }
}

static void describe_disk(struct store *store, const struct disk_balance *balance,
                          struct quota_info *info)
{
    cleanup_free char *title = quota_scope_title(info->kind, info->name);
    for (size_t i = 0; i < balance->limits_n; i++)
        if (str_equal(balance->limits[i].title, title))
            info->disk_used_bytes = disk_balance_used(balance, &balance->limits[i]).bytes;
    for (size_t i = 0; i < balance->reports_n && info->limits.disk_bytes > 0; i++) {
        cleanup_of(node) struct node node = {0};
        if (!balance->reports[i].project_quotas &&
            store_get(store, TABLE_NODE, balance->reports[i].id, &node) == 0)
            LIST_ADD(info->disk_watched_on) = steal(&node.name);
    }
}

static void add_default_shares(struct store *store, char *stack, struct quota_list_reply *reply)
{
    cleanup_of(quota_cover) struct quota_cover cover = {0};
    if (store_level(store) < QUOTA_SHARES_LEVEL || !stack_has_tenant(store, stack))
        return;
    quota_scope_cover_get(store, stack, &cover);
    const struct stack_quota quota = {
        .name = stack, .stacks = &stack, .stacks_n = 1, .limits = quota_shares_default(&cover)};
    LIST_ADD(reply->default_shares) =
        (struct quota_info){.name = str_copy(stack),
                            .limits = quota.limits,
                            .declared = quota_demand_for(store, &quota, stack)};
}

static int by_title(const void *a, const void *b)
{
    const struct quota_info *x = a, *y = b;
    return x->kind != y->kind ? (int)x->kind - (int)y->kind : strcmp(x->name, y->name);
}

void api_quota_list(struct api_call *c, const void *request)
{
    cleanup_of(quota_list_reply) struct quota_list_reply reply = {0};
    struct stack_quota *rows;
    size_t n;
    (void)request;
    store_list(c->daemon->store, TABLE_STACK_QUOTA, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++)
        if (sees_any(&c->caller, &rows[i]))
            describe(c, &rows[i], &LIST_ADD(reply.quotas));
    record_free_list(&stack_quota_type, rows, n);
    cleanup_of(disk_balance) struct disk_balance balance = {0};
    disk_balance_read(c->daemon->store, &balance);
    for (size_t i = 0; i < reply.quotas_n; i++)
        describe_disk(c->daemon->store, &balance, &reply.quotas[i]);
    if (reply.quotas_n > 0)
        qsort(reply.quotas, reply.quotas_n, sizeof(*reply.quotas), by_title);
    for (size_t i = 0; i < c->caller.token.stacks_n; i++)
        add_default_shares(c->daemon->store, c->caller.token.stacks[i], &reply);
    api_reply(c, &reply);
}

void api_quota_set(struct api_call *c, const void *request)
{
    api_propose(c, CHANGE_QUOTA_SET, request);
}

void api_quota_remove(struct api_call *c, const void *request)
{
    api_propose(c, CHANGE_QUOTA_REMOVE, request);
}
