/* SPDX-License-Identifier: Apache-2.0 */
#include "node/core.h"

#include "base/log.h"
#include "base/mem.h"
#include "cluster/bus/bus.h"
#include "cluster/bus/bus_flush.h"
#include "cluster/bus/bus_link.h"
#include "cluster/raft/consensus.h"
#include "cluster/raft/pace.h"
#include "cluster/raft/syncs.h"
#include "node/api/daemon_state_for_api.h"
#include "node/backup/state/daemon_state_for_backup.h"
#include "node/cluster/join/daemon_state_for_join.h"
#include "node/cluster/leader/leader.h"
#include "node/cluster/member/clocks.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/heartbeat.h"
#include "node/cluster/member/introduce.h"
#include "node/cluster/member/members.h"
#include "node/cluster/member/propose.h"
#include "node/cluster/peers/addresses.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/cluster/peers/forward.h"
#include "node/cluster/peers/node_label.h"
#include "node/cluster/peers/read.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/frontend/session/daemon_state_for_sessions.h"
#include "node/frontend/ui/daemon_state_for_ui.h"
#include "node/image/local/daemon_state_for_images.h"
#include "node/security/trust/daemon_state_for_keys.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/report.h"

struct daemon *core_new(void)
{
    struct {
        struct daemon daemon; /* first: it stands for all */
        struct reach_parts reach;
        struct member_parts member;
        struct trust_parts trust;
        struct images_parts images;
        struct task_parts task;
        struct session_parts session;
        struct join_parts join;
        struct backup_parts backup;
        struct page_parts page;
        struct verbs_parts verbs;
    } *all = mem_alloc(1, sizeof(*all));
    struct daemon *d = &all->daemon;
    d->reach = &all->reach;
    d->member = &all->member;
    d->trust = &all->trust;
    d->images = &all->images;
    d->task = &all->task;
    d->session = &all->session;
    d->join = &all->join;
    d->backup = &all->backup;
    d->page = &all->page;
    d->verbs = &all->verbs;
    return d;
}

static struct pace_link on_link(void *arg, int64_t id)
{
    const struct daemon *d = arg;
    struct link link = bus_link(d->bus, id);
    return (struct pace_link){.connected = d->bus && bus_is_connected(d->bus, id),
                              .rtt_ms = link.rtt_ms,
                              .slack_ms = link.slack_ms};
}

static void on_flush(void *arg, int64_t id)
{
    const struct daemon *d = arg;
    bus_flush(d->bus, id);
}

void core_start(struct daemon *d)
{
    pace_set_links(d->consensus, on_link, d);
    syncs_start_notices(d->consensus, on_flush, d);
    d->reach->forward = forward_new(d);
    d->member->propose = propose_new(d);
    d->reach->read = read_barrier_new(d);
    d->member->heartbeat = heartbeat_new(d);
    d->reach->is_synced = daemon_is_synced;
    d->reach->addresses = addresses_new(d);
    d->member->clocks = clocks_new(d);
    d->member->introduce = introduce_new(d);
    d->member->members = members_new(d);
    d->leader = leader_new(d);
    d->task->report = report_new(d);
}

void core_on_watch(struct daemon *d, uint64_t tables)
{
    propose_on_apply(d->member->propose);
    controllers_on_change(d, tables);
}

void core_on_leader(struct daemon *d, int64_t leader_id, bool ready)
{
    if (leader_id == 0)
        log_info("raft", "no leader");
    else if (leader_id != d->id)
        log_info("raft", "%s is the leader", node_label(d, leader_id).text);
    else if (ready)
        log_info("raft", "this node is the leader (term %lld)",
                 (long long)consensus_term(d->consensus));
    heartbeat_on_leader(d->member->heartbeat, ready);
    controllers_on_leader(d, ready);
}

void core_on_peer(struct daemon *d, int64_t id, bool up)
{
    consensus_on_peer(d->consensus, id, up);
    clocks_on_peer(d->member->clocks, id, up);
    if (up) {
        addresses_on_up(d->reach->addresses, id);
        forward_on_up(d->reach->forward, id);
    } else {
        forward_on_down(d->reach->forward, id);
    }
}

void core_free(struct daemon *d)
{
    if (!d->reach->addresses)
        return;
    addresses_free(d->reach->addresses);
    introduce_free(d->member->introduce);
}
