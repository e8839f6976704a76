/* SPDX-License-Identifier: Apache-2.0 */
/*
 * quota_division - divide a quota among the nodes that run its tasks.
 *
 * A node gets what its tasks declare (their limits, or else their reservations), or for memory what
 * they use if that is more. The rest is divided in proportion to each node's number of tasks
 * without a limit. Every node works this out from the same state, so the parts add up to at most
 * the quota. Nodes see a new state at different times, so a node must also claim its memory in the
 * state before it uses it (change_quota_claim). The result of that claim is the node's "grant".
 */
#ifndef WHERRY_STORE_QUOTA_QUOTA_DIVISION_H
#define WHERRY_STORE_QUOTA_QUOTA_DIVISION_H

#include "store/quota/stack_quota.h"

struct store;

enum {
    QUOTA_PROCESSES_DEFAULT = 4096, /* on each node, if the quota names no number */
    QUOTA_ERROR_MAX = 200,          /* bytes of quota_grant.error */
};

/* One of the parties, such as a node, among which an amount is divided. */
struct quota_sharer {
    int64_t declared; /* the sum of the limits or reservations of the party's tasks */
    int64_t used;     /* what those tasks use now */
    /* The number of tasks, each multiplied by its weight. A task of a git preview weighs less than
     * other tasks. */
    int64_t tasks;
    int64_t unlimited; /* the part of @tasks that has no limit */
    int64_t part;      /* what the party gets; set by quota_division_run() */
};

/* Divide @total among the @n @sharers, and set the @part of each. The parts add up to at most
 * @total. If the declared amounts do not fit, they are ignored. If the used amounts do not fit
 * either, they are ignored too. Pure. */
void quota_division_run(int64_t total, struct quota_sharer *sharers, size_t n);

/* Return the lowest memory limit, in bytes, for tasks that use @used_bytes. It leaves headroom,
 * because a limit equal to their use would kill them at the next page that they allocate. Pure. */
int64_t quota_division_memory_kept(int64_t used_bytes);

/* Like quota_division_memory_kept(), for tasks whose own limits add up to @most_bytes. The result
 * is capped at @most_bytes, unless the tasks already use more. */
int64_t quota_division_memory_kept_within(int64_t used_bytes, int64_t most_bytes);

/* One node's part of a quota, and the figures that it needs to claim its memory. */
struct quota_node_part {
    struct quota_amounts limits; /* memory, CPU and processes; each only if the quota limits it */
    int64_t memory_left;         /* what the other nodes' grants leave of the quota */
    /* The memory that this node's tasks declare. It is 0 if the tasks of all nodes together declare
     * more than the quota. */
    int64_t memory_declared;
    /* The sum of the memory limits of this node's tasks. If a task has no limit, this is larger
     * than any quota. */
    int64_t memory_most;
    size_t nodes; /* the number of nodes that run tasks under the quota */
};

/* Return the part of @quota that the node @node_id gets. Only reads the store. */
struct quota_node_part quota_division_node_part(struct store *store,
                                                const struct stack_quota *quota, int64_t node_id);

#endif
