/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a candidate does when its election times out.
 *
 * libraft would begin another term at once. That discards the votes that are being synced, and
 * gives each voter four more syncs to do, so a slow one never catches up. But no new term can
 * succeed before a majority answers. Until then the candidate repeats its request in the same term,
 * which costs no sync. After that it starts over with a pre-vote, so that two rivals do not both
 * store the next term and split the vote again.
 */
#include "cluster/raft/consensus_internal.h"

bool ballot_is_open(const struct consensus *c)
{
    const struct raft *r = &c->raft;
    return r->state == RAFT_CANDIDATE && !r->candidate_state.in_pre_vote;
}

void ballot_on_request(struct consensus *c, const struct raft_request_vote *request)
{
    if (!request->pre_vote)
        c->ballot = *request;
}

void ballot_on_result(struct consensus *c, const struct raft_message *m)
{
    const struct raft_request_vote_result *result = &m->request_vote_result;
    if (result->term == c->raft.current_term && libraft_pre_vote(result) != 1)
        shim_peer(c, (int64_t)m->server_id)->answered_term = result->term;
}

static bool is_awaited(struct consensus *c, const struct raft_server *server)
{
    return server->role == RAFT_VOTER && server->id != c->raft.id &&
           shim_peer(c, (int64_t)server->id)->answered_term != c->raft.current_term;
}

static bool has_majority_answered(struct consensus *c)
{
    const struct raft_configuration *nodes = &c->raft.configuration;
    unsigned voters = 0, awaited = 0;
    for (unsigned i = 0; i < nodes->n; i++) {
        voters += nodes->servers[i].role == RAFT_VOTER;
        awaited += is_awaited(c, &nodes->servers[i]);
    }
    return voters - awaited > voters / 2;
}

bool ballot_extend(struct consensus *c)
{
    struct raft *r = &c->raft;
    if (c->ballot.term != r->current_term || has_majority_answered(c)) {
        r->candidate_state.in_pre_vote = r->pre_vote;
        return false;
    }
    struct raft_message m = {.type = RAFT_REQUEST_VOTE, .request_vote = c->ballot};
    for (unsigned i = 0; i < r->configuration.n; i++) {
        m.server_id = r->configuration.servers[i].id;
        if (is_awaited(c, &r->configuration.servers[i]))
            shim_send(&c->io, NULL, &m, NULL);
    }
    r->election_timer_start = c->io.time(&c->io);
    return true;
}
