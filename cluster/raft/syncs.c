/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/raft/consensus_internal.h"

#include "base/base.h"

enum {
    BLOCKED_MAX_MS = 15000, /* after that the disk is frozen, and its node is of no use */
};

struct sync_notice {
    int64_t node_id;
    raft_time until; /* when its sync ended, or when we give up on it */
};

/* The loop's clock stands still during a turn. */
static raft_time exact_time(struct consensus *c)
{
    if (c->config.loop)
        uv_update_time(c->config.loop);
    return c->io.time(&c->io);
}

void syncs_start_notices(struct consensus *c, syncs_flush_cb flush, void *arg)
{
    c->syncs.flush = flush;
    c->syncs.flush_arg = arg;
}

/* No standby waits for another, and there may be hundreds. */
static void send_notices(struct consensus *c, bool blocked)
{
    const struct raft_configuration *nodes = &c->raft.configuration;
    const bool to_all = shim_has_vote(&c->raft);
    for (unsigned i = 0; i < nodes->n && c->syncs.flush; i++) {
        const int64_t id = (int64_t)nodes->servers[i].id;
        if (id == c->config.id || !(to_all || nodes->servers[i].role == RAFT_VOTER))
            continue;
        if (reads_send_sync_notice(c, id, blocked) == 0 && blocked)
            c->syncs.flush(c->syncs.flush_arg, ids_node(c, id));
    }
}

void syncs_begin(struct consensus *c)
{
    send_notices(c, true);
    c->syncs.began_at = exact_time(c);
}

void syncs_end(struct consensus *c, unsigned count)
{
    const raft_time now = exact_time(c), took = now - c->syncs.began_at;
    sync_meter_add(&c->syncs.meter, count, (int64_t)took, (int64_t)now);
    if (took > c->raft.heartbeat_timeout)
        syncs_on_notice(c, c->node_id, false);
    send_notices(c, false);
}

void syncs_forget_node(struct consensus *c, int64_t id)
{
    struct syncs *s = &c->syncs;
    for (size_t i = s->notices_n; i-- > 0;)
        if (s->notices[i].node_id == id)
            s->notices[i] = s->notices[--s->notices_n];
}

void syncs_on_notice(struct consensus *c, int64_t id, bool blocked)
{
    const raft_time until = c->io.time(&c->io) + (blocked ? (raft_time)BLOCKED_MAX_MS : 0);
    syncs_forget_node(c, id);
    LIST_ADD(c->syncs.notices) = (struct sync_notice){.node_id = id, .until = until};
}

bool syncs_block_node(struct consensus *c, int64_t id, int64_t within_ms)
{
    for (size_t i = 0; i < c->syncs.notices_n; i++)
        if (c->syncs.notices[i].node_id == id)
            return c->io.time(&c->io) < c->syncs.notices[i].until + (raft_time)within_ms;
    return false;
}

int64_t syncs_slow_ms(struct consensus *c)
{
    if (consensus_leader(c) != 0 && !sync_meter_stays_slow(&c->syncs.meter))
        return 0;
    return sync_meter_slow_ms(&c->syncs.meter, (int64_t)c->io.time(&c->io));
}
