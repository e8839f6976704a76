/* SPDX-License-Identifier: Apache-2.0 */
/*
 * feature_level - lets nodes of different releases run in one cluster (store/level.h).
 *
 * A feature level is a number that says which kinds of changes a release understands. The cluster
 * state records the highest level that each node supports. The leader raises the cluster's level
 * when every voter and every node that is up supports a higher one. Until then it refuses to
 * propose changes that need the higher level. A node that has booted a new OS image, and may still
 * roll it back, reports only the cluster's active level. Loop thread.
 */
#ifndef WHERRY_NODE_CLUSTER_MEMBER_FEATURE_LEVEL_H
#define WHERRY_NODE_CLUSTER_MEMBER_FEATURE_LEVEL_H

#include "store/change.h"

struct daemon;

/* Fail with ERR_UNAVAILABLE if @change needs more than the active level. The error names the node
 * that does not support it. Call it on the leader. */
int feature_level_check(struct daemon *d, const struct change *change, struct err *err);

/* Raise the level if the nodes allow it. The leader calls this periodically once it is ready to
 * lead. */
void feature_level_step(struct daemon *d);

#endif
