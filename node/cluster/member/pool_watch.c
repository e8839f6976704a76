/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/member/pool_watch.h"

#include "base/base.h"
#include "base/net/hostport.h"
#include "base/time/clock.h"
#include "node/cluster/member/controller_propose.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/common/daemon.h"
#include "node/common/waiters.h"
#include "runtime/net/host_survey.h"
#include "store/level.h"
#include "store/network/outside_use.h"
#include "store/store.h"

enum {
    SURVEY_GATHER_MS = 1000,
    SURVEY_RETRY_MS = 10000,
    PROTECT_WAIT_MS = 5000,
    MANY_ROUTES = 20000,
    ROUTES_PER_REST_MS = 4, /* so that surveys take well under 1 % of a processor */
};

struct pool_watch {
    struct daemon *daemon;
    struct controller *controller;
    struct host_survey survey;
    int64_t rest_until_ms;
    int64_t wanted, begun, finished; /* the numbers of requests */
    int64_t protecting;              /* the number of the last one from pool_watch_protect() */
    struct address_use callers[OUTSIDE_CONNECTIONS_MAX]; /* that are still to be reported */
    size_t callers_n;

    /* The job has these while it runs. */
    struct network_prefix *ranges; /* the pool, and then the networks outside it */
    size_t ranges_n;
    struct host_survey next;
    struct err err;
};

/* --- reports ---------------------------------------------------------------------------------- */

static void finish_round(struct pool_watch *w)
{
    const bool is_awaited = w->finished < w->begun;
    w->finished = w->begun;
    if (is_awaited && !controller_is_stopped(w->controller))
        waiters_wake(w->daemon->waiters);
}

static void on_pool_reported(void *arg, const struct change_result *result)
{
    struct pool_watch *w = arg;
    if (result->err.code != 0)
        controller_wake_in(w->controller, SURVEY_RETRY_MS);
    finish_round(w);
}

static void add_to_report(const struct pool_watch *w, const struct address_use *use,
                          struct change_pool_report *report)
{
    if (netprefix_contains(&w->ranges[0], &use->range.address))
        LIST_ADD(report->uses) = outside_use_of(use);
}

/* A caller in one of the cluster's networks is a container. */
static void add_callers(struct pool_watch *w, const struct cluster *cluster,
                        struct change_pool_report *report)
{
    struct network *networks = NULL;
    size_t n = 0;
    if (w->callers_n > 0)
        store_list(w->daemon->store, TABLE_NETWORK, BY_NONE, 0, &networks, &n);
    for (size_t i = 0; i < w->callers_n; i++) {
        size_t k = 0;
        while (k < n && !outside_uses_find_cut(cluster, &networks[k], &w->callers[i], 1))
            k++;
        if (k == n)
            add_to_report(w, &w->callers[i], report);
    }
    w->callers_n = 0;
    record_free_list(&network_type, networks, n);
}

static void report_uses(struct pool_watch *w)
{
    struct daemon *d = w->daemon;
    cleanup_of(cluster) struct cluster cluster = {0};
    cleanup_of(node) struct node self = {0};
    cleanup_of(change_pool_report) struct change_pool_report report = {.node_id = d->id};
    struct address_use own = {.kind = USE_ADDRESS, .range.length = NETIP_BITS};
    if (controller_is_stopped(w->controller) || w->err.code != 0 || d->removed || d->is_copy ||
        store_level(d->store) < OUTSIDE_USE_LEVEL ||
        store_get(d->store, TABLE_CLUSTER, 1, &cluster) < 0 ||
        store_get(d->store, TABLE_NODE, d->id, &self) < 0) {
        finish_round(w);
        return;
    }
    for (size_t i = 0; i < w->survey.uses_n; i++) {
        const struct address_use *use = &w->survey.uses[i];
        if (!use_kind_is_connection(use->kind) ||
            (use->kind == USE_SSH_CLIENT && !use->is_blocked && w->protecting > w->finished))
            add_to_report(w, use, &report);
    }
    if (hostport_parse(self.address, &own.range.address, NULL))
        add_to_report(w, &own, &report);
    add_callers(w, &cluster, &report);
    if (outside_uses_merge(&cluster, self.name, report.uses, report.uses_n))
        controller_propose(w->controller, CHANGE_POOL_REPORT, &report, on_pool_reported, w);
    else
        finish_round(w);
}

/* --- surveys ---------------------------------------------------------------------------------- */

static void work_survey(void *arg)
{
    struct pool_watch *w = arg;
    if (host_survey_init(&w->next, w->ranges, w->ranges_n, &w->err) == 0)
        w->err = (struct err){0};
}

static void done_survey(void *arg)
{
    struct pool_watch *w = arg;
    if (w->err.code == 0) {
        host_survey_release(&w->survey);
        w->survey = w->next;
    } else {
        controller_wake_in(w->controller, SURVEY_RETRY_MS);
    }
    if (w->survey.routes_n >= MANY_ROUTES)
        w->rest_until_ms = clock_boot_ms() + (int64_t)w->survey.routes_n / ROUTES_PER_REST_MS;
    report_uses(w);
}

static void add_watched_range(struct pool_watch *w, const char *text)
{
    struct network_prefix range;
    if (netprefix_parse(str_or_empty(text), &range))
        LIST_ADD(w->ranges) = range;
}

static void step_pool_watch(void *self)
{
    struct pool_watch *w = self;
    cleanup_of(cluster) struct cluster cluster = {0};
    struct network *networks;
    size_t n;
    const int64_t rest_ms = w->rest_until_ms - clock_boot_ms();
    w->begun = w->wanted;
    if (rest_ms > 0)
        controller_wake_in(w->controller, rest_ms);
    if (rest_ms > 0 || store_get(w->daemon->store, TABLE_CLUSTER, 1, &cluster) < 0) {
        report_uses(w);
        return;
    }
    w->ranges_n = 0;
    add_watched_range(w, cluster.pool);
    store_list(w->daemon->store, TABLE_NETWORK, BY_NONE, 0, &networks, &n);
    for (size_t i = 0; i < n; i++) {
        if (networks[i].own_range && !networks[i].lan.on)
            add_watched_range(w, networks[i].prefix);
        if (networks[i].own_range6)
            add_watched_range(w, networks[i].prefix6);
    }
    record_free_list(&network_type, networks, n);
    controller_job(w->controller, POOL_CHECKS, work_survey, done_survey, w);
}

static void release_pool_watch(void *self)
{
    struct pool_watch *w = self;
    host_survey_release(&w->survey);
    free(w->ranges);
    free(w);
}

void pool_watch_start(struct daemon *d)
{
    static const struct controller_ops watch_ops = {
        .flags = CONTROLLER_SERIAL,
        .tables = TABLE_BIT(TABLE_CLUSTER),
        .gather_ms = SURVEY_GATHER_MS,
        .step = step_pool_watch,
        .release = release_pool_watch,
    };
    struct pool_watch *w = d->member->pool_watch = mem_alloc(1, sizeof(*w));
    w->daemon = d;
    w->controller = controller_new(d, &watch_ops, w);
    controller_wake(w->controller);
}

void pool_watch_on_routes(struct daemon *d)
{
    if (d->member->pool_watch)
        controller_wake(d->member->pool_watch->controller);
}

const struct host_survey *pool_watch_survey(const struct daemon *d)
{
    return d->member->pool_watch ? &d->member->pool_watch->survey : NULL;
}

/* --- requests --------------------------------------------------------------------------------- */

struct survey_request {
    const struct pool_watch *watch;
    int64_t number;
    void (*done)(void *arg);
    void *arg;
};

static bool poll_survey(void *arg, bool last)
{
    struct survey_request *request = arg;
    if (!last && request->watch->finished < request->number)
        return false;
    request->done(request->arg);
    free(request);
    return true;
}

void pool_watch_refresh(struct daemon *d, int64_t wait_ms, void (*done)(void *arg), void *arg)
{
    struct pool_watch *w = d->member->pool_watch;
    if (!w || d->stopping) {
        done(arg);
        return;
    }
    const struct survey_request request = {w, ++w->wanted, done, arg};
    controller_wake_in(w->controller, 0);
    waiters_add(d->waiters, wait_ms, poll_survey, mem_copy(&request, sizeof(request)));
}

void pool_watch_protect(struct daemon *d, const char *caller, void (*done)(void *arg), void *arg)
{
    struct pool_watch *w = d->member->pool_watch;
    struct address_use use = {.kind = USE_CALLER, .range.length = NETIP_BITS};
    if (w)
        w->protecting = w->wanted + 1;
    if (w && w->callers_n < ARRAY_SIZE(w->callers) &&
        hostport_parse(caller, &use.range.address, NULL))
        w->callers[w->callers_n++] = use;
    pool_watch_refresh(d, PROTECT_WAIT_MS, done, arg);
}
