/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/member/feature_level.h"

#include "base/base.h"
#include "base/log.h"
#include "cluster/raft/consensus.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/common/daemon.h"
#include "store/level.h"
#include "store/node/node_limit.h"

enum {
    OS_UPDATE_MS = 3600 * 1000, /* for a reboot, a failed trial and the way back */
};

static bool is_voter(struct daemon *d, int64_t id)
{
    struct consensus_member members[CLUSTER_NODES_MAX];
    size_t n = consensus_members(d->consensus, members, CLUSTER_NODES_MAX);
    for (size_t i = 0; i < n && i < CLUSTER_NODES_MAX; i++)
        if (members[i].id == id)
            return members[i].role == ROLE_VOTER;
    return false;
}

/* True if @node may be down only because it is booting another OS image. */
static bool may_be_on_trial(const struct daemon *d, const struct node *node)
{
    return *str_or_empty(node->os_image.version) &&
           daemon_now_ms(d) - node->status_ms < OS_UPDATE_MS;
}

/* True when a node does not know @level, named in @who. One that is down and has no vote is not
 * waited for: it stops when it comes back and is still too old. */
static bool has_laggard(struct daemon *d, int level, char *who, size_t size)
{
    struct node *nodes;
    size_t n;
    bool found = false;
    store_list(d->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n && !found; i++) {
        found = nodes[i].level < level && (nodes[i].status == NODE_UP || is_voter(d, nodes[i].id) ||
                                           may_be_on_trial(d, &nodes[i]));
        if (found && nodes[i].os_image.on_trial)
            snprintf(who, size, "%.63s has not finished the trial of its OS image", nodes[i].name);
        else if (found)
            snprintf(who, size, "%.63s has version %.40s", nodes[i].name,
                     str_or_empty(nodes[i].version));
    }
    record_free_list(&node_type, nodes, n);
    return found;
}

int feature_level_check(struct daemon *d, const struct change *change, struct err *err)
{
    int active = store_level(d->store);
    char who[128] = "they do now, so try again";
    if (active >= LEVEL_KNOWN || change->kind == CHANGE_LEVEL_RAISE)
        return 0;
    int level = change_level(change);
    if (level <= active)
        return 0;
    has_laggard(d, level, who, sizeof(who));
    return err_set(err, ERR_UNAVAILABLE, "cannot use this feature until all nodes support it: %s",
                   who);
}

static void on_raised(void *arg, const struct change_result *result)
{
    struct daemon *d = arg;
    d->member->raising_level = false;
    if (result->err.code == 0)
        log_info("cluster", "all nodes support feature level %d: it is now enabled",
                 store_level(d->store));
    else if (result->err.code != ERR_CANCELED && result->err.code != ERR_NOTLEADER)
        log_warn("cluster", "cannot raise the feature level: %s", result->err.msg);
}

void feature_level_step(struct daemon *d)
{
    char who[128];
    if (d->member->raising_level || d->stopping || store_level(d->store) >= LEVEL_KNOWN ||
        store_count(d->store, TABLE_CLUSTER) == 0 || has_laggard(d, LEVEL_KNOWN, who, sizeof(who)))
        return;
    d->member->raising_level = true;
    struct change_level_raise change = {.level = LEVEL_KNOWN};
    propose_change(d->member->propose, CHANGE_LEVEL_RAISE, &change, NULL, PROPOSE_TIMEOUT_MS,
                   on_raised, d);
}
