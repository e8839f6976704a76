/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/ingress/auth_routes.h"

#include "base/base.h"
#include "node/common/daemon.h"
#include "store/network/forward_auth.h"
#include "store/network/route.h"

/* What a route of routes->auth owns. Its shares point to the first member. */
struct auth_target {
    struct route_share share;
    struct service service;
    struct route_spec spec;
};

bool auth_routes_is_check(const struct route *route)
{
    return strchr(route->spec->host, ':') != NULL;
}

static const struct route *find(const struct routes *routes, const struct route_spec *spec)
{
    const struct route *route;
    for (size_t i = 0; (route = routes_at(routes, i)); i++)
        if (route_compare(route->spec, spec) == 0)
            break;
    return route;
}

/* The result is valid until the next one is added. */
static struct route *add(struct routes *routes, struct daemon *d, const char *service,
                         const struct route_spec *spec)
{
    struct auth_target *target = mem_alloc(1, sizeof(*target));
    record_copy(&route_spec_type, spec, &target->spec);
    target->share = (struct route_share){.service = &target->service, .spec = &target->spec};
    if (store_find(d->store, TABLE_SERVICE, service, &target->service) == 0 &&
        !target->service.removed)
        route_find_tasks(d, &target->share);
    struct route *route = &LIST_ADD(routes->auth);
    *route = (struct route){.spec = &target->spec, .shares = &target->share, .shares_n = 1};
    route_weigh(route);
    return route;
}

static void add_check(struct routes *routes, struct daemon *d, const char *service,
                      struct route *site)
{
    const int64_t port = site->spec->rules.forward_auth.port;
    site->check = str_printf("%s:%" PRId64, service, port);
    const struct route_spec spec = {.host = site->check, .port = port};
    const struct route *check = find(routes, &spec) ?: add(routes, d, service, &spec);
    const struct route_share *share = check->shares;
    site->check_stops_to_sleep = route_stops_to_sleep(check);
    if (share->service->id == 0 || share->service->removed)
        err_set(&site->problem, ERR_NOTFOUND,
                "the site is closed, because its forward-auth service %s does not exist", service);
    else if (share->tasks_n == 0)
        err_set(&site->problem, ERR_UNAVAILABLE,
                "the site is closed, because its forward-auth service %s has no healthy task",
                service);
}

static void add_callback(struct routes *routes, struct daemon *d, const char *service,
                         struct route *site)
{
    const struct route_rules *rules = &site->spec->rules;
    const struct route_spec spec = {.host = site->spec->host,
                                    .path = rules->forward_auth.callback,
                                    .port = rules->forward_auth.port,
                                    .tls = site->spec->tls,
                                    .rules = {.allow_http = rules->allow_http,
                                              .hsts = rules->hsts,
                                              .allow = rules->allow,
                                              .allow_n = rules->allow_n,
                                              .rate_limit = rules->rate_limit}};
    if (!*str_or_empty(spec.path) || find(routes, &spec))
        return;
    struct route *route = add(routes, d, service, &spec);
    route->paused = site->paused;
    route->guarded = route->has_identity = true;
    site->whole_host = false;
}

static bool share_a_service(const struct route *a, const struct route *b)
{
    for (size_t i = 0; i < a->shares_n; i++)
        for (size_t k = 0; k < b->shares_n; k++)
            if (a->shares[i].service == b->shares[k].service)
                return true;
    return false;
}

static void add_identity(struct route *route, const char *header)
{
    for (size_t i = 0; i < route->identity_n; i++)
        if (str_equal(route->identity[i], header))
            return;
    LIST_ADD(route->identity) = header;
}

/* A task cannot tell by which route a request came, so its open routes remove the headers too. */
static void spread_identity(struct routes *routes, const struct route *site)
{
    const struct forward_auth *auth = &site->spec->rules.forward_auth;
    for (size_t i = 0; i < routes->n; i++) {
        struct route *route = &routes->items[i];
        if (!str_equal(route->spec->host, site->spec->host) && !share_a_service(route, site))
            continue;
        route->has_identity = true;
        for (size_t k = 0; k < auth->headers_n; k++)
            add_identity(route, auth->headers[k]);
    }
}

void auth_routes_add(struct routes *routes, struct daemon *d)
{
    for (size_t i = 0; i < routes->n; i++) {
        struct route *site = &routes->items[i];
        if (!forward_auth_is_on(site->spec))
            continue;
        cleanup_free char *service =
            forward_auth_service(&site->spec->rules.forward_auth, site->shares->service->stack);
        add_check(routes, d, service, site);
        add_callback(routes, d, service, site);
        spread_identity(routes, site);
    }
}

void auth_routes_release(struct routes *routes)
{
    for (size_t i = 0; i < routes->n; i++) {
        free(routes->items[i].check);
        free(routes->items[i].identity);
    }
    for (size_t i = 0; i < routes->auth_n; i++) {
        struct auth_target *target = (struct auth_target *)routes->auth[i].shares;
        free(target->share.tasks);
        record_release(&service_type, &target->service);
        record_release(&route_spec_type, &target->spec);
        free(target);
    }
    free(routes->auth);
}
