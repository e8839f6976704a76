/* SPDX-License-Identifier: Apache-2.0 */
/*
 * quota_cap - the quota checks that the scheduler makes itself.
 *
 * A global service gets no task on a new node if its quota has no room for one. Any other growth is
 * a change to the state, and is refused when that is applied. A node's join cannot be refused
 * because of a quota.
 */
#ifndef WHERRY_SCHEDULER_PLACEMENT_QUOTA_CAP_H
#define WHERRY_SCHEDULER_PLACEMENT_QUOTA_CAP_H

#include "scheduler/planner.h"

/* True when the quota keeps @service, which has tasks on @placed nodes, from getting one for @slot
 * too. The slot is then recorded as unplaced. */
bool quota_cap_holds(struct planner *planner, const struct service *service, int64_t slot,
                     int64_t placed);

/* True when the service is under a memory quota. */
bool quota_limits_memory(const struct view *view, int64_t service_id);

/* False when such a quota has no room for one of its tasks to run twice (store/quota/quota_room.h).
 */
bool quota_fits_twice(const struct view *view, int64_t service_id);

#endif
