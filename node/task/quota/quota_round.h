/* SPDX-License-Identifier: Apache-2.0 */
/*
 * quota_round - one pass over this node's quotas: measure their tasks, and set the kernel's limits.
 *
 *     quota_round_read (loop) → quota_round_run (worker), any number of times → quota_round_free
 *
 *     quota.token-ci/quota.stack-shop/t7     the cgroup of a task under two quotas
 *
 * A task that was running before its quota was set is a stray: it is outside that cgroup until it
 * restarts. The node's part is then divided again, between the cgroup and caps on the strays.
 *
 * A "pool" is a quota that has tasks on this node. A "grant" is this node's part of a quota in the
 * cluster's state, and a "claim" asks to change it (quota_claim.h).
 */
#ifndef WHERRY_NODE_TASK_QUOTA_QUOTA_ROUND_H
#define WHERRY_NODE_TASK_QUOTA_QUOTA_ROUND_H

#include "base/err.h"
#include "runtime/container/quota_group.h"
#include "store/model.h"
#include "store/quota/quota_division.h"
#include "store/quota/quota_scope.h"

enum {
    QUOTA_START_BYTES = 8 << 20, /* no container starts in less */
};

/* What is known of a pool from round to round, also when the state is read again. */
struct pool_history {
    int64_t asked_bytes;   /* in the last claim; 0: there was none */
    int64_t allowed_bytes; /* by the kernel, to the cgroup and the strays together */
    struct group_limits written;
    bool is_written;
    int failures; /* rounds in a row */
    int64_t sampled_ms;
    int64_t throttled_periods; /* at that time */
    bool throttled;
    bool forks_refused;
};

/* A quota that has tasks on this node. */
struct quota_pool {
    struct stack_quota row;
    const struct quota_grant *grant; /* in @row; NULL: this node has none yet */
    struct quota_node_part part;
    char *group;
    struct pool_history history;
    /* Results. */
    struct group_usage usage;   /* with the strays' */
    struct group_limits limits; /* of @group */
    int64_t process_limit;      /* with the strays' */
    bool has_strays;
    struct err err;
};

struct quota_task {
    int64_t task_id;
    char id[24]; /* of its container */
    enum task_desired desired;
    struct resources limits;                   /* of its spec */
    char *group;                               /* where it belongs; "": it has no quota */
    struct quota_pool *pools[QUOTA_COVER_MAX]; /* the stack's own first */
    size_t pools_n;
    bool may_be_capped;
    /* Results. */
    bool stray;
    struct group_usage usage; /* of a stray */
    struct group_limits cap;  /* likewise */
};

struct quota_round {
    struct quota_pool **pools;
    size_t pools_n;
    struct quota_task *tasks; /* all of this node that are not over */
    size_t tasks_n;
    int64_t *unused; /* quotas of which this node has a grant but no task */
    size_t unused_n;
    bool has_run;
};

/* Read what @node_id has to enforce. @before, which may be NULL, passes its history on. */
struct quota_round *quota_round_read(struct store *store, int64_t node_id,
                                     const struct quota_round *before);

/* Free @round. NULL is fine. */
void quota_round_free(struct quota_round *round);

/* The entry of @task_id, or NULL. */
const struct quota_task *quota_round_task(const struct quota_round *round, int64_t task_id);

/* The most memory that @pool may be allowed without a new grant; INT64_MAX: it was never limited.
 */
int64_t quota_pool_ceiling(const struct quota_pool *pool);

/* Measure and limit. Blocks. @now_ms is boot time. */
void quota_round_run(struct quota_round *round, struct runtime *rt, int64_t now_ms);

#endif
