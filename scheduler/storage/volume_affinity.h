/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_affinity - keep volumes on one node when a service mounts them together.
 *
 * If "web" mounts the volumes a and b, and "worker" only b, then worker must go to the node that
 * holds a (its home). Otherwise b would be created on another node, and web could run nowhere.
 */
#ifndef WHERRY_SCHEDULER_STORAGE_VOLUME_AFFINITY_H
#define WHERRY_SCHEDULER_STORAGE_VOLUME_AFFINITY_H

#include "scheduler/lookup.h"

/* Return the named volume that @mount mounts. Returns NULL for any other mount, and for a volume
 * that can be used on any node. */
struct volume_home *volume_affinity_volume(const struct lookup *lookup,
                                           const struct mount_spec *mount);

/* Return the ID of the node that the volumes of @service must go to because of other services of
 * its stack, or 0 if any node will do. Call this only while those volumes have no home. */
int64_t volume_affinity_tied(const struct lookup *lookup, const struct service *service);

#endif
