/* SPDX-License-Identifier: Apache-2.0 */
/*
 * quota_cap - the quota checks that the scheduler makes itself.
 *
 * A global service gets no task on a new node if its quota has no room for the task. All other
 * growth comes from a change to the cluster's state, and is checked when the change is applied. A
 * node's join cannot be refused because of a quota.
 */
#ifndef WHERRY_SCHEDULER_PLACEMENT_QUOTA_CAP_H
#define WHERRY_SCHEDULER_PLACEMENT_QUOTA_CAP_H

#include "scheduler/planner.h"

/* Return true if the global @service, which has tasks on @placed nodes, has no quota left for a
 * task on one more. @slot is the ID of the additional node. If the result is true, the plan records
 * the task as unplaced. */
bool quota_cap_holds(struct planner *planner, const struct service *service, int64_t slot,
                     int64_t placed);

/* True when the service is under a memory quota. */
bool quota_limits_memory(const struct view *view, int64_t service_id);

/* Return false if a memory quota has no room for a task of the service and its replacement to run
 * at the same time (store/quota/quota_rooms.h). */
bool quota_fits_twice(const struct view *view, int64_t service_id);

#endif
