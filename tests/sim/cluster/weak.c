/* SPDX-License-Identifier: Apache-2.0 */
#include "weak.h"

#include "cluster/raft/pace.h"

enum {
    DELAY_MS = 150,
    LOSS_PERCENT = 2,
    IDLE_MS = 120000,
    DEPLOYS = 12,
};

static void weaken(struct sim *s)
{
    s->wan_delay_ms = DELAY_MS;
    s->wan_loss_percent = LOSS_PERCENT;
}

void weak_spread(struct sim *s)
{
    unsigned sites = 2 + sim_below(s, 2);
    for (int id = 1; id <= IDS_MAX; id++)
        s->members[id].site = (int)sim_below(s, sites);
    weaken(s);
}

static void run_for(struct sim *s, raft_time ms)
{
    for (raft_time end = s->now + ms; s->now < end;)
        sim_step(s);
}

static struct sim *calm_cluster(const struct sim_options *options, int nodes)
{
    struct sim *s = sim_new(options, nodes);
    s->calm = true;
    run_for(s, 3000);
    weaken(s);
    return s;
}

static struct sim_stats end_run(struct sim *s)
{
    sim_heal(s);
    sim_converge(s);
    struct sim_stats stats = s->stats;
    sim_free(s);
    return stats;
}

/* The newest time at which a node went down or came up. */
static int64_t last_status_ms(struct sim *s)
{
    struct node *nodes;
    size_t n;
    int64_t last_ms = 0;
    SIM_CHECK(s, sim_leader(s), "there is no leader");
    store_list(sim_leader(s)->d->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n; i++)
        last_ms = nodes[i].status_ms > last_ms ? nodes[i].status_ms : last_ms;
    record_free_list(&node_type, nodes, n);
    return last_ms;
}

static void deploy(struct sim *s, int times)
{
    for (int i = 0; i < times; i++) {
        SIM_CHECK(s, sim_leader(s), "there is no leader");
        clients_prepare(s->clients, sim_leader(s));
        clients_deploy(s->clients);
        run_for(s, sim_below(s, 3000));
    }
}

struct sim_stats weak_stays_calm(const struct sim_options *options)
{
    enum {
        FOLLOWER_FAR,
        LEADER_FAR,
        ALL_APART
    } layout = options->seed % 3;
    struct sim *s = calm_cluster(options, 3);
    struct member *first = sim_leader(s);
    uint64_t terms = s->stats.terms;
    int64_t status_ms = last_status_ms(s);
    if (layout != LEADER_FAR)
        s->members[first->id % 3 + 1].site = 1;
    if (layout != FOLLOWER_FAR)
        first->site = 2;
    run_for(s, IDLE_MS);
    deploy(s, DEPLOYS);
    uint64_t handovers = layout == LEADER_FAR;
    SIM_CHECK(s, s->stats.terms == terms + handovers, "%" PRIu64 " elections",
              s->stats.terms - terms);
    SIM_CHECK(s, (sim_leader(s) != first) == handovers, "the wrong node leads");
    SIM_CHECK(s, last_status_ms(s) == status_ms, "a node was marked down");
    return end_run(s);
}

static void fail_over(struct sim *s, bool silently)
{
    struct member *old = sim_leader(s);
    raft_time lost_at = s->now;
    if (silently)
        old->paused_until = s->now + 30000;
    else
        member_crash(old, FAULT_KILL);
    while (!sim_leader(s) || sim_leader(s) == old) {
        SIM_CHECK(s, s->now - lost_at < 20000, "no new leader");
        sim_step(s);
    }
    s->stats.leaderless_ms[silently] = s->now - lost_at;
    sim_heal(s);
    run_for(s, 20000 + sim_below(s, 1000));
}

static struct sim_stats fail_over_twice(struct sim *s)
{
    run_for(s, 5000 + sim_below(s, 1000));
    fail_over(s, false);
    fail_over(s, true);
    return end_run(s);
}

struct sim_stats weak_fails_over_on_the_lan(const struct sim_options *options)
{
    struct sim *s = calm_cluster(options, 5);
    s->members[(sim_leader(s)->id + sim_below(s, 4)) % 5 + 1].site = 1;
    return fail_over_twice(s);
}

struct sim_stats weak_fails_over_apart(const struct sim_options *options)
{
    struct sim *s = calm_cluster(options, 3);
    for (int id = 1; id <= 3; id++)
        s->members[id].site = id;
    return fail_over_twice(s);
}

struct sim_stats weak_moves_votes(const struct sim_options *options)
{
    struct sim *s = calm_cluster(options, 4);
    struct member *leader = sim_leader(s);
    struct consensus_member nodes[IDS_MAX];
    size_t n = consensus_members(leader->d->consensus, nodes, IDS_MAX);
    for (size_t i = 0; i < n; i++)
        if (nodes[i].role == ROLE_VOTER && nodes[i].id != leader->id)
            s->members[nodes[i].id].site = (int)nodes[i].id;
    SIM_CHECK(s, pace_majority_rtt_ms(leader->d->consensus) > 0, "the majority is near");
    run_for(s, 20000);
    SIM_CHECK(s, sim_leader(s) == leader && pace_majority_rtt_ms(leader->d->consensus) == 0,
              "the majority is still behind slow links");
    sim_rest(s);
    return end_run(s);
}

static void cut_off(struct sim *s, const struct member *far, raft_time ms)
{
    for (int id = 1; id <= s->n; id++) {
        if (id == far->id)
            continue;
        faults_cut(s, id, far->id, LINK_SILENT, s->now + ms);
        faults_cut(s, far->id, id, LINK_SILENT, s->now + ms);
    }
}

struct sim_stats weak_returns(const struct sim_options *options)
{
    struct sim *s = calm_cluster(options, 3);
    struct member *leader = sim_leader(s), *far = &s->members[leader->id % 3 + 1];
    const struct member *near = &s->members[far->id % 3 + 1];
    uint64_t terms = s->stats.terms;
    far->site = 1;
    clients_stop_balance(s->clients);
    cut_off(s, far, 600000);
    run_for(s, 15000);
    uint64_t before = near->payload_bytes;
    deploy(s, DEPLOYS);
    uint64_t needed = near->payload_bytes - before;
    uint64_t snapshots = s->stats.snapshots;
    before = far->payload_bytes;
    sim_heal(s);
    sim_converge(s);
    uint64_t sent = far->payload_bytes - before;
    SIM_CHECK(s, s->stats.terms == terms, "the return cost an election");
    if (s->stats.snapshots > snapshots)
        needed += (uint64_t)consensus_snapshot_bytes(far->d->consensus);
    SIM_CHECK(s, sent < 2 * needed, "%" PRIu64 " bytes for what %" PRIu64 " told another node",
              sent, needed);
    return end_run(s);
}
