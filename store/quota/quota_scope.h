/* SPDX-License-Identifier: Apache-2.0 */
/*
 * quota_scope - which quotas cover a stack, and which stacks a quota covers.
 *
 * At most two quotas cover a stack: its own quota, and the quota of one API token. A git preview (a
 * temporary copy of a stack) counts as the stack that it is a preview of. The functions only read
 * the store, so they may be called while a change is applied.
 */
#ifndef WHERRY_STORE_QUOTA_QUOTA_SCOPE_H
#define WHERRY_STORE_QUOTA_QUOTA_SCOPE_H

#include "store/quota/stack_quota.h"

struct store;

enum {
    QUOTA_COVER_MAX = 2,
};

/* The quotas that cover one stack. Free it with record_release() or cleanup_of(quota_cover). */
struct quota_cover {
    char *stack;                /* the result of quota_scope_stack_of() */
    struct stack_quota *quotas; /* the stack's own quota comes first */
    size_t quotas_n;
} RECORD(quota_cover);

/* Fill @ret_cover with the quotas that cover @stack. The stack need not exist. */
void quota_scope_cover_get(struct store *store, const char *stack, struct quota_cover *ret_cover);

/* Return the name of the stack that @stack counts as, as a new string. For a preview, that is the
 * stack that it is a preview of. Otherwise it is @stack itself. */
char *quota_scope_stack_of(struct store *store, const char *stack);

/* Return true if the usage of previews is ignored when @stack asks for more, because previews are
 * stopped to make room for it (preview_yield.h). */
bool quota_scope_overlooks_previews(struct store *store, const char *stack);

/* Return true if @stack is in the list of stacks of @quota. @stack must be a result of
 * quota_scope_stack_of(). Pure. */
bool quota_scope_lists(const struct stack_quota *quota, const char *stack);

/* Call @cb with the name of each stack that @quota covers, including previews. The stacks need not
 * exist. */
void quota_scope_each_stack(struct store *store, const struct stack_quota *quota,
                            void (*cb)(void *arg, const char *stack), void *arg);

/* Return a quota's name for messages, such as "stack shop" or "token ci", as a new string. It is
 * also the name of the quota's row. Pure. */
char *quota_scope_title(enum quota_kind kind, const char *name);

/* Return the part of @quota that is granted to the node @node_id, or NULL. The result is borrowed.
 * Pure. */
const struct quota_grant *quota_scope_grant_of(const struct stack_quota *quota, int64_t node_id);

#endif
