/* SPDX-License-Identifier: Apache-2.0 */
/*
 * affinity_explain - explain to users why the rules of affinity.h refuse a node.
 *
 * Those rules choose nodes by a service's host paths, its devices and the services that it must run
 * with (its "peers"). A "resident" is a service together with those ties, and the "plan" is the
 * output of one run of the scheduler.
 */
#ifndef WHERRY_SCHEDULER_EXPLAIN_AFFINITY_EXPLAIN_H
#define WHERRY_SCHEDULER_EXPLAIN_AFFINITY_EXPLAIN_H

#include "scheduler/placement/affinity.h"
#include "scheduler/planner.h"

/* Append to @out why the service of @resident (colocation.h) cannot run on @node, such as "does not
 * have /mnt/media". */
void affinity_explain_node(struct resident *resident, const struct node *node, struct buf *out);

/* Add advice for the user to each replica that the plan could not place because of those rules. If
 * the replica only waits for a node to check a host path, name the node and the path instead. Call
 * this when the plan is complete. */
void affinity_explain_unplaced(struct planner *planner);

/* Append the name of @peer for a message about @service. A peer in another stack is not named,
 * because the reader may have no access to it. */
void affinity_name_peer(const struct service *service, const struct service *peer, struct buf *out);

#endif
