/* SPDX-License-Identifier: Apache-2.0 */
/*
 * affinity_explain - the verdicts of affinity.h in words.
 */
#ifndef WHERRY_SCHEDULER_EXPLAIN_AFFINITY_EXPLAIN_H
#define WHERRY_SCHEDULER_EXPLAIN_AFFINITY_EXPLAIN_H

#include "scheduler/placement/affinity.h"
#include "scheduler/planner.h"

/* Append why @tenant is refused by @node: "does not have /mnt/media". */
void affinity_explain_node(struct tenant *tenant, const struct node *node, struct buf *out);

/* Give the plan's waiting slots their advice, or the report that they wait for. Call it when the
 * plan is complete. */
void affinity_explain_unplaced(struct planner *planner);

/* Append the name of @peer as those may see it who see @service: other stacks are not named. */
void affinity_name_peer(const struct service *service, const struct service *peer, struct buf *out);

#endif
