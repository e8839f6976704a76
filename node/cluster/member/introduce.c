/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/member/introduce.h"

#include "base/base.h"
#include "base/log.h"
#include "cluster/bus/bus.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/heartbeat.h"
#include "node/cluster/peers/addresses.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/cluster/peers/forward.h"
#include "node/cluster/peers/peers.h"
#include "node/common/daemon.h"
#include "store/store.h"

enum {
    SILENCE_MS = 2000, /* out of contact for so long before we ask */
    ASK_MS = 1000,     /* between two questions */
    ANSWER_MS = 3000,
    IDS_MAX = 256,
    CALLERS_MAX = 16, /* certified ones that nobody has introduced */
};

struct introduce {
    struct daemon *daemon;
    int64_t next_ms;
    size_t next; /* whom to ask, by place among those we know */
    bool asking;
    struct peers learned; /* those that our table does not have yet */
};

struct introduce *introduce_new(struct daemon *d)
{
    struct introduce *i = mem_alloc(1, sizeof(*i));
    i->daemon = d;
    return i;
}

void introduce_free(struct introduce *i)
{
    if (i)
        record_release(&peers_type, &i->learned);
    free(i);
}

static void on_answer(void *arg, const struct err *err, const struct reply *reply)
{
    struct introduce *i = arg;
    struct daemon *d = i->daemon;
    struct peers peers;
    struct err bad = {0};
    i->asking = false;
    if (err->code != 0 || d->stopping || reply_get_err(reply, &bad) < 0)
        return;
    if (reply->body.len > PEERS_FILE_MAX ||
        record_decode(&peers_type, reply->body.data, reply->body.len, false, &peers, &bad) < 0) {
        log_warn("cluster", "cannot read a node list: %s", bad.msg);
        return;
    }
    if (addresses_introduce(d->reach->addresses, &peers) > 0)
        log_info("cluster", "nodes joined while this node was offline");
    record_release(&peers_type, &i->learned);
    i->learned = peers;
}

/* The next member that we are connected to, 0: none. */
static int64_t whom(struct introduce *i)
{
    struct daemon *d = i->daemon;
    int64_t ids[IDS_MAX];
    size_t n = addresses_ids(d->reach->addresses, ids, IDS_MAX);
    for (size_t tries = 0; tries < n; tries++) {
        int64_t id = ids[i->next++ % n];
        if (id != d->id && bus_is_connected(d->bus, id))
            return id;
    }
    for (size_t k = 0; k < i->learned.members_n; k++)
        if (bus_is_connected(d->bus, i->learned.members[k].id))
            return i->learned.members[k].id;
    return 0;
}

static bool is_out_of_contact(const struct daemon *d)
{
    /* One that waits for a new log has no heartbeat, and is on the bus to ask. */
    return d->member->heartbeat && !d->removed && !d->is_copy && !d->stopping &&
           heartbeat_out_of_contact_ms(d->member->heartbeat) >= SILENCE_MS;
}

void introduce_on_hello(struct daemon *d, int64_t id, const struct bytes *public_key)
{
    if (!is_out_of_contact(d))
        return;
    struct peers *all = &d->member->introduce->learned;
    if (id <= store_last_node_id(d->store) || peers_find(all, id) || all->members_n >= CALLERS_MAX)
        return;
    struct known_peer *caller = &LIST_ADD(all->members);
    *caller = (struct known_peer){.id = id};
    bytes_set(&caller->public_key, public_key->data, public_key->len);
    if (addresses_introduce(d->reach->addresses, all) > 0)
        log_info("cluster", "n%lld joined while this node was offline", (long long)id);
}

void introduce_step(struct introduce *i, int64_t now_ms)
{
    struct daemon *d = i->daemon;
    if (i->learned.members_n > 0 && heartbeat_is_synced(d->member->heartbeat)) {
        addresses_introduce(d->reach->addresses, NULL);
        record_release(&peers_type, &i->learned);
    }
    if (i->asking || now_ms < i->next_ms || !is_out_of_contact(d))
        return;
    i->next_ms = now_ms + ASK_MS;
    int64_t id = whom(i);
    if (id == 0)
        return;
    struct call call = {.verb = (char[]){"member.introduce"}};
    i->asking = true;
    forward_call(d->reach->forward, id, &call, ANSWER_MS, on_answer, i);
}

void introduce_on_call(struct daemon *d, introduce_reply_cb cb, void *arg)
{
    struct reply reply = {0};
    struct err err;
    cleanup_buf struct buf body = BUF_INIT;
    if (!heartbeat_is_synced(d->member->heartbeat)) {
        err_set(&err, ERR_UNAVAILABLE, "this node has no contact with a leader");
        reply_set_err(&reply, &err);
        cb(arg, &reply);
        record_release(&reply_type, &reply);
        return;
    }
    struct node *nodes;
    size_t n;
    struct peers peers;
    store_list(d->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    peers_from_nodes(nodes, n, 0, &peers);
    record_encode(&peers_type, &peers, &body);
    reply.body = (struct bytes){(unsigned char *)body.data, body.len};
    cb(arg, &reply);
    record_release(&peers_type, &peers);
    record_free_list(&node_type, nodes, n);
}
