/* SPDX-License-Identifier: Apache-2.0 */
/*
 * replication - decide which nodes hold the copies of a replicated volume, and when the second copy
 * takes over.
 *
 * This is only policy: whatever it decides, the rules of store/replication/replication.h keep the
 * data safe. Volumes that services mount together (volume_groups.h) form a group that moves
 * together.
 */
#ifndef WHERRY_SCHEDULER_STORAGE_REPLICATION_H
#define WHERRY_SCHEDULER_STORAGE_REPLICATION_H

#include "scheduler/planner.h"

enum {
    COPY_REPLACE_MS = 10 * 60 * 1000, /* replace a second copy if its node is down this long */
    COPY_RETRY_MS = 60 * 1000,        /* wait this long before replacing a failed copy */
};

/* Add the next step for each replicated volume to the plan, such as assigning a second copy or
 * failing over. */
void replication_plan(struct planner *planner);

/* True when tasks of @spec wait for a volume that will become usable again without a user's
 * help. */
bool replication_is_busy(const struct lookup *lookup, const struct spec *spec);

#endif
