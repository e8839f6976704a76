/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stackplan - what a deploy would do, without doing it.
 *
 * The deploy is applied for real to a copy of the state, where scheduler and store then work until
 * all is at rest (foresee.h). So the answer is not a second opinion: it is the deploy.
 */
#ifndef WHERRY_NODE_PLAN_STACKPLAN_H
#define WHERRY_NODE_PLAN_STACKPLAN_H

#include "cluster/api/api.h"
#include "store/store.h"

struct plan_facts;

/* Fill *@ret_reply (zeroed; release with record_release); with @brief only of services, not what
 * becomes of each task. Fails as the deploy would. */
int stack_plan(struct store *store, const struct change_stack_deploy *deploy, bool brief,
               struct plan_reply *ret_reply, struct err *err);

struct plan_order {
    const struct change_stack_deploy *change;
    const struct deploy_request *request; /* that it was made from, or NULL */
    /* What the nodes have said, or NULL for a brief plan. With these, the last items say whether
     * the stack survives the loss of a node (survival_plan.h). */
    const struct plan_facts *facts;
    /* What is known about images, written files and secrets, also for a brief plan; or NULL. */
    const struct plan_facts *survey;
};

/* As stack_plan(), but @reply may have findings already. */
int stack_plan_request(struct store *store, const struct plan_order *order,
                       struct plan_reply *reply, struct err *err);

/* Append the Compose keys in which two specs differ, and of the variables among them, as in
 * "image, environment (LEVEL)"; nothing when they are the same. */
void spec_differences(const struct spec *a, const struct spec *b, struct buf *out);

#endif
