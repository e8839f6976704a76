/* SPDX-License-Identifier: Apache-2.0 */
/*
 * storage_plan - what a deploy does to the storage of a service, for its plan.
 *
 * Pure functions; any thread that owns both states.
 */
#ifndef WHERRY_NODE_PLAN_STORAGE_PLAN_H
#define WHERRY_NODE_PLAN_STORAGE_PLAN_H

#include "cluster/api/api.h"
#include "store/store.h"

struct data_index;

/* The state, and a copy of it with the deploy applied. */
struct plan_states {
    struct store *before;
    struct store *after;
};

/* Append a "data" item and a finding to @reply for each place where @old could write lasting data
 * and @new has other storage, as when a volume or a directory is renamed in the file. @before is
 * the index of the first state. */
void storage_plan_switches(const struct plan_states *states, const struct data_index *before,
                           const struct service *old, const struct service *new,
                           struct plan_reply *reply);

/* Append a "data" item and a finding to @reply for each volume with data that @stack leaves
 * unmounted while it mounts a new one, unless storage_plan_switches() has told of it. That covers a
 * volume that was renamed while the stack was removed, or together with its service or its target.
 */
void storage_plan_unmounted(const struct plan_states *states, const struct data_index *before,
                            const char *stack, struct plan_reply *reply);

/* Append to @out the reasons in its storage for which the tasks of @old are replaced, if any.
 * @renews: the deploy renews anonymous volumes. */
void storage_plan_restart_causes(const struct plan_states *states, const struct service *old,
                                 bool renews, struct buf *out);

#endif
