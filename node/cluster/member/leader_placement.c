/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/member/leader_placement.h"

#include "base/log.h"
#include "cluster/bus/bus_link.h"
#include "cluster/raft/consensus.h"
#include "cluster/raft/pace.h"
#include "node/cluster/member/clocks.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/heartbeat.h"
#include "node/cluster/member/nearness.h"
#include "node/cluster/member/space.h"
#include "node/cluster/peers/node_label.h"
#include "node/common/daemon.h"
#include "store/node/node_limit.h"

#include <inttypes.h>
#include <sys/param.h>

static size_t list_nodes(const struct daemon *d, struct consensus_member nodes[CLUSTER_NODES_MAX])
{
    size_t n = consensus_members(d->consensus, nodes, CLUSTER_NODES_MAX);
    return MIN(n, CLUSTER_NODES_MAX);
}

/* -1 without a majority. */
static int64_t own_distance_ms(struct daemon *d)
{
    int64_t distance_ms = pace_majority_rtt_ms(d->consensus);
    if (distance_ms < 0 || !d->member->is_relayed)
        return distance_ms;
    struct consensus_member nodes[CLUSTER_NODES_MAX];
    size_t n = list_nodes(d, nodes);
    for (size_t i = 0; i < n; i++)
        if (nodes[i].id != d->id && d->member->is_relayed(d, nodes[i].id))
            distance_ms += NEARNESS_RELAY_MS;
    return distance_ms;
}

int64_t leader_placement_offer_ms(struct daemon *d)
{
    if (d->witness || d->stopping || d->leave || d->removed || space_is_short(d) ||
        clocks_offset_ms(d->member->clocks, d->id) != 0)
        return -1;
    return own_distance_ms(d);
}

bool leader_placement_step(struct daemon *d, struct nearness *nearness, int64_t now_ms)
{
    struct consensus_member nodes[CLUSTER_NODES_MAX];
    struct contender others[CLUSTER_NODES_MAX];
    size_t nodes_n = consensus_is_ready(d->consensus) ? list_nodes(d, nodes) : 0, n = 0;
    bool slow = false;
    for (size_t i = 0; i < nodes_n; i++) {
        int64_t id = nodes[i].id, offer_ms = heartbeat_offer_ms(d->member->heartbeat, id);
        slow |= bus_link(d->bus, id).slack_ms > 0;
        if (nodes[i].role == ROLE_VOTER && id != d->id && offer_ms >= 0)
            others[n++] = (struct contender){.id = id, .distance_ms = offer_ms};
    }
    int64_t own_ms = n > 0 ? own_distance_ms(d) : 0;
    int64_t heir = nearness_judge(nearness, own_ms, n > 0 ? others : NULL, n, now_ms);
    if (heir != 0) {
        log_info("raft",
                 "transferring leadership to %s, which is nearer to the other voters (%" PRId64
                 " ms instead of %" PRId64 " ms)",
                 node_label(d, heir).text, heartbeat_offer_ms(d->member->heartbeat, heir), own_ms);
        consensus_transfer_to(d->consensus, heir);
    }
    return slow;
}
