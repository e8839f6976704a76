/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Stops libraft's timer and heartbeats while all nodes have the same log.
 *
 *     leader:    awake ──consensus_quiesce: all agree──► resting ──quiesce_end──► awake
 *     follower:  awake ──consensus_quiesce_follow─────► resting ──quiesce_end──► awake
 *
 * Any Raft message ends the rest, and so does a connection that opens, closes or goes silent.
 * Nothing that makes raft safe depends on time, so a mistake here can only delay or provoke an
 * election.
 */
#include "cluster/raft/consensus_internal.h"

enum {
    QUIET_MS = 1000,      /* without a new entry or a disturbance, before a leader rests */
    HEARD_MS = 750,       /* a node that has not answered the last heartbeat does not count */
    HEAD_START_BEATS = 2, /* heartbeats that count as missed once the leader's connection closes */
    TURN_BEATS = 2,       /* between the elections of two voters whose leader fell silent */
};

static raft_time now_of(struct consensus *c)
{
    return c->io.time(&c->io);
}

bool consensus_is_quiesced(const struct consensus *c)
{
    return c->resting;
}

struct consensus_position consensus_position(const struct consensus *c)
{
    const struct raft *r = &c->raft;
    raft_index last = (raft_index)consensus_last_index(c);
    bool idle = consensus_leader(c) != 0 && !c->cut_off_by && !c->installing && c->writing == 0 &&
                r->last_applied == last && !c->backlog.first;
    if (!idle)
        return (struct consensus_position){0};
    return (struct consensus_position){.term = (int64_t)r->current_term, .index = (int64_t)last};
}

static bool is_same(struct consensus_position a, struct consensus_position b)
{
    return a.term != 0 && a.term == b.term && a.index == b.index;
}

/* --- the end of a rest ------------------------------------------------------------------------ */

/* A follower is as patient with a resting leader as with any other: silence counts from one
 * heartbeat before the next beat is due. */
static raft_time silence_begins(const struct consensus *c)
{
    return c->rested_at + CONSENSUS_REST_MS - c->raft.heartbeat_timeout;
}

/* The last heartbeat of the time-out is left for libraft, so that after a stall of our own the
 * sockets are read first. */
static raft_time silence_of_leader(struct consensus *c)
{
    const struct raft *r = &c->raft;
    raft_time now = now_of(c), since = silence_begins(c);
    raft_time most = r->election_timeout - r->heartbeat_timeout;
    if (now <= since)
        return 0;
    return now - since < most ? now - since : most;
}

/* The other half of the slack passes awake: see pace.h. */
static raft_time patience_ms(const struct consensus *c)
{
    const struct raft *r = &c->raft;
    return CONSENSUS_REST_MS + r->election_timeout - 2 * (raft_time)r->heartbeat_timeout +
           pace_slack(c, r->follower_state.current_leader.id) / 2;
}

void quiesce_end(struct consensus *c)
{
    struct raft *r = &c->raft;
    if (!c->resting)
        return;
    c->resting = false;
    c->quiet_since = c->ticked_at = now_of(c);
    r->election_timer_start = c->ticked_at - (r->state == RAFT_FOLLOWER ? silence_of_leader(c) : 0);
    shim_set_timer(c, r->heartbeat_timeout);
}

/* Voters that stand before us when the leader falls silent. */
static unsigned voters_before(const struct raft *r)
{
    unsigned n = 0;
    for (unsigned i = 0; i < r->configuration.n; i++) {
        const struct raft_server *server = &r->configuration.servers[i];
        n += server->role == RAFT_VOTER && server->id < r->id &&
             server->id != r->follower_state.current_leader.id;
    }
    return n;
}

/* All who rested have the same log and miss the same beat. So they stand in the order of their ids,
 * the first at the next tick, where libraft would wait a random time to keep them apart. */
static void stand_in_turn(struct consensus *c)
{
    struct raft *r = &c->raft;
    raft_time now = now_of(c), drawn = r->follower_state.randomized_election_timeout;
    raft_time wait = (raft_time)r->heartbeat_timeout * TURN_BEATS * voters_before(r);
    if (wait < drawn && drawn <= now)
        r->election_timer_start = now + wait - drawn;
}

/* A follower can be woken while its leader rests on, for example by a request for its vote. The
 * election time-out is shorter than a beat, so it must not run until the beat is due. */
static void wait_for_beat(struct consensus *c)
{
    raft_time now = now_of(c);
    if (c->raft.state == RAFT_FOLLOWER && c->rested_at != 0 && c->doubted_leader == 0 &&
        now < silence_begins(c))
        c->raft.election_timer_start = now;
}

bool quiesce_skips_tick(struct consensus *c)
{
    if (!c->resting) {
        wait_for_beat(c);
        return false;
    }
    if (c->raft.state == RAFT_LEADER)
        return true;
    raft_time now = now_of(c), until = c->rested_at + patience_ms(c);
    if (now < until) {
        shim_set_timer(c, until - now);
        return true;
    }
    quiesce_end(c);
    /* Both make up for the slower beat. */
    c->doubted_leader = consensus_leader(c);
    stand_in_turn(c);
    return true;
}

void quiesce_on_message(struct consensus *c, const struct raft_message *m)
{
    const struct raft_append_entries_result *result = &m->append_entries_result;
    if (c->raft.state == RAFT_LEADER)
        shim_peer(c, (int64_t)m->server_id)->heard_at = now_of(c);
    if (m->type == RAFT_APPEND_ENTRIES)
        c->doubted_leader = 0;
    if (m->type == RAFT_APPEND_ENTRIES || m->type == RAFT_INSTALL_SNAPSHOT)
        pace_expect_leader(c, now_of(c));
    /* On a slow line the answer to the last heartbeat is still on its way. */
    if (m->type != RAFT_APPEND_ENTRIES_RESULT || result->rejected ||
        result->term != c->raft.current_term)
        quiesce_end(c);
}

void consensus_on_peer(struct consensus *c, int64_t id, bool up)
{
    struct raft *r = &c->raft;
    if (c->failed || c->phase != RUNNING)
        return;
    if (!up)
        syncs_forget_node(c, id);
    bool leads_us = r->state == RAFT_FOLLOWER && id == consensus_leader(c);
    if (leads_us || r->state == RAFT_LEADER)
        quiesce_end(c);
    if (up && r->state == RAFT_LEADER)
        shim_on_reconnect(c, ids_raft(c, id));
    if (up && id == c->doubted_leader)
        c->doubted_leader = 0;
    if (up || !leads_us)
        return;
    c->doubted_leader = id;
    raft_time now = now_of(c), missed = HEAD_START_BEATS * (raft_time)r->heartbeat_timeout;
    if (now >= missed && r->election_timer_start > now - missed)
        r->election_timer_start = now - missed;
}

/* --- the leader ------------------------------------------------------------------------------- */

void consensus_quiesce_heard(struct consensus *c, int64_t from, struct consensus_position position)
{
    if (!consensus_is_ready(c))
        return;
    struct peer *peer = shim_peer(c, ids_raft(c, from));
    peer->heard_at = now_of(c);
    peer->position = position;
    if (!is_same(position, consensus_position(c)))
        quiesce_end(c);
}

/* All who were heard lately are where we are, and the voters among them are a majority. */
static bool all_agree(struct consensus *c, struct consensus_position ours)
{
    const struct raft_configuration *members = &c->raft.configuration;
    raft_time now = now_of(c);
    unsigned voters = 0, agreeing = 0;
    for (unsigned i = 0; i < members->n; i++) {
        const struct raft_server *server = &members->servers[i];
        bool agrees = true;
        if (server->id != c->raft.id) {
            const struct peer *peer = shim_peer(c, (int64_t)server->id);
            agrees =
                peer->heard_at != 0 && now - peer->heard_at < HEARD_MS + pace_slack(c, server->id);
            if (agrees && !is_same(peer->position, ours))
                return false;
        }
        voters += server->role == RAFT_VOTER;
        agreeing += server->role == RAFT_VOTER && agrees;
    }
    return agreeing > voters / 2;
}

/* Something needs libraft's timer, to be repeated or given up. */
static bool has_work(struct consensus *c)
{
    return c->pending.first || c->changes || c->change || c->raft.transfer || reads_are_late(c);
}

bool consensus_quiesce(struct consensus *c)
{
    if (!consensus_is_ready(c))
        return false;
    struct consensus_position ours = consensus_position(c);
    raft_time now = now_of(c);
    if (!is_same(ours, c->quiet_position) || has_work(c)) {
        c->quiet_position = ours;
        c->quiet_since = now;
    }
    if (now - c->quiet_since < QUIET_MS || !all_agree(c, ours)) {
        quiesce_end(c);
        return false;
    }
    c->resting = true;
    shim_set_timer(c, 0);
    return true;
}

/* --- a follower ------------------------------------------------------------------------------- */

bool consensus_quiesce_follow(struct consensus *c, int64_t from, struct consensus_position position)
{
    if (c->raft.state != RAFT_FOLLOWER || from != consensus_leader(c) ||
        !is_same(position, consensus_position(c)))
        return false;
    c->resting = true;
    c->rested_at = now_of(c);
    pace_expect_leader(c, silence_begins(c));
    c->doubted_leader = 0;
    shim_set_timer(c, patience_ms(c));
    return true;
}
