/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_affinity - volumes that must end up on one member.
 *
 * If "web" mounts the volumes a and b, and "worker" only b, then worker must go to the home of a.
 * Anywhere else it would give b a home that leaves web with no member to run on.
 */
#ifndef WHERRY_SCHEDULER_STORAGE_VOLUME_AFFINITY_H
#define WHERRY_SCHEDULER_STORAGE_VOLUME_AFFINITY_H

#include "scheduler/lookup.h"

/* The named volume that @mount mounts, if it has a home at all; else NULL. */
struct volume_home *volume_affinity_volume(const struct lookup *lookup,
                                           const struct mount_spec *mount);

/* The node that the volumes of @service, which have no home yet, are tied to by other services of
 * its stack; 0: none. */
int64_t volume_affinity_tied(const struct lookup *lookup, const struct service *service);

#endif
