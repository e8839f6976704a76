/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/trust/keychange.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/security/trust/daemon_state_for_keys.h"

#include "base/base.h"
#include "cluster/pki/identity.h"
#include "cluster/pki/keyring.h"
#include "node/cluster/member/propose.h"
#include "node/cluster/peers/forward.h"
#include "node/common/daemon.h"
#include "node/security/trust/keys.h"
#include "node/security/trust/sealing.h"

#include <openssl/crypto.h>

enum {
    HAND_OUT_MS = 10000,
};

struct keychange {
    struct daemon *daemon;
    enum keychange_action action;
    char author[AUTHOR_NAME_SIZE];
    keychange_cb cb;
    void *arg;
    struct cluster cluster; /* as it was at the start */
    struct seal_key fresh;  /* to be in use; that of now for LOCK_OFF */
    struct seal_key unlock; /* with lock set: what wraps it */
    char *unlock_text;
    bool lock; /* how it is to be */
    size_t waiting;
    size_t holders; /* there are, with us */
    size_t held;    /* of them have it */
    struct err err;
};

static void end(struct keychange *c, const struct err *err)
{
    bool is_new = c->action == KEYCHANGE_LOCK || c->action == KEYCHANGE_LOCK_ROTATE;
    c->daemon->trust->keychange = NULL;
    c->cb(c->arg, err, err->code == 0 && is_new ? c->unlock_text : NULL);
    record_release(&cluster_type, &c->cluster);
    seal_key_wipe(&c->fresh);
    seal_key_wipe(&c->unlock);
    if (c->unlock_text)
        OPENSSL_cleanse(c->unlock_text, strlen(c->unlock_text));
    free(c->unlock_text);
    free(c);
}

/* --- the change ------------------------------------------------------------------------------ */

static void on_proposed(void *arg, const struct change_result *result)
{
    struct keychange *c = arg;
    keys_on_change(c->daemon->trust->keys);
    end(c, &result->err);
}

/* All that the state seals, by the key that is to be in use. */
static int seal_all(struct keychange *c, struct cluster_keys *keys, struct err *err)
{
    cleanup_secret struct buf ca_key = BUF_INIT;
    if (keys_open_ca(c->daemon->trust->keys, &c->cluster, &ca_key, err) < 0)
        return err->code;
    unsigned char check_value[32];
    seal_key_check(&c->fresh, check_value);
    keys->generation = c->fresh.generation;
    keys->locked = c->lock;
    bytes_set(&keys->check, check_value, sizeof(check_value));
    seal_close(&c->fresh, "ca", "", ca_key.data, ca_key.len, &keys->ca_key);
    if (c->lock) {
        cleanup_free char *name = str_printf("%lld", (long long)c->fresh.generation);
        seal_close(&c->unlock, "cluster key", name, c->fresh.bytes, SEAL_KEY_BYTES, &keys->wrap);
        seal_close(&c->fresh, "unlock key", "", c->unlock_text, strlen(c->unlock_text),
                   &keys->unlock);
    }
    return 0;
}

static int seal_values(struct keychange *c, struct change_key_set *change, struct err *err)
{
    const struct seal_key *now;
    int rv = keys_current(c->daemon->trust->keys, &now, err);
    for (enum sealed_kind kind = 0; kind < SEALED_KINDS && rv == 0; kind++)
        rv = sealing_rotate(c->daemon->store, kind, now, &c->fresh, change, err);
    return rv;
}

static void propose(struct keychange *c)
{
    struct daemon *d = c->daemon;
    struct err err = c->err;
    struct change_key_set change = {.expected_revision = c->cluster.keys.revision};
    if (err.code == 0 && d->stopping)
        err_set(&err, ERR_CANCELED, "this node is shutting down");
    if (err.code == 0 && 2 * c->held <= c->holders)
        err_set(&err, ERR_UNAVAILABLE,
                "only %zu of the %zu nodes that hold the cluster key are reachable; start, unlock "
                "or remove the others first",
                c->held, c->holders);
    if (err.code != 0 || seal_all(c, &change.keys, &err) < 0 ||
        (c->fresh.generation != c->cluster.keys.generation && seal_values(c, &change, &err) < 0))
        end(c, &err);
    else
        propose_change_by(d->member->propose, c->author, CHANGE_KEY_SET, &change,
                          PROPOSE_TIMEOUT_MS, on_proposed, c);
    record_release(&change_key_set_type, &change);
}

/* --- handing out ----------------------------------------------------------------------------- */

struct handing {
    struct keychange *change;
    int64_t to;
};

static void on_receipt(void *arg, const struct err *failed, const struct reply *reply)
{
    struct handing *h = arg;
    struct keychange *c = h->change;
    struct key_receipt receipt = {0};
    struct err err = *failed;
    char name[80];
    if (err.code == 0 && reply_get_err(reply, &err) == 0 &&
        record_decode(&key_receipt_type, reply->body.data, reply->body.len, false, &receipt,
                      &err) == 0)
        c->held += receipt.held;
    daemon_node_name(c->daemon, h->to, name, sizeof(name));
    /* One that cannot be reached asks for the key when it is back, but for one that is not to have
     * it on disk: that would be locked then. */
    if (err.code == ERR_UNAVAILABLE && !c->lock)
        err.code = 0;
    if (err.code != 0 && c->err.code == 0)
        err_set(&c->err, err.code == ERR_TIMEOUT ? ERR_UNAVAILABLE : err.code,
                "%s did not accept the new key, so nothing was changed: %.140s", name, err.msg);
    record_release(&key_receipt_type, &receipt);
    free(h);
    if (--c->waiting == 0)
        propose(c);
}

static void hand_out(struct keychange *c)
{
    struct daemon *d = c->daemon;
    struct node *nodes;
    size_t n;
    cleanup_secret struct buf body = BUF_INIT;
    struct key_offer offer = {.generation = c->fresh.generation,
                              .key = {c->fresh.bytes, SEAL_KEY_BYTES},
                              .durable = !c->lock};
    record_encode(&key_offer_type, &offer, &body);
    struct call call = {.verb = (char[]){"member.hold"},
                        .body = {(unsigned char *)body.data, body.len}};
    store_list(d->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n; i++) {
        if (!keys_are_for(&nodes[i]))
            continue;
        c->holders++;
        if (nodes[i].id == d->id || nodes[i].status != NODE_UP)
            continue;
        struct handing *h = mem_alloc(1, sizeof(*h));
        *h = (struct handing){.change = c, .to = nodes[i].id};
        c->waiting++;
        forward_call(d->reach->forward, h->to, &call, HAND_OUT_MS, on_receipt, h);
    }
    record_free_list(&node_type, nodes, n);
}

/* --- the start ------------------------------------------------------------------------------- */

/* The unlock key that is to wrap: a new one, or that of now. */
static int take_unlock_key(struct keychange *c, const struct seal_key *now, struct err *err)
{
    if (c->action != KEYCHANGE_ROTATE) {
        unlock_key_new(&c->unlock_text, &c->unlock);
        return 0;
    }
    cleanup_secret struct buf text = BUF_INIT;
    if (seal_open(now, "unlock key", "", &c->cluster.keys.unlock, &text, err) < 0)
        return err->code;
    c->unlock_text = str_copy(text.data);
    return unlock_key_parse(c->unlock_text, &c->unlock, err);
}

static int decide(struct keychange *c, struct err *err)
{
    struct daemon *d = c->daemon;
    const struct cluster_keys *keys = &c->cluster.keys;
    const struct seal_key *now = NULL;
    if (keys_current(d->trust->keys, &now, err) < 0)
        return err->code;
    if (keys->locked ? c->action == KEYCHANGE_LOCK : c->action == KEYCHANGE_LOCK_OFF)
        return err_set(err, ERR_EXISTS, "the lock is already %s", keys->locked ? "on" : "off");
    if (!keys->locked && c->action == KEYCHANGE_LOCK_ROTATE)
        return err_set(err, ERR_NOTFOUND,
                       "the lock is off: run 'wherry cluster lock on' to create an unlock key");
    c->lock = c->action == KEYCHANGE_LOCK || (keys->locked && c->action != KEYCHANGE_LOCK_OFF);
    if (c->action == KEYCHANGE_LOCK_OFF)
        c->fresh = *now;
    else
        seal_key_new(keys->generation + 1, &c->fresh);
    return c->lock ? take_unlock_key(c, now, err) : 0;
}

static void on_nothing(void *arg, const struct err *err, const char *unlock_key)
{
    (void)arg;
    (void)err;
    (void)unlock_key;
}

int keychange_start(struct daemon *d, const char *author, enum keychange_action action,
                    keychange_cb cb, void *arg, struct err *err)
{
    if (d->trust->keychange)
        return err_set(err, ERR_BUSY, "a cluster key rotation is in progress; try again");
    struct keychange *c = mem_alloc(1, sizeof(*c));
    *c = (struct keychange){.daemon = d, .action = action, .cb = cb, .arg = arg, .held = 1};
    str_fill(c->author, sizeof(c->author), author);
    d->trust->keychange = c;
    int rv = store_get(d->store, TABLE_CLUSTER, 1, &c->cluster);
    if (rv < 0) {
        c->cluster = (struct cluster){0};
        err_set(err, ERR_UNAVAILABLE, "this node has no cluster state yet: try again");
    } else if ((rv = decide(c, err)) == 0) {
        rv = keyring_add(d->keyring, &c->fresh, !c->lock, err);
    }
    if (rv < 0) {
        c->cb = on_nothing;
        end(c, err);
        return rv;
    }
    hand_out(c);
    if (c->waiting == 0)
        propose(c);
    return 0;
}
