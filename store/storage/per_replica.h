/* SPDX-License-Identifier: Apache-2.0 */
/*
 * per_replica - the per-replica volumes (stateful.h) among a slot's volumes (slot_data.h).
 *
 * In slot_copy.targets, such a volume has its name where the others have their path in the
 * container. Pure functions; any thread.
 */
#ifndef WHERRY_STORE_STORAGE_PER_REPLICA_H
#define WHERRY_STORE_STORAGE_PER_REPLICA_H

#include "store/spec/spec.h"

/* True if the slot's @target is the name of a per-replica volume, and not a path. */
bool per_replica_is_target(const char *target);

/* Where @spec mounts the slot's @target. Borrowed; @target itself if that is a path, or if the
 * volume is not mounted. */
const char *per_replica_mount_point(const struct spec *spec, const char *target);

/* True if @spec is of a companion that mounts a volume of the replica whose network it shares. */
bool per_replica_is_borrowed(const struct spec *spec);

#endif
