/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/trust/certs.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "cluster/pki/authority.h"
#include "cluster/pki/identity.h"
#include "node/cluster/member/clock_judge.h"
#include "node/cluster/member/clocks.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/heartbeat.h"
#include "node/cluster/member/members.h"
#include "node/cluster/member/propose.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/cluster/peers/forward.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/security/trust/daemon_state_for_keys.h"
#include "node/security/trust/keys.h"

#include <openssl/crypto.h>

enum {
    TICK_MS = 1000,
    ASK_MS = 10000,
    RETRY_MS = 2000,        /* after a failure */
    AGAIN_MS = 3600 * 1000, /* between two renewals at least: a clock may be wrong */
    RENEW_PART = 3,         /* renewed when less than a third of its time is left */
};

struct certs {
    struct daemon *daemon;
    struct controller *controller;
    bool asking;
    size_t next; /* whom to ask, by place in the table */
    bool has_ca; /* the state says which CA is in use */
    unsigned char ca_hash[DIGEST_BYTES];
    bool changing; /* … and has one before it */
    int64_t next_ms;
    int64_t again_ms; /* for its age alone not before */
    int64_t base_ms;  /* d->clock_base_ms when that was set: a jump of the time ends the pause */
    bool warned;
};

/* The answer to member.certify. */
struct certified {
    char *chain;
};
static const struct field certified_fields[] = {
    FIELD_STRING(struct certified, chain),
};
static const struct record_type certified_type =
    RECORD_TYPE("certified", struct certified, certified_fields);

/* --- signing --------------------------------------------------------------------------------- */

static int64_t valid_s(const struct daemon *d)
{
    return d->options.certificate_s > 0 ? d->options.certificate_s : AUTHORITY_VALID_S;
}

int certs_check(struct daemon *d, struct err *err)
{
    struct cluster cluster;
    cleanup_secret struct buf key = BUF_INIT;
    if (clocks_check(d->member->clocks, err) < 0)
        return err->code;
    if (clocks_offset_ms(d->member->clocks, d->id) != 0)
        return err_set(err, ERR_UNAVAILABLE,
                       "the contacted node cannot issue certificates because its clock is wrong: "
                       "use another node, or correct its clock");
    if (store_get(d->store, TABLE_CLUSTER, 1, &cluster) < 0)
        return err_set(err, ERR_UNAVAILABLE,
                       "the contacted node has no cluster state yet: try again");
    int rv = keys_open_ca(d->trust->keys, &cluster, &key, err);
    record_release(&cluster_type, &cluster);
    return rv;
}

int certs_sign(struct daemon *d, int64_t node_id, const struct bytes *public_key, char **ret_chain,
               struct err *err)
{
    struct cluster cluster;
    cleanup_secret struct buf key = BUF_INIT;
    if (certs_check(d, err) < 0)
        return err->code;
    check(store_get(d->store, TABLE_CLUSTER, 1, &cluster) == 0);
    int rv = keys_open_ca(d->trust->keys, &cluster, &key, err);
    if (rv == 0) {
        struct authority ca = {.cert = str_or_empty(cluster.ca),
                               .key = key.data,
                               .cross = cluster.ca_cross,
                               .before = cluster.ca_old};
        rv = authority_certify(&ca, node_id, public_key, valid_s(d), ret_chain, err);
    }
    record_release(&cluster_type, &cluster);
    return rv;
}

bool certs_on_call(struct certs *certs, int64_t from, const struct call *call,
                   void (*cb)(void *arg, const struct reply *reply), void *arg)
{
    struct daemon *d = certs->daemon;
    struct certified answer = {0};
    struct reply reply = {0};
    struct node node;
    struct err err;
    int rv;
    if (!str_equal(call->verb, "member.certify"))
        return false;
    if (store_get(d->store, TABLE_NODE, from, &node) < 0) {
        rv = err_set(&err, ERR_DENIED, "node n%lld is no longer in the cluster", (long long)from);
    } else {
        rv = certs_sign(d, from, &node.public_key, &answer.chain, &err);
        record_release(&node_type, &node);
    }
    cleanup_buf struct buf body = BUF_INIT;
    if (rv < 0) {
        reply_set_err(&reply, &err);
        cb(arg, &reply);
        record_release(&reply_type, &reply);
    } else {
        record_encode(&certified_type, &answer, &body);
        reply.body = (struct bytes){(unsigned char *)body.data, body.len};
        cb(arg, &reply);
    }
    record_release(&certified_type, &answer);
    return true;
}

/* --- our own --------------------------------------------------------------------------------- */

/* True when our chain is not of the CA the state names, or not with all of it. */
static bool is_outdated(const struct certs *c, const struct authority_chain *chain)
{
    return c->has_ca && (memcmp(chain->ca_hash, c->ca_hash, sizeof(c->ca_hash)) != 0 ||
                         chain->changing != c->changing);
}

/* How long a certificate lasts from when it was made; it begins a week before that (cert.h). */
static int64_t lasts_s(const struct authority_chain *chain)
{
    return chain->until_s - chain->from_s - INT64_C(7) * 86400;
}

/* Near its end, or made by a clock that was ahead. */
static bool is_old(const struct daemon *d, const struct authority_chain *chain)
{
    int64_t now_s = daemon_now_ms(d) / 1000;
    return chain->until_s - now_s < lasts_s(chain) / RENEW_PART || chain->from_s > now_s;
}

static void note_failure(struct certs *c, const struct err *err)
{
    c->next_ms = clock_boot_ms() + RETRY_MS;
    if (!c->warned)
        log_warn("certs", "cannot renew this node's certificate, will retry: %s", err->msg);
    c->warned = true;
}

static void use(struct certs *c, const char *chain)
{
    struct daemon *d = c->daemon;
    struct authority_chain said;
    struct err err;
    if (identity_set_chain(d->identity, chain, &err) < 0) {
        note_failure(c, &err);
        return;
    }
    check(identity_chain(d->identity, &said));
    char until[40];
    clock_format(said.until_s * 1000, until, sizeof(until));
    log_info("certs", "this node has a new certificate, valid until %s", until);
    /* By a clock that is wrong it may look old at once. */
    int64_t rest_ms = lasts_s(&said) * 1000 / RENEW_PART / 10;
    c->warned = false;
    c->again_ms = clock_boot_ms() + (rest_ms < AGAIN_MS ? rest_ms : AGAIN_MS);
    c->base_ms = d->clock_base_ms;
    members_describe(d->member->members);
}

static void on_certified(void *arg, const struct err *failed, const struct reply *reply)
{
    struct certs *c = arg;
    struct certified answer;
    struct err err = *failed;
    c->asking = false;
    if (err.code == 0 && reply_get_err(reply, &err) == 0 &&
        record_decode(&certified_type, reply->body.data, reply->body.len, false, &answer, &err) ==
            0) {
        if (!c->daemon->stopping)
            use(c, str_or_empty(answer.chain));
        record_release(&certified_type, &answer);
    } else if (!c->daemon->stopping) {
        note_failure(c, &err);
    }
}

/* Ask the next member that is up and may hold the key. False: there is none. */
static bool ask(struct certs *c)
{
    struct daemon *d = c->daemon;
    struct node *nodes;
    size_t n;
    struct call call = {.verb = (char[]){"member.certify"}};
    store_list(d->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n && !c->asking; i++) {
        const struct node *node = &nodes[c->next++ % n];
        if (node->id == d->id || node->status != NODE_UP || !keys_are_for(node))
            continue;
        c->asking = true;
        forward_call(d->reach->forward, node->id, &call, ASK_MS, on_certified, c);
    }
    record_free_list(&node_type, nodes, n);
    return c->asking;
}

static void renew(struct certs *c)
{
    struct daemon *d = c->daemon;
    cleanup_free char *chain = NULL;
    struct err err;
    if (certs_sign(d, d->id, identity_public_key(d->identity), &chain, &err) == 0) {
        use(c, chain);
        return;
    }
    if (!ask(c))
        note_failure(c, &err);
}

/* A clock that is not set says nothing about age, unless the others have told us the time. */
static bool may_judge_age(const struct certs *c)
{
    const struct daemon *d = c->daemon;
    const struct clocks *clocks = d->member->clocks;
    if (clock_boot_ms() < c->again_ms && llabs(d->clock_base_ms - c->base_ms) <= CLOCK_FAR_MS)
        return false;
    return c->has_ca && clocks_are_compared(clocks) &&
           (!clocks_is_unset(clocks) || clocks_offset_ms(clocks, d->id) != 0);
}

static void step(void *self)
{
    struct certs *c = self;
    controller_tick(c->controller, TICK_MS);
    struct daemon *d = c->daemon;
    struct authority_chain chain;
    int64_t now = clock_boot_ms();
    if (d->stopping || d->removed || c->asking || now < c->next_ms ||
        !identity_chain(d->identity, &chain))
        return;
    /* An old state may name an old CA; one's own certificate may be renewed by it all the same. */
    bool outdated = is_outdated(c, &chain) && daemon_is_synced(d);
    if (outdated || (is_old(d, &chain) && may_judge_age(c)))
        renew(c);
}

void certs_on_change(struct certs *c)
{
    struct cluster cluster;
    struct err err;
    if (store_get(c->daemon->store, TABLE_CLUSTER, 1, &cluster) < 0)
        return;
    if (authority_hash(str_or_empty(cluster.ca), c->ca_hash, &err) == 0) {
        c->has_ca = true;
        c->changing = *str_or_empty(cluster.ca_old) != '\0';
        c->next_ms = 0;
    }
    record_release(&cluster_type, &cluster);
    step(c);
}

/* --- another CA ------------------------------------------------------------------------------ */

struct ca_change {
    certs_cb cb;
    void *arg;
};

static void on_proposed(void *arg, const struct change_result *result)
{
    struct ca_change *change = arg;
    change->cb(change->arg, &result->err);
    free(change);
}

static void propose(struct daemon *d, const char *author, enum change_kind kind, const void *body,
                    certs_cb cb, void *arg)
{
    struct ca_change change = {.cb = cb, .arg = arg};
    propose_change_by(d->member->propose, author, kind, body, PROPOSE_TIMEOUT_MS, on_proposed,
                      mem_copy(&change, sizeof(change)));
}

static void free_key(char **key)
{
    if (*key)
        OPENSSL_cleanse(*key, strlen(*key));
    free(*key);
}

static int make_ca(struct daemon *d, const struct cluster *cluster, struct change_ca_rotate *ret,
                   struct err *err)
{
    const struct seal_key *key;
    cleanup_secret struct buf old_key = BUF_INIT;
    __attribute__((cleanup(free_key))) char *ca_key = NULL;
    if (*str_or_empty(cluster->ca_old))
        return err_set(err, ERR_EXISTS,
                       "a CA rotation is already in progress: see 'wherry cluster ca inspect', or "
                       "run 'wherry cluster ca rotate --finish' to complete it");
    if (clocks_check(d->member->clocks, err) < 0 || keys_current(d->trust->keys, &key, err) < 0 ||
        keys_open_ca(d->trust->keys, cluster, &old_key, err) < 0 ||
        authority_new(cluster->ca, &ret->ca, &ca_key, err) < 0 ||
        authority_cross(ret->ca, cluster->ca, old_key.data, &ret->cross, err) < 0)
        return err->code;
    ret->expected_revision = cluster->keys.revision;
    seal_close(key, "ca", "", ca_key, strlen(ca_key), &ret->ca_key);
    return 0;
}

int certs_rotate_ca(struct daemon *d, const char *author, certs_cb cb, void *arg, struct err *err)
{
    struct cluster cluster;
    struct change_ca_rotate change = {0};
    if (store_get(d->store, TABLE_CLUSTER, 1, &cluster) < 0)
        return err_set(err, ERR_UNAVAILABLE, "this node has no cluster state yet: try again");
    int rv = make_ca(d, &cluster, &change, err);
    if (rv == 0)
        propose(d, author, CHANGE_CA_ROTATE, &change, cb, arg);
    record_release(&change_ca_rotate_type, &change);
    record_release(&cluster_type, &cluster);
    return rv;
}

int certs_finish_ca(struct daemon *d, const char *author, certs_cb cb, void *arg, struct err *err)
{
    struct cluster cluster;
    struct change_ca_finish change = {0};
    unsigned char hash[DIGEST_BYTES];
    if (store_get(d->store, TABLE_CLUSTER, 1, &cluster) < 0)
        return err_set(err, ERR_UNAVAILABLE, "this node has no cluster state yet: try again");
    int rv = authority_hash(str_or_empty(cluster.ca), hash, err);
    if (rv == 0 && !*str_or_empty(cluster.ca_old))
        rv = err_set(err, ERR_NOTFOUND, "no CA rotation is in progress");
    if (rv == 0) {
        change.expected_revision = cluster.keys.revision;
        change.ca_hash = (struct bytes){hash, sizeof(hash)};
        propose(d, author, CHANGE_CA_FINISH, &change, cb, arg);
    }
    record_release(&cluster_type, &cluster);
    return rv;
}

/* --- beginning and end ----------------------------------------------------------------------- */

static void on_change(void *self, uint64_t tables)
{
    (void)tables;
    certs_on_change(self);
}

static const struct controller_ops ops = {
    .tables = TABLE_BIT(TABLE_CLUSTER),
    .step = step,
    .on_change = on_change,
    .release = free,
};

void certs_start(struct daemon *d)
{
    struct certs *c = d->trust->certs = mem_alloc(1, sizeof(*c));
    c->daemon = d;
    c->controller = controller_new(d, &ops, c);
    controller_tick(c->controller, TICK_MS);
}
