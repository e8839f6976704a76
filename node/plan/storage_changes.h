/* SPDX-License-Identifier: Apache-2.0 */
/*
 * storage_changes - the part of a deploy's plan (its preview) that says how the storage of each
 * service changes.
 *
 * Pure functions; any thread that owns both states.
 */
#ifndef WHERRY_NODE_PLAN_STORAGE_CHANGES_H
#define WHERRY_NODE_PLAN_STORAGE_CHANGES_H

#include "node/plan/stack_comparison.h"

/* Add a "data" item and a finding for each path at which a service could write to a named volume, a
 * host path or a project file, but finds other data after the deploy. If the stack mounts a new
 * volume, do the same for each old volume that has data and is no longer mounted. */
void storage_changes_find(const struct stack_comparison *c);

/* Return the innermost mount of @spec that has the clean @path, or NULL. If there is one,
 * *@ret_inside is the rest of @path below it. */
const struct mount_spec *storage_mount_at(const struct spec *spec, const char *path,
                                          const char **ret_inside);

/* Return true if @mount gives its containers a place to write that has none of the project's
 * files. @store has its volume. */
bool storage_mount_is_blank(struct store *store, const struct mount_spec *mount);

/* Append to @out the storage changes, if any, that cause the tasks of @old to be replaced. @renews
 * says whether the deploy renews anonymous volumes. */
void storage_plan_restart_causes(const struct plan_states *states, const struct service *old,
                                 bool renews, struct buf *out);

#endif
