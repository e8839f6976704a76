/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stack_quota - the row and changes for a quota, which limits what a stack, or all stacks of an API
 * token together, may use.
 *
 * A quota names its stacks, so it can be set before they exist, and it outlives them and its token.
 * quota_scope.h finds the quotas of a stack, quota_demand.h says what fits into them, and
 * quota_division.h says how the nodes share them.
 */
#ifndef WHERRY_STORE_QUOTA_STACK_QUOTA_H
#define WHERRY_STORE_QUOTA_STACK_QUOTA_H

#include "base/record/record.h"

enum {
    QUOTA_LEVEL = 10, /* the cluster feature level that quotas require */
    /* The feature level from which cluster-wide resources are limited (quota_shares.h),
     * and git previews are stopped to make room (preview_yield.h). */
    QUOTA_SHARES_LEVEL = 11,
    QUOTAS_MAX = 2000,
    QUOTA_UNLIMITED = -1, /* in a change: remove this limit */
};

enum quota_kind {
    QUOTA_STACK,
    QUOTA_TOKEN,
} WORDS(quota_kind);

/* Either the limits of a quota, where 0 means no limit, or the amounts that count against such
 * limits. */
struct quota_amounts {
    int64_t memory_bytes;
    int64_t cpu_milli;
    int64_t disk_bytes;
    int64_t tasks;
    int64_t processes;
    /* Shares of the resources that are limited for the whole cluster (quota_shares.h).
     */
    int64_t networks FIELD(.since = 11);
    int64_t volumes FIELD(.since = 11);
    int64_t secrets_bytes FIELD(.since = 11); /* of secrets and configs */
    int64_t ports FIELD(.since = 11);         /* published ports */
    int64_t hosts FIELD(.since = 11);         /* host names of the ingress */
    int64_t services FIELD(.since = 11);
} RECORD(quota_amounts);

/* One node's part of a quota. */
struct quota_grant {
    int64_t node_id;
    /* The memory limit that the node may set in its kernel. The grants of all nodes add up to at
     * most the quota. */
    int64_t memory_bytes;
    int64_t used_bytes; /* roughly the memory in use that the kernel cannot reclaim */
    bool throttled;     /* the node's tasks keep waiting for CPU time */
    bool forks_refused; /* the node's tasks have recently reached the process limit */
    char *error;        /* why the node cannot enforce the quota; "": it can */
} RECORD(quota_grant);

struct stack_quota {
    int64_t id;
    enum quota_kind kind;
    char *name; /* of the stack or the token */
    /* The stacks that the quota covers, along with their git previews. This is @name for a stack's
     * quota, or else the token's stacks. */
    char **stacks;
    size_t stacks_n;
    struct quota_amounts limits;
    struct quota_grant *grants;
    size_t grants_n;
    int64_t created_index;
    int64_t modified_index;
} RECORD(stack_quota);

/* Create a quota, or change an existing one. Limits that are 0 in the change stay as they are. A
 * limit may be lower than the current use. Fails with ERR_NOTFOUND if the token does not exist, and
 * with ERR_CONFLICT if another token's quota covers one of the stacks. */
struct change_quota_set {
    enum quota_kind kind;
    char *name;
    struct quota_amounts limits;
} RECORD(change_quota_set);

struct change_quota_remove {
    enum quota_kind kind;
    char *name;
} RECORD(change_quota_remove);

/* The grant that a node asks for under one quota. */
struct quota_claim {
    int64_t quota_id;
    struct quota_grant wanted; /* its node_id is not used */
    bool release; /* remove the grant: the node no longer runs anything under this quota */
} RECORD(quota_claim);

/* A node asks to change its grants. It gets the memory that it asks for as far as the other nodes'
 * grants leave room. Its first grant is at least what it already uses. Before a node asks for less
 * memory, it must have lowered the limit in its kernel. */
struct change_quota_claim {
    int64_t node_id;
    struct quota_claim *claims;
    size_t claims_n;
} RECORD(change_quota_claim);

#endif
