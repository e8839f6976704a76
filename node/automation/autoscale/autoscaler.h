/* SPDX-License-Identifier: Apache-2.0 */
/*
 * autoscaler - the leader samples the load of autoscaled services, and changes their number of
 * tasks.
 *
 *     timer ─► ask each node (load_reading.h) ─► samples (load_meter.h)
 *           ─► decide (scheduler/autoscale.h) ─► propose CHANGE_AUTOSCALE, if anything changes
 *
 * One round is under way at a time. The samples live only in the leader's memory: a new leader
 * starts with none, so it waits for the whole scale-down delay before it removes a task. Without
 * autoscaled services, and on other nodes, no timer runs. Loop thread.
 */
#ifndef WHERRY_NODE_AUTOMATION_AUTOSCALE_AUTOSCALER_H
#define WHERRY_NODE_AUTOMATION_AUTOSCALE_AUTOSCALER_H

#include <stdint.h>

struct autoscaler;
struct buf;
struct daemon;

/* Create d->autoscaler. Do not call this on a witness (a node that only votes). */
void autoscaler_start(struct daemon *d);

/* Append to @out a description of the latest load of service @service_id, and of what the
 * autoscaler will do next. Returns false if there is no sample yet, or if @a is NULL. */
bool autoscaler_describe(const struct autoscaler *a, int64_t service_id, struct buf *out);

#endif
