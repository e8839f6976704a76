/* SPDX-License-Identifier: Apache-2.0 */
/*
 * storage_changes - the part of a deploy's plan (its preview) that says how the storage of each
 * service changes.
 *
 * Pure functions; any thread that owns both states.
 */
#ifndef WHERRY_NODE_PLAN_STORAGE_CHANGES_H
#define WHERRY_NODE_PLAN_STORAGE_CHANGES_H

#include "cluster/api/api.h"
#include "store/store.h"

struct data_index;

/* The cluster's state, and a copy of it with the deploy applied. */
struct plan_states {
    struct store *before;
    struct store *after;
};

/* Append a "data" item and a finding to @reply for each mount point at which the service @old could
 * write persistent data, but its new version @new mounts different storage. This happens when a
 * volume or a directory is renamed in the Compose file. @before is an index of the storage records
 * in states->before. */
void storage_plan_switches(const struct plan_states *states, const struct data_index *before,
                           const struct service *old, const struct service *new,
                           struct plan_reply *reply);

/* If @stack mounts a new volume, append a "data" item and a finding to @reply for each of its old
 * volumes that has data and is no longer mounted, unless storage_plan_switches() has reported that
 * volume. This catches a volume that was renamed while the stack was removed, or that was renamed
 * together with its service or its mount point. */
void storage_plan_unmounted(const struct plan_states *states, const struct data_index *before,
                            const char *stack, struct plan_reply *reply);

/* Append to @out the storage changes, if any, that cause the tasks of @old to be replaced. @renews
 * says whether the deploy renews anonymous volumes. */
void storage_plan_restart_causes(const struct plan_states *states, const struct service *old,
                                 bool renews, struct buf *out);

#endif
