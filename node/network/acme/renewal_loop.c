/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/acme/renewal_loop.h"

#include "base/base.h"
#include "base/log.h"
#include "cluster/api/api.h"
#include "cluster/raft/consensus.h"
#include "node/cluster/member/clocks.h"
#include "node/cluster/member/controller_propose.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/members.h"
#include "node/cluster/member/shape.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/cluster/peers/forward.h"
#include "node/cluster/peers/node_label.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/network/acme/cert_work.h"
#include "node/network/acme/renewal.h"
#include "node/network/acme/sites.h"
#include "node/security/trust/daemon_state_for_keys.h"
#include "node/security/trust/keys.h"

#include <sys/param.h>
#include <uthash.h>

enum {
    WORKS_MAX = 16, /* at once, so that signing holds up the loop only briefly */
    GATHER_MS = 20,
    AGAIN_MS = 1000,
    SLEEP_MAX_MS = 3600000, /* the clock may be set */
    ASK_MS = 6 * 3600000,   /* RFC 9773, section 4.3 */
    ASK_MIN_MS = 60000,
    HEIR_MS = 3000,
    HANDED_MS = 600000, /* an heir with a full disk or a wrong clock hands it back */
};

/* What a leader remembers of a host. It is not stored, so that waiting writes nothing. */
struct site {
    char *host;
    char *source;     /* that was wanted … */
    int64_t index;    /* … and the row as we left it: when either changes, the pause is over */
    int64_t misses;   /* in a row */
    int64_t pause_ms; /* no chore before then */
    int64_t ask_ms;   /* no CHORE_ASK before then */
    struct work *work;
    UT_hash_handle hh;
};

struct work {
    struct issuing *issuing;
    struct site *site;
    enum chore chore;
    struct tenant tenant; /* if it runs as a job */
    struct order order;
    struct err err;
};

struct issuing {
    struct daemon *daemon;
    struct controller *controller;
    struct site *sites;
    struct fair_share jobs;
    struct tenants tenants; /* valid only during a look */
    size_t works_n;         /* jobs, proposals and calls */
    int64_t heir;           /* the voter that was last asked whether it is unlocked */
    int64_t heir_ms;        /* none is asked before then, by the boot clock */
    int64_t next_ms;        /* during a look: when the next is due; 0: never */
};

void renewal_loop_wake(struct issuing *s)
{
    controller_wake(s->controller);
}

static void look_again_at(struct issuing *s, int64_t at_ms)
{
    if (at_ms && (!s->next_ms || at_ms < s->next_ms))
        s->next_ms = at_ms;
}

/* --- one chore -------------------------------------------------------------------------------- */

static void work_end(struct work *w)
{
    struct issuing *s = w->issuing;
    w->site->work = NULL;
    cert_work_release(&w->order);
    free(w);
    s->works_n--;
    renewal_loop_wake(s);
}

static void on_stored(void *arg, const struct change_result *result)
{
    struct work *w = arg;
    int code = result->err.code;
    if (code == 0)
        w->site->index = result->index;
    else
        w->site->pause_ms = order_now_ms(&w->order) + renewal_pause_ms(++w->site->misses);
    if (code != 0 && code != ERR_CONFLICT && !w->order.cancel)
        log_warn("acme", "store the certificate for %s: %s", w->site->host, result->err.msg);
    work_end(w);
}

static void plan_next(struct work *w, bool replaced)
{
    struct site *site = w->site;
    int64_t now_ms = order_now_ms(&w->order);
    int64_t asked_ms = w->order.retry_after_ms;
    if (w->chore == CHORE_ASK) {
        site->ask_ms = now_ms + (asked_ms ? MAX(asked_ms, ASK_MIN_MS) : ASK_MS);
    } else if (w->err.code != 0) {
        site->misses++;
        site->pause_ms = now_ms + MAX(asked_ms, renewal_pause_ms(site->misses));
    } else if (replaced) {
        site->misses = 0;
        site->ask_ms = 0;
    }
}

static void work_store(struct work *w)
{
    struct daemon *d = w->issuing->daemon;
    cleanup_of(certificate) struct certificate old = {0};
    store_find(d->store, TABLE_CERTIFICATE, w->site->host, &old);
    if (w->err.code != 0 && w->chore != CHORE_ASK)
        cert_work_note_problem(&w->order, w->chore, &w->err);
    plan_next(w, !str_equal(old.chain, w->order.row.chain));
    struct change_certificate_set change = {.certificate = w->order.row,
                                            .remove = w->chore == CHORE_REMOVE,
                                            .era = w->order.keys.issuer.era};
    if (!change.remove && record_equal(&certificate_type, &old, &change.certificate))
        work_end(w);
    else
        controller_propose(w->issuing->controller, CHANGE_CERTIFICATE_SET, &change, on_stored, w);
}

static void on_job(void *arg)
{
    struct work *w = arg;
    struct err err = {0};
    if ((w->chore == CHORE_ASK ? order_ask_renewal : order_step)(&w->order, &err) < 0)
        w->err = err;
}

static void on_job_done(void *arg)
{
    struct work *w = arg;
    cleanup_of(issuer) struct issuer issuer = {0};
    fair_share_give(&w->issuing->jobs, &w->tenant);
    store_get(w->issuing->daemon->store, TABLE_ISSUER, 1, &issuer);
    /* A failure with settings that were corrected meanwhile must not start a back-off. */
    if (w->order.cancel ||
        (w->err.code != 0 && issuer.modified_index != w->order.keys.issuer.modified_index))
        work_end(w);
    else
        work_store(w);
}

static void work_begin(struct issuing *s, struct site *site, enum chore chore,
                       const struct want *want)
{
    bool slow = chore == CHORE_ORDER || chore == CHORE_ASK;
    /* A new leader asks about every certificate: that must leave threads for orders. */
    if (s->works_n >= WORKS_MAX || (chore == CHORE_ASK && s->jobs.holders_n >= 2))
        return; /* the end of each wakes us */
    const struct tenant tenant =
        slow && want ? tenants_find(&s->tenants, str_or_empty(want->stack)) : (struct tenant){0};
    if (slow && !fair_share_has_room(&s->jobs, &tenant))
        return;
    struct work *w = mem_alloc(1, sizeof(*w));
    *w = (struct work){.issuing = s, .site = site, .chore = chore, .order.misses = site->misses};
    site->work = w;
    s->works_n++;
    cert_work_prepare(s->daemon, site->host, &w->order);
    if (!slow) {
        cert_work_run(s->daemon, chore, want, &w->order, &w->err);
        work_store(w);
        return;
    }
    w->tenant = tenant;
    fair_share_take(&s->jobs, &tenant);
    controller_job(s->controller, POOL_ACME, on_job, on_job_done, w);
}

/* --- a look at all hosts ---------------------------------------------------------------------- */

static struct site *site_get(struct issuing *s, const char *host)
{
    struct site *site;
    HASH_FIND_STR(s->sites, host, site);
    if (site)
        return site;
    site = mem_alloc(1, sizeof(*site));
    site->host = str_copy(host);
    HASH_ADD_KEYPTR(hh, s->sites, site->host, strlen(site->host), site);
    return site;
}

static void tend(struct issuing *s, const struct want *want, const struct certificate *row,
                 int64_t generation)
{
    struct site *site = site_get(s, want ? want->host : row->host);
    const char *source = want ? want->source : NULL;
    int64_t now_ms = daemon_now_ms(s->daemon), next_ms;
    bool changed = site->index != row->modified_index || !str_equal(site->source, source);
    if (site->work) {
        site->work->order.cancel = site->work->order.cancel || changed; /* it would be refused */
        return;
    }
    if (changed) {
        free(site->source);
        site->source = str_copy(source);
        site->index = row->modified_index;
        site->misses = site->pause_ms = 0;
    }
    enum chore chore = want_chore(want, row, generation, now_ms, &next_ms);
    int64_t start_ms =
        renewal_wait_end_ms(chore == CHORE_ASK ? site->ask_ms : site->pause_ms, now_ms);
    if (next_ms > now_ms)
        look_again_at(s, next_ms);
    if (chore != CHORE_NONE && start_ms > now_ms)
        look_again_at(s, start_ms);
    else if (chore != CHORE_NONE)
        work_begin(s, site, chore, want);
}

static void tend_all(struct issuing *s, const struct wants *wants, int64_t generation)
{
    cleanup_free bool *has_row = mem_alloc(wants->list_n + 1, sizeof(*has_row));
    struct certificate *rows;
    size_t n;
    store_list(s->daemon->store, TABLE_CERTIFICATE, BY_NONE, 0, &rows, &n);
    s->jobs.places = POOL_ACME_THREADS;
    s->tenants.store = s->daemon->store;
    for (size_t i = 0; i < n; i++) {
        const struct want *want = wanted_certs_find(wants, rows[i].host);
        if (want)
            has_row[want - wants->list] = true;
        tend(s, want, &rows[i], generation);
    }
    record_free_list(&certificate_type, rows, n);
    for (size_t i = 0; i < wants->list_n; i++)
        if (!has_row[i])
            tend(s, &wants->list[i], &(struct certificate){0}, generation);
    tenants_release(&s->tenants);
}

static void on_founded(void *arg, const struct change_result *result)
{
    struct issuing *s = arg;
    s->works_n--;
    if (result->err.code == 0)
        renewal_loop_wake(s);
}

static bool is_locked(const struct issuing *s)
{
    return str_equal(keys_state(s->daemon->trust->keys), "locked");
}

static void on_heir(void *arg, const struct err *failed, const struct reply *reply)
{
    struct issuing *s = arg;
    struct status_reply status;
    struct err err;
    s->works_n--;
    renewal_loop_wake(s);
    if (controller_is_stopped(s->controller) || failed->code != 0 ||
        reply_get_err(reply, &err) < 0 ||
        record_decode(&status_reply_type, reply->body.data, reply->body.len, false, &status, &err) <
            0)
        return;
    if (str_equal(status.key, "held") && is_locked(s) &&
        consensus_transfer_to(s->daemon->consensus, s->heir) == 0) {
        log_info("acme", "a locked leader cannot order certificates: transferring leadership to %s",
                 node_label(s->daemon, s->heir).text);
        s->heir_ms = clock_boot_ms() + HANDED_MS;
    }
    record_release(&status_reply_type, &status);
}

/* A locked leader would let certificates expire. Look for a voter that is unlocked. */
static void seek_heir(struct issuing *s)
{
    struct daemon *d = s->daemon;
    struct call call = {.verb = (char[]){"cluster.status"}};
    struct standings all;
    standings_read(d, &all);
    s->heir = shape_heir(all.all, all.n, d->id, s->heir);
    s->heir_ms = clock_boot_ms() + HEIR_MS;
    standings_release(&all);
    if (s->heir == 0)
        return;
    s->works_n++;
    forward_call(d->reach->forward, s->heir, &call, HEIR_MS, on_heir, s);
}

static void look(struct issuing *s)
{
    struct daemon *d = s->daemon;
    cleanup_of(wants) struct wants wants = {0};
    cleanup_site_keys struct site_keys keys = {0};
    struct err err;
    wanted_certs_read(d->store, &wants);
    if (wants.list_n == 0 && store_count(d->store, TABLE_CERTIFICATE) == 0)
        return;
    if (clocks_is_unset(d->member->clocks))
        return; /* we are woken when it is set */
    int rv = sites_open(d, &keys, &err);
    if (rv == 0)
        tend_all(s, &wants, keys.key.generation);
    else
        look_again_at(s, daemon_now_ms(d) + AGAIN_MS); /* nothing tells us of an unlock */
    if (rv < 0 && s->works_n == 0 && clock_boot_ms() >= s->heir_ms && is_locked(s))
        seek_heir(s);
    if (rv == ERR_NOTFOUND && s->works_n == 0) {
        sites_new_keys(d, &keys);
        struct change_issuer_set change = sites_close(d, &keys);
        s->works_n++;
        controller_propose(s->controller, CHANGE_ISSUER_SET, &change, on_founded, s);
    }
}

/* We do not lead: cancel all work, and forget the hosts once it has ended. */
static void stand_down(void *self)
{
    struct issuing *s = self;
    struct site *site = s->sites;
    if (s->works_n == 0)
        HASH_CLEAR(hh, s->sites);
    while (site) {
        struct site *next = site->hh.next;
        if (site->work)
            site->work->order.cancel = true;
        if (!s->sites) {
            free(site->host);
            free(site->source);
            free(site);
        }
        site = next;
    }
}

static void step(void *self)
{
    struct issuing *s = self;
    s->next_ms = 0;
    if (consensus_is_ready(s->daemon->consensus))
        look(s);
    else
        stand_down(s);
    if (s->next_ms)
        controller_wake_in(
            s->controller,
            MAX(MIN(s->next_ms - daemon_now_ms(s->daemon), SLEEP_MAX_MS), GATHER_MS));
}

static void on_change(void *self, uint64_t tables)
{
    struct issuing *s = self;
    (void)tables;
    if (s->daemon->leads)
        renewal_loop_wake(s);
}

static void on_leader(void *self)
{
    renewal_loop_wake(self);
}

static void release(void *self)
{
    struct issuing *s = self;
    stand_down(s);
    free(s);
}

static const struct controller_ops ops = {
    .flags = CONTROLLER_YIELDS,
    .tables = TABLE_BIT(TABLE_SERVICE) | TABLE_BIT(TABLE_CONTENT) | TABLE_BIT(TABLE_ISSUER) |
              TABLE_BIT(TABLE_CERTIFICATE) | TABLE_BIT(TABLE_CLUSTER),
    .gather_ms = GATHER_MS,
    .step = step,
    .on_change = on_change,
    .on_leader = on_leader,
    .stop = stand_down,
    .release = release,
};

struct issuing *renewal_loop_new(struct daemon *d)
{
    struct issuing *s = mem_alloc(1, sizeof(*s));
    s->daemon = d;
    s->controller = controller_new(d, &ops, s);
    return s;
}
