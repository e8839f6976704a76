/* SPDX-License-Identifier: Apache-2.0 */
#include "store/node/node_limit.h"

#include "base/base.h"
#include "store/store.h"

int node_limit_check(struct store *store, const char *name, struct err *err)
{
    cleanup_of(node) struct node known = {0};
    if (store_count(store, TABLE_NODE) < CLUSTER_NODES_MAX ||
        store_find(store, TABLE_NODE, str_or_empty(name), &known) == 0)
        return 0;
    return err_set(err, ERR_NOSPACE,
                   "the cluster has too many nodes (limit %d); remove one with 'wherry node rm'",
                   CLUSTER_NODES_MAX);
}
