/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tenant - whose turn it is when work is done for a stack or a token (fair_share.h).
 *
 * A tenant is a stack with its previews, or all stacks of one limited deployer token with theirs.
 * If several tokens list a stack, the oldest counts. Reads the store.
 */
#ifndef WHERRY_STORE_QUOTA_TENANT_H
#define WHERRY_STORE_QUOTA_TENANT_H

#include "store/store.h"

struct tenant {
    char name[64]; /* only for comparing: it may be another stack's name, so never show it */
};

/* Finds the tenants of many stacks with one read of the tokens. Set @store and zero the rest. */
struct tenants {
    struct store *store;
    struct token *tokens;
    size_t tokens_n;
    bool is_read;
};

/* Return the tenant that @stack belongs to. The stack need not exist. */
struct tenant tenants_find(struct tenants *all, const char *stack);

/* Free what @all has read. It can be used again, and then reads the tokens again. */
void tenants_release(struct tenants *all);

/* As tenants_find(), for a single stack. */
struct tenant tenant_of_stack(struct store *store, const char *stack);

/* Return the tenant that the holder of @token works for. A token for all stacks is a tenant of its
 * own, and so is the zeroed token of a node's own socket. For those, @store may be NULL. */
struct tenant tenant_of_token(struct store *store, const struct token *token);

#endif
