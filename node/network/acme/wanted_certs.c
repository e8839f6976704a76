/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/acme/wanted_certs.h"

#include "base/base.h"
#include "node/network/acme/acme.h"
#include "node/network/acme/renewal.h"
#include "node/network/acme/site_cert.h"
#include "store/network/route.h"

enum {
    /* The orders for a certificate that is not valid yet. If it is our clock that is behind, the
     * new one is no better, and Let's Encrypt issues only five a week. */
    EARLY_ORDERS_MAX = 2,
};

/* Reserved by RFC 2606, 6762 and 8375, or in private use and never delegated. */
static bool is_private(const char *host)
{
    static const char *const endings[] = {
        ".test",        ".example",     ".invalid",     ".localhost",  ".local",
        ".internal",    ".lan",         ".home",        ".corp",       ".arpa",
        ".localdomain", ".example.com", ".example.net", ".example.org"};
    for (size_t i = 0; i < ARRAY_SIZE(endings); i++)
        if (str_ends(host, endings[i]) || str_equal(host, endings[i] + 1))
            return true;
    return !strchr(host, '.');
}

enum certificate_origin want_origin(const struct route_spec *route,
                                    const struct acme_settings *settings)
{
    if (route->tls == ROUTE_TLS_SECRET)
        return ORIGIN_SECRET;
    if (route->tls == ROUTE_TLS_CLUSTER || (!settings->url && is_private(route->host)))
        return ORIGIN_CLUSTER;
    return ORIGIN_ACME;
}

bool want_is_shared(const struct acme_settings *settings, const char *name)
{
    for (size_t i = 0; i < settings->wildcards_n; i++)
        if (str_equal(settings->wildcards[i], name))
            return true;
    return false;
}

static bool is_issued(struct store *store, const char *name)
{
    cleanup_of(certificate) struct certificate row = {0};
    return store_find(store, TABLE_CERTIFICATE, name, &row) == 0 && row.origin != ORIGIN_STAND_IN;
}

char *want_name(struct store *store, const struct acme_settings *settings,
                const struct route_spec *route)
{
    char *wildcard = str_printf("*%s", route->host + strcspn(route->host, "."));
    if (route->tls == ROUTE_TLS_ACME && want_is_shared(settings, wildcard) &&
        (is_issued(store, wildcard) || !is_issued(store, route->host)))
        return wildcard;
    free(wildcard);
    return str_copy(route->host);
}

int want_check_shared(const struct acme_settings *settings, const struct route_spec *route,
                      struct err *err)
{
    if (route->tls == ROUTE_TLS_ACME || route->tls == ROUTE_TLS_NONE ||
        !want_is_shared(settings, route->host))
        return 0;
    return err_set(err, ERR_INVALID,
                   "%.100s cannot have both a site's own certificate and the one from 'wherry "
                   "ingress set --wildcard'",
                   route->host);
}

char *want_secret_source(const struct content *secret)
{
    /* By id: versions count from 1 again after a stack was removed. */
    return str_printf("secret %" PRId64, secret->id);
}

static struct want want_of(struct store *store, const struct acme_settings *settings,
                           const char *stack, const struct route_spec *route)
{
    struct want want = {.host = want_name(store, settings, route),
                        .stack = str_copy(str_or_empty(stack)),
                        .origin = want_origin(route, settings)};
    if (want.origin != ORIGIN_SECRET) {
        want.source = str_copy(want.origin == ORIGIN_ACME ? acme_url(settings) : "cluster");
        return want;
    }
    cleanup_free char *name = content_row_name(CONTENT_SECRET, str_or_empty(route->certificate));
    cleanup_of(content) struct content secret = {0};
    store_find(store, TABLE_CONTENT, name, &secret);
    want.secret_id = secret.id;
    want.source = want_secret_source(&secret);
    return want;
}

static int by_host(const void *a, const void *b)
{
    return strcmp(((const struct want *)a)->host, ((const struct want *)b)->host);
}

/* Two services of a host may have different versions of its secret: the newest comes first. */
static int by_host_and_age(const void *a, const void *b)
{
    const struct want *x = a, *y = b;
    int order = by_host(a, b);
    if (order == 0 && !*x->stack != !*y->stack) /* a shared wildcard belongs to no stack */
        return *x->stack ? 1 : -1;
    return order ? order : (x->secret_id < y->secret_id) - (x->secret_id > y->secret_id);
}

void wanted_certs_read(struct store *store, struct wants *ret)
{
    cleanup_of(issuer) struct issuer issuer = {0};
    struct service *services;
    size_t services_n, room = 1, n = 0;
    store_get(store, TABLE_ISSUER, 1, &issuer);
    store_routed(store, &services, &services_n);
    for (size_t i = 0; i < services_n; i++)
        room += services[i].spec.routes_n;
    struct want *list = mem_alloc(room + issuer.acme.wildcards_n, sizeof(*list));
    for (size_t i = 0; i < issuer.acme.wildcards_n; i++)
        list[n++] = want_of(store, &issuer.acme, "",
                            &(struct route_spec){.host = issuer.acme.wildcards[i]});
    for (size_t i = 0; i < services_n; i++)
        for (size_t k = 0; k < services[i].spec.routes_n; k++) {
            const struct route_spec *route = &services[i].spec.routes[k];
            if (route->tls != ROUTE_TLS_NONE && !want_is_shared(&issuer.acme, route->host))
                list[n++] = want_of(store, &issuer.acme, services[i].stack, route);
        }
    record_free_list(&service_type, services, services_n);
    qsort(list, n, sizeof(*list), by_host_and_age);
    *ret = (struct wants){.list = list};
    for (size_t i = 0; i < n; i++)
        if (ret->list_n > 0 && by_host(&list[ret->list_n - 1], &list[i]) == 0)
            record_release(&want_type, &list[i]);
        else
            list[ret->list_n++] = list[i];
}

const struct want *wanted_certs_find(const struct wants *wants, const char *host)
{
    struct want key = {.host = (char *)(uintptr_t)host};
    return bsearch(&key, wants->list, wants->list_n, sizeof(key), by_host);
}

int64_t want_future_start_ms(const struct certificate *row, int64_t now_ms)
{
    /* It was valid when we got it, so it is parsed only after a clock has gone back. */
    return row->got_ms > now_ms ? site_cert_future_start_ms(row->chain, now_ms) : 0;
}

enum chore want_chore(const struct want *want, const struct certificate *row, int64_t generation,
                      int64_t now_ms, int64_t *ret_next_ms)
{
    bool old_key = row->key.generation != generation;
    bool ordering = row->next_key.data.len > 0;
    *ret_next_ms = 0;
    if (!want) {
        /* Removing a stack and deploying it again must not count against the CA's limits. */
        *ret_next_ms = row->origin == ORIGIN_ACME ? row->until_ms : row->retry_ms;
        if (old_key || *ret_next_ms <= now_ms)
            return CHORE_REMOVE;
        return ordering ? CHORE_SETTLE : CHORE_NONE;
    }
    bool due = old_key || (row->origin != ORIGIN_SECRET && row->renew_ms <= now_ms);
    const bool early = row->origin != ORIGIN_SECRET && want_future_start_ms(row, now_ms) != 0;
    due |= early && (row->origin != ORIGIN_ACME || row->failures < EARLY_ORDERS_MAX);
    if (!due && str_equal(row->source, want->source)) {
        *ret_next_ms = row->origin == ORIGIN_SECRET ? 0 : row->renew_ms;
        if (early) /* settling would forget the failures */
            return CHORE_NONE;
        if (ordering || row->problem)
            return CHORE_SETTLE;
        return row->origin == ORIGIN_ACME ? CHORE_ASK : CHORE_NONE;
    }
    if (want->origin == ORIGIN_CLUSTER)
        return CHORE_SIGN;
    if (want->origin == ORIGIN_SECRET)
        return CHORE_COPY;
    if (due && (row->origin == ORIGIN_STAND_IN || row->origin == ORIGIN_CLUSTER))
        return CHORE_STAND_IN;
    *ret_next_ms = renewal_wait_end_ms(row->retry_ms, now_ms);
    return *ret_next_ms > now_ms ? CHORE_NONE : CHORE_ORDER;
}
