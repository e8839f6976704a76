/* SPDX-License-Identifier: Apache-2.0 */
/*
 * quota_round - one pass over this node's quotas: measure their tasks, and set the kernel's
 * limits.
 *
 * A quota limits what a stack, or all stacks of an API token together, may use in the cluster. One
 * pass is called a "round":
 *
 *     quota_round_read (loop) → quota_round_run (worker), any number of times → quota_round_free
 *
 *     quota.token-ci/quota.stack-shop/t7     the cgroup of a task under two quotas
 *
 * A task that was running before its quota was set is a "stray": it stays outside that cgroup until
 * it restarts. The node's part of the quota is then divided between the cgroup and a separate limit
 * (a "cap") for each stray.
 *
 * A "pool" is a quota that has tasks on this node. A "grant" is this node's part of a quota in the
 * cluster's state, and a "claim" asks to change it (quota_claims.h).
 */
#ifndef WHERRY_NODE_TASK_QUOTA_QUOTA_ROUND_H
#define WHERRY_NODE_TASK_QUOTA_QUOTA_ROUND_H

#include "base/err.h"
#include "runtime/container/quota_group.h"
#include "store/model.h"
#include "store/quota/quota_division.h"
#include "store/quota/quota_scope.h"

enum {
    QUOTA_START_BYTES = 8 << 20, /* the least memory in which a container can start */
};

/* What is remembered about a pool between rounds, even when the cluster's state is read again. */
struct pool_history {
    int64_t asked_bytes; /* the memory that the last claim asked for; 0 if there was none */
    /* The memory that the kernel allows the cgroup and the strays together. */
    int64_t allowed_bytes;
    struct group_limits written; /* the limits that were last written to the cgroup */
    bool is_written;             /* that write succeeded, so the cgroup has these limits */
    int failures;                /* the number of consecutive rounds that failed */
    int64_t sampled_ms;          /* boot time at which CPU throttling was last sampled */
    int64_t throttled_periods;   /* the kernel's count of throttled periods at @sampled_ms */
    bool throttled;              /* the CPU limit held the pool back for much of the last sample */
    bool forks_refused;          /* the pool is at or near its process limit */
};

/* A quota that has tasks on this node. */
struct quota_pool {
    struct stack_quota row;          /* the quota as the cluster's state stores it */
    const struct quota_grant *grant; /* points into @row; NULL if this node has no grant yet */
    struct quota_node_part part;     /* the part of the quota that this node is due */
    char *group;                     /* the path of the pool's cgroup */
    struct pool_history history;
    /* Results. */
    struct group_usage usage;   /* including the strays */
    struct group_limits limits; /* the limits for @group */
    int64_t process_limit;      /* for the cgroup and the strays together */
    bool has_strays;
    struct err err;
};

struct quota_task {
    int64_t task_id;
    char id[24]; /* the ID of the task's container */
    enum task_desired desired;
    struct resources limits;                   /* the limits in the task's spec */
    char *group;                               /* its cgroup; "" if it has no quota */
    struct quota_pool *pools[QUOTA_COVER_MAX]; /* the stack's quota comes before a token's */
    size_t pools_n;
    bool may_be_capped; /* its container may still have a cap from an earlier round */
    /* Results. */
    bool stray;
    struct group_usage usage; /* set only for a stray */
    struct group_limits cap;  /* set only for a stray */
};

struct quota_round {
    struct quota_pool **pools;
    size_t pools_n;
    struct quota_task *tasks; /* all tasks on this node that have not ended */
    size_t tasks_n;
    int64_t *unused; /* the IDs of quotas for which this node has a grant but no task */
    size_t unused_n;
    bool has_run; /* quota_round_run() has filled in the results */
};

/* Create a round with the quotas and tasks of the node @node_id. The pools inherit their history
 * from @before, the previous round, which may be NULL. */
struct quota_round *quota_round_read(struct store *store, int64_t node_id,
                                     const struct quota_round *before);

/* Free @round. NULL is fine. */
void quota_round_free(struct quota_round *round);

/* Return the entry of @task_id in @round, or NULL. */
const struct quota_task *quota_round_task(const struct quota_round *round, int64_t task_id);

/* Return the most memory that @pool may be allowed without a new grant, or INT64_MAX if its memory
 * was never limited.
 */
int64_t quota_round_pool_ceiling(const struct quota_pool *pool);

/* Measure the tasks of @round, and set the kernel's limits. This blocks. @now_ms is boot time. */
void quota_round_run(struct quota_round *round, struct runtime *rt, int64_t now_ms);

#endif
