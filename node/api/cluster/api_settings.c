/* SPDX-License-Identifier: Apache-2.0 */
/* Verbs about what holds for the cluster as a whole, and that this machine leaves it. */
#include "base/buf.h"
#include "node/api/api.h"
#include "node/api/cluster/encryption_check.h"
#include "node/backup/state/backup_schedule.h"
#include "node/cluster/join/leave.h"
#include "node/common/daemon.h"
#include "node/plan/impact.h"
#include "scheduler/placement/sleep_share.h"
#include "store/spec/docker_access.h"

void api_cluster_inspect(struct api_call *c, const void *request)
{
    struct cluster cluster;
    (void)request;
    if (store_get(c->daemon->store, TABLE_CLUSTER, 1, &cluster) < 0) {
        api_fail_with(c, ERR_UNAVAILABLE, "this node has no cluster state yet: try again");
        return;
    }
    struct cluster_info info = {
        .cluster = cluster.uuid,
        .pool = cluster.pool,
        .spread = cluster.spread,
        .rebalance = !cluster.no_rebalance,
        .backup = backup_policy_of(&cluster),
        .isolate = cluster.isolate,
        .isolate_n = cluster.isolate_n,
        .docker = (char *)(uintptr_t)(cluster.docker_viewer ? "viewer" : "admin"),
        .copies = cluster.copies > 0 ? cluster.copies : 1,
        .encryption = cluster.encryption,
        .sleep_reservation = sleep_percent(cluster.sleep_reservation),
        .log_history_bytes = cluster.log_history_bytes ?: LOG_HISTORY_DEFAULT_BYTES,
        .require_post = cluster.require_post,
        .safe_deploys = cluster.safe_deploys,
        .no_usage_history = cluster.no_usage_history,
        .vxlan_id = cluster.vxlan_id,
        .created_ms = cluster.created_ms};
    api_reply(c, &info);
    record_release(&cluster_type, &cluster);
}

void api_cluster_set(struct api_call *c, const void *request)
{
    const struct cluster_set_request *r = request;
    struct change_cluster_set change = {.set_spread = r->set_spread,
                                        .spread = r->spread,
                                        .set_rebalance = r->set_rebalance,
                                        .no_rebalance = r->set_rebalance && !r->rebalance,
                                        .set_isolate = r->set_isolate,
                                        .isolate = r->isolate,
                                        .isolate_n = r->isolate_n,
                                        .docker = r->docker,
                                        .copies = r->copies,
                                        .encryption = r->encryption,
                                        .sleep_reservation = r->sleep_reservation,
                                        .log_history_bytes = r->log_history_bytes,
                                        .set_require_post = r->set_require_post,
                                        .require_post = r->set_require_post && r->require_post,
                                        .set_safe_deploys = r->set_safe_deploys,
                                        .safe_deploys = r->set_safe_deploys && r->safe_deploys,
                                        .set_usage_history = r->set_usage_history,
                                        .usage_history = r->set_usage_history && r->usage_history,
                                        .backup = r->backup};
    struct err err;
    if (r->docker != DOCKER_ROLE_DEFAULT && docker_access_check_level(c->daemon->store, &err) < 0)
        api_fail(c, &err);
    else
        encryption_check_and_propose(c, &change);
}

/* --- leave -------------------------------------------------------------------------------------
 */

static void on_left(void *arg, const struct err *err)
{
    struct node_change_reply reply = {.done = true};
    if (err->code != 0)
        api_fail(arg, err);
    else
        api_reply(arg, &reply);
}

void api_leave(struct api_call *c, const void *request)
{
    const struct leave_request *r = request;
    struct daemon *d = c->daemon;
    struct node node;
    struct err err;
    cleanup_buf struct buf warning = BUF_INIT;
    if (r->yes) {
        leave_begin(d, c->caller.name, on_left, c);
        return;
    }
    /* Before its tasks are moved for nothing. */
    if (leave_check(d, &err) < 0) {
        api_fail(c, &err);
        return;
    }
    if (store_get(d->store, TABLE_NODE, d->id, &node) == 0) {
        impact_of_loss(d, &node, &warning);
        record_release(&node_type, &node);
    }
    api_reply(c, &(struct node_change_reply){.warning = warning.data});
}
