/* SPDX-License-Identifier: Apache-2.0 */
/*
 * quota_division - divide a quota among the nodes that run its tasks.
 *
 * A node gets what its tasks declare, or for memory what they use if that is more. The rest goes
 * to the nodes by their number of tasks without a limit. Every node works this out from the same
 * state, so the parts add up to at most the quota. Nodes see a new state at different times, so
 * memory also has to be granted before it is used (change_quota_claim).
 */
#ifndef WHERRY_STORE_QUOTA_QUOTA_DIVISION_H
#define WHERRY_STORE_QUOTA_QUOTA_DIVISION_H

#include "store/quota/stack_quota.h"

struct store;

enum {
    QUOTA_PROCESSES_DEFAULT = 4096, /* on each node, if the quota names no number */
    QUOTA_ERROR_MAX = 200,          /* bytes of a grant's error */
};

/* One of the parties among which an amount is divided. */
struct quota_sharer {
    int64_t declared;
    int64_t used;
    int64_t tasks;     /* weighted */
    int64_t unlimited; /* of those tasks */
    int64_t part;      /* the result */
};

/* Set the part of each of @sharers. Together they are at most @total. If the declared amounts do
 * not fit they are ignored, and then the used ones too. Pure. */
void quota_divide(int64_t total, struct quota_sharer *sharers, size_t n);

/* Return the lowest memory limit, in bytes, for tasks that use @used_bytes. It leaves headroom,
 * because a limit equal to their use would kill them at the next page that they allocate. Pure. */
int64_t quota_memory_kept(int64_t used_bytes);

/* As quota_memory_kept(), for tasks whose own limits add up to @most_bytes. They need no headroom
 * beyond that, so it caps the result unless they use more already. */
int64_t quota_memory_kept_within(int64_t used_bytes, int64_t most_bytes);

struct quota_node_part {
    struct quota_amounts limits; /* memory, CPU and processes; each only if the quota limits it */
    int64_t memory_left;         /* what the other nodes' grants leave of the quota */
    int64_t memory_declared;     /* by its tasks; 0 if all nodes' together exceed the quota */
    int64_t memory_most;         /* that their own limits allow; above any quota if one has none */
    size_t nodes;                /* that have tasks */
};

/* The part of @quota that falls to @node_id. Only reads the store. */
struct quota_node_part quota_node_part(struct store *store, const struct stack_quota *quota,
                                       int64_t node_id);

#endif
