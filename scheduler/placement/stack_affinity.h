/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stack_affinity - prefer nodes that also suit the services and data that will be placed with a
 * task.
 *
 * The first task of a group (colocation.h) decides for the whole group. And a stack whose data is
 * on several nodes fails when any of them does, so new data goes where the stack's other data is or
 * can be. This is only a preference among the nodes that fit: it never makes a task wait.
 */
#ifndef WHERRY_SCHEDULER_PLACEMENT_STACK_AFFINITY_H
#define WHERRY_SCHEDULER_PLACEMENT_STACK_AFFINITY_H

#include "scheduler/placement/filter.h"

/*
 * Mark all but the best nodes as refused in the affinity_verdicts() of the service of @demand,
 * which says what its task needs. The marks last until the next task is placed. @ledger is the
 * plan's account of each node, and must be focused on that service.
 */
void stack_home_prefer(const struct demand *demand, const struct ledger *ledger);

#endif
