/* SPDX-License-Identifier: Apache-2.0 */
/* How a machine becomes a member: it founds a cluster, or joins one. */
#include "node/cluster/join/join.h"
#include "base/base.h"
#include "base/digest.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "base/net/hostport.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "cluster/bus/bus.h"
#include "cluster/pki/identity.h"
#include "cluster/pki/keyring.h"
#include "cluster/raft/consensus.h"
#include "node/cluster/join/address_clash.h"
#include "node/cluster/join/daemon_state_for_join.h"
#include "node/cluster/join/join_nearby.h"
#include "node/cluster/join/repair.h"
#include "node/cluster/member/clocks.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/detect_own_removal.h"
#include "node/cluster/member/heartbeat.h"
#include "node/cluster/member/pool.h"
#include "node/cluster/member/propose.h"
#include "node/cluster/member/witness.h"
#include "node/cluster/peers/admission.h"
#include "node/cluster/peers/peers.h"
#include "node/common/daemon.h"
#include "node/common/waiters.h"
#include "node/security/trust/certs.h"
#include "node/security/trust/daemon_state_for_keys.h"
#include "node/security/trust/keys.h"
#include "runtime/net/claims.h"
#include "runtime/net/wireguard/wireguard.h"
#include "store/level.h"
#include "store/network/encryption.h"
#include "store/network/outside_use.h"
#include "store/node/node_limit.h"

#include <errno.h>
#include <unistd.h>

/* This blocks the loop, which has no cluster to serve yet. A witness has no containers' network. */
static int survey_machine(const struct daemon *d, const char *pool, struct host_survey *ret,
                          struct err *err)
{
    if (!d->witness && pool_survey(pool, ret, err) < 0)
        return err->code;
    for (size_t i = 0; i < ret->conflicts_n; i++) {
        if (ret->conflicts[i].is_fatal)
            return err_set_reason(err, ERR_CONFLICT, REASON_CLAIM_CONFLICT, NULL, "%s",
                                  ret->conflicts[i].text);
        log_warn("network", "%s", ret->conflicts[i].text);
    }
    return 0;
}

/* --- founding -------------------------------------------------------------------------------- */

struct founding {
    struct daemon *daemon;
    struct host_survey survey;
    join_cb cb;
    void *arg;
};

/* There while a founding is under way: a crash in it is resumed, never mistaken for a member whose
 * log was lost. */
static char *founding_path(const struct daemon *d)
{
    return str_printf("%s/identity/founding", d->data_dir);
}

int join_forget_founding(const struct daemon *d, struct err *err)
{
    cleanup_free char *path = founding_path(d);
    if (unlink(path) < 0 && errno != ENOENT)
        return err_errno(err, errno, "remove %s", path);
    return 0;
}

static void end_founding(struct founding *f, const struct err *err)
{
    cleanup_free char *path = founding_path(f->daemon);
    if (err->code == 0) {
        unlink(path);
        keys_founded(f->daemon);
    }
    if (f->cb)
        f->cb(f->arg, err);
    host_survey_release(&f->survey);
    free(f);
}

static void on_founded(void *arg, const struct change_result *result)
{
    struct founding *f = arg;
    /* After a crash the row may be there already. */
    struct err none = {0};
    end_founding(f, result->err.code == ERR_EXISTS ? &none : &result->err);
}

static void propose_cluster(struct founding *f, const char *pool, enum encryption encryption)
{
    struct daemon *d = f->daemon;
    uint32_t random;
    random_bytes(&random, sizeof(random));
    struct change_cluster_init change = {
        .cluster = {.uuid = (char *)(uintptr_t)identity_cluster(d->identity),
                    .ca = (char *)(uintptr_t)identity_ca_cert(d->identity),
                    .pool = (char *)(uintptr_t)(*pool ? pool : CLAIM_POOL),
                    .vxlan_id = 1 + random % 0xfffffe,
                    .level = LEVEL_KNOWN,
                    .encryption = encryption,
                    .require_post = true,
                    .created_ms = clock_wall_ms()}};
    struct err err;
    if (keys_found(d, &change.cluster.keys, &err) < 0) {
        end_founding(f, &err);
        return;
    }
    daemon_describe(d, &change.node);
    size_t uses_n;
    struct outside_use *uses = pool_report(&f->survey, change.cluster.pool, &uses_n);
    if (uses_n > 0)
        outside_uses_merge(&change.cluster, d->name, uses, uses_n);
    record_free_list(&outside_use_type, uses, uses_n);
    propose_change(d->member->propose, CHANGE_CLUSTER_INIT, &change, NULL, PROPOSE_TIMEOUT_MS,
                   on_founded, f);
    record_release(&node_type, &change.node);
    record_release(&cluster_keys_type, &change.cluster.keys);
    record_free_list(&outside_use_type, change.cluster.outside, change.cluster.outside_n);
}

/* This machine is a member from now on, on disk too: when it cannot act as one (the log's disk is
 * full, a port is taken), only a new start can. */
static int start_member(struct daemon *d, bool bootstrap, struct err *err)
{
    int rv = daemon_start_member(d, bootstrap, err);
    if (rv < 0) {
        err_wrap(err, "this node is now part of the cluster, but its daemon must be restarted");
        daemon_stop(d, rv, err);
    }
    return rv;
}

static int refuse_without_wireguard(enum encryption encryption, struct err *err)
{
    return err_set_reason(err, ERR_UNSUPPORTED, REASON_WIREGUARD_MISSING, NULL,
                          "encryption is %s, but this machine has no WireGuard: install "
                          "wireguard-go, or a kernel with the wireguard module",
                          encryption_names[encryption]);
}

/* If *@pool is "", it is set to a default. */
static int prepare_founding(struct founding *f, const char **pool, enum encryption encryption,
                            struct err *err)
{
    struct daemon *d = f->daemon;
    if (identity_is_member(d->identity))
        return err_set(err, ERR_EXISTS,
                       "this node is already part of cluster %.8s (see 'wherry status'); to add "
                       "another node, get a join token with 'wherry token'",
                       identity_cluster(d->identity));
    if (d->join->joining)
        return err_set(err, ERR_BUSY, "this node is already joining a cluster");
    if (daemon_find_address(d, err) < 0)
        return err->code;
    if (d->witness)
        return err_set(err, ERR_INVALID,
                       "a witness cannot be the first node of a cluster: start this daemon without "
                       "--witness, or create the cluster on another machine");
    /* What apply would refuse later must not begin: nothing could be undone then. */
    if (clocks_check(NULL, err) < 0 || survey_machine(d, *pool, &f->survey, err) < 0 ||
        pool_choose(*pool, &f->survey, pool, err) < 0)
        return err->code;
    if (encryption_is_strict(encryption) && wireguard_support() == WIREGUARD_NONE)
        return refuse_without_wireguard(encryption, err);
    cleanup_free char *path = founding_path(d);
    cleanup_free char *choices = str_printf("%s %s", *pool, encryption_names[encryption]);
    unsigned char raw[16];
    char uuid[2 * sizeof(raw) + 1];
    random_bytes(raw, sizeof(raw));
    hex_encode(raw, sizeof(raw), uuid);
    int rv = file_write(path, choices, strlen(choices), 0600, err);
    if (rv == 0 && !*identity_ca_cert(d->identity))
        rv = identity_make_ca(d->identity, err);
    /* Before this machine is a member: after a crash the CA's key is there, sealed. */
    struct cluster_keys keys = {0};
    if (rv == 0)
        rv = keys_found(d, &keys, err);
    record_release(&cluster_keys_type, &keys);
    if (rv == 0)
        rv = identity_set_member(d->identity, uuid, 1, err);
    return rv < 0 ? rv : start_member(d, true, err);
}

void join_found(struct daemon *d, const char *pool, enum encryption encryption, join_cb cb,
                void *arg)
{
    if (encryption == ENCRYPTION_UNSET)
        encryption = ENCRYPTION_AUTO;
    struct err err = {0};
    struct founding *f = mem_alloc(1, sizeof(*f));
    *f = (struct founding){.daemon = d, .cb = cb, .arg = arg};
    if (prepare_founding(f, &pool, encryption, &err) < 0) {
        end_founding(f, &err);
        return;
    }
    propose_cluster(f, pool, encryption);
}

void join_resume_founding(struct daemon *d)
{
    cleanup_free char *path = founding_path(d);
    cleanup_buf struct buf pool = BUF_INIT;
    struct err err;
    if (!file_exists(path))
        return;
    if (file_read(path, 64, &pool, &err) < 0) {
        log_warn("cluster", "cannot resume creating the cluster: %s", err.msg);
        return;
    }
    log_info("cluster", "resuming cluster creation");
    struct founding *f = mem_alloc(1, sizeof(*f));
    f->daemon = d;
    enum encryption encryption = ENCRYPTION_AUTO;
    char *space = pool.data ? strchr(pool.data, ' ') : NULL; /* release 0.9.0 wrote only the pool */
    if (space) {
        *space = '\0';
        encryption_parse(space + 1, &encryption, &err);
    }
    propose_cluster(f, str_or_empty(pool.data), encryption);
}

/* --- joining: the machine that wants in ------------------------------------------------------ */

struct joining {
    struct daemon *daemon;
    const char *lacks; /* the family of the given address, if this machine has only the other */
    join_cb cb;
    void *arg;
};

static int become_member(struct daemon *d, const struct welcome *w, struct err *err)
{
    if (w->code != 0)
        return err_from_peer(err, w->code, w->message, w->reason, w->object);
    cleanup_free char *dir = str_printf("%s/identity", d->data_dir);
    struct peers peers;
    peers_from_nodes(w->nodes, w->nodes_n, w->node_id, &peers);
    int rv = join_forget_founding(d, err);
    if (rv == 0)
        rv = peers_save(dir, &peers, err);
    if (rv == 0)
        rv = witness_note(d, err);
    record_release(&peers_type, &peers);
    if (rv == 0 && w->key.len == SEAL_KEY_BYTES && w->key_generation > 0) {
        struct seal_key key = {.generation = w->key_generation};
        memcpy(key.bytes, w->key.data, SEAL_KEY_BYTES);
        rv = keyring_add(d->keyring, &key, !w->locked, err);
        seal_key_wipe(&key);
    }
    if (rv == 0)
        rv = identity_join_member(d->identity, str_or_empty(w->cluster), w->node_id,
                                  str_or_empty(w->chain), err);
    return rv < 0 ? rv : start_member(d, false, err);
}

static void on_answer(void *arg, const struct err *failed, const void *data, size_t len)
{
    struct joining *j = arg;
    struct err err = *failed;
    struct welcome w = {0};
    j->daemon->join->joining = false;
    if (err.code == ERR_UNAVAILABLE && j->lacks && err.reason != REASON_CONNECTION_REFUSED)
        err_set_from(&err, failed, failed->code,
                     "%.120s; this machine has no %s, so use an address of the other family, which "
                     "'wherry token' prints",
                     failed->msg, j->lacks);
    if (err.code == 0 && j->daemon->stopping)
        err_set(&err, ERR_CANCELED, "the daemon is shutting down");
    if (err.code == 0 && record_decode(&welcome_type, data, len, false, &w, &err) == 0)
        become_member(j->daemon, &w, &err);
    record_release(&welcome_type, &w);
    j->cb(j->arg, &err);
    free(j);
}

/* Is @address where others reach this machine? */
static bool is_own(const struct daemon *d, const char *address)
{
    return str_equal(d->address, address) || str_equal(d->address6, address);
}

static const char *missing_family(const struct daemon *d, const char *address)
{
    struct in6_addr ip;
    if (!hostport_parse(address, &ip, NULL))
        return NULL;
    if (netip_is4(&ip))
        return daemon_has_only_ipv6(d) ? "IPv4" : NULL;
    return netip_is_none(&d->ip6) ? "IPv6" : NULL;
}

static int check_may_join(struct daemon *d, const char *address, const char *token,
                          unsigned char ca_hash[32], struct err *err)
{
    enum token_kind kind;
    unsigned char secret[32];
    if (identity_is_member(d->identity))
        return err_set(
            err, ERR_EXISTS,
            "this node is already part of cluster %.8s: run 'wherry node leave' first; if that "
            "fails, run 'wherry node rm' on another node, then stop this daemon and delete %.80s",
            identity_cluster(d->identity), d->data_dir);
    if (d->join->joining)
        return err_set(err, ERR_BUSY, "this node is already joining a cluster");
    int rv = token_parse(token, &kind, ca_hash, secret, err);
    if (rv < 0)
        return rv;
    if (kind != TOKEN_JOIN)
        return err_set(err, ERR_INVALID,
                       "this is an API token, not a join token; run 'wherry token' on a cluster "
                       "node to get one");
    if (daemon_find_address(d, err) < 0)
        return err->code;
    if (is_own(d, address))
        return err_set(
            err, ERR_INVALID,
            "%.60s is this node's own address: specify the address of a node in the cluster",
            address);
    return daemon_start_bus(d, err);
}

void join_cluster(struct daemon *d, const char *address, const char *token, bool replace,
                  join_cb cb, void *arg)
{
    struct err err = {0};
    unsigned char ca_hash[32];
    cleanup_host_survey struct host_survey survey = {0};
    if (check_may_join(d, address, token, ca_hash, &err) < 0 ||
        survey_machine(d, "", &survey, &err) < 0) {
        cb(arg, &err);
        return;
    }
    struct admission a = {.token = (char *)(uintptr_t)token,
                          .replace = replace,
                          .can_encrypt = wireguard_support() != WIREGUARD_NONE};
    daemon_describe(d, &a.node);
    a.uses = pool_report(&survey, CLAIM_POOL, &a.uses_n);
    cleanup_buf struct buf message = BUF_INIT;
    record_encode(&admission_type, &a, &message);
    record_release(&node_type, &a.node);
    record_free_list(&outside_use_type, a.uses, a.uses_n);
    struct joining *j = mem_alloc(1, sizeof(*j));
    *j = (struct joining){.daemon = d, .lacks = missing_family(d, address), .cb = cb, .arg = arg};
    d->join->joining = true;
    if (*address)
        bus_join(d->bus, address, ca_hash, message.data, message.len, on_answer, j);
    else
        join_nearby(d, ca_hash, message.data, message.len, on_answer, j);
}

/* --- joining: the member that is asked ------------------------------------------------------- */

enum {
    TOKEN_WAIT_MS = 1000,
    TOKEN_SLACK_MS = 60000,
    CUT_OFF_MS = 3000, /* without a leader for so long, a node may lack a new token */
    REFUSED_LOG_MS = 1000,
    LEVEL_IPV6 = 10,
};

static const char needs_upgrade[] =
    "this node has only IPv6, which requires Wherry 0.10.0 on all nodes: upgrade the cluster "
    "first, or give this node an IPv4 address";

struct admitting {
    struct daemon *daemon;
    struct bus_stranger *stranger;
    struct bytes key;
    struct change_node_add change;
    unsigned char secret_hash[DIGEST_BYTES];
    char author[AUTHOR_NAME_SIZE]; /* its token, once that is known */
};

static bool has_key(const struct node *node, const struct bytes *key)
{
    return node->public_key.len == key->len &&
           memcmp(node->public_key.data, key->data, key->len) == 0;
}

/* The token was good. A machine that was let in but never heard of it (a crash, a lost answer) asks
 * again with the same key: it is told again. */
static int64_t id_of_admitted(const struct admitting *a, const struct change_result *result,
                              const struct welcome *w)
{
    if (result->err.code == 0)
        return result->id;
    for (size_t i = 0; i < w->nodes_n && result->err.code == ERR_EXISTS; i++)
        if (has_key(&w->nodes[i], &a->key))
            return w->nodes[i].id;
    return 0;
}

static void admitting_free(struct admitting *a)
{
    bytes_set(&a->key, NULL, 0);
    record_release(&node_type, &a->change.node);
    record_free_list(&outside_use_type, a->change.uses, a->change.uses_n);
    free(a);
}

/* What a new member needs: its certificate, and the cluster key if it is to hold it. */
static int equip(struct daemon *d, const struct admitting *a, struct welcome *w, struct err *err)
{
    const struct seal_key *key;
    struct cluster cluster;
    if (certs_sign(d, w->node_id, &a->key, &w->chain, err) < 0)
        return err->code;
    check(store_get(d->store, TABLE_CLUSTER, 1, &cluster) == 0);
    if (keys_are_for(&a->change.node) && keys_current(d->trust->keys, &key, err) == 0) {
        w->locked = cluster.keys.locked;
        w->key_generation = key->generation;
        w->key = (struct bytes){(unsigned char *)(uintptr_t)key->bytes, SEAL_KEY_BYTES};
    }
    record_release(&cluster_type, &cluster);
    return 0;
}

static void on_admitted(void *arg, const struct change_result *result)
{
    struct admitting *a = arg;
    struct daemon *d = a->daemon;
    struct err err = result->err;
    struct welcome w = {.cluster = (char *)(uintptr_t)identity_cluster(d->identity)};
    store_list(d->store, TABLE_NODE, BY_NONE, 0, &w.nodes, &w.nodes_n);
    w.node_id = id_of_admitted(a, result, &w);
    if (w.node_id && equip(d, a, &w, &err) == 0)
        admission_answer(a->stranger, &w);
    else
        admission_refuse(a->stranger, &err);
    record_free_list(&node_type, w.nodes, w.nodes_n);
    free(w.chain);
    admitting_free(a);
}

/* Whether the token is one of this cluster, as far as this member knows. Its time is looked at
 * loosely: to say when it is over is up to the state. */
static bool is_known(struct admitting *a)
{
    char hex[DIGEST_HEX + 1];
    struct token token;
    hex_encode(a->secret_hash, sizeof(a->secret_hash), hex);
    if (store_find(a->daemon->store, TABLE_TOKEN, hex, &token) < 0)
        return false;
    int64_t end_ms = token_end_ms(&token);
    bool over = end_ms != 0 && end_ms + TOKEN_SLACK_MS < daemon_now_ms(a->daemon);
    bool good = token.kind == TOKEN_JOIN && !over;
    if (*str_or_empty(token.name))
        snprintf(a->author, sizeof(a->author), "token %s", token.name);
    else
        snprintf(a->author, sizeof(a->author), "token %" PRId64, token.id);
    record_release(&token_type, &token);
    return good;
}

/* Somebody may be guessing tokens: at most a line a second. */
static void log_refused(const struct bus_stranger *stranger)
{
    static int64_t logged_ms;
    static int suppressed;
    int64_t now = clock_boot_ms();
    if (logged_ms && now - logged_ms < REFUSED_LOG_MS) {
        suppressed++;
        return;
    }
    log_warn("cluster", "rejected a join request from %s: invalid token (and %d earlier requests)",
             bus_stranger_source(stranger), suppressed);
    logged_ms = now;
    suppressed = 0;
}

/* A stranger must not be able to write into the log: only what shows a real token is proposed. One
 * that was made a moment ago on another member may need a moment to get here. */
static bool poll_token(void *arg, bool last)
{
    struct admitting *a = arg;
    struct daemon *d = a->daemon;
    struct err err;
    if (!d->stopping && is_known(a)) {
        if (node_limit_check(d->store, a->change.node.name, &err) < 0 ||
            pool_admit(d->store, &a->change, &err) < 0 ||
            address_clash_check(d, &a->change.node, bus_stranger_source(a->stranger), &err) < 0) {
            admission_refuse(a->stranger, &err);
            admitting_free(a);
            return true;
        }
        a->change.token_hash = (struct bytes){a->secret_hash, sizeof(a->secret_hash)};
        propose_change_by(d->member->propose, a->author, CHANGE_NODE_ADD, &a->change,
                          PROPOSE_TIMEOUT_MS / 2, on_admitted, a);
        return true;
    }
    if (!last)
        return false;
    if (!d->stopping && d->member->heartbeat &&
        heartbeat_out_of_contact_ms(d->member->heartbeat) >= CUT_OFF_MS) {
        err_set(
            &err, ERR_UNAVAILABLE,
            "the contacted node cannot check the token, because it has no contact with a leader: "
            "join through another node");
    } else {
        err_set_reason(&err, ERR_DENIED, REASON_INVALID_TOKEN, NULL,
                       "the join token is invalid for this cluster or has expired; get a new one "
                       "with 'wherry token'");
        log_refused(a->stranger);
    }
    admission_refuse(a->stranger, &err);
    admitting_free(a);
    return true;
}

/* Older releases block the whole pool, and cannot keep networks away from a part of it. */
static int check_address(struct daemon *d, const struct node *node, struct err *err)
{
    cleanup_of(cluster) struct cluster cluster = {0};
    struct in6_addr ip;
    char text[INET6_ADDRSTRLEN];
    if (store_get(d->store, TABLE_CLUSTER, 1, &cluster) < 0)
        return err_set(err, ERR_UNAVAILABLE,
                       "the contacted node has no cluster state yet: try again");
    if (!hostport_parse(node->address, &ip, NULL))
        return err_set(err, ERR_INVALID, "invalid address '%.60s'", str_or_empty(node->address));
    if (!netip_is4(&ip) && store_level(d->store) < LEVEL_IPV6)
        return err_set(err, ERR_UNSUPPORTED, "%s", needs_upgrade);
    if (store_level(d->store) < OUTSIDE_USE_LEVEL && netip_is4(&ip) &&
        pool_contains(cluster.pool, netip_to4(&ip)))
        return err_set(
            err, ERR_CONFLICT,
            "this node's address %s is inside %s, the address pool of the cluster's networks",
            netip_text(&ip, text), cluster.pool);
    return 0;
}

static int check_encryption(struct daemon *d, const struct admission *a, struct err *err)
{
    cleanup_of(cluster) struct cluster cluster = {0};
    if (a->can_encrypt || a->node.witness || store_get(d->store, TABLE_CLUSTER, 1, &cluster) < 0 ||
        !encryption_is_strict(cluster.encryption))
        return 0;
    return refuse_without_wireguard(cluster.encryption, err);
}

/* It is or was a member. False when it asks to become one. */
static bool answer_member(struct daemon *d, struct bus_stranger *stranger,
                          const struct admission *a, const struct bytes *public_key)
{
    if (a->renew.len == REQUEST_ID_BYTES)
        repair_answer(d, stranger, a, public_key);
    else if (a->ask)
        removal_check_answer(d, stranger, a->node.id, public_key);
    else
        return false;
    return true;
}

void join_on_stranger(struct daemon *d, struct bus_stranger *stranger,
                      const struct bytes *public_key, const void *data, size_t len)
{
    struct err err = {0};
    struct admission a = {0};
    enum token_kind kind;
    unsigned char ca_hash[32];
    unsigned char secret_hash[32];
    if (!d->waiters || d->stopping || d->removed)
        err_set(&err, ERR_UNAVAILABLE, "the contacted node is not part of a cluster");
    else if (record_decode(&admission_type, data, len, false, &a, &err) == 0 &&
             !answer_member(d, stranger, &a, public_key) &&
             token_parse(str_or_empty(a.token), &kind, ca_hash, secret_hash, &err) == 0 &&
             check_address(d, &a.node, &err) == 0 && check_encryption(d, &a, &err) == 0 &&
             certs_check(d, &err) == 0) {
        struct admitting *admitting = mem_alloc(1, sizeof(*admitting));
        *admitting = (struct admitting){.daemon = d, .stranger = stranger};
        memcpy(admitting->secret_hash, secret_hash, sizeof(secret_hash));
        bytes_set(&admitting->key, public_key->data, public_key->len);
        record_copy(&node_type, &a.node, &admitting->change.node);
        admitting->change.replace = a.replace;
        admitting->change.uses = steal(&a.uses);
        admitting->change.uses_n = a.uses_n;
        a.uses_n = 0;
        bytes_set(&admitting->change.node.public_key, public_key->data, public_key->len);
        waiters_add(d->waiters, TOKEN_WAIT_MS, poll_token, admitting);
    }
    record_release(&admission_type, &a);
    if (err.code != 0)
        admission_refuse(stranger, &err);
}
