/* SPDX-License-Identifier: Apache-2.0 */
#include "store/quota/quota_scope.h"

#include "base/base.h"
#include "store/git/git_stack.h"
#include "store/level.h"
#include "store/store.h"

char *quota_scope_title(enum quota_kind kind, const char *name)
{
    return str_printf("%s %s", quota_kind_names[kind], str_or_empty(name));
}

const struct quota_grant *quota_scope_grant_of(const struct stack_quota *quota, int64_t node_id)
{
    for (size_t i = 0; i < quota->grants_n; i++)
        if (quota->grants[i].node_id == node_id)
            return &quota->grants[i];
    return NULL;
}

bool quota_scope_lists(const struct stack_quota *quota, const char *stack)
{
    for (size_t i = 0; i < quota->stacks_n; i++)
        if (str_equal(quota->stacks[i], stack))
            return true;
    return false;
}

char *quota_scope_stack_of(struct store *store, const char *stack)
{
    return git_preview_source(store, stack) ?: str_copy(str_or_empty(stack));
}

bool quota_scope_overlooks_previews(struct store *store, const char *stack)
{
    cleanup_free char *source = git_preview_source(store, stack);
    return !source && store_level(store) >= QUOTA_SHARES_LEVEL;
}

static void add_if_of_token(void *arg, const void *row)
{
    struct quota_cover *cover = arg;
    const struct stack_quota *quota = row;
    if (quota->kind == QUOTA_TOKEN && quota_scope_lists(quota, cover->stack))
        record_copy(&stack_quota_type, quota, &LIST_ADD(cover->quotas));
}

void quota_scope_cover_get(struct store *store, const char *stack, struct quota_cover *ret_cover)
{
    struct stack_quota own;
    *ret_cover = (struct quota_cover){.stack = quota_scope_stack_of(store, stack)};
    if (store_count(store, TABLE_STACK_QUOTA) == 0)
        return;
    cleanup_free char *title = quota_scope_title(QUOTA_STACK, ret_cover->stack);
    if (store_find(store, TABLE_STACK_QUOTA, title, &own) == 0)
        LIST_ADD(ret_cover->quotas) = own;
    store_each(store, TABLE_STACK_QUOTA, add_if_of_token, ret_cover);
    check(ret_cover->quotas_n <= QUOTA_COVER_MAX);
}

void quota_scope_each_stack(struct store *store, const struct stack_quota *quota,
                            void (*cb)(void *arg, const char *stack), void *arg)
{
    for (size_t i = 0; i < quota->stacks_n; i++) {
        cleanup_free char *counts_as = quota_scope_stack_of(store, quota->stacks[i]);
        struct git_stack *rows;
        size_t n;
        if (!str_equal(counts_as, quota->stacks[i]))
            continue;
        cb(arg, quota->stacks[i]);
        git_stacks_of(store, quota->stacks[i], &rows, &n);
        for (size_t k = 0; k < n; k++)
            if (git_stack_is_live_preview(&rows[k]))
                cb(arg, rows[k].name);
        record_free_list(&git_stack_type, rows, n);
    }
}
