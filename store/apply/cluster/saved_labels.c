/* SPDX-License-Identifier: Apache-2.0 */
#include "store/apply/cluster/saved_labels.h"

#include "base/base.h"
#include "store/level.h"
#include "store/node/node_labels.h"

enum {
    SAVED_LABELS_LEVEL = 10,
};

/* Move the entry for @name from @cluster to @ret. False: there is none. */
static bool take(struct cluster *cluster, const char *name, struct saved_labels *ret)
{
    for (size_t i = 0; i < cluster->saved_labels_n; i++) {
        if (!str_equal(cluster->saved_labels[i].node, name))
            continue;
        *ret = cluster->saved_labels[i];
        cluster->saved_labels[i] = cluster->saved_labels[--cluster->saved_labels_n];
        return true;
    }
    return false;
}

void saved_labels_add(struct cluster *cluster, const char *name, const struct node *node)
{
    cleanup_of(saved_labels) struct saved_labels older = {0};
    struct saved_labels entry;
    take(cluster, name, &older);
    if (node->assigned_n == 0)
        return;
    record_copy(&saved_labels_type,
                &(struct saved_labels){.labels = node->assigned, .labels_n = node->assigned_n},
                &entry);
    free(entry.node);
    entry.node = str_copy(name);
    LIST_ADD(cluster->saved_labels) = entry;
}

void saved_labels_keep(struct apply *apply, const struct node *node)
{
    cleanup_of(cluster) struct cluster cluster = {0};
    if (node->assigned_n == 0 || store_level(apply->store) < SAVED_LABELS_LEVEL ||
        store_get(apply->store, TABLE_CLUSTER, 1, &cluster) < 0)
        return;
    saved_labels_add(&cluster, node->name, node);
    apply_put(apply, TABLE_CLUSTER, &cluster);
}

void saved_labels_return(struct apply *apply, struct node *node)
{
    cleanup_of(cluster) struct cluster cluster = {0};
    cleanup_of(saved_labels) struct saved_labels saved = {0};
    if (store_get(apply->store, TABLE_CLUSTER, 1, &cluster) < 0 ||
        !take(&cluster, node->name, &saved))
        return;
    node_labels_assign(node,
                       &(struct node){.assigned = saved.labels, .assigned_n = saved.labels_n});
    apply_put(apply, TABLE_CLUSTER, &cluster);
}
