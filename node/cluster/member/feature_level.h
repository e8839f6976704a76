/* SPDX-License-Identifier: Apache-2.0 */
/*
 * feature_level - lets nodes of different releases run in one cluster (store/level.h).
 *
 * Every node's row has the highest feature level that it supports. The leader raises the cluster's
 * level when every voter and every node that is up supports a higher one. Until then it refuses to
 * propose changes that need the higher level. A node whose OS image is on trial reports only the
 * active level. Loop thread.
 */
#ifndef WHERRY_NODE_CLUSTER_MEMBER_FEATURE_LEVEL_H
#define WHERRY_NODE_CLUSTER_MEMBER_FEATURE_LEVEL_H

#include "store/change.h"

struct daemon;

/* Fail with ERR_UNAVAILABLE if @change needs more than the active level. The error names the node
 * that does not support it. Call it on the leader. */
int feature_level_check(struct daemon *d, const struct change *change, struct err *err);

/* Raise the level if the nodes allow it. The leader calls this periodically once it is ready. */
void feature_level_step(struct daemon *d);

#endif
