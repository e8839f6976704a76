/* SPDX-License-Identifier: Apache-2.0 */
/* A cluster that lost its quorum goes on from one member. */
#include "base/reason.h"
#include "store/apply/apply.h"
#include "store/apply/offsite/apply_offsite.h"
#include "store/apply/storage/apply_replication.h"
#include "store/level.h"

#include <inttypes.h>

enum {
    SKIP_IDS_LEVEL = 11,
};

/* What the others have in their logs may contradict this one's from here on. */
static void cut_off(struct apply *apply, struct node *node)
{
    node->cut_off = true;
    if (node->status != NODE_DOWN) {
        node->status = NODE_DOWN;
        node->status_ms = apply->now_ms;
    }
    apply_put(apply, TABLE_NODE, node);
    apply_offsite_restores_on_node_lost(apply, node);
    apply_event_as(apply, EVENT_WARNING, "node", node->name,
                   "is excluded until it gets a new Raft log");
}

int apply_recovered(struct apply *apply, const struct change_recovered *change, struct err *err)
{
    cleanup_of(cluster) struct cluster cluster = {0};
    cleanup_of(node) struct node survivor = {0};
    struct node *nodes;
    size_t n;
    if (store_get(apply->store, TABLE_CLUSTER, 1, &cluster) < 0)
        return err_set(err, ERR_UNAVAILABLE, "no cluster exists yet");
    int rv = 0;
    if (change->epoch <= cluster.epoch)
        rv =
            err_set(err, ERR_EXISTS, "this cluster is already in epoch %" PRId64 "", cluster.epoch);
    else if (store_get(apply->store, TABLE_NODE, change->node_id, &survivor) < 0)
        rv = err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_NODE, NULL,
                            "node %" PRId64 " does not exist", change->node_id);
    if (rv < 0)
        return rv;
    if (store_level(apply->store) >= SKIP_IDS_LEVEL)
        apply_skip_ids(apply);
    cluster.epoch = change->epoch;
    apply_put(apply, TABLE_CLUSTER, &cluster);
    apply_event_as(apply, EVENT_WARNING, "cluster", cluster.uuid,
                   "recovered on %s after losing quorum", survivor.name);
    store_list(apply->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n; i++)
        if (nodes[i].id != change->node_id)
            cut_off(apply, &nodes[i]);
    record_free_list(&node_type, nodes, n);
    apply_replication_distrust_all(apply, false);
    return 0;
}
