/* SPDX-License-Identifier: Apache-2.0 */
/*
 * disk_growth - decide which tasks to stop when a stack that is over its disk quota keeps growing.
 *
 * Being over the quota stops nothing by itself: the quota may have been lowered, and the tasks are
 * needed to delete files. Only growth by more than the margin does, counted from the lowest size
 * since the stack was found over. Pure; a zeroed struct is ready.
 */
#ifndef WHERRY_NODE_STORAGE_USAGE_DISK_GROWTH_H
#define WHERRY_NODE_STORAGE_USAGE_DISK_GROWTH_H

#include "node/storage/usage/disk_scan.h"

struct disk_growth {
    bool over;
    struct disk_amount lowest;
    struct disk_parts parts; /* at that time */
};

/* Process @scan, whose parts this may take over. @room is what is left of the stack's quota after
 * it. Calls @stop with each task that writes to a part which caused the growth, perhaps more than
 * once. */
void disk_growth_update(struct disk_growth *growth, struct disk_scan *scan,
                        const struct disk_room *room, void (*stop)(void *arg, int64_t task_id),
                        void *arg);

/* Free what it owns and zero it. */
void disk_growth_release(struct disk_growth *growth);

#endif
