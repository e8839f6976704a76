/* SPDX-License-Identifier: Apache-2.0 */
/* Traefik's Middleware objects as the settings of a route. */
#include "base/base.h"
#include "cli/kube/network/kube_sites.h"
#include "store/network/route.h"

enum {
    MIDDLEWARES_MAX = 32, /* that one reference leads to, through chains */
    SECONDS_MAX = 1000000000,
};

struct applying {
    struct kube_sites *sites;
    struct kube *k;
    const struct kube_object *object; /* the Middleware */
    struct kube_route *route;
    int *count;
};

static void apply_named(struct applying a, const struct yaml *at, const char *namespace,
                        const char *name);

static void add_all(struct kube *k, struct kube_words *words, const struct yaml *list)
{
    for (size_t i = 0; i < kube_count(list); i++)
        kube_words_add(k, words, kube_required(k, list->items[i], ""));
}

/* For options that decide who gets in: all but @known (patterns) are refused. */
static void refuse_others(struct kube *k, const struct yaml *map, const char *known)
{
    for (size_t i = 0; i < map->n; i++)
        if (!kube_matches(map->pairs[i].key->text, known) && !kube_is_empty(map->pairs[i].value))
            kube_error(k, kube_accept(k, map->pairs[i].value, ""),
                       "is not supported, and may affect who gets in; remove it if it does not");
}

static void apply_chain(const struct applying *a, const struct yaml *map)
{
    const struct yaml *list = kube_list(a->k, map, "middlewares");
    for (size_t i = 0; i < kube_count(list); i++) {
        const char *namespace = kube_text(a->k, list->items[i], "namespace");
        apply_named(*a, list->items[i], namespace ? namespace : a->object->namespace,
                    kube_required(a->k, list->items[i], "name"));
    }
}

static void apply_scheme(const struct applying *a, const struct yaml *map)
{
    kube_accept(a->k, map, "");
    if (!str_equal(kube_text(a->k, map, "scheme"), "https") ||
        !kube_matches(str_or_empty(kube_text(a->k, map, "port")), " 443"))
        kube_error(a->k, map, "only a redirect to https on port 443 is supported");
    a->route->to_https = true;
}

static void apply_strip(const struct applying *a, const struct yaml *map)
{
    kube_accept(a->k, map, "forceSlash");
    add_all(a->k, &a->route->prefixes, kube_list(a->k, map, "prefixes"));
}

static void apply_passwords(const struct applying *a, const struct yaml *map)
{
    const char *name = kube_required(a->k, map, "secret");
    refuse_others(a->k, map, "secret realm removeHeader");
    kube_no_effect(a->k, map, "realm");
    a->route->strip_auth = kube_bool(a->k, map, "removeHeader", false);
    if (name)
        kube_guard_passwords(a->k, map, a->object->namespace, name, "users", &a->route->guard);
}

static void apply_ranges(const struct applying *a, const struct yaml *map)
{
    const struct yaml *ranges = kube_short_list(a->k, map, "sourceRange");
    refuse_others(a->k, map, "sourceRange rejectStatusCode");
    if (a->route->guard.allow.n > 0)
        kube_error(a->k, map, "a route can have only one allow-list; merge them");
    if (kube_count(ranges) == 0)
        kube_error(a->k, map, "'sourceRange' is required");
    add_all(a->k, &a->route->guard.allow, ranges);
}

static void apply_forward_auth(const struct applying *a, const struct yaml *map)
{
    struct kube_guard *guard = &a->route->guard;
    const char *regex = str_or_empty(kube_text(a->k, map, "authResponseHeadersRegex"));
    refuse_others(a->k, map,
                  "address trustForwardHeader authResponseHeaders* addAuthCookiesToResponse "
                  "maxResponseBodySize");
    kube_accept(a->k, map, "");
    if (kube_required(a->k, map, "address"))
        kube_guard_forward(a->sites, a->object, kube_get(a->k, map, "address"), guard);
    add_all(a->k, &guard->auth_headers, kube_list(a->k, map, "authResponseHeaders"));
    if (*regex && (*regex != '^' || strpbrk(regex + 1, "^$.*+?|()[]{}\\")))
        kube_error(a->k, kube_get(a->k, map, "authResponseHeadersRegex"),
                   "only a prefix such as ^X-Auth- is supported");
    else if (*regex)
        kube_words_add(a->k, &guard->auth_headers, kube_printf(a->k, "%s*", regex + 1));
}

/* The headers that it does not read get the usual warning. */
static void apply_headers(const struct applying *a, const struct yaml *map)
{
    struct kube *k = a->k;
    const struct yaml *request = kube_map(k, map, "customRequestHeaders");
    const int64_t seconds = kube_int(k, map, "stsSeconds", 0, SECONDS_MAX, 0);
    const bool below = kube_bool(k, map, "stsIncludeSubdomains", false);
    const bool preload = kube_bool(k, map, "stsPreload", false);
    kube_accept(k, map, "forceSTSHeader");
    a->route->to_https |= kube_bool(k, map, "sslRedirect", false);
    if (seconds)
        a->route->hsts =
            kube_printf(k, "max-age=%" PRId64 "%s%s", seconds, below ? "; includeSubDomains" : "",
                        preload ? "; preload" : "");
    for (size_t i = 0; i < kube_count(request); i++) {
        const char *name = request->pairs[i].key->text;
        if (kube_matches(name, "X-Forwarded-Proto"))
            kube_key(k, request, name);
        else if (kube_is_empty(request->pairs[i].value) && kube_matches(name, "Authorization"))
            a->route->strip_auth = true;
        else if (kube_is_empty(request->pairs[i].value))
            kube_error(k, request->pairs[i].value,
                       "removing a request header is not supported, and ignoring this would let "
                       "clients set the header");
    }
}

static void apply_compress(const struct applying *a, const struct yaml *map)
{
    (void)map;
    a->route->compress = true;
}

static void apply_buffering(const struct applying *a, const struct yaml *map)
{
    a->route->max_body = kube_int(a->k, map, "maxRequestBodyBytes", 0, INT64_MAX, 0);
}

static void apply_rate(const struct applying *a, const struct yaml *map)
{
    static const char *const periods[] = {"1s", "1", "1m", "60s", "60", NULL};
    const int64_t average = kube_int(a->k, map, "average", 0, ROUTE_RATE_MAX / 60, 0);
    a->route->rate_limit =
        kube_choice(a->k, map, "period", periods, 0) < 2 ? 60 * average : average;
}

static const struct {
    const char *name;
    void (*apply)(const struct applying *a, const struct yaml *map); /* NULL: only a warning */
} kinds[] = {
    {"chain", apply_chain},
    {"redirectScheme", apply_scheme},
    {"stripPrefix", apply_strip},
    {"basicAuth", apply_passwords},
    {"ipAllowList", apply_ranges},
    {"ipWhiteList", apply_ranges},
    {"forwardAuth", apply_forward_auth},
    {"headers", apply_headers},
    {"compress", apply_compress},
    {"buffering", apply_buffering},
    {"rateLimit", apply_rate},
    {"retry", NULL},
    {"errors", NULL},
    {"circuitBreaker", NULL},
    {"contentType", NULL},
    {"inFlightReq", NULL},
    {"redirectRegex", NULL},
};

static void apply_kind(const struct applying *a, const struct yaml *spec, const char *name)
{
    for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
        if (!str_equal(kinds[i].name, name))
            continue;
        if (!kinds[i].apply)
            return;
        const struct yaml *map = kube_map(a->k, spec, name);
        if (map)
            kinds[i].apply(a, map);
        else
            kube_error(a->k, spec, "'%s' is empty", name);
        return;
    }
    kube_error(a->k, kube_accept(a->k, spec, ""),
               "'%.64s' is not supported, and the site would not work the same without it", name);
}

static const struct kube_object *find_middleware(struct kube *k, const char *namespace,
                                                 const char *name)
{
    if (!strchr(name, '@'))
        return kube_find(k, "Middleware", namespace, name);
    KUBE_EACH (k, "Middleware", object) {
        cleanup_free char *full =
            str_printf("%s-%s@kubernetescrd", object->namespace, object->name);
        if (str_equal(full, name))
            return object;
    }
    return NULL;
}

static void apply_named(struct applying a, const struct yaml *at, const char *namespace,
                        const char *name)
{
    if (!name || *a.count > MIDDLEWARES_MAX)
        return;
    if (++*a.count > MIDDLEWARES_MAX) {
        kube_error(a.k, at, "too many middlewares (limit %d), or a chain includes itself",
                   MIDDLEWARES_MAX);
        return;
    }
    a.object = find_middleware(a.k, namespace, name);
    if (!a.object) {
        kube_error(a.k, at,
                   "Middleware %.100s is not in this input, and ignoring it could leave the site "
                   "unprotected; add it, or "
                   "remove this reference",
                   name);
        return;
    }
    const struct yaml *spec = kube_map(a.k, a.object->root, "spec");
    LIST_ADD(a.sites->middlewares) = a.object;
    for (size_t i = 0; i < kube_count(spec); i++)
        apply_kind(&a, spec, spec->pairs[i].key->text);
}

void kube_apply_middleware(struct kube_sites *sites, const struct yaml *at, const char *namespace,
                           const char *name, struct kube_route *route)
{
    int count = 0;
    apply_named((struct applying){.sites = sites, .k = sites->k, .route = route, .count = &count},
                at, namespace, name);
}

void kube_leave_middlewares(struct kube_sites *sites)
{
    KUBE_EACH (sites->k, "Middleware", object) {
        bool used = false;
        for (size_t i = 0; i < sites->middlewares_n && !used; i++)
            used = sites->middlewares[i] == object;
        if (!used)
            kube_no_effect_named(sites->k, object->root, "Middlewares that no route uses");
    }
    free(steal(&sites->middlewares));
}
