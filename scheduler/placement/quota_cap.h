/* SPDX-License-Identifier: Apache-2.0 */
/*
 * quota_cap - what quotas forbid the scheduler.
 *
 * A global service gets no task on a new node if its quota has no room for one. All other
 * growth is a change, which apply refuses. A node cannot be refused for joining.
 */
#ifndef WHERRY_SCHEDULER_PLACEMENT_QUOTA_CAP_H
#define WHERRY_SCHEDULER_PLACEMENT_QUOTA_CAP_H

#include "scheduler/planner.h"

/* True when @service, which has tasks on @placed nodes, may not have one for @slot too. The slot
 * has then been noted as unplaced. */
bool quota_cap_holds(struct planner *planner, const struct service *service, int64_t slot,
                     int64_t placed);

/* True when the service is under a memory quota. */
bool quota_limits_memory(const struct view *view, int64_t service_id);

/* False when such a quota has no room for one of its tasks to run twice (store/quota/quota_room.h).
 */
bool quota_fits_twice(const struct view *view, int64_t service_id);

#endif
