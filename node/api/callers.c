/* SPDX-License-Identifier: Apache-2.0 */
/*
 *   a call from elsewhere ──callers_admit──► served, in `watched` ──callers_done──► answered
 *                              │   ▲                    └──look──► cut: its token is bad now
 *                     bad token▼   │known after all
 *                             in `refused`, for some time ──tick──► refused
 *
 * While the state is in doubt, a call with a good token first waits in confirm_later().
 */
#include "node/api/callers.h"

#include "base/base.h"
#include "base/log.h"
#include "base/net/hostport.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "cluster/raft/consensus.h"
#include "cluster/rpc/server.h"
#include "cluster/source.h"
#include "node/api/api.h"
#include "node/api/daemon_state_for_api.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/heartbeat.h"
#include "node/cluster/member/propose.h"
#include "node/cluster/member/space.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/cluster/peers/read.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/security/auth/rights.h"

enum {
    TICK_MS = 100,     /* while refusals wait */
    LOOK_MS = 1000,    /* how often ends of tokens, and our contact, are looked at */
    REFUSE_MS = 400,   /* the first refusals come so late, later ones later: */
    REFUSE_DOUBLE = 4, /* doubled so often at most */
    FREE_FAILURES = 3, /* before they do */
    FORGIVE_MS = 10000,
    REFUSED_MAX = 64,         /* that wait */
    REFUSED_SOURCE_MAX = 8,   /* of these from one machine */
    KEPT_BODY_MAX = 64 << 10, /* a larger call is not kept for a second look */
    LOG_MS = 1000,
    GUESSERS_MAX = 256,
    CONFIRM_BRIEF_MS = 2000, /* where waiting out an election is of no use */
};

/* A machine whose tokens were bad. */
struct guesser {
    char source[SOURCE_TEXT];
    int failures;
    int64_t at_ms; /* of the last one */
};

/* A call that is refused in a moment. */
struct refused {
    struct refused *next;
    struct api_call *c;
    struct call call; /* a copy; without a body when that was too large */
    bool whole;
    int64_t doubt; /* its number among the doubts; 0 if no newer state could make it good */
    int64_t at_ms;
    char source[SOURCE_TEXT];
    struct err err;
};

struct callers {
    struct daemon *daemon;
    struct controller *controller;
    struct api_call *watched;
    struct refused *refused;
    size_t refused_n;
    int64_t doubts;    /* how many refusals so far may have been of a new token */
    int64_t asked;     /* the doubts before the last read barrier that began */
    int64_t answered;  /* those before the last one that ended */
    int64_t confirmed; /* those before the last one that succeeded */
    struct guesser guessers[GUESSERS_MAX];
    size_t guessers_n;
    int64_t members_sum;
    int64_t look_ms;
    int64_t logged_ms;
    int suppressed;
};

/* --- whether the state can be trusted --------------------------------------------------------- */

static int explain_stale(struct daemon *d, struct err *err)
{
    int64_t away = heartbeat_unsynced_ms(d->member->heartbeat);
    char host[HOSTPORT_HOST_MAX];
    hostport_host(d->address, host);
    if (space_is_short(d))
        return err_set_reason(err, ERR_UNAVAILABLE, REASON_DISK_FULL, d->name,
                              "the disk on %s is full, so it cannot check tokens and serves only "
                              "its local socket; run 'ssh %s wherry status'",
                              d->name, host);
    if (consensus_leader(d->consensus) != 0)
        return err_set_reason(err, ERR_UNAVAILABLE, REASON_NO_LEADER, host,
                              "%s has not caught up with the leader, so it cannot check tokens and "
                              "serves only its local socket; try again, or use another node",
                              d->name);
    cleanup_free char *since = away == INT64_MAX ? str_copy("since its daemon started")
                                                 : str_printf("for %lld s", (long long)away / 1000);
    return err_set_reason(err, ERR_UNAVAILABLE, REASON_NO_LEADER, host,
                          "no majority: %s has had no leader %s, so it cannot check tokens and "
                          "serves only its local socket; start the other nodes, or run 'ssh %s "
                          "wherry status'",
                          host, since, host);
}

int callers_check_state(struct daemon *d, struct err *err)
{
    struct heartbeat *h = d->member->heartbeat;
    bool stuck = space_refuses_changes(d) && heartbeat_behind(h) > 0;
    return stuck || heartbeat_unsynced_ms(h) > CALLERS_STALE_MS ? explain_stale(d, err) : 0;
}

/* A follower with a full disk hears of what it has missed only with the next heartbeat. */
static bool has_current_state(const struct daemon *d)
{
    return daemon_is_synced(d) && (!space_refuses_changes(d) || consensus_is_ready(d->consensus));
}

/* It reads, and neither keys nor the files of containers and backups. */
static bool only_looks(const struct call *call)
{
    const struct verb *verb = api_verb(str_or_empty(call->verb));
    return verb && verb_only_reads(verb) &&
           ((verb->flags & VERB_VIEWER) || str_ends(verb->name, ".list"));
}

/* This is how a full node gets room again, and the node that passed it on has checked the token. */
static bool is_forwarded_halt(const struct api_call *c, const struct call *call)
{
    return c->from != 0 && str_equal(call->verb, "service.halt");
}

/* An invitation or an identity is good for nothing but a login. */
static int read_caller(struct api_call *c, const struct call *call, struct err *err)
{
    struct daemon *d = c->daemon;
    if (str_equal(call->verb, "page.login"))
        return caller_from_invitation(d->store, call->token, c->http_identity, daemon_now_ms(d),
                                      &c->caller, err);
    return caller_from_token(d->store, call->token, daemon_now_ms(d), &c->caller, err);
}

static bool needs_confirming(const struct daemon *d, const struct call *call)
{
    if (has_current_state(d))
        return false;
    bool leaderless = !daemon_is_synced(d) && heartbeat_behind(d->member->heartbeat) == 0;
    return !leaderless || !only_looks(call);
}

/* --- those who are served --------------------------------------------------------------------- */

static void watch(struct callers *callers, struct api_call *c)
{
    c->watcher = callers;
    c->prev = NULL;
    c->next = callers->watched;
    if (c->next)
        c->next->prev = c;
    callers->watched = c;
}

void callers_done(struct api_call *c)
{
    struct callers *callers = c->watcher;
    if (!callers)
        return;
    if (c->prev)
        c->prev->next = c->next;
    else
        callers->watched = c->next;
    if (c->next)
        c->next->prev = c->prev;
    c->watcher = NULL;
}

/* A number for the secret that a connection showed. */
static int64_t tag_of(const struct token *token)
{
    int64_t tag = 0;
    size_t len = token->hash.len < sizeof(tag) ? token->hash.len : sizeof(tag);
    memcpy(&tag, token->hash.data, len);
    return tag ? tag : 1;
}

static void let_in(struct callers *callers, struct api_call *c)
{
    if (c->server)
        server_tag(c->server, tag_of(&c->caller.token));
    watch(callers, c);
}

/* Read when the first connection is looked at. */
struct good_tokens {
    struct daemon *daemon;
    bool read;
    struct token *tokens;
    size_t n;
};

static bool is_over(void *arg, int64_t tag)
{
    struct good_tokens *good = arg;
    if (!good->read)
        store_list(good->daemon->store, TABLE_TOKEN, BY_NONE, 0, &good->tokens, &good->n);
    good->read = true;
    for (size_t i = 0; i < good->n; i++)
        if (tag_of(&good->tokens[i]) == tag)
            return caller_token_is_over(good->daemon->store, &good->tokens[i],
                                        daemon_now_ms(good->daemon));
    return true;
}

/* End the calls whose token is not good any more, and the connections that showed it. */
static void look(struct callers *callers)
{
    struct daemon *d = callers->daemon;
    struct err stale = {0};
    struct err gone;
    bool served = callers_check_state(d, &stale) == 0;
    for (struct api_call *c = callers->watched, *next; c; c = next) {
        next = c->next;
        if (!caller_is_valid(d->store, &c->caller, daemon_now_ms(d))) {
            caller_explain_invalid(d->store, &c->caller, daemon_now_ms(d), &gone);
            api_cut(c, &gone);
        } else if (!served) {
            api_cut(c, &stale);
        }
    }
    struct good_tokens good = {.daemon = d};
    server_end_if(d->server, is_over, &good);
    record_free_list(&token_type, good.tokens, good.n);
}

void callers_addresses(struct daemon *d, char ***ret_addresses, size_t *ret_n)
{
    struct node *nodes;
    size_t n;
    size_t kept = 0;
    store_list(d->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    char **addresses = mem_alloc(2 * n, sizeof(*addresses));
    for (size_t i = 0; i < n; i++) {
        const char *address = str_or_empty(nodes[i].address);
        const char *colon = strrchr(address, ':');
        if (colon && nodes[i].call_port > 0)
            addresses[kept++] = str_printf("%.*s:%lld", (int)(colon - address), address,
                                           (long long)nodes[i].call_port);
    }
    for (size_t i = 0; i < n; i++)
        if (hostport_port(nodes[i].address6) > 0)
            addresses[kept++] =
                hostport_with_port(nodes[i].address6, hostport_port(nodes[i].address6) + 1);
    record_free_list(&node_type, nodes, n);
    *ret_addresses = addresses;
    *ret_n = kept;
}

static void sum_addresses(struct callers *callers)
{
    char **addresses;
    size_t n;
    callers_addresses(callers->daemon, &addresses, &n);
    callers->members_sum = wire_addresses_sum(addresses, n);
    for (size_t i = 0; i < n; i++)
        free(addresses[i]);
    free(addresses);
}

int64_t callers_members_sum(const struct callers *callers)
{
    return callers->members_sum;
}

static void on_change(void *self, uint64_t tables)
{
    struct callers *callers = self;
    if (tables & TABLE_BIT(TABLE_TOKEN) || (tables & TABLE_BIT(TABLE_STACK) && callers->watched))
        look(callers);
    if (tables & TABLE_BIT(TABLE_NODE))
        sum_addresses(callers);
}

/* --- those who are refused -------------------------------------------------------------------- */

static struct guesser *guesser_of(struct callers *callers, const char *source, int64_t now)
{
    struct guesser *oldest = &callers->guessers[0];
    for (size_t i = 0; i < callers->guessers_n; i++) {
        struct guesser *g = &callers->guessers[i];
        if (strcmp(g->source, source) == 0)
            return g;
        if (g->at_ms < oldest->at_ms)
            oldest = g;
    }
    if (callers->guessers_n < GUESSERS_MAX)
        oldest = &callers->guessers[callers->guessers_n++];
    *oldest = (struct guesser){.at_ms = now};
    str_fill(oldest->source, sizeof(oldest->source), source);
    return oldest;
}

/* Count a failure; how long its answer takes. */
static int64_t count_failure(struct callers *callers, const char *source, int64_t now)
{
    struct guesser *g = guesser_of(callers, source, now);
    int64_t forgiven = (now - g->at_ms) / FORGIVE_MS;
    g->failures = forgiven >= g->failures ? 0 : g->failures - (int)forgiven;
    g->failures++;
    g->at_ms = now;
    int doublings = g->failures - FREE_FAILURES;
    if (doublings < 0)
        doublings = 0;
    return (int64_t)REFUSE_MS << (doublings < REFUSE_DOUBLE ? doublings : REFUSE_DOUBLE);
}

static void log_failure(struct callers *callers, const char *source, const struct err *err,
                        int64_t now)
{
    if (callers->logged_ms && now - callers->logged_ms < LOG_MS) {
        callers->suppressed++;
        return;
    }
    if (callers->suppressed)
        log_warn("api", "rejected a request from %s: %s (and %d earlier requests)", source,
                 err->msg, callers->suppressed);
    else
        log_warn("api", "rejected a request from %s: %s", source, err->msg);
    callers->logged_ms = now;
    callers->suppressed = 0;
}

static size_t waiting_from(const struct callers *callers, const char *source)
{
    size_t n = 0;
    for (const struct refused *r = callers->refused; r; r = r->next)
        n += strcmp(r->source, source) == 0;
    return n;
}

static void refused_free(struct refused *r)
{
    record_release(&call_type, &r->call);
    free(r);
}

static void on_caught_up(void *arg, const struct err *failed)
{
    struct callers *callers = arg;
    callers->answered = callers->asked;
    if (failed->code == 0)
        callers->confirmed = callers->asked;
}

/* Even a node that is in sync lacks a new token until its disk has synced. The refusals share one
 * barrier at a time, so that guessing tokens cannot crowd out reads. */
static void catch_up(struct callers *callers)
{
    struct daemon *d = callers->daemon;
    if (callers->asked < callers->doubts && callers->answered == callers->asked && !d->stopping &&
        has_current_state(d) &&
        read_barrier_wait(d->reach->read, READ_TIMEOUT_MS, on_caught_up, callers) == 0)
        callers->asked = callers->doubts;
}

/* Keep @c for its refusal. */
static void refuse_later(struct callers *callers, struct api_call *c, const struct call *call,
                         const char *source, const struct err *err)
{
    int64_t now = clock_boot_ms();
    int64_t wait = count_failure(callers, source, now);
    log_failure(callers, source, err, now);
    if (callers->refused_n >= REFUSED_MAX || waiting_from(callers, source) >= REFUSED_SOURCE_MAX) {
        api_hang_up(c);
        return;
    }
    struct refused *r = mem_alloc(1, sizeof(*r));
    struct call copy = *call; /* shallow */
    r->c = c;
    r->whole = call->body.len <= KEPT_BODY_MAX;
    if (!r->whole)
        copy.body = (struct bytes){0};
    record_copy(&call_type, &copy, &r->call);
    r->at_ms = now + wait;
    r->err = *err;
    r->doubt = err->reason == REASON_INVALID_TOKEN ? ++callers->doubts : 0;
    str_fill(r->source, sizeof(r->source), source);
    r->next = callers->refused;
    callers->refused = r;
    callers->refused_n++;
    catch_up(callers);
    controller_wake_in(callers->controller, TICK_MS);
}

/* The time of @r has come, or its token has become known meanwhile. True: it is through. */
static bool settle(struct callers *callers, struct refused *r, int64_t now)
{
    struct daemon *d = callers->daemon;
    struct err err;
    bool current = !d->stopping && has_current_state(d);
    const bool is_confirmed = r->doubt > 0 && r->doubt <= callers->confirmed && !d->stopping;
    if (r->whole && (current || is_confirmed) && read_caller(r->c, &r->call, &err) == 0) {
        let_in(callers, r->c);
        api_dispatch(r->c, &r->call);
        return true;
    }
    const bool is_catching_up =
        r->doubt > callers->answered && (current || r->doubt <= callers->asked);
    if ((now < r->at_ms || is_catching_up) && !d->stopping)
        return false;
    /* It may be a new token that this node has not heard of. */
    if (r->doubt > callers->confirmed && !d->stopping)
        explain_stale(d, &r->err);
    api_fail(r->c, &r->err);
    return true;
}

static void settle_all(struct callers *callers)
{
    int64_t now = clock_boot_ms();
    struct refused *list = callers->refused;
    callers->refused = NULL;
    for (struct refused *next; list; list = next) {
        next = list->next;
        if (settle(callers, list, now)) {
            callers->refused_n--;
            refused_free(list);
        } else {
            list->next = callers->refused;
            callers->refused = list;
        }
    }
}

/* --- those who come --------------------------------------------------------------------------- */

/* A call whose token was good by a state that may be stale. */
struct unconfirmed {
    struct callers *callers;
    struct api_call *c;
    struct call call; /* a copy */
};

static void on_confirmed(void *arg, const struct err *failed)
{
    cleanup_free struct unconfirmed *u = arg;
    struct api_call *c = u->c;
    struct daemon *d = c->daemon;
    struct err err = *failed;
    if (d->stopping)
        err_set(&err, ERR_UNAVAILABLE, "this node is shutting down");
    else if (err.code == ERR_UNAVAILABLE)
        explain_stale(d, &err);
    else if (err.code == 0 && !caller_is_valid(d->store, &c->caller, daemon_now_ms(d)))
        caller_explain_invalid(d->store, &c->caller, daemon_now_ms(d), &err);
    if (err.code != 0) {
        api_fail(c, &err);
    } else {
        let_in(u->callers, c);
        api_dispatch(c, &u->call);
    }
    record_release(&call_type, &u->call);
}

/* A change waits as long as it would for its turn in the log. Returns as callers_admit(). */
static int confirm_later(struct callers *callers, struct api_call *c, const struct call *call,
                         struct err *err)
{
    struct daemon *d = callers->daemon;
    int64_t timeout_ms = only_looks(call) || space_refuses_changes(d) ? CONFIRM_BRIEF_MS
                         : propose_is_hopeless(d)                     ? PROPOSE_HOPELESS_MS
                                                                      : PROPOSE_TIMEOUT_MS;
    struct unconfirmed *u = mem_alloc(1, sizeof(*u));
    *u = (struct unconfirmed){.callers = callers, .c = c};
    if (read_barrier_wait(d->reach->read, timeout_ms, on_confirmed, u) < 0) {
        free(u);
        return explain_stale(d, err);
    }
    record_copy(&call_type, call, &u->call);
    return ERR_DENIED;
}

int callers_admit(struct callers *callers, struct api_call *c, const struct call *call,
                  struct err *err)
{
    struct daemon *d = callers->daemon;
    if (d->stopping)
        return err_set(err, ERR_UNAVAILABLE, "this node is shutting down");
    bool checked = is_forwarded_halt(c, call);
    if (!checked && callers_check_state(d, err) < 0)
        return ERR_UNAVAILABLE;
    int rv = read_caller(c, call, err);
    if (rv == 0 && !checked && needs_confirming(d, call))
        return confirm_later(callers, c, call, err);
    if (rv == 0) {
        let_in(callers, c);
        return 0;
    }
    if (rv == ERR_INVALID && !*str_or_empty(call->token))
        err_set(err, ERR_DENIED,
                "a token is required: run 'wherry token create' on a node, then save it with "
                "'wherry login' or send it as 'Authorization: Bearer TOKEN'");
    else if (rv == ERR_INVALID)
        err->code = ERR_DENIED;
    char source[SOURCE_TEXT];
    str_fill(source, sizeof(source),
             c->server       ? server_source(c->server)
             : c->http_reply ? c->http_source
                             : "another node");
    refuse_later(callers, c, call, source, err);
    return ERR_DENIED;
}

/* --- beginning and end ------------------------------------------------------------------------ */

static void step(void *self)
{
    struct callers *callers = self;
    int64_t now = clock_boot_ms();
    settle_all(callers);
    if (callers->refused_n == 0) {
        controller_tick(callers->controller, LOOK_MS);
    } else {
        catch_up(callers);
        controller_wake_in(callers->controller, TICK_MS);
    }
    if (now < callers->look_ms)
        return;
    callers->look_ms = now + LOOK_MS - TICK_MS;
    look(callers);
}

static void stop(void *self)
{
    struct callers *callers = self;
    settle_all(callers);
    while (callers->watched)
        callers_done(callers->watched);
    callers->daemon->verbs->callers = NULL;
}

static const struct controller_ops ops = {
    .flags = CONTROLLER_STOPS_LAST,
    .tables = TABLE_BIT(TABLE_TOKEN) | TABLE_BIT(TABLE_NODE) | TABLE_BIT(TABLE_STACK),
    .step = step,
    .on_change = on_change,
    .stop = stop,
    .release = free,
};

void callers_start(struct daemon *d)
{
    struct callers *callers = d->verbs->callers = mem_alloc(1, sizeof(*callers));
    callers->daemon = d;
    callers->controller = controller_new(d, &ops, callers);
    sum_addresses(callers);
    controller_tick(callers->controller, LOOK_MS);
}
