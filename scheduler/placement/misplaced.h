/* SPDX-License-Identifier: Apache-2.0 */
/*
 * misplaced - move a task off a node that no longer meets its constraints (after a label change,
 * for example), or that other nodes cannot reach.
 *
 * Only one task of a service moves at a time, and only if another node can take it. The move is
 * requested through task.move_to. A task with data on its node keeps running there, and so do the
 * tasks of a paused node. The tasks of global services are not moved: slots.c ends them.
 */
#ifndef WHERRY_SCHEDULER_PLACEMENT_MISPLACED_H
#define WHERRY_SCHEDULER_PLACEMENT_MISPLACED_H

#include "scheduler/planner.h"

/*
 * Add a move to the plan for each service that has a misplaced task. Call this after all services
 * have been planned. It adds nothing while the cluster is being upgraded.
 */
void misplaced_plan(struct planner *planner);

#endif
