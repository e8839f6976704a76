/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/network/own_site.h"

#include "base/base.h"
#include "store/node/node_labels.h"
#include "store/store.h"

void own_site_init(struct own_site *site, struct store *store, int64_t self)
{
    cleanup_of(node) struct node own = {0};
    struct node *nodes;
    size_t n;
    *site = (struct own_site){0};
    if (store_get(store, TABLE_NODE, self, &own) < 0 || !*node_labels_site(&own))
        return;
    store_list(store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n; i++)
        if (node_labels_share_site(&own, &nodes[i]))
            LIST_ADD(site->nodes) = nodes[i].id;
    record_free_list(&node_type, nodes, n);
}

void own_site_release(struct own_site *site)
{
    free(site->nodes);
    *site = (struct own_site){0};
}

bool own_site_has(const struct own_site *site, int64_t id)
{
    for (size_t i = 0; i < site->nodes_n; i++)
        if (site->nodes[i] == id)
            return true;
    return false;
}

size_t own_site_prefer(const struct own_site *site, const struct task **tasks, size_t n)
{
    size_t kept = 0;
    for (size_t i = 0; i < n; i++)
        if (own_site_has(site, tasks[i]->node_id))
            tasks[kept++] = tasks[i];
    return kept > 0 ? kept : n;
}
