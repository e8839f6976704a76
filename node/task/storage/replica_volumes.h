/* SPDX-License-Identifier: Apache-2.0 */
/*
 * replica_volumes - the per-replica volumes of a stateful task on this node's disk.
 *
 * They are slot volumes (slot_mounts.h) whose target is their name, so the slot gate copies and
 * claims them with the others. They come from the spec and not from the container's mounts, since
 * perhaps only an init container or a companion mounts them.
 *
 * Blocking; any thread.
 *
 * A "slot" is the place of one replica in a service. The slot gate (slot_gate.h) delays a task
 * until the slot's volumes are on this node, and "claims" them by recording that in the cluster's
 * state.
 */
#ifndef WHERRY_NODE_TASK_STORAGE_REPLICA_VOLUMES_H
#define WHERRY_NODE_TASK_STORAGE_REPLICA_VOLUMES_H

#include "node/task/storage/slot_mounts.h"

/* Create the @volumes of @owner before container @id starts. Fails as slot_mounts_prepare() does,
 * and must be called before it. */
int replica_volumes_prepare(struct runtime *rt, const struct slot_owner *owner,
                            const struct stateful *volumes, const char *id, struct err *err);

/* The directory that the per-replica @mount has, as a new string in *@ret_path. Its subpath is
 * checked and created if the mount @is_due and the volume exists; the volume itself is not created.
 * ERR_UNAVAILABLE if the volume is not in @volumes. */
int replica_volume_path(struct runtime *rt, const struct slot_owner *owner,
                        const struct stateful *volumes, const struct mount_spec *mount, bool is_due,
                        char **ret_path, struct err *err);

#endif
