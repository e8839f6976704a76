/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stack_home - prefer nodes that also suit the services and data that will be placed with a
 * task.
 *
 * The first task of a group of services that must share a node (colocation.h) decides the node for
 * the whole group. Also, a stack whose data is on several nodes fails when any of them does, so new
 * data goes where the stack's other data is or can be, but away from siblings.h. This is only a
 * preference among the nodes that fit: it never makes a task wait.
 */
#ifndef WHERRY_SCHEDULER_PLACEMENT_STACK_HOME_H
#define WHERRY_SCHEDULER_PLACEMENT_STACK_HOME_H

#include "scheduler/placement/filter.h"

/*
 * Limit the next task of a service to the best nodes, by refusing all other nodes in the service's
 * affinity_verdicts(). This lasts until the next task is placed. @demand names the service and says
 * what its task needs. @ledger tracks what the plan has placed on each node, and must be focused on
 * that service (ledger_focus()).
 */
void stack_home_prefer(const struct demand *demand, const struct ledger *ledger);

#endif
