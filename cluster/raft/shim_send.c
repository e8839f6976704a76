/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Messages on their way out.
 *
 * libraft puts everything a follower lacks into one AppendEntries and repeats it at every
 * heartbeat. Here only its first CONSENSUS_CONTROL_MAX bytes go (an entry that is larger goes
 * alone) and while one large message to a member is unanswered the next ones go empty, as
 * heartbeats. What was left out is reported as lost: libraft goes back to probing and sends on when
 * the answer comes.
 */
#include "cluster/log/transport.h"
#include "cluster/raft/consensus_internal.h"

#include "base/base.h"

#include <stdlib.h>

enum {
    LARGE_BYTES = 64 << 10,
    LARGE_FAR_BYTES = 8 << 10,
    LARGE_WAIT_MS = 2000,       /* then a large message is taken for lost, */
    SNAPSHOT_WAIT_MS = 3000,    /* a snapshot then, */
    SLOWEST_BYTES_PER_MS = 512, /* plus what its bytes take at this speed */
    SLOWEST_FAR_BYTES_PER_MS =
        16, /* on a slow link, where a second copy would only be in the way */
    KEEP_MESSAGE_BYTES = 1 << 20,
};

struct peer *shim_peer(struct consensus *c, int64_t id)
{
    for (size_t i = 0; i < c->peers_n; i++)
        if (c->peers[i].id == id)
            return &c->peers[i];
    struct peer *peer = &LIST_ADD(c->peers);
    *peer = (struct peer){.id = id};
    return peer;
}

void shim_reset_peers(struct consensus *c)
{
    for (size_t i = 0; i < c->peers_n; i++)
        c->peers[i] = (struct peer){.id = c->peers[i].id};
}

void shim_on_reconnect(struct consensus *c, int64_t id)
{
    struct peer *peer = shim_peer(c, id);
    peer->reconnected = true;
    if (pace_slack(c, (raft_id)id) == 0)
        return; /* these deadlines are near anyway */
    peer->large_end = peer->snapshot_index = peer->sent_end = 0;
}

/* How long @bytes may take to @id. */
static raft_time transit_ms(const struct consensus *c, raft_id id, size_t bytes)
{
    raft_time slack = pace_slack(c, id);
    return slack + bytes / (slack ? SLOWEST_FAR_BYTES_PER_MS : SLOWEST_BYTES_PER_MS);
}

/* A follower claims only what is proved. libraft's answers with all it has on disk, also what an
 * earlier leader left there; its leader would count that as its own entries. What is committed
 * every later leader has. */
static void claim_only_proven(const struct consensus *c, struct raft_append_entries_result *result)
{
    const struct raft *r = &c->raft;
    if (result->rejected || c->hazards.unproven_results)
        return;
    raft_index proven = c->proven_term == r->current_term ? c->proven_index : 0;
    if (proven < r->commit_index)
        proven = r->commit_index;
    if (result->last_log_index > proven)
        result->last_log_index = proven;
}

/* How many of the entries go, and how many bytes that is. */
static unsigned choose_entries(const struct raft_append_entries *p, const struct peer *peer,
                               raft_time now, size_t *ret_bytes)
{
    size_t bytes = 0;
    unsigned n = 0;
    while (n < p->n_entries) {
        size_t more = p->entries[n].buf.len + 16;
        if (n > 0 && bytes + more > CONSENSUS_CONTROL_MAX)
            break;
        bytes += more;
        n++;
    }
    bool large_under_way = peer->large_end && now < peer->large_deadline;
    if (large_under_way && n > 0) {
        bytes = 0;
        n = 0;
    }
    *ret_bytes = bytes;
    return n;
}

static int queue_callback(struct consensus *c, struct raft_io_send *req, raft_io_send_cb cb,
                          int status)
{
    struct sent *sent = mem_alloc(1, sizeof(*sent));
    sent->req = req;
    sent->cb = cb;
    sent->status = status;
    if (c->sent_last)
        c->sent_last->next = sent;
    else
        c->sent_first = sent;
    c->sent_last = sent;
    consensus_wake(c);
    return 0;
}

static int transmit(struct consensus *c, const struct raft_message *m, unsigned n, bool bulk)
{
    if (c->failed)
        return ERR_UNAVAILABLE; /* it may speak of what is not on disk */
    buf_reset(&c->message);
    transport_encode(m, n, &c->message);
    int rv = gate_send(c, (int64_t)m->server_id, bulk, c->message.data, c->message.len);
    if (c->message.cap > KEEP_MESSAGE_BYTES)
        buf_release(&c->message);
    struct peer *peer = shim_peer(c, (int64_t)m->server_id);
    peer->refused_at = rv < 0 ? c->io.time(&c->io) : 0;
    return rv;
}

static int lose(struct consensus *c, struct raft_io_send *req, raft_io_send_cb cb)
{
    return LIBRAFT_IGNORES_FAILURES ? queue_callback(c, req, cb, RAFT_NOCONNECTION)
                                    : RAFT_NOCONNECTION;
}

/* While a large message is under way a heartbeat must not follow it in the log: the member would
 * refuse what it does not have yet, and get all of it again. Let it follow what the member has. */
static void anchor(const struct consensus *c, const struct peer *peer, raft_time now,
                   struct raft_append_entries *p)
{
    raft_term term = log_mirror_term(&c->mirror, peer->matched);
    if (!peer->large_end || now >= peer->large_deadline || p->prev_log_index <= peer->matched ||
        term == 0)
        return;
    p->prev_log_index = peer->matched;
    p->prev_log_term = term;
}

static int send_append(struct consensus *c, struct raft_io_send *req, const struct raft_message *m,
                       raft_io_send_cb cb)
{
    raft_time now = c->io.time(&c->io);
    struct peer *peer = shim_peer(c, (int64_t)m->server_id);
    const struct raft_append_entries *p = &m->append_entries;
    /* Not connected a moment ago: save the work of encoding. */
    if (peer->refused_at && now - peer->refused_at < c->raft.heartbeat_timeout / 2)
        return lose(c, req, cb);
    size_t bytes;
    unsigned n = choose_entries(p, peer, now, &bytes);
    struct raft_message anchored = *m;
    if (LIBRAFT_IGNORES_FAILURES && n < p->n_entries && !peer->rest)
        peer->rest = p->prev_log_index + n + 1;
    if (LIBRAFT_IGNORES_FAILURES && n == 0)
        anchor(c, peer, now, &anchored.append_entries);
    /* No member's store is ahead of the leader's. */
    anchored.append_entries.leader_commit = apply_queue_limit(c, p->leader_commit);
    p = &anchored.append_entries;
    if (transmit(c, &anchored, n, bytes > CONSENSUS_CONTROL_MAX) < 0)
        return lose(c, req, cb);
    peer->told_committed =
        p->leader_commit < p->prev_log_index + n ? p->leader_commit : p->prev_log_index + n;
    /* Many heartbeats fit into a slow link's round trip, and each would repeat small ones too. */
    bool costly = n > 0 && (p->prev_log_index < peer->sent_end || bytes > LARGE_FAR_BYTES) &&
                  pace_slack(c, m->server_id) > 0;
    if (n > 0)
        peer->sent_end = p->prev_log_index + n;
    if (bytes > LARGE_BYTES || costly) {
        peer->large_prev = p->prev_log_index;
        peer->large_end = p->prev_log_index + n;
        peer->large_deadline = now + LARGE_WAIT_MS + transit_ms(c, m->server_id, bytes);
    }
    return queue_callback(c, req, cb, n < m->append_entries.n_entries ? RAFT_NOCONNECTION : 0);
}

/* 0.22 takes all for sent. Told that the member lacks what comes after its last entry, it goes on
 * there; else it would find out by the next heartbeat. */
void shim_send_rest(struct consensus *c, raft_id id)
{
    const struct raft *r = &c->raft;
    struct peer *peer = shim_peer(c, (int64_t)id);
    if (!peer->rest || r->state != RAFT_LEADER || peer->large_end || peer->matched + 1 < peer->rest)
        return;
    char address[32];
    snprintf(address, sizeof(address), "n%llu", id);
    struct raft_message m = {
        .type = RAFT_APPEND_ENTRIES_RESULT,
        .server_id = id,
        .server_address = address,
        .append_entries_result = {.term = r->current_term,
                                  .rejected = peer->matched + 1,
                                  .last_log_index = peer->matched},
    };
    peer->rest = 0;
    c->recv(&c->io, &m);
}

void shim_announce_commit(struct consensus *c)
{
    const struct raft *r = &c->raft;
    raft_index commit = r->commit_index;
    if (r->state != RAFT_LEADER || commit != raft_last_index(&c->raft) || c->backlog.first)
        return;
    for (size_t i = 0; i < c->peers_n; i++) {
        struct peer *peer = &c->peers[i];
        if (peer->matched < commit || peer->told_committed >= commit)
            continue;
        struct raft_message m = {
            .type = RAFT_APPEND_ENTRIES,
            .server_id = (raft_id)peer->id,
            .append_entries = {.term = r->current_term,
                               .prev_log_index = commit,
                               .prev_log_term = log_mirror_term(&c->mirror, commit),
                               .leader_commit = commit},
        };
        /* What is lost the next heartbeat makes good. */
        peer->told_committed = commit;
        if (m.append_entries.prev_log_term != 0)
            transmit(c, &m, 0, false);
    }
}

/* A snapshot that libraft asked for. */
struct reading {
    struct raft_io_snapshot_get req;
    struct consensus *consensus;
    struct raft_io_snapshot_get *inner;
    raft_io_snapshot_get_cb cb;
};

static struct raft_snapshot *no_snapshot(void)
{
    struct raft_snapshot *snapshot = raft_calloc(1, sizeof(*snapshot));
    check(snapshot);
    snapshot->bufs = raft_calloc(1, sizeof(*snapshot->bufs));
    check(snapshot->bufs);
    snapshot->n_bufs = 1;
    return snapshot;
}

/* If there is none 0.22 would free what it never had: it gets an empty one, which is not sent. */
static void on_snapshot_read(struct raft_io_snapshot_get *req, struct raft_snapshot *snapshot,
                             int status)
{
    struct reading *reading = (struct reading *)req;
    struct consensus *c = reading->consensus;
    c->fetch_failed = status != 0;
    if (status != 0)
        snapshot = no_snapshot();
    c->fetched_term = snapshot->term;
    reading->cb(reading->inner, snapshot, 0);
    c->fetch_failed = false;
    free(reading);
    consensus_after_raft(c);
}

int shim_snapshot_get(struct raft_io *io, struct raft_io_snapshot_get *req,
                      raft_io_snapshot_get_cb cb)
{
    struct consensus *c = shim_consensus(io);
    struct reading *reading = mem_alloc(1, sizeof(*reading));
    reading->consensus = c;
    reading->inner = req;
    reading->cb = cb;
    int rv = c->inner.snapshot_get(io, &reading->req, on_snapshot_read);
    if (rv != 0)
        free(reading);
    return rv;
}

static int send_snapshot(struct consensus *c, struct raft_io_send *req,
                         const struct raft_message *from, raft_io_send_cb cb)
{
    /* 0.22 has the term of the snapshot it had in mind, not of the newer one that was read. */
    struct raft_message copy = *from, *m = &copy;
    m->install_snapshot.last_term = c->fetched_term;
    if (c->fetch_failed)
        return RAFT_NOCONNECTION;
    raft_time now = c->io.time(&c->io);
    struct peer *peer = shim_peer(c, (int64_t)m->server_id);
    if (peer->snapshot_index && now < peer->snapshot_deadline)
        return RAFT_NOCONNECTION;
    if (transmit(c, m, 0, true) < 0)
        return RAFT_NOCONNECTION;
    peer->snapshot_index = m->install_snapshot.last_index;
    raft_time wait_ms =
        SNAPSHOT_WAIT_MS + transit_ms(c, m->server_id, m->install_snapshot.data.len);
    peer->snapshot_deadline = now + wait_ms;
    raft_set_install_snapshot_timeout(&c->raft, (unsigned)wait_ms);
    return queue_callback(c, req, cb, 0);
}

int shim_send(struct raft_io *io, struct raft_io_send *req, const struct raft_message *message,
              raft_io_send_cb cb)
{
    struct consensus *c = shim_consensus(io);
    quiesce_end(c);
    if (message->type == RAFT_APPEND_ENTRIES)
        return send_append(c, req, message, cb);
    if (message->type == RAFT_INSTALL_SNAPSHOT)
        return send_snapshot(c, req, message, cb);
    if (message->type == RAFT_TIMEOUT_NOW)
        return transmit(c, message, 0, false) < 0 ? lose(c, req, cb)
                                                  : queue_callback(c, req, cb, 0);
    if (message->type == RAFT_REQUEST_VOTE)
        ballot_on_request(c, &message->request_vote);
    struct raft_message copy = *message;
    if (copy.type == RAFT_APPEND_ENTRIES_RESULT)
        claim_only_proven(c, &copy.append_entries_result);
    /* libraft refuses a pre-vote with the term that was asked for: who has the better log would
     * never learn that ours is ahead, and nobody could be elected. */
    if (copy.type == RAFT_REQUEST_VOTE_RESULT && !copy.request_vote_result.vote_granted &&
        copy.request_vote_result.term < c->raft.current_term && !c->hazards.silent_refusals)
        copy.request_vote_result.term = c->raft.current_term;
    /* An answer that cannot be sent is lost silently: libraft has freed the question by now and
     * would do so again after an error. A leader that is not known has the id 0. */
    if (copy.server_id != 0)
        transmit(c, &copy, 0, false);
    return queue_callback(c, req, cb, 0);
}

void shim_complete_sends(struct consensus *c, int status)
{
    struct sent *sent = c->sent_first;
    c->sent_first = c->sent_last = NULL;
    while (sent) {
        struct sent *next = sent->next;
        if (sent->cb)
            sent->cb(sent->req, status ? status : sent->status);
        free(sent);
        sent = next;
    }
}
