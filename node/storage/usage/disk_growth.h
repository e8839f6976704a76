/* SPDX-License-Identifier: Apache-2.0 */
/*
 * disk_growth - decide which tasks to stop when a stack that is over its disk quota
 * keeps growing.
 *
 * Being over the quota stops nothing by itself: the quota may have been lowered, and the tasks are
 * needed to delete files. Tasks are stopped only if the stack grows by more than a margin (1% of
 * the quota), counted from its lowest size since it exceeded the quota. A "part" is one directory
 * of the stack's data, such as a volume (disk_scan.h). Pure. A zeroed struct
 * disk_growth is ready for use.
 */
#ifndef WHERRY_NODE_STORAGE_USAGE_DISK_GROWTH_H
#define WHERRY_NODE_STORAGE_USAGE_DISK_GROWTH_H

#include "node/storage/usage/disk_scan.h"

struct disk_growth {
    bool over;                 /* the stack was over its quota at the last scan */
    struct disk_amount lowest; /* the size from which growth is counted */
    struct disk_parts parts;   /* the parts as they were at that size */
};

/* Update @growth from @scan, and possibly take ownership of scan->parts. @room is what is left of
 * the stack's quota after the scan. Calls @on_stop, perhaps more than once, for each task that
 * writes to a part which caused the growth. */
void disk_growth_update(struct disk_growth *growth, struct disk_scan *scan,
                        const struct disk_room *room, void (*on_stop)(void *arg, int64_t task_id),
                        void *arg);

/* Free what @growth owns and zero it. */
void disk_growth_release(struct disk_growth *growth);

#endif
