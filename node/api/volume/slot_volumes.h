/* SPDX-License-Identifier: Apache-2.0 */
/*
 * slot_volumes - finds the owner of a slot volume
 * (store/storage/slot_data.h) on this node, for volume.list, volume.remove and
 * volume.prune.
 *
 * Call slot_volumes_read() on the loop thread. Its result may then be used on any thread.
 *
 * A slot volume is an anonymous or per-replica volume. It belongs to one replica of a service (a
 * "slot"), and outlives that replica's tasks.
 */
#ifndef WHERRY_NODE_API_VOLUME_SLOT_VOLUMES_H
#define WHERRY_NODE_API_VOLUME_SLOT_VOLUMES_H

struct daemon;
struct slot_volumes;
struct volume_info;

/* Return a copy of the services, tasks and slot data in the cluster state of @d. The copy is empty
 * if the node is in no cluster. */
struct slot_volumes *slot_volumes_read(struct daemon *d);

/* Free @volumes, which may be NULL. */
void slot_volumes_free(struct slot_volumes *volumes);

/* If @info describes a slot volume, fill in its slot, stack and service. Set info->home if it is
 * the volume that the slot currently uses. */
void slot_volumes_describe(const struct slot_volumes *volumes, struct volume_info *info);

/* Return true if @name is a slot volume that a service needs. While this node's state may be out of
 * date, every slot volume counts as needed. */
bool slot_volumes_needed(const struct slot_volumes *volumes, const char *name);

/* Return true if @name holds earlier data that its slot had to start without, and that `wherry
 * status` offers to recover. */
bool slot_volumes_await_recovery(const struct slot_volumes *volumes, const char *name);

/* Return why the slot volume @name, which no service needs, may have data that is nowhere else.
 * Returns NULL if the task now uses a copy of the volume on a node that is up. */
const char *slot_volumes_why_unique(const struct slot_volumes *volumes, const char *name);

#endif
