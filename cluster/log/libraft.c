/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/log/libraft.h"
#include "cluster/log/log_mirror.h"
#include "cluster/log/transport.h"

#include <raft/uv.h>

#ifdef RAFT_VERSION_NUMBER

enum {
    INFLIGHT_ENTRIES = 1024,    /* sent and not answered; the shim limits their bytes */
    TRANSFER = RAFT_CHANGE + 1, /* a type of request, not of entry */
};

void libraft_prepare_transport(struct raft_uv_transport *transport)
{
    transport->version = 1;
}

void libraft_prepare_disk(struct raft_io *io)
{
    (void)io;
}

void libraft_configure(struct raft *r)
{
    /* It counts spare segments; how much room there is we see ourselves. */
    raft_set_capacity_threshold(r, 0);
    raft_set_max_inflight_entries(r, INFLIGHT_ENTRIES);
}

/* All requests begin with the same fields. */
static void complete(void *request)
{
    struct raft_apply *apply = request;
    struct raft_barrier *barrier = request;
    struct raft_change *change = request;
    struct raft_transfer *transfer = request;
    switch (apply->type) {
    case RAFT_COMMAND:
        apply->cb(apply, apply->status, apply->result);
        break;
    case RAFT_BARRIER:
        barrier->cb(barrier, barrier->status);
        break;
    case RAFT_CHANGE:
        change->cb(change, change->status);
        break;
    case TRANSFER:
        transfer->cb(transfer);
        break;
    default:
        break;
    }
}

/* A ring of pairs of pointers, to the next and the one before, which begins in struct raft. */
void libraft_complete(struct raft *r)
{
    void **head = r->legacy.requests;
    while (head[0] != head) {
        void **link = head[0], **next = link[0];
        head[0] = next;
        next[1] = head;
        complete((char *)link - offsetof(struct raft_apply, queue));
    }
}

void libraft_settle_changes(struct raft *r, const struct log_mirror *mirror)
{
    const struct log_change *newest = log_mirror_change(mirror, mirror->last);
    const struct log_change *held = log_mirror_change(mirror, r->last_applied);
    r->configuration_uncommitted_index =
        newest && newest->index > r->last_applied ? newest->index : 0;
    if (!held || held->index > r->last_applied || held->index == r->configuration_committed_index)
        return;
    raft_configuration_close(&r->configuration_committed);
    transport_copy_configuration(&held->configuration, &r->configuration_committed);
    r->configuration_committed_index = held->index;
}

void libraft_set_change_index(struct raft *r, raft_index index)
{
    (void)r, (void)index; /* libraft_settle_changes() does it */
}

void libraft_forget_change(struct raft *r, const struct raft_change *req)
{
    if (r->legacy.change == req)
        r->legacy.change = NULL;
}

bool libraft_forget_match(struct raft *r, raft_id id)
{
    (void)r, (void)id;
    return false;
}

unsigned libraft_pre_vote(const struct raft_request_vote_result *result)
{
    return result->pre_vote ? 1 : 2;
}

void libraft_set_pre_vote(struct raft_request_vote_result *result, unsigned value)
{
    result->version = value == 0 ? 1 : 2;
    result->pre_vote = value == 1;
}

#else

void libraft_prepare_transport(struct raft_uv_transport *transport)
{
    (void)transport;
}

void libraft_prepare_disk(struct raft_io *io)
{
    io->version = 2; /* it has async_work but says 1 */
}

void libraft_configure(struct raft *r)
{
    (void)r;
}

void libraft_complete(struct raft *r)
{
    (void)r;
}

void libraft_settle_changes(struct raft *r, const struct log_mirror *mirror)
{
    (void)r, (void)mirror;
}

void libraft_set_change_index(struct raft *r, raft_index index)
{
    r->configuration_index = index;
    r->configuration_uncommitted_index = 0;
}

void libraft_forget_change(struct raft *r, const struct raft_change *req)
{
    if (r->state == RAFT_LEADER && r->leader_state.change == req)
        r->leader_state.change = NULL;
}

bool libraft_forget_match(struct raft *r, raft_id id)
{
    /* As after an election: it probes backwards from the end of our log. */
    for (unsigned i = 0; i < r->configuration.n; i++)
        if (r->configuration.servers[i].id == id)
            r->leader_state.progress[i] =
                (struct raft_progress){.next_index = raft_last_index(r) + 1, .recent_recv = true};
    return true;
}

unsigned libraft_pre_vote(const struct raft_request_vote_result *result)
{
    return result->pre_vote;
}

void libraft_set_pre_vote(struct raft_request_vote_result *result, unsigned value)
{
    result->pre_vote = (raft_tribool)value;
}

#endif
