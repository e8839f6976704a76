/* SPDX-License-Identifier: Apache-2.0 */
/*
 * per_replica - tell the per-replica volumes of a stateful service (stateful.h) from the
 * other volumes of a slot (slot_data.h).
 *
 * A slot is one replica's position in a service; it stays when its task is replaced. A slot has two
 * kinds of volumes: the named per-replica volumes, like the volumeClaimTemplates of a StatefulSet,
 * and anonymous volumes. Each is identified by a "target" in slot_copy.targets. The target of a
 * per-replica volume is its name. The target of any other volume is its path in the container.
 *
 * Pure functions; any thread.
 */
#ifndef WHERRY_STORE_STORAGE_PER_REPLICA_H
#define WHERRY_STORE_STORAGE_PER_REPLICA_H

#include "store/spec/spec.h"

/* True if the slot's @target is the name of a per-replica volume, and not a path. */
bool per_replica_is_target(const char *target);

/* Return the path at which the main container of @spec mounts the slot's @target. Returns @target
 * itself if @target is a path, or if the volume is not mounted. The result is borrowed. */
const char *per_replica_mount_point(const struct spec *spec, const char *target);

/* Return true if @spec is not stateful itself, but mounts a per-replica volume of the replica whose
 * network it shares. */
bool per_replica_is_borrowed(const struct spec *spec);

#endif
