/* SPDX-License-Identifier: Apache-2.0 */
/* Traefik's IngressRoute objects whose rules consist of hosts and paths. */
#include "base/base.h"
#include "cli/compose/ingress/traefik.h"
#include "cli/kube/network/kube_sites.h"

static void read_service(struct kube_sites *sites, const struct yaml *at, struct kube_route route,
                         const struct traefik_matches *matches)
{
    static const char *const kinds[] = {"Service", NULL};
    static const char *const schemes[] = {"http", "https", "h2c", NULL};
    struct kube *k = sites->k;
    const char *namespace = kube_text(k, at, "namespace");
    const struct yaml *cookie = kube_map(k, at, "sticky.cookie");
    const int scheme = kube_choice(k, at, "scheme", schemes, -1);
    const struct kube_backend backend = {
        .at = at,
        .namespace = namespace ? namespace : route.object->namespace,
        .name = kube_required(k, at, "name"),
        .port = kube_text(k, at, "port"),
        .weight = (double)kube_int(k, at, "weight", 0, INT32_MAX, 1)};
    kube_choice(k, at, "kind", kinds, 0);
    if (!kube_bool(k, at, "passHostHeader", true))
        kube_warn(k, at, "passHostHeader is ignored: tasks always get the client's Host header");
    if (scheme >= 0)
        route.protocol = schemes[scheme];
    if (cookie)
        route.sticky = kube_text(k, cookie, "name") ? kube_text(k, cookie, "name") : "true";
    for (size_t i = 0; i < matches->n; i++) {
        route.host = matches->items[i].host; /* both are copied */
        route.path = matches->items[i].path;
        route.exact = matches->items[i].exact;
        kube_sites_add(sites, route, &backend);
    }
}

static void read_route(struct kube_sites *sites, const struct yaml *at, struct kube_route route)
{
    struct kube *k = sites->k;
    const struct yaml *middlewares = kube_short_list(k, at, "middlewares");
    const struct yaml *services = kube_short_list(k, at, "services");
    const char *rule = kube_required(k, at, "match");
    struct traefik_matches matches = {0};
    struct err err;
    route.at = route.rule = at;
    kube_text(k, at, "kind");
    if (kube_int(k, at, "priority", INT32_MIN, INT32_MAX, 0))
        kube_warn(k, kube_get(k, at, "priority"), "is ignored: the longest path wins");
    for (size_t i = 0; i < kube_count(middlewares); i++) {
        const char *namespace = kube_text(k, middlewares->items[i], "namespace");
        kube_apply_middleware(sites, middlewares->items[i],
                              namespace ? namespace : route.object->namespace,
                              kube_required(k, middlewares->items[i], "name"), &route);
    }
    if (rule && traefik_rule_parse(rule, &matches, &err) < 0) {
        kube_error(k, kube_get(k, at, "match"), "%s", err.msg);
        matches.n = 0;
    }
    if (route.to_https && !route.https && kube_count(services) == 1 &&
        str_equal(kube_text(k, services->items[0], "name"), "noop@internal")) {
        kube_accept(k, services, "");
        for (size_t i = 0; i < matches.n; i++) {
            route.host = matches.items[i].host;
            route.path = matches.items[i].path;
            kube_sites_add(sites, route, NULL);
        }
    } else if (kube_count(services) == 0) {
        kube_error(k, at, "'services' is required");
    } else {
        for (size_t i = 0; i < services->n; i++)
            read_service(sites, services->items[i], route, &matches);
    }
    free(matches.items);
}

static void read_tls(struct kube *k, const struct yaml *tls, bool managed, struct kube_route *route)
{
    const struct yaml *options = kube_accept(k, tls, "options");
    route->https = true;
    route->http = false; /* in Traefik such a router takes no plain requests */
    kube_accept(k, tls, "domains");
    managed |= !kube_is_empty(kube_accept(k, tls, "certResolver"));
    route->certificate =
        kube_site_certificate(k, kube_get(k, tls, "secretName"), route->object->namespace, managed);
    if (!kube_is_empty(options))
        kube_error(k, options,
                   "is not supported, and ignoring it could skip a check of client certificates; "
                   "remove it if the site needs no such check");
}

void kube_read_ingress_routes(struct kube_sites *sites)
{
    struct kube *k = sites->k;
    KUBE_EACH (k, "IngressRoute", object) {
        const struct yaml *spec = kube_map(k, object->root, "spec");
        const struct yaml *entry_points = kube_list(k, spec, "entryPoints");
        const struct yaml *routes = kube_list(k, spec, "routes"), *tls = kube_map(k, spec, "tls");
        struct kube_route route = {.object = object, .by_port_name = true, .any_ending = true};
        const bool managed = kube_apply_annotations(sites, &route).managed;
        kube_route_note_class(&route, kube_get(k, spec, "ingressClassName"),
                              kube_text(k, spec, "ingressClassName"));
        if (!kube_is_empty(kube_accept(k, spec, "parentRefs")))
            kube_error(k, spec,
                       "parentRefs is not supported, and ignoring the parent route could leave the "
                       "site unprotected");
        for (size_t i = 0; i < kube_count(entry_points); i++)
            if (kube_required(k, entry_points->items[i], ""))
                kube_apply_entry_point(k, entry_points->items[i], entry_points->items[i]->text,
                                       &route);
        route.http |= !route.https;
        if (tls)
            read_tls(k, tls, managed, &route);
        for (size_t i = 0; i < kube_count(routes); i++)
            read_route(sites, routes->items[i], route);
    }
}
