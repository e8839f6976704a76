/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/probe/prober.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/monitor/status/diagnose.h"
#include "node/network/probe/survey_report.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/network/netsync.h"
#include "runtime/net/firewall/ruleset.h"

#include <errno.h>
#include <netinet/in.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <stdint.h>

static int check_dates(const X509 *cert, int64_t now_ms, struct err *err)
{
    const time_t now = (time_t)(now_ms / 1000);
    if (ASN1_TIME_cmp_time_t(X509_get0_notBefore(cert), now) > 0)
        return err_set(err, ERR_FAILED, "its certificate is not valid yet");
    if (ASN1_TIME_cmp_time_t(X509_get0_notAfter(cert), now) < 0)
        return err_set(err, ERR_FAILED, "its certificate has expired");
    return 0;
}

static int shake_hands(SSL *tls, int fd, const char *host, int64_t now_ms, struct err *err)
{
    cleanup_free char *name =
        *host == '*' ? str_printf("wherry-probe%s", host + 1) : str_copy(host);
    SSL_set_tlsext_host_name(tls, name);
    if (SSL_set_fd(tls, fd) != 1 || SSL_connect(tls) != 1 || !SSL_get0_peer_certificate(tls))
        return err_set(err, ERR_FAILED, "the TLS handshake fails");
    const int rv = check_dates(SSL_get0_peer_certificate(tls), now_ms, err);
    /* HAProxy logs a connection that is reset before it has seen the handshake's end. */
    char byte;
    if (SSL_shutdown(tls) == 0)
        SSL_read(tls, &byte, 1);
    return rv;
}

/* Make a TLS handshake for @host with 127.0.0.1:443, and send no request. Fails with a clause that
 * says why if the certificate is missing, or is not valid at the wall-clock time @now_ms. */
static int served_cert_check(const char *host, int64_t now_ms, struct err *err)
{
    const struct timeval timeout = {.tv_sec = 2};
    const struct sockaddr_in ingress = {
        .sin_family = AF_INET, .sin_port = htons(443), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    cleanup_close int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout)) < 0 ||
        setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout)) < 0 ||
        connect(fd, (const struct sockaddr *)&ingress, sizeof(ingress)) < 0)
        return 0; /* the probe of the port decides whether that matters */
    SSL_CTX *context = SSL_CTX_new(TLS_client_method());
    SSL *tls = context ? SSL_new(context) : NULL;
    const int rv = tls ? shake_hands(tls, fd, host, now_ms, err) : 0;
    SSL_free(tls);
    SSL_CTX_free(context);
    ERR_clear_error();
    return rv;
}

#define UNDECIDED "probing" /* the condition of a finding */

enum {
    SELDOM_MS = 300000,
    CHANGE_MS = 5000,        /* from a change to its sweep, so that a burst has only one */
    FRESH_MS = 1000,         /* how long a sweep is fresh, */
    FRESH_PER_PATH_MS = 100, /* and longer if it has cost more */
    AGAIN_MS = 500,          /* between two probes of a path whose verdict is not confirmed */
    ROUND_MS = 1000,         /* after this time, a round begins no further probe */
    CAUSE_MS = 60000,        /* how long the cause of a failure is not looked for again */
};

struct prober_waiter {
    int64_t until_ms;
    void (*done)(void *arg);
    void *arg;
};

/* The times are boot times. */
struct prober {
    struct daemon *daemon;
    struct controller *controller;
    struct survey survey;
    int64_t first_service;
    struct ruleset_memory trap; /* only jobs use it */
    bool may_have_trap;
    bool is_sweeping;
    int64_t sweep_ms;      /* when the last sweep began */
    int64_t swept_ms;      /* when it ended */
    int64_t next_sweep_ms; /* 0: none is planned */
    int64_t next_round_ms;
    int64_t changes, changed_ms; /* netsync_changes(), and when it was seen to differ */
    struct prober_waiter *waiters;
    size_t waiters_n;
    /* The ports that have been open, with their links. The survey would forget one while the node
     * of its task is out of reach, or while other services have their turn. */
    struct path_probe *opened;
    size_t opened_n;
};

struct round_item {
    struct survey_path *path; /* the job only reads it */
    struct path_result result;
    int64_t began_ms, ended_ms; /* 0: the round has ended before it */
};

struct round {
    struct prober *prober;
    struct round_item *items;
    size_t items_n;
    int64_t wall_ms;
    bool has_run;
};

static void sweep_within(struct prober *p, int64_t ms)
{
    const int64_t at_ms = clock_boot_ms() + ms;
    if (!p->next_sweep_ms || at_ms < p->next_sweep_ms)
        p->next_sweep_ms = at_ms;
    controller_wake_in(p->controller, ms);
}

/* --- what is due ------------------------------------------------------------------------------ */

static bool is_suspect(const struct survey_path *path)
{
    return path->history.last.verdict > PATH_OPEN && !path->history.is_confirmed;
}

static bool is_broken(const struct survey_path *path)
{
    return path->history.last.verdict == PATH_BROKEN && !path->is_link;
}

/* What the owner has closed is left in peace, because each probe may add a line to a log. */
static bool is_due(const struct prober *p, const struct survey_path *path, int64_t now_ms)
{
    const int64_t probed_ms = path->history.probed_ms;
    if (survey_report_severity(path, now_ms) != SEVERITY_NOTE)
        return is_suspect(path) || probed_ms < p->sweep_ms;
    if (is_suspect(path))
        return now_ms - path->history.since_ms >= SURVEY_CONFIRM_MS;
    return probed_ms < p->sweep_ms &&
           (probed_ms < p->changed_ms || now_ms - probed_ms >= SELDOM_MS);
}

static struct path_probe *find_opened(const struct prober *p, const struct path_probe *probe)
{
    for (size_t i = 0; i < p->opened_n; i++) {
        struct path_probe *known = &p->opened[i];
        if (known->kind == probe->kind && known->six == probe->six && known->port == probe->port &&
            netip_equal(&known->address, &probe->address))
            return known;
    }
    return NULL;
}

static void note_open_links(struct prober *p, struct path_probe probe, uint64_t links)
{
    struct path_probe *known = find_opened(p, &probe);
    probe.open_links = links;
    if (known)
        known->open_links |= links;
    else if (links)
        LIST_ADD(p->opened) = probe;
}

/* One broken path is enough to say, and the others would each take a timeout. */
static void choose_paths(struct prober *p, struct round *round, int64_t now_ms)
{
    const struct survey_path *broken = NULL;
    for (size_t i = 0; i < p->survey.paths_n && !broken; i++)
        broken = is_broken(&p->survey.paths[i]) ? &p->survey.paths[i] : NULL;
    for (size_t i = 0; i < p->survey.paths_n; i++) {
        struct survey_path *path = &p->survey.paths[i];
        if ((broken && path != broken) || !is_due(p, path, now_ms))
            continue;
        const int64_t cause_ms = path->history.cause_ms;
        const bool cause_is_old = cause_ms < p->changed_ms || now_ms - cause_ms > CAUSE_MS;
        const struct path_probe *opened = find_opened(p, &path->probe);
        path->probe.open_links = opened ? opened->open_links : 0;
        path->probe.wants_cause = path->history.last.verdict > PATH_OPEN &&
                                  now_ms - path->history.since_ms >= SURVEY_CONFIRM_MS &&
                                  (is_suspect(path) || cause_is_old);
        LIST_ADD(round->items) = (struct round_item){.path = path};
    }
}

static void renew_survey(struct prober *p)
{
    struct survey next;
    survey_init(&next, p->daemon, p->first_service);
    for (size_t i = 0; i < next.paths_n; i++) {
        const struct survey_path *known = survey_find(&p->survey, &next.paths[i]);
        if (known)
            next.paths[i].history = known->history;
    }
    survey_release(&p->survey);
    p->survey = next;
}

/* Return true if a path with a confirmed, or else an unconfirmed, verdict is worse than a note. */
static bool has_failure(const struct prober *p, bool confirmed)
{
    for (size_t i = 0; i < p->survey.paths_n; i++)
        if (p->survey.paths[i].history.is_confirmed == confirmed &&
            survey_report_severity(&p->survey.paths[i], clock_boot_ms()) > SEVERITY_NOTE)
            return true;
    return false;
}

/* --- rounds ----------------------------------------------------------------------------------- */

static void probe_certificate(const char *host, int64_t wall_ms, struct path_result *ret)
{
    struct err err = {0};
    ret->verdict = served_cert_check(host, wall_ms, &err) == 0 ? PATH_OPEN : PATH_BROKEN;
    str_fill(ret->cause, sizeof(ret->cause), err.msg);
}

static void work_round(void *arg)
{
    struct round *round = arg;
    const int64_t end_ms = clock_boot_ms() + ROUND_MS;
    struct path_probes *probes;
    struct err err;
    if (path_probes_open(&round->prober->survey.node, &round->prober->trap, &probes, &err) < 0)
        return;
    round->has_run = true;
    for (size_t i = 0; i < round->items_n; i++) {
        struct round_item *item = &round->items[i];
        item->began_ms = clock_boot_ms();
        if (item->path->host)
            probe_certificate(item->path->host, round->wall_ms, &item->result);
        else
            path_probe_run(probes, &item->path->probe, &item->result);
        item->ended_ms = clock_boot_ms();
        if (item->ended_ms > end_ms || item->result.verdict == PATH_BROKEN)
            break;
    }
    path_probes_close(probes);
}

static void end_sweep(struct prober *p)
{
    p->is_sweeping = false;
    p->swept_ms = clock_boot_ms();
    if (!has_failure(p, true))
        p->first_service = p->survey.next_service;
    for (size_t i = 0; i < p->survey.paths_n; i++)
        if (is_suspect(&p->survey.paths[i]) && !has_failure(p, true))
            sweep_within(p, SURVEY_CONFIRM_MS); /* nobody waits for a note */
    if (store_count(p->daemon->store, TABLE_TASK) > 0)
        sweep_within(p, SELDOM_MS);
}

static void done_round(void *arg)
{
    cleanup_free struct round *round = arg;
    cleanup_free struct round_item *items = round->items;
    struct prober *p = round->prober;
    const int64_t now_ms = clock_boot_ms();
    bool is_complete = true;
    if (controller_is_stopped(p->controller))
        return;
    for (size_t i = 0; i < round->items_n; i++) {
        struct survey_path *path = items[i].path;
        is_complete &=
            items[i].ended_ms && !is_broken(path) && items[i].result.verdict <= PATH_OPEN;
        if (!items[i].ended_ms)
            continue;
        const bool was_confirmed = !is_suspect(path);
        if (path->probe.wants_cause) {
            path->history.cause_ms = items[i].began_ms;
            path->history.last.cause[0] = '\0';
        }
        note_open_links(p, path->probe, items[i].result.open_links);
        survey_report_note(&path->history, &items[i].result, items[i].began_ms, items[i].ended_ms);
        path->history.is_confirmed &= was_confirmed || path->probe.wants_cause;
    }
    p->next_round_ms = has_failure(p, false) ? now_ms + AGAIN_MS : 0;
    if (is_complete || !round->has_run)
        end_sweep(p);
    controller_wake_in(p->controller, 0);
}

static void work_clear(void *arg)
{
    struct prober *p = arg;
    path_probes_clear(&p->trap);
}

static void done_clear(void *arg)
{
    struct prober *p = arg;
    controller_wake_in(p->controller, 0);
}

static void begin_round(struct prober *p, int64_t now_ms)
{
    struct round round = {.prober = p, .wall_ms = daemon_now_ms(p->daemon)};
    renew_survey(p);
    choose_paths(p, &round, now_ms);
    if (round.items_n > 0) {
        p->may_have_trap = true;
        controller_job(p->controller, POOL_CHECKS, work_round, done_round,
                       mem_copy(&round, sizeof(round)));
        return;
    }
    end_sweep(p);
    if (p->may_have_trap && store_count(p->daemon->store, TABLE_TASK) == 0) {
        p->may_have_trap = false;
        controller_job(p->controller, POOL_CHECKS, work_clear, done_clear, p);
    }
}

/* --- the controller --------------------------------------------------------------------------- */

static void answer_waiters(struct prober *p, bool all)
{
    const int64_t now_ms = clock_boot_ms();
    for (size_t i = 0; i < p->waiters_n;) {
        const struct prober_waiter waiter = p->waiters[i];
        if (all || now_ms >= waiter.until_ms) {
            p->waiters[i] = p->waiters[--p->waiters_n];
            waiter.done(waiter.arg);
        } else {
            controller_wake_in(p->controller, waiter.until_ms - now_ms);
            i++;
        }
    }
}

static void begin_sweep(struct prober *p)
{
    p->is_sweeping = true;
    p->sweep_ms = clock_boot_ms();
    p->next_sweep_ms = 0;
}

static void step_prober(void *self)
{
    struct prober *p = self;
    const int64_t now_ms = clock_boot_ms();
    if (!p->is_sweeping) {
        answer_waiters(p, true);
        if (p->next_sweep_ms && now_ms >= p->next_sweep_ms)
            begin_sweep(p);
    }
    if (p->is_sweeping && now_ms < p->next_round_ms)
        controller_wake_in(p->controller, p->next_round_ms - now_ms);
    else if (p->is_sweeping && !controller_is_busy(p->controller))
        begin_round(p, now_ms);
    if (!p->is_sweeping && p->next_sweep_ms)
        controller_wake_in(p->controller,
                           p->next_sweep_ms > now_ms ? p->next_sweep_ms - now_ms : 0);
    answer_waiters(p, !p->is_sweeping);
}

static int64_t sweep_cost_ms(const struct prober *p)
{
    return FRESH_PER_PATH_MS * (int64_t)p->survey.paths_n;
}

static void on_tasks_changed(void *self, uint64_t tables)
{
    struct prober *p = self;
    (void)tables;
    if (p->may_have_trap || store_count(p->daemon->store, TABLE_TASK) > 0)
        sweep_within(p, CHANGE_MS + sweep_cost_ms(p));
}

static void stop_prober(void *self)
{
    answer_waiters(self, true);
}

static void release_prober(void *self)
{
    struct prober *p = self;
    survey_release(&p->survey);
    ruleset_forget(&p->trap);
    free(p->waiters);
    free(p->opened);
    free(p);
}

void prober_start(struct daemon *d)
{
    static const struct controller_ops ops = {
        .flags = CONTROLLER_YIELDS,
        .tables = TABLE_BIT(TABLE_TASK) | TABLE_BIT(TABLE_CERTIFICATE),
        .step = step_prober,
        .on_change = on_tasks_changed,
        .stop = stop_prober,
        .release = release_prober,
    };
    struct prober *p = d->task->prober = mem_alloc(1, sizeof(*p));
    *p = (struct prober){.daemon = d, .may_have_trap = store_count(d->store, TABLE_TASK) > 0};
    p->controller = controller_new(d, &ops, p);
    on_tasks_changed(p, 0);
}

void prober_on_network(struct daemon *d)
{
    struct prober *p = d->task->prober;
    if (!p || p->changes == netsync_changes(d->task->netsync))
        return;
    p->changes = netsync_changes(d->task->netsync);
    p->changed_ms = clock_boot_ms();
    on_tasks_changed(p, 0);
}

void prober_refresh(struct daemon *d, int64_t wait_ms, void (*done)(void *arg), void *arg)
{
    struct prober *p = d->task->prober;
    const int64_t now_ms = clock_boot_ms();
    if (!p || controller_is_stopped(p->controller) ||
        (p->survey.paths_n == 0 && store_count(d->store, TABLE_TASK) == 0)) {
        done(arg);
        return;
    }
    prober_on_network(d);
    if (!p->is_sweeping &&
        (p->changed_ms >= p->sweep_ms || now_ms - p->swept_ms > FRESH_MS + sweep_cost_ms(p)))
        begin_sweep(p);
    LIST_ADD(p->waiters) = (struct prober_waiter){now_ms + wait_ms, done, arg};
    controller_wake_in(p->controller, 0);
}

void prober_diagnose(struct daemon *d, bool is_detailed, struct health_reply *to)
{
    const struct prober *p = d->task->prober;
    const int64_t now_ms = clock_boot_ms();
    if (!p || p->survey.paths_n == 0)
        return;
    survey_report_add(&p->survey, d->name, is_detailed, now_ms, to);
    if (is_detailed && p->is_sweeping && !has_failure(p, true)) {
        diagnose_add(to, REASON_PROBE_FAILED, FINDING_NOTE, "member", d->name,
                     "ask again in a few seconds", "its probes have no result yet");
        free(to->findings[to->findings_n - 1].condition);
        to->findings[to->findings_n - 1].condition = str_copy(UNDECIDED);
    }
}

bool prober_is_undecided(const struct health_reply *reply)
{
    for (size_t i = 0; i < reply->findings_n; i++)
        if (str_equal(reply->findings[i].condition, UNDECIDED))
            return true;
    return false;
}
