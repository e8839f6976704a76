/* SPDX-License-Identifier: Apache-2.0 */
/*
 * node_limit - how many nodes a cluster may have.
 *
 * The node that admits a machine checks the limit. Apply does not, because the log of an earlier
 * release must apply as it did then.
 */
#ifndef WHERRY_STORE_NODE_NODE_LIMIT_H
#define WHERRY_STORE_NODE_NODE_LIMIT_H

struct err;
struct store;

enum {
    CLUSTER_NODES_MAX = 256,
};

/* Fail with ERR_NOSPACE if the cluster is full, unless it already has a node called @name. */
int node_limit_check(struct store *store, const char *name, struct err *err);

#endif
