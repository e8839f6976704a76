/* SPDX-License-Identifier: Apache-2.0 */
/*
 * deploy_diff - say how two recorded deploys of a stack differ, in the items of a plan: "create",
 * "update", "scale" and "remove". The items only name variables, and the plan's settings mask
 * their passwords. Pure.
 */
#ifndef WHERRY_NODE_PLAN_DEPLOY_DIFF_H
#define WHERRY_NODE_PLAN_DEPLOY_DIFF_H

#include "cluster/api/api.h"

/* Append to @plan what changes on the way from @from to @to. */
void deploy_diff(const struct deploy_record *from, const struct deploy_record *to,
                 struct plan_reply *plan);

/* Append to @plan what the deploy @record itself has changed, which leaves out later scaling and
 * updates of secrets. @before is the deploy before it, or NULL if it is the first. */
void deploy_diff_own(const struct deploy_record *before, const struct deploy_record *record,
                     struct plan_reply *plan);

#endif
