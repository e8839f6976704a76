/* SPDX-License-Identifier: Apache-2.0 */
/*
 * placement_plan - the part of a stack's plan that says why its tasks go where they do.
 */
#ifndef WHERRY_NODE_PLAN_PLACEMENT_PLAN_H
#define WHERRY_NODE_PLAN_PLACEMENT_PLAN_H

#include "cluster/api/api.h"
#include "store/store.h"

/* Append items for @stack to @reply: "path" for each host path and device, "home" for each volume
 * that gets one, "together" or "apart" for services that are tied. Warn of what would split data or
 * never start. @after is @before with the deploy carried out (foresee.h). Any thread that owns
 * both. */
void placement_plan(struct store *before, struct store *after, const char *stack,
                    struct plan_reply *reply);

#endif
