/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_groups - the volumes that must be on one node, because services mount them together.
 *
 * A volume is identified by its index in the view (the scheduler's input), and a group by the index
 * of its first volume.
 */
#ifndef WHERRY_SCHEDULER_STORAGE_VOLUME_GROUPS_H
#define WHERRY_SCHEDULER_STORAGE_VOLUME_GROUPS_H

#include "scheduler/placement/filter.h"

struct volume_groups {
    const struct lookup *lookup;
    size_t *of_volume;  /* the group of each volume */
    size_t *of_service; /* the group of each service; SIZE_MAX: no volume ties it to a node */
};

/* Compute the groups of all volumes and services in the view. @lookup must outlive @groups. */
void volume_groups_init(struct volume_groups *groups, const struct lookup *lookup);

/* Free what volume_groups_init() allocated. */
void volume_groups_release(struct volume_groups *groups);

/* Return why the services of @group could not run on the node at index @place in the view, even if
 * the group's replicated volumes were there. Returns NOT_REFUSED if they could run there. */
enum refusal volume_groups_refusal(const struct volume_groups *groups, size_t group, size_t place);

/* Return the free bytes that node @node_id would have left if it held a copy of each replicated
 * volume of @group. The result is negative if the copies do not fit (copy_disk_space.h). */
int64_t volume_groups_room_left(const struct volume_groups *groups, size_t group, int64_t node_id);

#endif
