/* SPDX-License-Identifier: Apache-2.0 */
/*
 * node_loss_risks - what ties a stack to one node, as far as its mounts and constraints show it.
 *
 * Any thread that owns the state.
 */
#ifndef WHERRY_NODE_PLAN_NODE_LOSS_RISKS_H
#define WHERRY_NODE_PLAN_NODE_LOSS_RISKS_H

#include "node/plan/plan_facts.h"
#include "node/plan/sentence_builder.h"
#include "scheduler/lookup.h"
#include "store/store.h"

struct risks {
    struct phrases causes;   /* why it does not survive */
    struct phrases advice;   /* what would change that */
    struct phrases unknowns; /* why it may not */
    struct phrases limits;   /* the conditions and limits of its survival */
};

/* Add the risks of the cluster's voters, and of each service of @stack. @lookup is of @store. */
void survival_risks_find(struct store *store, const struct lookup *lookup, const char *stack,
                         const struct plan_facts *facts, struct risks *risks);

/* True for a task that runs or is about to. */
bool survival_task_counts(const struct task *task);

/* Free what @risks holds. */
void survival_risks_release(struct risks *risks);

#endif
