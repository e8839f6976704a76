/* SPDX-License-Identifier: Apache-2.0 */
/*
 * slot_home - find the node that holds a slot's anonymous and per-replica volumes
 * (store/storage/dataset.h).
 *
 * That node is preferred, not required: a task that is placed elsewhere copies the data before it
 * starts. A copy is costly and interrupts the task, so the scheduler never moves such a task of its
 * own accord, and never runs two tasks of the slot at once.
 */
#ifndef WHERRY_SCHEDULER_STORAGE_SLOT_HOME_H
#define WHERRY_SCHEDULER_STORAGE_SLOT_HOME_H

#include "scheduler/lookup.h"

/* True when @slot of @service has slot volumes, or its spec asks for some. */
bool slot_has_data(const struct lookup *lookup, const struct service *service, int64_t slot);

/* Find the node that has them. Returns false when there is none; else its place in view->nodes is
 * in *@ret_place. */
bool slot_home(const struct lookup *lookup, const struct service *service, int64_t slot,
               size_t *ret_place);

/* True if @task has slot volumes and 'failover: never', and its slot has not been given others.
 * Then no task takes its place while its node is down, whether or not that is drained. Stateful
 * services have their own rule (ordered.h). */
bool slot_is_pinned_to(const struct lookup *lookup, const struct service *service,
                       const struct task *task);

/* Put @rows in the order that view.slot_data has. */
void slot_home_sort(struct slot_data *rows, size_t n);

#endif
