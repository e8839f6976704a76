/* SPDX-License-Identifier: Apache-2.0 */
/* Asks the other nodes whether this node was removed from the cluster while it was away. */
#include "node/cluster/member/detect_own_removal.h"

#include "base/base.h"
#include "cluster/bus/bus.h"
#include "cluster/pki/identity.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/heartbeat.h"
#include "node/cluster/member/members.h"
#include "node/cluster/peers/addresses.h"
#include "node/cluster/peers/admission.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/cluster/peers/read.h"
#include "node/common/daemon.h"
#include "store/store.h"

enum {
    SILENCE_MS = 1500,   /* out of contact for so long before we ask: longer than an election */
    ASK_MS = 1000,       /* between the first questions; each is over in 15 s */
    ASK_LATER_MS = 5000, /* when all were asked */
    IDS_MAX = 256,
};

struct removal_check {
    struct daemon *daemon;
    int64_t next_ms;
    size_t next;  /* whom to ask, by place in the list */
    size_t asked; /* since we were out of contact */
    int64_t asked_ms;
};

struct removal_check *removal_check_new(struct daemon *d)
{
    struct removal_check *e = mem_alloc(1, sizeof(*e));
    e->daemon = d;
    return e;
}

void removal_check_free(struct removal_check *e)
{
    free(e);
}

static void on_answer(void *arg, const struct err *err, const void *data, size_t len)
{
    struct daemon *d = arg;
    struct welcome w;
    struct err bad;
    if (d->stopping)
        return;
    if (err->code != 0 || record_decode(&welcome_type, data, len, false, &w, &bad) < 0)
        return; /* unreachable, or it knows us and wants no stranger: both say nothing */
    if (err_from_wire((long)w.code) == ERR_NOTFOUND && w.code != 0)
        members_on_expelled(d->member->members);
    record_release(&welcome_type, &w);
}

void removal_check_step(struct removal_check *e, int64_t now_ms)
{
    struct daemon *d = e->daemon;
    unsigned char ca_hash[32];
    /* Not those of the table of nodes alone: who was removed soon has none. */
    int64_t ids[IDS_MAX];
    size_t n = addresses_ids(d->reach->addresses, ids, IDS_MAX);
    if (d->removed || d->is_copy || now_ms < e->next_ms || n == 0 ||
        heartbeat_out_of_contact_ms(d->member->heartbeat) < SILENCE_MS ||
        !identity_ca_hash(d->identity, ca_hash))
        return;
    if (heartbeat_out_of_contact_ms(d->member->heartbeat) < now_ms - e->asked_ms)
        e->asked = 0; /* there was contact since */
    int64_t id = ids[e->next++ % n];
    if (id == d->id)
        return; /* the next one in a moment */
    e->next_ms = now_ms + (++e->asked < n ? ASK_MS : ASK_LATER_MS);
    e->asked_ms = now_ms;
    struct admission question = {.ask = true, .node = {.id = d->id}};
    cleanup_buf struct buf message = BUF_INIT;
    record_encode(&admission_type, &question, &message);
    cleanup_free char *address = addresses_of(d->reach->addresses, id, "");
    bus_join(d->bus, address, ca_hash, message.data, message.len, on_answer, d);
}

/* --- the node that is asked ------------------------------------------------------------------- */

struct question {
    struct daemon *daemon;
    struct bus_stranger *stranger;
    int64_t id;
};

static void on_up_to_date(void *arg, const struct err *err)
{
    struct question *q = arg;
    struct err gone;
    struct node node;
    if (err->code != 0) {
        admission_refuse(q->stranger, err);
    } else if (store_get(q->daemon->store, TABLE_NODE, q->id, &node) == 0) {
        record_release(&node_type, &node);
        admission_answer(q->stranger, &(struct welcome){0});
    } else {
        err_set(&gone, ERR_NOTFOUND, "n%lld is no longer in the cluster", (long long)q->id);
        admission_refuse(q->stranger, &gone);
    }
    free(q);
}

void removal_check_answer(struct daemon *d, struct bus_stranger *stranger, int64_t id,
                          const struct bytes *public_key)
{
    struct err err;
    struct node node;
    if (store_get(d->store, TABLE_NODE, id, &node) < 0) {
        /* One that has just joined may not be in our copy yet. */
        struct question *q = mem_alloc(1, sizeof(*q));
        *q = (struct question){.daemon = d, .stranger = stranger, .id = id};
        if (read_barrier_wait(d->reach->read, READ_TIMEOUT_MS, on_up_to_date, q) == 0)
            return;
        free(q);
        err_set(&err, ERR_BUSY, "this node has too many pending requests: try again");
        admission_refuse(stranger, &err);
        return;
    }
    bool known = node.public_key.len == public_key->len &&
                 memcmp(node.public_key.data, public_key->data, public_key->len) == 0;
    record_release(&node_type, &node);
    if (known) {
        admission_answer(stranger, &(struct welcome){0});
    } else {
        err_set(&err, ERR_DENIED,
                "n%lld has a different key than the one that the cluster knows for that node",
                (long long)id);
        admission_refuse(stranger, &err);
    }
}
