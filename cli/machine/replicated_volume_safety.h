/* SPDX-License-Identifier: Apache-2.0 */
/*
 * replicated_volume_safety - check that restarting or removing a machine does not endanger a
 * replicated volume.
 *
 * Main thread.
 */
#ifndef WHERRY_CLI_MACHINE_REPLICATED_VOLUME_SAFETY_H
#define WHERRY_CLI_MACHINE_REPLICATED_VOLUME_SAFETY_H

#include "cluster/api/api.h"

struct cli;

/* List the cluster's volumes. The list is empty if its release has no replicated ones. */
int copy_safety_list(struct cli *cli, struct volume_locate_reply *ret, struct err *err);

/* True when @node has the primary copy of a replicated volume. */
bool copy_safety_has_primary(const struct volume_locate_reply *list, const char *node);

/* A volume whose copy on or from @node is catching up or taking over; NULL if there is none. */
const struct volume_info *copy_safety_find_busy(const struct volume_locate_reply *list,
                                                const char *node);

/* Fails if wiping the @n @nodes would delete a copy of a volume that has no current copy on another
 * node that is up. */
int copy_safety_check_wipe(const struct volume_locate_reply *list, const char *const *nodes,
                           size_t n, struct err *err);

#endif
