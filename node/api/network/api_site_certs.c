/* SPDX-License-Identifier: Apache-2.0 */
/* issuer.* and site.*: where certificates come from, and how one host is served. */
#include "base/base.h"
#include "base/net/netip.h"
#include "base/reason.h"
#include "cluster/pki/identity.h"
#include "node/api/api.h"
#include "node/cluster/member/clocks.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/network/acme/acme.h"
#include "node/network/acme/acme_settings.h"
#include "node/network/acme/sites.h"
#include "node/network/acme/wanted_certs.h"
#include "node/network/ingress/floating_ip.h"
#include "runtime/net/floating_address.h"
#include "store/network/route.h"

void api_issuer_inspect(struct api_call *c, const void *request)
{
    cleanup_of(issuer) struct issuer issuer = {0};
    (void)request;
    store_get(c->daemon->store, TABLE_ISSUER, 1, &issuer);
    cleanup_free char *url = str_copy(acme_url(&issuer.acme));
    struct issuer_reply reply = {.acme = issuer.acme,
                                 .site_ca = issuer.site_ca,
                                 .addresses = issuer.addresses,
                                 .addresses_n = issuer.addresses_n};
    reply.acme.url = url;
    char holder[80] = "";
    if (floating_ip_holder(c->daemon->floating))
        daemon_node_name(c->daemon, floating_ip_holder(c->daemon->floating), holder,
                         sizeof(holder));
    reply.holder = holder;
    api_reply(c, &reply);
}

static int open_or_make(struct daemon *d, struct site_keys *keys, struct err *err)
{
    int rv = sites_open(d, keys, err);
    if (rv != ERR_NOTFOUND)
        return rv;
    if (clocks_check(d->member->clocks, err) < 0)
        return err->code;
    sites_new_keys(d, keys);
    return 0;
}

static void store_or_fail(struct api_call *c, int rv, struct site_keys *keys, const struct err *err)
{
    if (rv < 0) {
        api_fail(c, err);
        return;
    }
    struct change_issuer_set change = sites_close(c->daemon, keys);
    api_propose(c, CHANGE_ISSUER_SET, &change);
}

static int check_wildcards(struct store *store, const struct acme_settings *settings,
                           struct err *err)
{
    struct service *services;
    size_t n;
    int rv = 0;
    store_routed(store, &services, &n);
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < services[i].spec.routes_n && rv == 0; k++)
            rv = want_check_shared(settings, &services[i].spec.routes[k], err);
    record_free_list(&service_type, services, n);
    return rv;
}

void api_issuer_set(struct api_call *c, const void *request)
{
    const struct issuer_request *r = request;
    cleanup_site_keys struct site_keys keys = {0};
    struct err err;
    int rv = open_or_make(c->daemon, &keys, &err);
    for (size_t i = 0; i < r->settings_n && rv == 0; i++)
        rv = acme_settings_put(&keys, str_or_empty(r->settings[i].key),
                               str_or_empty(r->settings[i].value), &err);
    if (rv == 0)
        rv = acme_settings_check(&keys, &err);
    if (rv == 0)
        rv = check_wildcards(c->daemon->store, &keys.issuer.acme, &err);
    store_or_fail(c, rv, &keys, &err);
}

void api_issuer_rotate(struct api_call *c, const void *request)
{
    cleanup_site_keys struct site_keys keys = {0};
    struct err err;
    (void)request;
    int rv = sites_open(c->daemon, &keys, &err);
    if (rv == 0)
        rv = clocks_check(c->daemon->member->clocks, &err);
    if (rv == 0)
        sites_new_keys(c->daemon, &keys);
    store_or_fail(c, rv, &keys, &err);
}

void api_issuer_key(struct api_call *c, const void *request)
{
    cleanup_site_keys struct site_keys keys = {0};
    struct err err;
    (void)request;
    if (sites_open(c->daemon, &keys, &err) < 0) {
        api_fail(c, &err);
        return;
    }
    cleanup_of(site_key_reply) struct site_key_reply reply = {.key = site_keys_text(&keys)};
    api_reply(c, &reply);
    explicit_bzero(reply.key, strlen(reply.key));
}

/* --- addresses that move ---------------------------------------------------------------------- */

struct addressing {
    struct api_call *call;
    struct in6_addr list[ISSUER_ADDRESSES_MAX];
    bool moves_already[ISSUER_ADDRESSES_MAX];
    size_t n;
    struct err err;
};

static void check_addresses(void *arg)
{
    struct addressing *a = arg;
    for (size_t i = 0; i < a->n && a->err.code == 0; i++)
        if (!a->moves_already[i])
            floating_address_check(&a->list[i], &a->err);
}

static void store_addresses(void *arg)
{
    cleanup_free struct addressing *a = arg;
    cleanup_site_keys struct site_keys keys = {0};
    struct issuer *issuer = &keys.issuer;
    char text[INET6_ADDRSTRLEN];
    int rv = a->err.code ? a->err.code : open_or_make(a->call->daemon, &keys, &a->err);
    while (issuer->addresses_n > 0)
        free(issuer->addresses[--issuer->addresses_n]);
    issuer->addresses = mem_resize(issuer->addresses, a->n + 1, sizeof(char *));
    for (size_t i = 0; i < a->n; i++)
        issuer->addresses[issuer->addresses_n++] = str_copy(netip_text(&a->list[i], text));
    store_or_fail(a->call, rv, &keys, &a->err);
}

void api_ingress_address(struct api_call *c, const void *request)
{
    const struct addresses_request *r = request;
    cleanup_of(issuer) struct issuer issuer = {0};
    struct addressing a = {.call = c};
    char text[INET6_ADDRSTRLEN];
    store_get(c->daemon->store, TABLE_ISSUER, 1, &issuer);
    for (; a.n < r->addresses_n; a.n++) {
        const char *given = str_or_empty(r->addresses[a.n]);
        if (a.n == ISSUER_ADDRESSES_MAX || !netip_parse(given, &a.list[a.n])) {
            api_fail_with(
                c, ERR_INVALID,
                "invalid floating address '%.60s': expected up to %d IP addresses such as "
                "192.0.2.10, or 'off'",
                given, ISSUER_ADDRESSES_MAX);
            return;
        }
        for (size_t i = 0; i < issuer.addresses_n; i++)
            a.moves_already[a.n] |= str_equal(issuer.addresses[i], netip_text(&a.list[a.n], text));
    }
    if (c->daemon->stopping)
        api_fail_with(c, ERR_UNAVAILABLE, "this node is shutting down");
    else
        daemon_job(c->daemon, POOL_CALLS, check_addresses, store_addresses,
                   mem_copy(&a, sizeof(a)));
}

/* --- one host --------------------------------------------------------------------------------- */

/* Describe the route of @host that has the shortest path. Returns the name of its certificate,
 * which the caller frees; NULL: there is no such route. */
static char *find_route(struct api_call *c, const char *host, struct site_reply *reply)
{
    struct service *services;
    size_t n;
    char *certificate = NULL;
    store_routed(c->daemon->store, &services, &n);
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < services[i].spec.routes_n; k++) {
            const struct route_spec *route = &services[i].spec.routes[k];
            const char *path = route->path ? route->path : "/";
            if (!str_equal(route->host, host) || !caller_sees(&c->caller, services[i].stack) ||
                (reply->path && strlen(reply->path) <= strlen(path)))
                continue;
            record_release(&site_reply_type, reply);
            reply->host = str_copy(host);
            reply->service = str_printf("%s.%s", services[i].stack, services[i].name);
            reply->path = str_copy(path);
            reply->https = route->tls != ROUTE_TLS_NONE;
            free(certificate);
            certificate = sites_certificate_name(c->daemon, route);
        }
    record_free_list(&service_type, services, n);
    return certificate;
}

void api_site_renew(struct api_call *c, const void *request)
{
    const struct name_request *r = request;
    cleanup_of(certificate) struct certificate row = {0};
    store_find(c->daemon->store, TABLE_CERTIFICATE, str_or_empty(r->name), &row);
    cleanup_of(site_reply) struct site_reply site = {0};
    cleanup_free char *certificate = find_route(c, str_or_empty(r->name), &site);
    if (certificate && !str_equal(certificate, r->name))
        api_fail_with(c, ERR_INVALID,
                      "cannot renew %.80s alone, because it shares a wildcard certificate: run "
                      "'wherry ingress renew \"%.80s\"'",
                      r->name, certificate);
    else if (row.origin == ORIGIN_SECRET && !row.problem)
        api_fail_with(
            c, ERR_INVALID,
            "cannot renew %.100s, because it uses a custom certificate: deploy a new certificate",
            row.host);
    else
        api_propose(c, CHANGE_CERTIFICATE_RENEW,
                    &(struct change_certificate_renew){.host = r->name});
}

void api_site_inspect(struct api_call *c, const void *request)
{
    struct daemon *d = c->daemon;
    const char *host = str_or_empty(((const struct name_request *)request)->name);
    cleanup_free char *wildcard = str_printf("*%s", host + strcspn(host, "."));
    cleanup_of(site_reply) struct site_reply reply = {0};
    cleanup_of(certificate) struct certificate row = {0};
    cleanup_of(issuer) struct issuer issuer = {0};
    cleanup_free char *certificate = find_route(c, host, &reply);
    if (!certificate)
        certificate = find_route(c, wildcard, &reply);
    if (!certificate) {
        api_fail_reason(c, ERR_NOTFOUND, REASON_NO_SUCH_SITE, host,
                        "no service uses host name %.100s; see 'wherry ingress ls'", host);
        return;
    }
    store_find(d->store, TABLE_CERTIFICATE, certificate, &row);
    store_get(d->store, TABLE_ISSUER, 1, &issuer);
    reply.cluster = str_printf("%.16s", identity_cluster(d->identity));
    reply.origin = row.origin;
    reply.chain = steal(&row.chain);
    reply.state = reply.https ? sites_state(d, certificate) : NULL;
    reply.well = row.origin != ORIGIN_STAND_IN && !row.problem && sites_is_valid_now(d, &row);
    reply.site_ca = steal(&issuer.site_ca);
    api_reply(c, &reply);
}
