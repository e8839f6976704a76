/* SPDX-License-Identifier: Apache-2.0 */
/*
 * copy_disk_space - the disk space that nodes have left for the copies of replicated volumes.
 */
#ifndef WHERRY_SCHEDULER_STORAGE_COPY_DISK_SPACE_H
#define WHERRY_SCHEDULER_STORAGE_COPY_DISK_SPACE_H

#include "scheduler/lookup.h"
#include "store/replication/copy_size.h"

/*
 * Return the free bytes on the disk of node @node_id, less a safety margin and the space that the
 * copies assigned to it have yet to reserve. The result is negative if those do not fit, and very
 * large if the node's free space is not known.
 */
int64_t copy_disk_space_left(const struct lookup *lookup, int64_t node_id);

#endif
