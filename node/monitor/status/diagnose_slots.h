/* SPDX-License-Identifier: Apache-2.0 */
/*
 * diagnose_slots - report services whose tasks started without their slot volumes. Pure.
 *
 * Slot volumes are the anonymous and per-replica volumes that a replica keeps from task to task
 * (store/storage/slot_data.h).
 */
#ifndef WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_SLOTS_H
#define WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_SLOTS_H

#include "node/monitor/status/diagnose.h"

/* Add at most one finding about @service to @to. @view is a snapshot of the cluster's state, and
 * @index looks up its storage records. The finding appears until the old data is recovered or
 * deleted, or the user dismisses the loss. */
void diagnose_slots(const struct view *view, const struct data_index *index,
                    const struct service *service, struct health_reply *to);

#endif
