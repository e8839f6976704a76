/* SPDX-License-Identifier: Apache-2.0 */
#include "store/quota/tenant.h"

#include "base/base.h"
#include "store/git/git_stack.h"

static bool deploys(const struct token *token, const char *stack)
{
    for (size_t i = 0; i < token->stacks_n && token->role == TOKEN_DEPLOYER; i++)
        if (str_equal(token->stacks[i], stack))
            return true;
    return false;
}

struct tenant tenants_find(struct tenants *all, const char *stack)
{
    cleanup_free char *source = git_preview_source(all->store, stack);
    const char *name = source ?: stack;
    const struct token *oldest = NULL;
    struct tenant tenant = {0};
    if (!all->is_read)
        store_list(all->store, TABLE_TOKEN, BY_NONE, 0, &all->tokens, &all->tokens_n);
    all->is_read = true;
    for (size_t i = 0; i < all->tokens_n; i++)
        if ((!oldest || all->tokens[i].id < oldest->id) && deploys(&all->tokens[i], name))
            oldest = &all->tokens[i];
    str_fill(tenant.name, sizeof(tenant.name), oldest ? oldest->stacks[0] : name);
    return tenant;
}

void tenants_release(struct tenants *all)
{
    record_free_list(&token_type, all->tokens, all->tokens_n);
    *all = (struct tenants){.store = all->store};
}

struct tenant tenant_of_stack(struct store *store, const char *stack)
{
    struct tenants all = {.store = store};
    const struct tenant tenant = tenants_find(&all, stack);
    tenants_release(&all);
    return tenant;
}

struct tenant tenant_of_token(struct store *store, const struct token *token)
{
    struct tenant tenant = {0};
    if (token->stacks_n > 0)
        return tenant_of_stack(store, token->stacks[0]);
    snprintf(tenant.name, sizeof(tenant.name), "token %" PRId64, token->id);
    return tenant;
}
