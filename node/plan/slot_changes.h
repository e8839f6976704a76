/* SPDX-License-Identifier: Apache-2.0 */
/*
 * slot_changes - finds the data in slot volumes that a deploy leaves behind. Those are anonymous
 * volumes, the VOLUMEs of images, and per-replica volumes
 * (store/storage/slot_data.h).
 *
 * Pure functions; any thread that owns the states.
 */
#ifndef WHERRY_NODE_PLAN_SLOT_CHANGES_H
#define WHERRY_NODE_PLAN_SLOT_CHANGES_H

#include "node/plan/stack_comparison.h"

/* Add a finding for each slot volume of the stack that no task mounts after the deploy. It is
 * dangerous if tasks mount the volume now. An image about which nothing is known is taken to have
 * the same VOLUMEs as the one before. */
void slot_changes_find(const struct stack_comparison *c);

#endif
