/* SPDX-License-Identifier: Apache-2.0 */
/*
 * quota_scope - which quotas cover a stack, and which stacks a quota covers.
 *
 * A stack has at most two: its own, and one token's. A git preview counts as its source's stack.
 * The functions only read the store, so apply may call them too.
 */
#ifndef WHERRY_STORE_QUOTA_QUOTA_SCOPE_H
#define WHERRY_STORE_QUOTA_QUOTA_SCOPE_H

#include "store/quota/stack_quota.h"

struct store;

enum {
    QUOTA_COVER_MAX = 2,
};

/* Free it with record_release(), or cleanup_of(quota_cover). */
struct quota_cover {
    char *stack;                /* quota_stack_of() */
    struct stack_quota *quotas; /* the stack's own comes first */
    size_t quotas_n;
} RECORD(quota_cover);

/* The quotas of @stack, which need not exist. */
void quota_cover_get(struct store *store, const char *stack, struct quota_cover *ret_cover);

/* The stack that @stack counts as, as a new string: itself, or the source of a preview. */
char *quota_stack_of(struct store *store, const char *stack);

/* True if what previews use is no obstacle to @stack, because they yield (preview_yield.h). */
bool quota_overlooks_previews(struct store *store, const char *stack);

/* True when @quota names @stack, which is a result of quota_stack_of(). Pure. */
bool quota_lists(const struct stack_quota *quota, const char *stack);

/* Call @cb with the name of each stack that @quota covers, previews too. It need not exist. */
void quota_each_stack(struct store *store, const struct stack_quota *quota,
                      void (*cb)(void *arg, const char *stack), void *arg);

/* "stack shop" or "token ci", as a new string. It is also the name of the row. Pure. */
char *quota_title(enum quota_kind kind, const char *name);

/* The grant of @node_id, or NULL. Borrowed. Pure. */
const struct quota_grant *quota_grant_of(const struct stack_quota *quota, int64_t node_id);

#endif
