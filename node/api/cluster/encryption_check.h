/* SPDX-License-Identifier: Apache-2.0 */
/*
 * encryption_check - checks that the nodes support an encryption setting, and then proposes
 * the change. Loop thread.
 */
#ifndef WHERRY_NODE_API_CLUSTER_ENCRYPTION_CHECK_H
#define WHERRY_NODE_API_CLUSTER_ENCRYPTION_CHECK_H

struct api_call;
struct change_cluster_set;

/* Propose @change, which is copied, and answer @c. A setting that makes encryption mandatory is
 * refused with ERR_UNSUPPORTED if some node still has no WireGuard after all nodes have been asked
 * to look for it again. */
void encryption_check_and_propose(struct api_call *c, const struct change_cluster_set *change);

#endif
