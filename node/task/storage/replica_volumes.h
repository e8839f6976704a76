/* SPDX-License-Identifier: Apache-2.0 */
/*
 * replica_volumes - the per-replica volumes of a stateful task on this node's disk. Each replica of
 * the service has its own volume of each name, as with a StatefulSet in Kubernetes.
 *
 * They are slot volumes (slot_mounts.h) that are identified by their name instead of a mount path,
 * so the slot gate copies and claims them with the slot's other volumes. They are listed from the
 * spec and not from the container's mounts, because a volume might be mounted only by an init
 * container or a sidecar.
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

/* Return the directory on this node for the per-replica @mount, as a new string in *@ret_path. If
 * @is_due is set (the mount is about to be used) and the volume exists, the mount's subpath is
 * checked and created. The volume itself is not created. Returns ERR_UNAVAILABLE if the volume is
 * not in @volumes. */
int replica_volume_path(struct runtime *rt, const struct slot_owner *owner,
                        const struct stateful *volumes, const struct mount_spec *mount, bool is_due,
                        char **ret_path, struct err *err);

#endif
