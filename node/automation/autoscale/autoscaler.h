/* SPDX-License-Identifier: Apache-2.0 */
/*
 * autoscaler - the leader samples the load of autoscaled services, and changes their counts.
 *
 *     timer ─► ask each node (load_reading.h) ─► samples (load_meter.h)
 *           ─► decide (scheduler/autoscale.h) ─► propose CHANGE_AUTOSCALE, if anything changes
 *
 * One round is under way at a time. The samples live only in the leader's memory: a new leader
 * starts with none, so it waits a whole down-delay before it removes a task. Without autoscaled
 * services, and on other nodes, no timer runs. Loop thread.
 */
#ifndef WHERRY_NODE_AUTOMATION_AUTOSCALE_AUTOSCALER_H
#define WHERRY_NODE_AUTOMATION_AUTOSCALE_AUTOSCALER_H

#include <stdbool.h>
#include <stdint.h>

struct autoscaler;
struct buf;
struct daemon;

/* Start, on a node that is not a witness. The other functions accept NULL. */
void autoscaler_start(struct daemon *d);

/* Append the latest load of a service and what will happen next. False if there is no sample. */
bool autoscaler_describe(const struct autoscaler *a, int64_t service_id, struct buf *out);

#endif
