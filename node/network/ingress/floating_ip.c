/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/ingress/floating_ip.h"

#include "base/base.h"
#include "base/log.h"
#include "base/net/netip.h"
#include "base/reason.h"
#include "cluster/bus/bus.h"
#include "cluster/raft/consensus.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/monitor/status/diagnose.h"
#include "node/network/ingress/ingress.h"
#include "node/security/trust/daemon_state_for_keys.h"
#include "node/security/trust/keys.h"
#include "runtime/net/floating_address.h"

#include <endian.h>
#include <sys/param.h>

/* Time is counted in ticks, so that a loop that stood still does not take that for silence. */
enum {
    TICK_MS = 200,
    SILENT_TICKS = 5,
    RANK_TICKS = 2, /* that each node waits longer than the one before it */
    RANKS = 3,
    START_TICKS = 10, /* for the connections to come up */
    RENEW_TICKS = 5,
    LOUD_TICKS = 40, /* of announcing at every renewal: the last holder may still answer */
    ANNOUNCE_TICKS = 150,
    CHECK_TICKS = 25,
    LIFE_S = 5,
    ALONE_S = 300, /* for a restart, when nobody can take over */
};

/* A claim is the holder's since_ms, or one of these. The lowest wins. */
#define CLAIM_LEADERLESS  (INT64_MAX - 1)
#define CLAIM_LAST_RESORT INT64_MAX

struct address_set {
    struct in6_addr list[ISSUER_ADDRESSES_MAX];
    size_t n;
};

struct floating_ip {
    struct daemon *daemon;
    struct controller *controller;
    size_t jobs_n;
    struct address_set addresses;
    struct node *nodes;
    size_t nodes_n;
    int64_t holder;   /* the last one that was heard, or we */
    int64_t ticks;    /* since it was heard; of the holder: since it took them or met a rival */
    int64_t since_ms; /* of the holder: since when it also knows a leader */
    int64_t unchecked_ticks;
    struct err problem;
};

struct link_job {
    struct floating_ip *floating;
    struct address_set addresses;
    uint32_t seconds; /* 0: drop them */
    bool announce;
    struct err err;
};

static bool holds(const struct floating_ip *f)
{
    return f->holder == f->daemon->id;
}

/* --- the link --------------------------------------------------------------------------------- */

static void on_job(void *arg)
{
    struct link_job *job = arg;
    for (size_t i = 0; i < job->addresses.n; i++)
        if (job->seconds)
            floating_address_hold(&job->addresses.list[i], job->seconds, job->announce, &job->err);
        else
            floating_address_drop(&job->addresses.list[i], &job->err);
}

static void on_job_done(void *arg)
{
    cleanup_free struct link_job *job = arg;
    struct floating_ip *f = job->floating;
    f->jobs_n--;
    if (memcmp(&job->addresses, &f->addresses, sizeof(f->addresses)) == 0)
        f->problem = job->err;
}

static void set_link(struct floating_ip *f, const struct address_set *addresses, uint32_t seconds,
                     bool announce)
{
    struct link_job *job = mem_alloc(1, sizeof(*job));
    *job = (struct link_job){
        .floating = f, .addresses = *addresses, .seconds = seconds, .announce = announce};
    f->jobs_n++;
    controller_job(f->controller, POOL_FLOATING_IP, on_job, on_job_done, job);
}

/* --- who holds them --------------------------------------------------------------------------- */

static bool is_other(const struct floating_ip *f, const struct node *node)
{
    return !node->witness && node->id != f->daemon->id &&
           bus_is_connected(f->daemon->bus, node->id);
}

/* How many others with an id below @limit could take over from the holder. */
static int64_t count_others(const struct floating_ip *f, int64_t limit)
{
    int64_t n = 0;
    for (size_t i = 0; i < f->nodes_n; i++)
        n += is_other(f, &f->nodes[i]) && f->nodes[i].id < limit && f->nodes[i].id != f->holder;
    return n;
}

/* A drained node is about to go, and a locked one may lack certificates. They hold the addresses
 * only while nobody else does. */
static bool is_last_resort(const struct floating_ip *f)
{
    if (str_equal(keys_state(f->daemon->trust->keys), "locked"))
        return true;
    for (size_t i = 0; i < f->nodes_n; i++)
        if (f->nodes[i].id == f->daemon->id)
            return f->nodes[i].availability == AVAILABLE_DRAIN;
    return false;
}

static void claim(const struct floating_ip *f, int64_t to)
{
    uint64_t message = htole64((uint64_t)f->since_ms);
    bus_send(f->daemon->bus, to, BUS_FLOATING, false, &message, sizeof(message));
}

static void give_up(struct floating_ip *f, const char *why)
{
    log_info("ingress", "releasing the floating IP: %s", why);
    f->holder = f->ticks = 0;
    set_link(f, &f->addresses, 0, false);
}

static void keep(struct floating_ip *f)
{
    if (consensus_leader(f->daemon->consensus) == 0)
        f->since_ms = CLAIM_LEADERLESS;
    else if (f->since_ms >= CLAIM_LEADERLESS)
        f->since_ms = daemon_now_ms(f->daemon);
    if (is_last_resort(f))
        f->since_ms = CLAIM_LAST_RESORT;
    for (size_t i = 0; i < f->nodes_n; i++)
        if (is_other(f, &f->nodes[i]))
            claim(f, f->nodes[i].id);
    if (f->ticks % RENEW_TICKS == 0 && f->jobs_n < 2)
        set_link(f, &f->addresses, LIFE_S, f->ticks < LOUD_TICKS || f->ticks % ANNOUNCE_TICKS == 0);
}

static bool is_fit(const struct floating_ip *f)
{
    const struct daemon *d = f->daemon;
    return ingress_serves(d->ingress) && !d->removed && !d->is_copy && f->problem.code == 0;
}

static int64_t patience_ticks(const struct floating_ip *f)
{
    int64_t before_us = count_others(f, f->daemon->id);
    return SILENT_TICKS + RANK_TICKS * (is_last_resort(f) ? RANKS : MIN(before_us, RANKS - 1));
}

static void step(void *self)
{
    struct floating_ip *f = self;
    if (holds(f) && !is_fit(f))
        give_up(f, f->problem.code ? f->problem.msg : "this node is not serving the sites");
    if (!holds(f) && is_fit(f) && f->ticks >= SILENT_TICKS && f->ticks >= patience_ticks(f)) {
        log_info("ingress", "acquiring the floating IP");
        f->holder = f->daemon->id;
        f->since_ms = CLAIM_LEADERLESS;
        f->ticks = 0;
    }
    if (holds(f)) {
        keep(f);
    } else if ((f->holder || f->problem.code) && f->unchecked_ticks++ % CHECK_TICKS == 0) {
        /* That also finds a missing link before the day when it is needed. */
        set_link(f, &f->addresses, 0, false);
    }
    f->ticks++;
    controller_wake_in(f->controller, TICK_MS);
}

void floating_ip_on_message(struct floating_ip *f, int64_t from, const void *data, size_t len)
{
    uint64_t message;
    if (!f || controller_is_stopped(f->controller) || f->addresses.n == 0 || len < sizeof(message))
        return;
    memcpy(&message, data, sizeof(message));
    int64_t since_ms = (int64_t)le64toh(message);
    if (holds(f) && (since_ms < f->since_ms || (since_ms == f->since_ms && from < f->holder))) {
        claim(f, from); /* so that it tells the neighbours again */
        give_up(f, "another node holds it");
    }
    if (holds(f) || since_ms != CLAIM_LAST_RESORT || is_last_resort(f) || !is_fit(f))
        f->ticks = 0;
    if (!holds(f))
        f->holder = from;
}

int64_t floating_ip_holder(const struct floating_ip *f)
{
    return f && (holds(f) || f->ticks <= SILENT_TICKS) ? f->holder : 0;
}

void floating_ip_diagnose(const struct floating_ip *f, struct health_reply *to)
{
    if (f && f->problem.code)
        diagnose_add(to, REASON_FLOATING_IP_FAILED,
                     floating_ip_holder(f) ? FINDING_NOTE : FINDING_WARNING, "member",
                     f->daemon->name, "run 'wherry ingress address' to see which node holds it",
                     "it cannot hold the floating IP: %s", f->problem.msg);
}

/* --- the state -------------------------------------------------------------------------------- */

static void read_addresses(struct floating_ip *f)
{
    cleanup_of(issuer) struct issuer issuer = {0};
    struct address_set now = {0}, gone = {0};
    store_get(f->daemon->store, TABLE_ISSUER, 1, &issuer);
    for (size_t i = 0; i < issuer.addresses_n && now.n < ISSUER_ADDRESSES_MAX; i++)
        now.n += netip_parse(str_or_empty(issuer.addresses[i]), &now.list[now.n]);
    for (size_t i = 0; i < f->addresses.n; i++) {
        bool stays = false;
        for (size_t k = 0; k < now.n; k++)
            stays |= netip_equal(&now.list[k], &f->addresses.list[i]);
        if (!stays)
            gone.list[gone.n++] = f->addresses.list[i];
    }
    f->addresses = now;
    if (gone.n > 0) {
        f->problem.code = 0;
        set_link(f, &gone, 0, false);
    }
    if (now.n == 0) {
        controller_rest(f->controller);
        f->holder = f->ticks = 0;
    } else {
        controller_wake_in(f->controller, TICK_MS);
    }
}

static void on_change(void *self, uint64_t tables)
{
    struct floating_ip *f = self;
    if (tables & TABLE_BIT(TABLE_ISSUER))
        read_addresses(f);
    if (f->addresses.n > 0) {
        record_free_list(&node_type, f->nodes, f->nodes_n);
        store_list(f->daemon->store, TABLE_NODE, BY_NONE, 0, &f->nodes, &f->nodes_n);
    }
}

static void stop(void *self)
{
    struct floating_ip *f = self;
    if (holds(f) && !f->daemon->leave && count_others(f, INT64_MAX) == 0)
        set_link(f, &f->addresses, ALONE_S, false);
}

static void release(void *self)
{
    struct floating_ip *f = self;
    record_free_list(&node_type, f->nodes, f->nodes_n);
    free(f);
}

static const struct controller_ops ops = {
    .tables = TABLE_BIT(TABLE_ISSUER) | TABLE_BIT(TABLE_NODE),
    .step = step,
    .on_change = on_change,
    .stop = stop,
    .release = release,
};

void floating_ip_start(struct daemon *d)
{
    struct floating_ip *f = d->floating = mem_alloc(1, sizeof(*f));
    f->daemon = d;
    f->controller = controller_new(d, &ops, f);
    on_change(f, TABLE_BIT(TABLE_ISSUER));
    f->ticks = f->nodes_n > 1 ? -START_TICKS : 0;
}
