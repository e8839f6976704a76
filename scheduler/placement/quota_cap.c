/* SPDX-License-Identifier: Apache-2.0 */
#include "scheduler/placement/quota_cap.h"

#include "base/base.h"
#include "store/quota/quota_rooms.h"

bool quota_cap_holds(struct planner *planner, const struct service *service, int64_t slot,
                     int64_t placed)
{
    for (size_t i = 0; i < planner->view->quota_caps_n; i++) {
        const struct quota_cap *cap = &planner->view->quota_caps[i];
        if (cap->service_id != service->id || placed < cap->tasks)
            continue;
        struct unplaced *unplaced = planner_unplaced(planner, service, slot);
        snprintf(unplaced->waits_for, sizeof(unplaced->waits_for), "room in the quota of %s",
                 cap->quota);
        unplaced->waits_for_quota = true;
        return true;
    }
    return false;
}

bool quota_limits_memory(const struct view *view, int64_t service_id)
{
    for (size_t i = 0; i < view->quota_rooms_n; i++)
        if (view->quota_rooms[i].service_id == service_id)
            return true;
    return false;
}

bool quota_fits_twice(const struct view *view, int64_t service_id)
{
    for (size_t i = 0; i < view->quota_rooms_n; i++)
        if (view->quota_rooms[i].service_id == service_id && !view->quota_rooms[i].fits_twice)
            return false;
    return true;
}
