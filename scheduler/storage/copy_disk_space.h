/* SPDX-License-Identifier: Apache-2.0 */
/*
 * copy_disk_space - the disk space that nodes have left for the copies of replicated volumes.
 */
#ifndef WHERRY_SCHEDULER_STORAGE_COPY_DISK_SPACE_H
#define WHERRY_SCHEDULER_STORAGE_COPY_DISK_SPACE_H

#include "scheduler/lookup.h"
#include "store/replication/replication_size.h"

/* The bytes that @node_id has for further copies, after those that it has yet to reserve. Negative
 * if these do not fit, and very large if the view does not know its disk. */
int64_t copy_disk_space_left(const struct lookup *lookup, int64_t node_id);

#endif
