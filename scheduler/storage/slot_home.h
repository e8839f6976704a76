/* SPDX-License-Identifier: Apache-2.0 */
/*
 * slot_home - find the node that holds a slot's anonymous and per-replica volumes
 * (store/storage/datasets.h).
 *
 * A slot is one replica's position in a service; it stays when its task is replaced. The node with
 * its volumes, its home, is preferred, not required: a task that is placed elsewhere copies the
 * data before it starts. A copy is costly and interrupts the task, so the scheduler never moves
 * such a task of its own accord, and never runs two tasks of the slot at once.
 */
#ifndef WHERRY_SCHEDULER_STORAGE_SLOT_HOME_H
#define WHERRY_SCHEDULER_STORAGE_SLOT_HOME_H

#include "scheduler/lookup.h"

/* Return true if @slot of @service has anonymous or per-replica volumes, or if its spec asks for
 * some. */
bool slot_home_has_data(const struct lookup *lookup, const struct service *service, int64_t slot);

/* Set *@ret_place to the index in view->nodes of the node that has the volumes of @slot. Returns
 * false if there is no such node. */
bool slot_home(const struct lookup *lookup, const struct service *service, int64_t slot,
               size_t *ret_place);

/* Return true if @task has anonymous or per-replica volumes and 'failover: never', and its slot has
 * not been given new volumes since. Such a task is not replaced while its node is down, even if the
 * node is drained. Stateful services have their own rule (stateful_order.h). */
bool slot_home_is_pinned_to(const struct lookup *lookup, const struct service *service,
                            const struct task *task);

/* Sort the @n @rows by name, which is the order that view.slot_data must have. */
void slot_home_sort(struct slot_data *rows, size_t n);

#endif
