/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/trust/keys.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "cluster/pki/identity.h"
#include "cluster/pki/keyring.h"
#include "cluster/raft/consensus.h"
#include "node/cluster/member/heartbeat.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/cluster/peers/forward.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/security/trust/daemon_state_for_keys.h"
#include "node/security/trust/keychange.h"
#include "node/security/trust/registries.h"

#include <unistd.h>

enum {
    TICK_MS = 1000,
    ASK_MS = 5000,   /* for an answer */
    WRONG_MS = 1000, /* after a wrong unlock key */
    FOUNDING_MAX = 16 << 10,
};

struct keys {
    struct daemon *daemon;
    struct controller *controller;
    bool asking;
    size_t next; /* whom to ask, by place in the table */
    bool was_missing;
    int64_t settled_index;     /* of the state that the ring last followed, 0: none; */
    int64_t settled_additions; /* and the ring's own count then */
    int64_t unlock_ms;         /* not before: the next attempt to unlock */
};

/* --- founding -------------------------------------------------------------------------------- */

static char *founding_path(const struct daemon *d)
{
    return str_printf("%s/identity/founding.keys", d->data_dir);
}

static void make_keys(const struct seal_key *key, const char *ca_key, struct cluster_keys *ret)
{
    unsigned char check_value[32];
    *ret = (struct cluster_keys){.generation = key->generation};
    seal_key_check(key, check_value);
    bytes_set(&ret->check, check_value, sizeof(check_value));
    seal_close(key, "ca", "", ca_key, strlen(ca_key), &ret->ca_key);
}

int keys_found(struct daemon *d, struct cluster_keys *ret_keys, struct err *err)
{
    cleanup_free char *path = founding_path(d);
    cleanup_buf struct buf data = BUF_INIT;
    struct err unusable;
    if (file_exists(path) && file_read(path, FOUNDING_MAX, &data, &unusable) == 0 &&
        record_decode(&cluster_keys_type, data.data, data.len, true, ret_keys, &unusable) == 0) {
        if (keyring_find(d->keyring, ret_keys->generation, &ret_keys->check))
            return 0;
        record_release(&cluster_keys_type, ret_keys); /* of an attempt that was given up */
    }
    if (!*identity_ca_key(d->identity))
        return err_set(err, ERR_CORRUPT, "%s is corrupt: delete %s and start again", path,
                       d->data_dir);
    struct seal_key key;
    seal_key_new(1, &key);
    make_keys(&key, identity_ca_key(d->identity), ret_keys);
    int rv = keyring_add(d->keyring, &key, true, err);
    seal_key_wipe(&key);
    buf_reset(&data);
    record_encode(&cluster_keys_type, ret_keys, &data);
    if (rv == 0)
        rv = file_write(path, data.data, data.len, 0600, err);
    if (rv < 0)
        record_release(&cluster_keys_type, ret_keys);
    return rv;
}

int keys_inherit(struct daemon *d, const struct cluster_keys *old, const struct seal_key *key,
                 struct cluster_keys *ret_keys, struct err *err)
{
    const char *ca_key = identity_ca_key(d->identity);
    if (!*ca_key)
        return err_set(err, ERR_CORRUPT, "the CA has no key: delete %s/identity and start again",
                       d->data_dir);
    record_copy(&cluster_keys_type, old, ret_keys);
    seal_close(key, "ca", "", ca_key, strlen(ca_key), &ret_keys->ca_key);
    return 0;
}

void keys_founded(struct daemon *d)
{
    cleanup_free char *path = founding_path(d);
    unlink(path);
}

/* --- what is held ---------------------------------------------------------------------------- */

static bool node_is_holder(struct daemon *d, int64_t id)
{
    struct node node;
    if (store_get(d->store, TABLE_NODE, id, &node) < 0)
        return false;
    bool holder = keys_are_for(&node);
    record_release(&node_type, &node);
    return holder;
}

static const struct seal_key *held(struct daemon *d, const struct cluster *cluster)
{
    return keyring_find(d->keyring, cluster->keys.generation, &cluster->keys.check);
}

const char *keys_state(struct keys *k)
{
    struct daemon *d = k->daemon;
    struct cluster cluster;
    if (store_get(d->store, TABLE_CLUSTER, 1, &cluster) < 0)
        return "none";
    const char *state = held(d, &cluster)           ? "held"
                        : !node_is_holder(d, d->id) ? "witness"
                        : cluster.keys.locked       ? "locked"
                                                    : "missing";
    record_release(&cluster_type, &cluster);
    return state;
}

static bool is_locked(struct daemon *d)
{
    struct cluster cluster;
    if (store_get(d->store, TABLE_CLUSTER, 1, &cluster) < 0)
        return false;
    bool locked = cluster.keys.locked;
    record_release(&cluster_type, &cluster);
    return locked;
}

const char *keys_lock(struct keys *k)
{
    if (!is_locked(k->daemon))
        return "off";
    return strcmp(keys_state(k), "locked") == 0 ? "locked" : "on";
}

int keys_current(struct keys *k, const struct seal_key **ret_key, struct err *err)
{
    struct daemon *d = k->daemon;
    struct cluster cluster;
    if (store_get(d->store, TABLE_CLUSTER, 1, &cluster) < 0)
        return err_set(err, ERR_UNAVAILABLE, "this node has no cluster state yet: try again");
    const struct seal_key *key = held(d, &cluster);
    record_release(&cluster_type, &cluster);
    if (key) {
        *ret_key = key;
        return 0;
    }
    const char *state = keys_state(k);
    if (strcmp(state, "witness") == 0)
        return err_set(err, ERR_UNAVAILABLE,
                       "%s is a witness and has no cluster key: use another node", d->name);
    if (strcmp(state, "locked") == 0)
        return err_set(
            err, ERR_UNAVAILABLE,
            "%s has been locked since it started: run 'wherry node unlock', or use another node",
            d->name);
    return err_set(err, ERR_UNAVAILABLE,
                   "%s does not have the cluster key yet: try again in a moment", d->name);
}

int keys_open_ca(struct keys *k, const struct cluster *cluster, struct buf *out, struct err *err)
{
    const struct seal_key *key;
    int rv = keys_current(k, &key, err);
    return rv < 0 ? rv : seal_open(key, "ca", "", &cluster->keys.ca_key, out, err);
}

/* --- following the state --------------------------------------------------------------------- */

/* Nothing is thrown away on the word of a state that may be an old one. */
static void settle(struct keys *k, const struct cluster *cluster)
{
    struct daemon *d = k->daemon;
    struct err err;
    if (!held(d, cluster) && !cluster->keys.locked && node_is_holder(d, d->id))
        return; /* the older ones stay until the present one is here */
    if (keyring_keep(d->keyring, cluster->keys.generation, &cluster->keys.check,
                     !cluster->keys.locked, &err) < 0) {
        log_error("keys", "%s", err.msg);
        return;
    }
    identity_drop_ca_key(d->identity);
    k->settled_index = store_index(d->store);
    k->settled_additions = keyring_additions(d->keyring);
}

static void note_missing(struct keys *k, bool missing)
{
    if (missing && !k->was_missing)
        log_info("keys", "this node does not have the current cluster key (%s)", keys_state(k));
    else if (!missing && k->was_missing)
        log_info("keys", "this node has the current cluster key");
    k->was_missing = missing;
}

void keys_on_change(struct keys *k)
{
    struct daemon *d = k->daemon;
    struct cluster cluster;
    if (store_get(d->store, TABLE_CLUSTER, 1, &cluster) < 0)
        return;
    note_missing(k, !held(d, &cluster) && node_is_holder(d, d->id));
    if (daemon_is_synced(d))
        settle(k, &cluster);
    record_release(&cluster_type, &cluster);
    registries_on_change(d->trust->registries);
}

/* --- asking another member ------------------------------------------------------------------- */

static void on_key(void *arg, const struct err *failed, const struct reply *reply)
{
    struct keys *k = arg;
    struct daemon *d = k->daemon;
    struct key_offer offer;
    struct err err;
    k->asking = false;
    if (failed->code != 0 || reply_get_err(reply, &err) < 0 ||
        record_decode(&key_offer_type, reply->body.data, reply->body.len, false, &offer, &err) < 0)
        return;
    if (offer.key.len == SEAL_KEY_BYTES && offer.generation > 0) {
        struct seal_key key = {.generation = offer.generation};
        memcpy(key.bytes, offer.key.data, SEAL_KEY_BYTES);
        if (keyring_add(d->keyring, &key, true, &err) < 0)
            log_error("keys", "%s", err.msg);
        seal_key_wipe(&key);
    }
    record_release(&key_offer_type, &offer);
    keys_on_change(k);
}

/* Ask the next holder that is up. */
static void ask(struct keys *k)
{
    struct daemon *d = k->daemon;
    struct node *nodes;
    size_t n;
    struct call call = {.verb = (char[]){"member.key"}};
    store_list(d->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n && !k->asking; i++) {
        const struct node *node = &nodes[k->next++ % n];
        if (node->id == d->id || node->status != NODE_UP || !keys_are_for(node))
            continue;
        k->asking = true;
        forward_call(d->reach->forward, node->id, &call, ASK_MS, on_key, k);
    }
    record_free_list(&node_type, nodes, n);
}

static void step(void *self)
{
    struct keys *k = self;
    controller_tick(k->controller, TICK_MS);
    struct daemon *d = k->daemon;
    struct cluster cluster;
    if (d->removed || !daemon_is_synced(d))
        return;
    if (k->settled_index == store_index(d->store) &&
        k->settled_additions == keyring_additions(d->keyring))
        return;
    if (store_get(d->store, TABLE_CLUSTER, 1, &cluster) < 0)
        return;
    if (!held(d, &cluster) && !cluster.keys.locked && node_is_holder(d, d->id))
        ask(k);
    else
        settle(k, &cluster);
    record_release(&cluster_type, &cluster);
}

/* --- being asked ----------------------------------------------------------------------------- */

static void reply_record(keys_reply_cb cb, void *arg, const struct record_type *type,
                         const void *record)
{
    cleanup_secret struct buf body = BUF_INIT;
    record_encode(type, record, &body);
    struct reply reply = {.body = {(unsigned char *)body.data, body.len}};
    cb(arg, &reply);
}

static void reply_err(keys_reply_cb cb, void *arg, const struct err *err)
{
    struct reply reply = {0};
    reply_set_err(&reply, err);
    cb(arg, &reply);
    record_release(&reply_type, &reply);
}

/* member.key: while the cluster is locked only the unlock key opens a member. */
static void give(struct keys *k, keys_reply_cb cb, void *arg)
{
    struct daemon *d = k->daemon;
    const struct seal_key *key;
    struct err err;
    if (!daemon_is_synced(d))
        err_set(&err, ERR_UNAVAILABLE, "this node has no contact with a leader");
    else if (is_locked(d))
        err_set(&err, ERR_DENIED, "the cluster is locked");
    else if (keys_current(k, &key, &err) == 0) {
        struct key_offer offer = {.generation = key->generation,
                                  .key = {(unsigned char *)(uintptr_t)key->bytes, SEAL_KEY_BYTES}};
        reply_record(cb, arg, &key_offer_type, &offer);
        return;
    }
    reply_err(cb, arg, &err);
}

/* member.hold: one that is locked must not be opened by a change of the key. */
static void hold(struct keys *k, const struct call *call, keys_reply_cb cb, void *arg)
{
    struct daemon *d = k->daemon;
    struct key_offer offer;
    struct err err = {0};
    if (record_decode(&key_offer_type, call->body.data, call->body.len, false, &offer, &err) < 0) {
        reply_err(cb, arg, &err);
        return;
    }
    struct key_receipt receipt = {.held = strcmp(keys_state(k), "locked") != 0};
    struct seal_key key = {.generation = offer.generation};
    if (offer.generation < 1 || offer.key.len != SEAL_KEY_BYTES) {
        err_set(&err, ERR_INVALID, "invalid cluster key");
    } else if (receipt.held) {
        memcpy(key.bytes, offer.key.data, SEAL_KEY_BYTES);
        keyring_add(d->keyring, &key, offer.durable, &err);
    }
    seal_key_wipe(&key);
    record_release(&key_offer_type, &offer);
    if (err.code != 0)
        reply_err(cb, arg, &err);
    else
        reply_record(cb, arg, &key_receipt_type, &receipt);
}

static bool knows(struct daemon *d, int64_t id)
{
    struct node node;
    if (store_get(d->store, TABLE_NODE, id, &node) < 0)
        return false;
    record_release(&node_type, &node);
    return true;
}

bool keys_on_call(struct keys *k, int64_t from, const struct call *call, keys_reply_cb cb,
                  void *arg)
{
    struct daemon *d = k->daemon;
    struct err err;
    bool asks = str_equal(call->verb, "member.key");
    if (!asks && !str_equal(call->verb, "member.hold"))
        return false;
    if (!knows(d, from) || !knows(d, d->id)) {
        err_set(&err, ERR_UNAVAILABLE, "this node has no cluster state yet");
        reply_err(cb, arg, &err);
    } else if (!node_is_holder(d, from) || !node_is_holder(d, d->id)) {
        err_set(&err, ERR_DENIED, "witnesses cannot hold the cluster key");
        reply_err(cb, arg, &err);
    } else if (asks) {
        give(k, cb, arg);
    } else {
        hold(k, call, cb, arg);
    }
    return true;
}

/* --- unlocking ------------------------------------------------------------------------------- */

static int open_wrap(const struct cluster *cluster, const struct seal_key *unlock,
                     struct seal_key *ret, struct err *err)
{
    cleanup_secret struct buf plain = BUF_INIT;
    cleanup_free char *name = str_printf("%lld", (long long)cluster->keys.generation);
    if (seal_open(unlock, "cluster key", name, &cluster->keys.wrap, &plain, err) < 0 ||
        plain.len != SEAL_KEY_BYTES)
        return err_set(err, ERR_DENIED,
                       "wrong unlock key: it may have been rotated; run 'wherry cluster lock key' "
                       "on an unlocked node to see the current one");
    ret->generation = cluster->keys.generation;
    memcpy(ret->bytes, plain.data, SEAL_KEY_BYTES);
    return 0;
}

int keys_unlock(struct keys *k, const char *text, struct err *err)
{
    struct daemon *d = k->daemon;
    struct cluster cluster;
    struct seal_key unlock;
    struct seal_key key = {0};
    if (strcmp(keys_state(k), "locked") != 0)
        return 0;
    if (clock_boot_ms() < k->unlock_ms)
        return err_set(err, ERR_BUSY,
                       "a wrong unlock key was just entered; wait a second and try again");
    if (unlock_key_parse(text, &unlock, err) < 0)
        return err->code;
    check(store_get(d->store, TABLE_CLUSTER, 1, &cluster) == 0);
    int rv = open_wrap(&cluster, &unlock, &key, err);
    record_release(&cluster_type, &cluster);
    seal_key_wipe(&unlock);
    if (rv == 0)
        rv = keyring_add(d->keyring, &key, false, err);
    else
        k->unlock_ms = clock_boot_ms() + WRONG_MS;
    seal_key_wipe(&key);
    if (rv == 0)
        keys_on_change(k);
    return rv;
}

/* --- beginning and end ----------------------------------------------------------------------- */

static void on_change(void *self, uint64_t tables)
{
    (void)tables;
    keys_on_change(self);
}

static const struct controller_ops ops = {
    .tables = TABLE_BIT(TABLE_CLUSTER),
    .step = step,
    .on_change = on_change,
    .release = free,
};

void keys_start(struct daemon *d)
{
    struct keys *k = d->trust->keys = mem_alloc(1, sizeof(*k));
    k->daemon = d;
    k->controller = controller_new(d, &ops, k);
    controller_tick(k->controller, TICK_MS);
}
