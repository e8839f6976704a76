/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/ingress/traefik.h"

#include "base/base.h"

#include <fnmatch.h>
#include <strings.h>

enum {
    ENTRIES_MAX = 2048,
};

/* One address of one router. */
struct entry {
    struct traefik_label rule, priority;
    struct route_spec route;
    bool https, http; /* by which it is served */
};

struct entries {
    struct entry *items;
    size_t n;
};

/* --- a router -------------------------------------------------------------------------------- */

static void read_entrypoints(struct reader *r, const char *router, struct entry *entry)
{
    const struct compose_draft *draft = entry->rule.draft;
    struct traefik_label list = traefik_find(draft, ROUTERS "%s.entrypoints", router);
    cleanup_free char *copy = str_copy(list.value);
    for (char *rest = copy, *name; (name = traefik_next(&rest));) {
        if (strcasecmp(name, "web") == 0 || strcasecmp(name, "http") == 0)
            entry->http = true;
        else if (fnmatch("web*secure*", name, FNM_CASEFOLD) == 0 || strcasecmp(name, "https") == 0)
            entry->https = true;
        else
            traefik_refuse(
                r, list,
                "unknown entry point '%.64s': use web for port 80 or websecure for port 443", name);
    }
    if (!entry->http && !entry->https)
        entry->http = entry->https = true;
    if (traefik_is_on(traefik_find(draft, ROUTERS "%s.tls*", router))) {
        entry->https = true;
        entry->http = false;
    }
}

static bool has_several_ports(const struct compose_draft *draft)
{
    size_t n = 0;
    for (size_t i = 0; i < draft->service->spec.labels_n; i++)
        n += fnmatch(SERVICES "*.server.port", traefik_label_at(draft, i).key, FNM_CASEFOLD) == 0;
    return n > 1;
}

static void read_balancer(struct reader *r, const char *router, struct entry *entry)
{
    const struct compose_draft *draft = entry->rule.draft;
    struct route_spec *route = &entry->route;
    struct traefik_label service = traefik_find(draft, ROUTERS "%s.service", router);
    cleanup_free char *copy = str_copy(service.value);
    const char *name = traefik_next(&(char *){copy});
    cleanup_free char *prefix = str_printf(SERVICES "%s.loadbalancer", name ? name : "*");
    struct traefik_label port = traefik_find(draft, "%s.server.port", prefix);
    struct traefik_label scheme = traefik_find(draft, "%s.server.scheme", prefix);
    struct traefik_label cookie = traefik_find(draft, "%s.sticky.cookie.name", prefix);
    route->port = compose_ingress_only_port(r, draft);
    if (name && !traefik_find(draft, "%s.*", prefix).key)
        traefik_refuse(r, service,
                       "Traefik service '%.64s' is not defined in this service's labels; put the "
                       "router on the service that handles the requests",
                       name);
    else if (!name && has_several_ports(draft))
        traefik_refuse(r, entry->rule,
                       "the service has several ports; select one with " ROUTERS "%.64s.service",
                       router);
    else if (port.key && !compose_number(port.value, 1, UINT16_MAX, &route->port))
        traefik_refuse(r, port, "invalid port '%.64s'", port.value);
    else if (route->port == 0)
        traefik_refuse(r, entry->rule,
                       "the router has no port to send requests to; add the label " SERVICES
                       "%.64s.loadbalancer.server.port",
                       name ? name : router);
    while (scheme.key && route->protocol < ROUTE_HTTPS &&
           strcasecmp(scheme.value, route_protocol_names[route->protocol]) != 0)
        route->protocol++;
    if (scheme.key && strcasecmp(scheme.value, route_protocol_names[route->protocol]) != 0)
        traefik_refuse(r, scheme, "must be http, h2c or https");
    if (cookie.key || traefik_is_on(traefik_find(draft, "%s.sticky*", prefix)))
        route->rules.sticky = str_copy(cookie.key ? cookie.value : COMPOSE_STICKY_COOKIE);
}

static void read_router(struct reader *r, struct traefik_label rule, const char *router,
                        struct entries *all)
{
    struct traefik_label middlewares = traefik_find(rule.draft, ROUTERS "%s.middlewares", router);
    struct entry common = {rule,
                           .priority = traefik_find(rule.draft, ROUTERS "%s.priority", router)};
    struct traefik_matches matches = {0};
    struct err err;
    read_entrypoints(r, router, &common);
    int rv = traefik_rule_parse(rule.value, &matches, &err);
    if (rv < 0) { /* one that sends any host to https is not needed */
        cleanup_of(route_spec) struct route_spec any = {.host = str_copy("")};
        if (common.https || !traefik_middlewares(r, middlewares, &any))
            traefik_refuse(r, rule, "%s", err.msg);
    } else if (all->n + matches.n > ENTRIES_MAX) {
        traefik_refuse(r, rule, "too many addresses in the labels (limit %d)", ENTRIES_MAX);
        rv = ERR_TOOBIG;
    }
    for (size_t i = 0; i < matches.n && rv == 0; i++) {
        struct entry *entry = &ARRAY_ADD(all->items, all->n);
        *entry = common;
        entry->route = (struct route_spec){.host = str_copy(matches.items[i].host),
                                           .path = str_copy(matches.items[i].path),
                                           .exact = matches.items[i].exact};
        if (traefik_middlewares(r, middlewares, &entry->route))
            entry->http = false;
        if ((entry->http || entry->https) && !entry->route.redirect)
            read_balancer(r, router, entry);
    }
    free(matches.items);
}

static bool is_proxy(const struct spec *spec)
{
    for (size_t i = 0; i < spec->ports_n; i++)
        if (spec->ports[i].protocol == PROTOCOL_TCP &&
            (spec->ports[i].published == 80 || spec->ports[i].published == 443))
            return true;
    return false;
}

static void read_service(struct reader *r, const struct compose_draft *draft, struct entries *all)
{
    const struct spec *spec = &draft->service->spec;
    struct traefik_label enable = traefik_find(draft, "traefik.enable");
    if (is_proxy(spec)) {
        compose_error(r, draft->key,
                      "services.%s: publishes port 80 or 443, which the ingress needs; remove this "
                      "service and deploy with --prune",
                      draft->key->text);
        return;
    }
    if (enable.key && !traefik_is_on(enable))
        return;
    if ((enable.key != NULL) != (traefik_find(draft, ROUTERS "*").key != NULL))
        compose_warn(r, draft->key, "services.%s: %s", draft->key->text,
                     enable.key ? "is not served because its labels define no router"
                                : "is served even without traefik.enable=true; set it to false to "
                                  "hide the service");
    for (size_t i = 0; i < spec->labels_n; i++) {
        struct traefik_label label = traefik_label_at(draft, i);
        traefik_check(r, label);
        if (strncasecmp(label.key, ROUTERS, strlen(ROUTERS)) != 0)
            continue;
        cleanup_free char *router = str_copy(label.key + strlen(ROUTERS));
        router[strcspn(router, ".")] = '\0';
        struct traefik_label rule = traefik_find(draft, ROUTERS "%s.rule", router);
        if (!rule.key)
            traefik_refuse(
                r, label,
                "this label's router has no rule; add one, such as Host(`shop.example.com`)");
        else if (rule.key == label.key)
            read_router(r, rule, router, all);
    }
}

/* --- routers together ------------------------------------------------------------------------ */

/* Here the longest path wins. A priority that says otherwise cannot be honoured. */
static void check_priority(struct reader *r, const struct entry *wide, const struct entry *narrow)
{
    cleanup_free char *below = str_printf("%s/", wide->route.path);
    if (wide->priority.key && wide->https == narrow->https && !wide->route.exact &&
        str_starts(narrow->route.path, below) &&
        atoll(wide->priority.value) > (narrow->priority.key
                                           ? atoll(narrow->priority.value)
                                           : (long long)strlen(narrow->rule.value)))
        traefik_refuse(r, wide->priority,
                       "cannot take priority over the router for %.100s, because the longest path "
                       "always wins; remove that router or this label",
                       narrow->route.path);
}

/* Traefik has a router for each scheme, where we have one route. */
static void add_entry(struct reader *r, const struct entries *all, const struct entry *entry)
{
    struct route_spec route = entry->route; /* borrowed */
    bool secure = false, http = entry->http;
    for (size_t i = 0; i < all->n; i++) {
        const struct entry *other = &all->items[i];
        if (!str_equal(other->route.host, route.host))
            continue;
        secure |= other->https;
        check_priority(r, entry, other);
        if (!str_equal(other->route.path, route.path) || other->route.exact != route.exact)
            continue;
        bool alike = other->rule.draft == entry->rule.draft &&
                     record_equal(&route_spec_type, &other->route, &route);
        http |= other->http && alike;
        if (entry->https || !other->https)
            continue;
        if (!alike)
            compose_warn(r, traefik_place(r, entry->rule),
                         "%.150s: this HTTP router is ignored and its requests are redirected to "
                         "HTTPS, because it differs from the HTTPS router for the same address",
                         entry->rule.key);
        return;
    }
    route.tls = secure ? ROUTE_TLS_ACME : ROUTE_TLS_NONE;
    route.rules.allow_http = secure && http;
    compose_ingress_add_route(r, entry->rule.draft, traefik_place(r, entry->rule), &route);
}

void traefik_read(struct reader *r)
{
    struct entries all = {0};
    for (size_t i = 0; i < r->drafts_n; i++)
        read_service(r, &r->drafts[i], &all);
    bool sound = r->errs->n == 0;
    for (size_t i = 0; i < all.n && sound; i++)
        if (all.items[i].http || all.items[i].https)
            add_entry(r, &all, &all.items[i]);
    for (size_t i = 0; i < all.n; i++)
        record_release(&route_spec_type, &all.items[i].route);
    free(all.items);
}

bool traefik_is_image(const char *image)
{
    const char *slash = strrchr(image, '/'), *last = slash ? slash + 1 : image;
    cleanup_free char *name = str_printf("%.*s", (int)strcspn(last, ":@"), last);
    return str_ends(name, "traefik");
}

void traefik_mention(struct reader *r)
{
    struct traefik_label rule = {0};
    for (size_t i = 0; i < r->drafts_n; i++) {
        const struct spec *spec = &r->drafts[i].service->spec;
        if (is_proxy(spec) || traefik_is_image(str_or_empty(spec->image)) || spec->routes_n > 0)
            return;
        if (!rule.key)
            rule = traefik_find(&r->drafts[i], ROUTERS "*.rule");
    }
    if (rule.key && !(r->options->has_traefik && r->options->has_traefik(r->options->traefik_data)))
        compose_warn(
            r, traefik_place(r, rule),
            "Traefik labels are ignored; to use them, add 'x-wherry: {traefik-labels: true}' at "
            "the top level; set it to false to hide this warning");
}
