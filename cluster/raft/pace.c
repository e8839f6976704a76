/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/raft/consensus_internal.h"

#include <sys/param.h>

enum {
    VOTERS_MAX = 16,
    ELECTION_RTTS = 2,  /* an attempt may take so many round trips longer than on a LAN */
    OPTIMISM_MS = 1500, /* without a leader; then the near voters are probably dead */
    VOTE_SYNCS = 4,     /* to store a new term and a vote */
    DOUBLINGS_MAX = 2,  /* of a candidate's timeout */
};

static raft_time now_of(struct consensus *c)
{
    return c->io.time(&c->io);
}

void pace_set_links(struct consensus *c, pace_link_cb cb, void *arg)
{
    c->pace.link = cb;
    c->pace.link_arg = arg;
}

/* A closed connection is not a slow one. */
static struct pace_link link_of(const struct consensus *c, raft_id id)
{
    if (!c->pace.link || id == 0 || id == c->raft.id)
        return (struct pace_link){0};
    struct pace_link link = c->pace.link(c->pace.link_arg, ids_node(c, (int64_t)id));
    return link.connected ? link : (struct pace_link){0};
}

raft_time pace_slack(const struct consensus *c, raft_id id)
{
    return (raft_time)link_of(c, id).slack_ms;
}

/* --- the voters ------------------------------------------------------------------------------- */

struct electorate {
    int64_t rtts_ms[VOTERS_MAX]; /* of the other voters that are connected, ascending */
    size_t n;
    size_t needed; /* of them, for a majority with us */
};

static struct electorate electorate_without(const struct consensus *c, raft_id left_out)
{
    const struct raft_configuration *members = &c->raft.configuration;
    struct electorate e = {0};
    size_t voters = 0;
    for (unsigned i = 0; i < members->n; i++) {
        const struct raft_server *server = &members->servers[i];
        if (server->role != RAFT_VOTER)
            continue;
        voters++;
        struct pace_link link = link_of(c, server->id);
        if (!link.connected || server->id == left_out || e.n == VOTERS_MAX)
            continue;
        int64_t rtt_ms = link.slack_ms ? link.rtt_ms : 0;
        size_t at = e.n++;
        for (; at > 0 && e.rtts_ms[at - 1] > rtt_ms; at--)
            e.rtts_ms[at] = e.rtts_ms[at - 1];
        e.rtts_ms[at] = rtt_ms;
    }
    e.needed = voters / 2;
    return e;
}

static int64_t majority_rtt_ms(const struct electorate *e)
{
    if (e->needed == 0)
        return 0;
    return e->n < e->needed ? -1 : e->rtts_ms[e->needed - 1];
}

int64_t pace_majority_rtt_ms(const struct consensus *c)
{
    struct electorate e = electorate_without(c, 0);
    return majority_rtt_ms(&e);
}

static raft_time link_extra(struct consensus *c)
{
    struct electorate e = electorate_without(c, c->pace.leader);
    int64_t rtt_ms = majority_rtt_ms(&e);
    if (e.n > 0 && (rtt_ms < 0 || now_of(c) - c->pace.led_at > OPTIMISM_MS))
        rtt_ms = e.rtts_ms[e.n - 1];
    /* The one who has our vote needs time to learn that it won, and to tell us. */
    struct pace_link elect = link_of(c, consensus_leader(c) == 0 ? c->raft.voted_for : 0);
    if (elect.slack_ms && c->raft.voted_for != c->pace.leader)
        rtt_ms = MAX(rtt_ms, elect.rtt_ms);
    return ELECTION_RTTS * (raft_time)MAX(rtt_ms, 0);
}

static raft_time disk_extra(struct consensus *c)
{
    const struct raft_configuration *members = &c->raft.configuration;
    if (consensus_leader(c) != 0)
        return 0;
    for (unsigned i = 0; i < members->n; i++)
        if (members->servers[i].role == RAFT_VOTER &&
            syncs_block_node(c, ids_node(c, (int64_t)members->servers[i].id), c->pace.election_ms))
            return VOTE_SYNCS * (raft_time)c->syncs.meter.last_ms;
    return 0;
}

/* Pre-votes do not back off. They cost no sync, and fail for as long as a majority is away. */
static raft_time back_off(const struct consensus *c)
{
    const unsigned doublings = ballot_is_open(c) ? MIN(c->pace.failures, DOUBLINGS_MAX) : 0;
    return (raft_time)c->pace.election_ms * ((1U << doublings) - 1);
}

/* How much longer an attempt to elect somebody may take than on a LAN with fast disks. */
static raft_time election_extra(struct consensus *c)
{
    return link_extra(c) + disk_extra(c) + back_off(c);
}

/* --- followers and candidates ----------------------------------------------------------------- */

void pace_expect_leader(struct consensus *c, raft_time at)
{
    c->pace.leader_due = at;
}

bool pace_ignores_pre_votes(struct consensus *c)
{
    return syncs_block_node(c, c->node_id, (int64_t)(c->pace.election_ms + link_extra(c)));
}

static bool follower_waits(struct consensus *c)
{
    struct raft *r = &c->raft;
    raft_id leader = r->follower_state.current_leader.id;
    raft_time now = now_of(c), base = r->election_timeout, slack = pace_slack(c, leader);
    unsigned *drawn = &r->follower_state.randomized_election_timeout;
    if (*drawn > 2 * base) /* it was drawn during a transfer */
        *drawn = (unsigned)(base + *drawn % base);
    if (leader != 0) {
        c->pace.leader = leader;
        c->pace.led_at = now;
        c->pace.failures = 0;
    }
    if (slack && now > c->pace.leader_due + base + slack / 2)
        c->doubted_leader = consensus_leader(c);
    if (!slack && leader != 0 && now - r->election_timer_start < base)
        return false;
    /* Without a leader an election may be under way. With one, ours would be the first. */
    raft_time extra = election_extra(c);
    raft_time spread = extra * (*drawn - (leader != 0 ? MIN(base, *drawn) : 0)) / base;
    if (slack)
        return now < c->pace.leader_due + slack + *drawn + spread;
    return spread && now - r->election_timer_start < *drawn + spread;
}

static bool candidate_waits(struct consensus *c)
{
    const struct raft *r = &c->raft;
    raft_time drawn = r->candidate_state.randomized_election_timeout, extra = election_extra(c);
    if (now_of(c) - r->election_timer_start < drawn + extra * drawn / r->election_timeout)
        return extra != 0;
    if (!ballot_is_open(c))
        return false;
    c->pace.failures++;
    return ballot_extend(c);
}

/* --- the leader ------------------------------------------------------------------------------- */

/* True if we have a majority when the voters on slow links count until their slack has passed and
 * those that wait for a sync count too, and there is such a voter. */
static bool has_slow_majority(struct consensus *c)
{
    const struct raft_configuration *members = &c->raft.configuration;
    raft_time now = now_of(c);
    unsigned voters = 0, heard = 0, slow = 0;
    for (unsigned i = 0; i < members->n; i++) {
        const struct raft_server *server = &members->servers[i];
        if (server->role != RAFT_VOTER)
            continue;
        voters++;
        if (server->id == c->raft.id) {
            heard++;
            continue;
        }
        raft_time slack = pace_slack(c, server->id);
        raft_time heard_at = MAX(shim_peer(c, (int64_t)server->id)->heard_at, c->pace.elected_at);
        bool blocked = syncs_block_node(c, ids_node(c, (int64_t)server->id), 0);
        bool counts = blocked || now - heard_at < c->pace.election_ms + slack;
        heard += counts;
        slow += blocked || (counts && slack);
    }
    return slow > 0 && heard > voters / 2;
}

static void lead(struct consensus *c)
{
    struct raft *r = &c->raft;
    c->pace.leader = 0;
    c->pace.failures = 0;
    c->pace.led_at = now_of(c);
    if (has_slow_majority(c))
        r->election_timer_start = now_of(c);
}

bool pace_skips_tick(struct consensus *c)
{
    struct raft *r = &c->raft;
    /* libraft gives a transfer up after one election timeout. */
    bool transfers = r->state == RAFT_LEADER && r->transfer;
    raft_time slack = transfers ? pace_slack(c, r->transfer->id) : 0;
    r->election_timeout = c->pace.election_ms + (unsigned)slack;
    if (r->state == RAFT_LEADER)
        lead(c);
    return (r->state == RAFT_FOLLOWER && follower_waits(c)) ||
           (r->state == RAFT_CANDIDATE && candidate_waits(c));
}
