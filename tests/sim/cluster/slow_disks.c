/* SPDX-License-Identifier: Apache-2.0 */
#include "slow_disks.h"

#include "base/log.h"

enum {
    ELECTION_MS = 3000,  /* allows for several split votes */
    ELECTION_SYNCS = 30, /* one attempt takes nine */
};

enum layout {
    ALL_SLOW,
    SOME_SLOW,
    UNEQUALLY_SLOW,
    LAYOUTS
};

enum loss {
    KILLED,
    POWERED_OFF,
    HANDED_OVER,
    ALL_RESTARTED,
    LOSSES
};

static void slow_down(struct sim *s, enum layout layout, unsigned sync_ms)
{
    for (int id = 1; id <= s->n; id++) {
        unsigned ms = sync_ms;
        if (layout == SOME_SLOW && sim_chance(s, 50))
            ms = 0;
        else if (layout == UNEQUALLY_SLOW)
            ms = sim_below(s, sync_ms);
        s->members[id].disk.sync_ms = ms;
        log_debug("fault", "a sync of n%d takes %u ms", id, ms);
    }
}

static void lose(struct sim *s, struct member *leader, enum loss loss)
{
    if (loss == HANDED_OVER) {
        clock_enter(s, leader);
        check(consensus_transfer(leader->d->consensus) == 0);
        clock_enter(s, NULL);
        member_wake(leader);
    } else if (loss == ALL_RESTARTED) {
        for (int id = 1; id <= s->n; id++) {
            member_crash(&s->members[id], FAULT_POWER);
            s->members[id].start_at = s->now + 1000;
        }
    } else {
        member_crash(leader, loss == KILLED ? FAULT_KILL : FAULT_POWER);
    }
}

static int64_t led_term(struct sim *s)
{
    const struct member *leader = sim_leader(s);
    return leader ? consensus_term(leader->d->consensus) : 0;
}

static raft_time fail_over(struct sim *s, enum loss loss, unsigned sync_ms)
{
    const int64_t term = led_term(s);
    const raft_time lost_at = s->now, limit = ELECTION_MS + (raft_time)ELECTION_SYNCS * sync_ms;
    lose(s, sim_leader(s), loss);
    while (led_term(s) <= term) {
        SIM_CHECK(s, s->now - lost_at < limit, "no new leader with syncs of %u ms", sync_ms);
        sim_step(s);
    }
    log_debug("fault", "the failover took %llu ms", s->now - lost_at);
    return s->now - lost_at;
}

static void check_nodes_are_up(struct sim *s)
{
    struct node *nodes;
    size_t n;
    store_list(sim_leader(s)->d->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n; i++)
        SIM_CHECK(s, nodes[i].status == NODE_UP || !s->members[nodes[i].id].running,
                  "%s runs, but was marked down", nodes[i].name);
    record_free_list(&node_type, nodes, n);
}

static void stay_calm(struct sim *s, raft_time ms)
{
    const int64_t term = led_term(s);
    for (raft_time end = s->now + ms; s->now < end; sim_step(s)) {
        SIM_CHECK(s, term != 0 && led_term(s) == term, "the leader did not last");
        if (s->now % 100 == 0)
            check_nodes_are_up(s);
    }
}

static void deploy(struct sim *s)
{
    const uint64_t unknown = s->stats.unknown, terms = s->stats.terms;
    clients_prepare(s->clients, sim_leader(s));
    clients_deploy(s->clients);
    SIM_CHECK(s, s->stats.unknown == unknown && s->stats.terms == terms, "a write was given up");
}

struct sim_stats slow_disks_fail_over(const struct sim_options *options)
{
    static const unsigned times_ms[] = {100, 300, 1000, 3000};
    const enum layout layout = options->seed % LAYOUTS;
    const enum loss loss = options->seed / LAYOUTS % LOSSES;
    const unsigned sync_ms = times_ms[options->seed / LAYOUTS / LOSSES % ARRAY_SIZE(times_ms)];
    struct sim *s = sim_new(options, 3 + (int)(options->seed % 5 % 3));
    s->calm = true;
    stay_calm(s, 1000 + sim_below(s, 3000));
    slow_down(s, layout, sync_ms);
    if (loss != HANDED_OVER && sim_chance(s, 50))
        deploy(s); /* the logs may then differ */
    fail_over(s, loss, sync_ms);
    stay_calm(s, 3000 + 6 * (raft_time)sync_ms);
    deploy(s);
    stay_calm(s, 3000);

    slow_down(s, ALL_SLOW, 0);
    sim_heal(s);
    clients_settle(s->clients);
    sim_converge(s);
    s->stats.leaderless_ms[0] = fail_over(s, KILLED, 0);
    sim_heal(s);
    sim_converge(s);
    struct sim_stats stats = s->stats;
    sim_free(s);
    return stats;
}
