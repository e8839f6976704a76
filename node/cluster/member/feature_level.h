/* SPDX-License-Identifier: Apache-2.0 */
/*
 * feature_level - members of different releases in one cluster (store/level.h).
 *
 * Every member's row has the level of changes that it knows. The leader raises the cluster's level
 * when every voter and every member that is up knows a higher one, and until then refuses to
 * propose what is above. A node whose OS image is on trial reports only the active level.
 * Loop thread.
 */
#ifndef WHERRY_NODE_CLUSTER_MEMBER_FEATURE_LEVEL_H
#define WHERRY_NODE_CLUSTER_MEMBER_FEATURE_LEVEL_H

#include "store/change.h"

struct daemon;

/* Refuse (ERR_UNAVAILABLE, naming who does not know it) what is above the active level. The
 * leader's side. */
int feature_level_check(struct daemon *d, const struct change *change, struct err *err);

/* The ready leader, now and then: raise the level if it is time. */
void feature_level_step(struct daemon *d);

#endif
