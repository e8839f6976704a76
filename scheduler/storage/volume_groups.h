/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_groups - the volumes that must be on one node, because services mount them together.
 *
 * Volumes are named by their index in the view.
 */
#ifndef WHERRY_SCHEDULER_STORAGE_VOLUME_GROUPS_H
#define WHERRY_SCHEDULER_STORAGE_VOLUME_GROUPS_H

#include "scheduler/placement/filter.h"

struct volume_groups {
    const struct lookup *lookup;
    size_t *of_volume;  /* the first volume of its group */
    size_t *of_service; /* likewise; SIZE_MAX: no volume ties it to a node */
};

/* @lookup must outlive @groups. */
void volume_groups_init(struct volume_groups *groups, const struct lookup *lookup);

/* Free what volume_groups_init() allocated. */
void volume_groups_release(struct volume_groups *groups);

/* Why the services of @group could not run on the view's node number @place, if its replicated
 * volumes were there. REFUSED_MAX when they could. */
enum refusal volume_groups_refusal(const struct volume_groups *groups, size_t group, size_t place);

/* The bytes that @node_id would have left with a copy of each replicated volume of @group; negative
 * if they do not fit (copy_disk_space.h). */
int64_t volume_groups_room_left(const struct volume_groups *groups, size_t group, int64_t node_id);

#endif
