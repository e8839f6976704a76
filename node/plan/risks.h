/* SPDX-License-Identifier: Apache-2.0 */
/*
 * risks - finds the mounts and constraints that tie a stack to one node, so that the
 * stack would not survive the loss of that node.
 *
 * Any thread that owns the state.
 */
#ifndef WHERRY_NODE_PLAN_RISKS_H
#define WHERRY_NODE_PLAN_RISKS_H

#include "node/plan/phrases.h"
#include "node/plan/plan_facts.h"
#include "scheduler/lookup.h"
#include "store/store.h"

struct risks {
    struct phrases causes;   /* why the stack does not survive the loss of a node */
    struct phrases advice;   /* what the user can change so that the stack survives */
    struct phrases unknowns; /* why survival cannot be determined */
    struct phrases limits;   /* the conditions and limits under which the stack survives */
};

/* Add to @risks the risks of each service of @stack, and the risk that the cluster loses its
 * quorum. @lookup must have been built from @store. */
void risks_find(struct store *store, const struct lookup *lookup, const char *stack,
                const struct plan_facts *facts, struct risks *risks);

/* Return true if @task counts when the loss of a node is judged: it is running or about to run. */
bool risks_task_counts(const struct task *task);

/* Free what @risks holds. */
void risks_release(struct risks *risks);

/* Return true if the clean @path is in a mount or a tmpfs of @spec. */
bool risks_is_mounted_over(const struct spec *spec, const char *path);

#endif
