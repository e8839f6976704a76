/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stack_quota - the row and changes for a quota, which limits what a stack, or all stacks of a
 * token together, may use.
 *
 * A quota names its stacks, so it can be set before they exist, and it outlives them and its token.
 * quota_scope.h finds the quotas of a stack, quota_demand.h says what fits into them, and
 * quota_division.h how the nodes share them.
 */
#ifndef WHERRY_STORE_QUOTA_STACK_QUOTA_H
#define WHERRY_STORE_QUOTA_STACK_QUOTA_H

#include "base/record/record.h"

enum {
    QUOTA_LEVEL = 10,
    QUOTA_SHARES_LEVEL = 11, /* from which there are shares, and previews yield */
    QUOTAS_MAX = 2000,
    QUOTA_UNLIMITED = -1, /* in a change: remove this limit */
};

enum quota_kind {
    QUOTA_STACK,
    QUOTA_TOKEN,
} WORDS(quota_kind);

/* Limits, where 0 means none, or amounts that count against them. */
struct quota_amounts {
    int64_t memory_bytes;
    int64_t cpu_milli;
    int64_t disk_bytes;
    int64_t tasks;
    int64_t processes;
    /* Shares of the resources that are limited for the whole cluster (quota_shares.h). */
    int64_t networks FIELD(.since = 11);
    int64_t volumes FIELD(.since = 11);
    int64_t secrets_bytes FIELD(.since = 11);
    int64_t ports FIELD(.since = 11);
    int64_t hosts FIELD(.since = 11);
    int64_t services FIELD(.since = 11);
} RECORD(quota_amounts);

/* One node's part of a quota. */
struct quota_grant {
    int64_t node_id;
    int64_t memory_bytes; /* that its kernel may allow; together at most the quota's */
    int64_t used_bytes;   /* roughly: of that, what the kernel cannot simply drop */
    bool throttled;       /* its tasks keep waiting for CPU time */
    bool forks_refused;   /* its tasks have lately reached the process limit */
    char *error;          /* why the node cannot enforce the quota; "": it does */
} RECORD(quota_grant);

struct stack_quota {
    int64_t id;
    enum quota_kind kind;
    char *name;    /* of the stack or the token */
    char **stacks; /* that it covers, besides their previews: @name, or the token's */
    size_t stacks_n;
    struct quota_amounts limits;
    struct quota_grant *grants;
    size_t grants_n;
    int64_t created_index;
    int64_t modified_index;
} RECORD(stack_quota);

/* Create a quota, or change the limits that are not 0. It may be lower than what is in use.
 * ERR_NOTFOUND: no such token. ERR_CONFLICT: another token's quota has one of the stacks. */
struct change_quota_set {
    enum quota_kind kind;
    char *name;
    struct quota_amounts limits;
} RECORD(change_quota_set);

struct change_quota_remove {
    enum quota_kind kind;
    char *name;
} RECORD(change_quota_remove);

struct quota_claim {
    int64_t quota_id;
    struct quota_grant wanted; /* without the node */
    bool release;              /* instead: the node has nothing of this quota any more */
} RECORD(quota_claim);

/* A node asks to change its grants. It gets as much memory as the other nodes leave, and at least
 * what it uses. It must have lowered the kernel's limit before it asks for less. */
struct change_quota_claim {
    int64_t node_id;
    struct quota_claim *claims;
    size_t claims_n;
} RECORD(change_quota_claim);

#endif
