/* SPDX-License-Identifier: Apache-2.0 */
/*
 * placement_plan - the part of a deploy's plan (its preview) that explains why the stack's tasks
 * are placed on their nodes.
 */
#ifndef WHERRY_NODE_PLAN_PLACEMENT_PLAN_H
#define WHERRY_NODE_PLAN_PLACEMENT_PLAN_H

#include "cluster/api/api.h"
#include "store/store.h"

/* Append items for @stack to @reply: "path" for each host path, "device" for requested devices,
 * "home" for each volume that is assigned to a node, and "together" or "apart" for services that
 * use the same thing on a host. Also add a warning if data would be split across nodes, or if a
 * task could never start. @after is the state @before with the deploy applied (foresee.h). Any
 * thread that owns both states. */
void placement_plan(struct store *before, struct store *after, const char *stack,
                    struct plan_reply *reply);

#endif
