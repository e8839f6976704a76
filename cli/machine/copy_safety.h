/* SPDX-License-Identifier: Apache-2.0 */
/*
 * copy_safety - check that restarting or removing a machine does not endanger a
 * replicated volume.
 *
 * A replicated volume has a primary copy on one node and a second copy on another. "Copy" in the
 * names below means one of these two, and @list is the result of copy_safety_list(). Main thread.
 */
#ifndef WHERRY_CLI_MACHINE_COPY_SAFETY_H
#define WHERRY_CLI_MACHINE_COPY_SAFETY_H

#include "cluster/api/api.h"

struct cli;

/* List the cluster's volumes. The list is empty if the cluster is too old to support replicated
 * volumes. */
int copy_safety_list(struct cli *cli, struct volume_locate_reply *ret, struct err *err);

/* True when @node has the primary copy of a replicated volume. */
bool copy_safety_has_primary(const struct volume_locate_reply *list, const char *node);

/* Return a volume that has a copy on @node and is synchronizing its copies or switching its
 * primary. Returns NULL if there is no such volume. */
const struct volume_info *copy_safety_find_busy(const struct volume_locate_reply *list,
                                                const char *node);

/* Check that the @n @nodes can be wiped. Fails if they have a copy of a replicated volume, and no
 * other node that is up has an up-to-date copy. */
int copy_safety_check_wipe(const struct volume_locate_reply *list, const char *const *nodes,
                           size_t n, struct err *err);

#endif
