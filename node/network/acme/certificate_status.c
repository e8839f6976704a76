/* SPDX-License-Identifier: Apache-2.0 */
/* Describes certificates for users: in lists, in the status, and for a deploy that cannot get
 * one. */
#include "node/network/acme/sites.h"

#include "base/base.h"
#include "base/reason.h"
#include "cluster/pki/authority.h"
#include "node/cluster/member/clock_judge.h"
#include "node/common/daemon.h"
#include "node/monitor/status/diagnose.h"
#include "node/network/acme/dns_provider.h"
#include "node/network/acme/wanted_certs.h"
#include "node/security/auth/rights.h"
#include "node/security/trust/contents.h"

#include <sys/param.h>

enum {
    WARN_MS = 21 * 86400000, /* before a user's own certificate expires */
};

#define ROTATE_SITE_CA      "run 'wherry ingress key --rotate'"
#define IF_CLOCKS_ARE_RIGHT "check the nodes' clocks; if they are right, "

static const int64_t site_ca_warn_ms = INT64_C(90) * 86400000;

/* INT64_MAX: there is none. */
static int64_t site_ca_until_ms(struct daemon *d)
{
    cleanup_of(issuer) struct issuer issuer = {0};
    struct err ignored;
    int64_t until_s;
    if (store_get(d->store, TABLE_ISSUER, 1, &issuer) < 0 ||
        authority_until(str_or_empty(issuer.site_ca), &until_s, &ignored) < 0)
        return INT64_MAX;
    return until_s * 1000;
}

/* A clock in 1970 says nothing about certificates, and has a finding of its own. */
static bool is_not_yet_valid(const struct certificate *row, int64_t now_ms)
{
    return now_ms >= CLOCK_EARLIEST_MS && row->origin != ORIGIN_STAND_IN &&
           want_future_start_ms(row, now_ms) != 0;
}

/* Releases up to 0.11.0 dated the CA by their clock. */
static bool site_ca_is_not_yet_valid(struct daemon *d)
{
    cleanup_of(issuer) struct issuer issuer = {0};
    const int64_t now_ms = daemon_now_ms(d);
    return now_ms >= CLOCK_EARLIEST_MS && store_get(d->store, TABLE_ISSUER, 1, &issuer) == 0 &&
           site_cert_future_start_ms(issuer.site_ca, now_ms) != 0;
}

static bool sites_ca_has_expired(struct daemon *d, const struct certificate *row)
{
    return row->origin == ORIGIN_CLUSTER && site_ca_until_ms(d) <= daemon_now_ms(d);
}

bool sites_is_valid_now(struct daemon *d, const struct certificate *row)
{
    const int64_t now_ms = daemon_now_ms(d);
    return row->until_ms > now_ms && !is_not_yet_valid(row, now_ms) &&
           !sites_ca_has_expired(d, row) &&
           !(row->origin == ORIGIN_CLUSTER && site_ca_is_not_yet_valid(d));
}

static void diagnose_site_ca(struct daemon *d, struct health_reply *to)
{
    int64_t until_ms = site_ca_until_ms(d), now_ms = daemon_now_ms(d);
    bool expired = until_ms <= now_ms;
    char time[40];
    if (site_ca_is_not_yet_valid(d))
        diagnose_add(to, REASON_CERTIFICATE_PROBLEM, FINDING_BROKEN, "cluster", "",
                     IF_CLOCKS_ARE_RIGHT ROTATE_SITE_CA
                     ", and have clients trust the new 'wherry ingress ca'",
                     "the site CA is not valid yet: clients refuse the sites that it signs");
    if (until_ms - site_ca_warn_ms > now_ms)
        return;
    clock_format(until_ms, time, sizeof(time));
    diagnose_add(to, REASON_SITE_CA_EXPIRING, expired ? FINDING_BROKEN : FINDING_WARNING, "cluster",
                 "", ROTATE_SITE_CA ", and have clients trust the new 'wherry ingress ca'",
                 expired ? "the site CA expired on %.10s: clients refuse the sites that it signs"
                         : "the site CA expires on %.10s",
                 time);
}

static void put_state(const struct certificate *row, int64_t now_ms, struct buf *out)
{
    char time[40];
    const bool early = is_not_yet_valid(row, now_ms);
    clock_format(early ? want_future_start_ms(row, now_ms) : row->until_ms, time, sizeof(time));
    if (row->origin == ORIGIN_STAND_IN)
        buf_puts(out, row->problem ? "missing" : "being ordered");
    else if (early)
        buf_printf(out, "not valid before %.10s", time);
    else
        buf_printf(out, "%s %.10s%s", row->until_ms > now_ms ? "until" : "expired on", time,
                   row->problem ? ", not renewed" : "");
    if (row->problem)
        buf_printf(out, ": %s", row->problem);
}

char *sites_state(struct daemon *d, const char *host)
{
    cleanup_of(certificate) struct certificate row = {0};
    struct buf out = BUF_INIT;
    store_find(d->store, TABLE_CERTIFICATE, host, &row);
    if (sites_ca_has_expired(d, &row))
        buf_puts(&out, "the site CA has expired: " ROTATE_SITE_CA);
    else if (row.origin == ORIGIN_CLUSTER && site_ca_is_not_yet_valid(d))
        buf_puts(&out, "the site CA is not valid yet: see 'wherry status'");
    else
        put_state(&row, daemon_now_ms(d), &out);
    return buf_take(&out);
}

/* NULL: there is nothing to say. */
static const char *level_of_row(const struct certificate *row, int64_t now_ms)
{
    int64_t left_ms = row->until_ms - now_ms;
    /* Ours are renewed well before, unless the leader is locked or there is none. */
    int64_t warn_ms = row->origin == ORIGIN_SECRET ? WARN_MS : (row->until_ms - row->got_ms) / 12;
    if (row->origin == ORIGIN_STAND_IN)
        return row->problem ? FINDING_BROKEN : FINDING_NOTE;
    if (left_ms <= 0 || is_not_yet_valid(row, now_ms))
        return FINDING_BROKEN;
    return row->problem || left_ms < MIN(warn_ms, WARN_MS) ? FINDING_WARNING : NULL;
}

static char *advice_for(const struct want *want, const struct certificate *row, int64_t now_ms)
{
    const char *quote = want->host[0] == '*' ? "\"" : "";
    char time[40];
    clock_format(row->retry_ms, time, sizeof(time));
    const bool early = is_not_yet_valid(row, now_ms);
    if (want->origin == ORIGIN_SECRET)
        return str_printf("%sput a new certificate in its secret and deploy again",
                          early ? IF_CLOCKS_ARE_RIGHT : "");
    if (early)
        return str_printf(IF_CLOCKS_ARE_RIGHT "run 'wherry ingress renew %s%s%s'", quote,
                          want->host, quote);
    if (row->retry_ms > now_ms)
        return str_printf("next retry at %.5s UTC; run 'wherry ingress renew %s%s%s' to retry now",
                          time + strlen("2026-01-02T"), quote, want->host, quote);
    if (row->problem)
        return str_printf("it will be retried; run 'wherry ingress check %s%s%s' for details",
                          quote, want->host, quote);
    return str_copy(row->chain && row->origin == ORIGIN_STAND_IN
                        ? ""
                        : "ordering certificates requires an unlocked leader with a correct clock");
}

void sites_diagnose(struct daemon *d, const struct caller *caller, struct health_reply *to)
{
    cleanup_of(wants) struct wants wants = {0};
    int64_t now_ms = daemon_now_ms(d);
    bool uses_site_ca = false;
    wanted_certs_read(d->store, &wants);
    for (size_t i = 0; i < wants.list_n; i++)
        uses_site_ca |=
            wants.list[i].origin == ORIGIN_CLUSTER && caller_sees(caller, wants.list[i].stack);
    if (uses_site_ca)
        diagnose_site_ca(d, to);
    for (size_t i = 0; i < wants.list_n; i++) {
        const struct want *want = &wants.list[i];
        cleanup_of(certificate) struct certificate row = {0};
        cleanup_buf struct buf state = BUF_INIT;
        store_find(d->store, TABLE_CERTIFICATE, want->host, &row);
        const char *level = level_of_row(&row, now_ms);
        if (!level || !caller_sees(caller, want->stack))
            continue;
        cleanup_free char *advice = advice_for(want, &row, now_ms);
        put_state(&row, now_ms, &state);
        size_t at = to->findings_n;
        diagnose_add(to, REASON_CERTIFICATE_PROBLEM, level, "certificate", want->host, advice,
                     "its certificate %s%s",
                     row.origin == ORIGIN_STAND_IN || is_not_yet_valid(&row, now_ms) ? "is "
                     : row.until_ms > now_ms                                         ? "is valid "
                                                                                     : "",
                     state.data);
        if (at < to->findings_n)
            to->findings[at].stack = str_copy(want->stack);
    }
}

static int check_secret(struct daemon *d, const struct route_spec *route,
                        const struct content_adds *adds, struct err *err)
{
    cleanup_free char *name = content_row_name(CONTENT_SECRET, str_or_empty(route->certificate));
    cleanup_of(content) struct content stored = {0};
    cleanup_of(certificate) struct certificate row = {0};
    cleanup_site_cert struct site_cert cert = {0};
    for (size_t i = 0; i < adds->n; i++) {
        const struct content *added = &adds->changes[i].content;
        cleanup_free char *source = content_source(added);
        if (added->kind == CONTENT_SECRET && str_equal(source, route->certificate))
            return sites_read_secret(d, added, route->host, &cert, err);
    }
    if (store_find(d->store, TABLE_CONTENT, name, &stored) < 0)
        return 0; /* the change is refused for that */
    /* One that is served already does not hold up a deploy by having expired. */
    cleanup_free char *source = want_secret_source(&stored);
    store_find(d->store, TABLE_CERTIFICATE, route->host, &row);
    return str_equal(row.source, source) ? 0
                                         : sites_read_secret(d, &stored, route->host, &cert, err);
}

static int check_route(struct daemon *d, const struct acme_settings *settings,
                       const struct route_spec *route, const struct content_adds *adds,
                       struct err *err)
{
    if (route->tls == ROUTE_TLS_NONE || !route->host)
        return 0;
    if (want_check_shared(settings, route, err) < 0)
        return err->code;
    enum certificate_origin origin = want_origin(route, settings);
    if (origin == ORIGIN_SECRET)
        return check_secret(d, route, adds, err);
    if (origin == ORIGIN_ACME && route->host[0] == '*' && !settings->zone &&
        !dns_provider_or_hook(settings))
        return err_set(
            err, ERR_INVALID,
            "a wildcard certificate requires DNS-01: first run 'wherry ingress set' "
            "with --dns-provider, --dns-zone or --dns-hook, or set 'certificate: SECRET'");
    return 0;
}

int sites_check_deploy(struct daemon *d, const struct deploy_request *request,
                       const struct content_adds *adds, struct err *err)
{
    cleanup_of(issuer) struct issuer issuer = {0};
    store_get(d->store, TABLE_ISSUER, 1, &issuer);
    for (size_t i = 0; i < request->services_n; i++) {
        const struct spec *spec = &request->services[i].spec;
        for (size_t k = 0; k < spec->routes_n; k++)
            if (check_route(d, &issuer.acme, &spec->routes[k], adds, err) < 0)
                return err_wrap(err, "certificate for %.80s", spec->routes[k].host);
    }
    return 0;
}
