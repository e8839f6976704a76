/* SPDX-License-Identifier: Apache-2.0 */
/*
 * slot_volumes - finds the owner of a slot volume (store/storage/slot_data.h) on this node, for
 * volume.list, volume.remove and volume.prune.
 *
 * Read the state on the loop; the copy may then be used on any thread.
 *
 * A slot volume is an anonymous or per-replica volume. It belongs to one replica of a service (a
 * "slot"), and outlives that replica's tasks.
 */
#ifndef WHERRY_NODE_API_VOLUME_SLOT_VOLUMES_H
#define WHERRY_NODE_API_VOLUME_SLOT_VOLUMES_H

#include <stdbool.h>

struct daemon;
struct slot_volumes;
struct volume_info;

/* Copy what the state of @d says, if it has one. */
struct slot_volumes *slot_volumes_read(struct daemon *d);

/* Free the copy. NULL is fine. */
void slot_volumes_free(struct slot_volumes *volumes);

/* If @info is a slot volume, add its slot, stack and service, and whether it is the current one. */
void slot_volumes_describe(const struct slot_volumes *volumes, struct volume_info *info);

/* True when @name is a slot volume that a service needs, or may need for all this node knows. */
bool slot_volumes_needed(const struct slot_volumes *volumes, const char *name);

/* True when @name is old data that status offers to recover. */
bool slot_volumes_await_recovery(const struct slot_volumes *volumes, const char *name);

/* Return why the slot volume @name, which no service needs, may have data that is nowhere else.
 * Returns NULL if its task has gone on with a copy of it, on a node that is up. */
const char *slot_volumes_why_unique(const struct slot_volumes *volumes, const char *name);

#endif
