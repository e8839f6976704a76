/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/traefik.h"

#include "base/base.h"

#include <fnmatch.h>
#include <strings.h>

#define ROUTERS  "traefik.http.routers."
#define SERVICES "traefik.http.services."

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

/* --- labels ---------------------------------------------------------------------------------- */

static struct traefik_label label_at(const struct compose_draft *draft, size_t i)
{
    const struct pair *pair = &draft->service->spec.labels[i];
    return (struct traefik_label){draft, pair->key, str_or_empty(pair->value)};
}

struct traefik_label traefik_find(const struct compose_draft *draft, const char *fmt, ...)
{
    cleanup_buf struct buf key = BUF_INIT;
    va_list args;
    va_start(args, fmt);
    buf_vprintf(&key, fmt, args);
    va_end(args);
    for (size_t i = 0; i < draft->service->spec.labels_n; i++)
        if (fnmatch(key.data, label_at(draft, i).key, FNM_CASEFOLD) == 0)
            return label_at(draft, i);
    return (struct traefik_label){.draft = draft};
}

/* Where it is written; the service's name if it comes from a variable or another file. */
static const struct yaml *place_of(const struct reader *r, struct traefik_label label)
{
    const struct yaml *service = yaml_get(r->services, label.draft->key->text);
    const struct yaml *lists[] = {yaml_get(service, "labels"),
                                  yaml_get(yaml_get(service, "deploy"), "labels")};
    cleanup_free char *start = str_printf("%s=", label.key);
    for (size_t i = 0; i < ARRAY_SIZE(lists); i++) {
        if (yaml_get(lists[i], label.key))
            return yaml_get(lists[i], label.key);
        for (size_t k = 0; lists[i] && lists[i]->kind == YAML_LIST && k < lists[i]->n; k++)
            if (str_starts(str_or_empty(lists[i]->items[k]->text), start))
                return lists[i]->items[k];
    }
    return label.draft->key;
}

void traefik_refuse(struct reader *r, struct traefik_label label, const char *fmt, ...)
{
    cleanup_buf struct buf text = BUF_INIT;
    va_list args;
    va_start(args, fmt);
    buf_vprintf(&text, fmt, args);
    va_end(args);
    compose_error(r, place_of(r, label), "%.150s: %s", label.key, text.data);
}

bool traefik_is_on(struct traefik_label label)
{
    return label.value && strcasecmp(label.value, "false") != 0 && strcmp(label.value, "0") != 0;
}

char *traefik_next(char **rest)
{
    char *item = strsep(rest, ", \t\r\n");
    while (item && !*item)
        item = strsep(rest, ", \t\r\n");
    if (item && (str_ends(item, "@docker") || str_ends(item, "@swarm")))
        item[strcspn(item, "@")] = '\0';
    return item;
}

/* The first that matches KEY=VALUE counts; without advice the label is understood. */
static const char *const known[][2] = {
    {"traefik.enable=*"},
    {"traefik.docker.*"},
    {"traefik.swarm.*"},
    {"traefik.constraint-label=*"},
    {"traefik.http.middlewares.*"},
    {ROUTERS "*.rule=*"},
    {ROUTERS "*.rulesyntax=*"},
    {ROUTERS "*.entrypoints=*"},
    {ROUTERS "*.middlewares=*"},
    {ROUTERS "*.priority=*"},
    {ROUTERS "*.service=*"},
    {ROUTERS "*.tls=*"},
    {ROUTERS "*.tls.certresolver=*"},
    {ROUTERS "*.tls.domains*"},
    {ROUTERS "*.tls.options=default"},
    {SERVICES "*.loadbalancer.server.port=*"},
    {SERVICES "*.loadbalancer.server.scheme=*"},
    {SERVICES "*.loadbalancer.sticky*"},
    {SERVICES "*.loadbalancer.passhostheader=true"},
    {SERVICES "*.loadbalancer.healthcheck.*", "use healthcheck: or x-wherry.probe"},
    {"traefik.tcp.*", "publish the port under ports:"},
    {"traefik.udp.*", "publish the port under ports:"},
    {"traefik.http.*", "leave it out"},
    {"traefik.*", "for labels of Traefik v1 write x-wherry: {ingress: HOST:PORT}"},
};

static void check_label(struct reader *r, struct traefik_label label)
{
    cleanup_free char *text = str_printf("%s=%s", label.key, label.value);
    size_t i = 0;
    while (i < ARRAY_SIZE(known) && fnmatch(known[i][0], text, FNM_CASEFOLD) != 0)
        i++;
    if (i < ARRAY_SIZE(known) && known[i][1])
        traefik_refuse(r, label, "is not supported; %s", known[i][1]);
}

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
            traefik_refuse(r, list, "which port is '%.64s'? Write web for 80, websecure for 443",
                           name);
    }
    if (!entry->http && !entry->https)
        entry->http = entry->https = true;
    if (traefik_is_on(traefik_find(draft, ROUTERS "%s.tls*", router))) {
        entry->https = true;
        entry->http = false;
    }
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
    route->port = compose_only_port(r, draft);
    if (name && !traefik_find(draft, "%s.*", prefix).key)
        traefik_refuse(r, service,
                       "'%.64s' is not defined here; put the router on the service that answers",
                       name);
    else if (port.key && !compose_number(port.value, 1, UINT16_MAX, &route->port))
        traefik_refuse(r, port, "'%.64s' is not a port", port.value);
    else if (route->port == 0)
        traefik_refuse(r, entry->rule,
                       "needs a port; add the label " SERVICES "%.64s.loadbalancer.server.port",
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
        traefik_refuse(r, rule, "the labels have more than %d addresses", ENTRIES_MAX);
        rv = ERR_TOOBIG;
    }
    for (size_t i = 0; i < matches.n && rv == 0; i++) {
        all->items = mem_resize(all->items, all->n + 1, sizeof(*all->items));
        struct entry *entry = &all->items[all->n++];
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

static void read_service(struct reader *r, const struct compose_draft *draft, struct entries *all)
{
    const struct spec *spec = &draft->service->spec;
    struct traefik_label enable = traefik_find(draft, "traefik.enable");
    for (size_t i = 0; i < spec->ports_n; i++)
        if (spec->ports[i].protocol == PROTOCOL_TCP &&
            (spec->ports[i].published == 80 || spec->ports[i].published == 443)) {
            compose_error(r, draft->key,
                          "services.%s: publishes port 80 or 443, which the ingress needs; leave "
                          "this service out, and deploy with --prune",
                          draft->key->text);
            return;
        }
    if (enable.key && !traefik_is_on(enable))
        return;
    if ((enable.key != NULL) != (traefik_find(draft, ROUTERS "*").key != NULL))
        compose_warn(r, draft->key, "services.%s: %s", draft->key->text,
                     enable.key ? "is not served, since its labels have no router"
                                : "is served without traefik.enable=true; false would hide it");
    for (size_t i = 0; i < spec->labels_n; i++) {
        struct traefik_label label = label_at(draft, i);
        check_label(r, label);
        if (strncasecmp(label.key, ROUTERS, strlen(ROUTERS)) != 0)
            continue;
        cleanup_free char *router = str_copy(label.key + strlen(ROUTERS));
        router[strcspn(router, ".")] = '\0';
        struct traefik_label rule = traefik_find(draft, ROUTERS "%s.rule", router);
        if (!rule.key)
            traefik_refuse(r, label, "its router needs a rule, such as Host(`shop.example.com`)");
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
        traefik_refuse(
            r, wide->priority,
            "would hide %.100s, but the longest path always wins; remove that router or this label",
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
            compose_warn(r, place_of(r, entry->rule),
                         "%.150s: differs from the router for https, so it redirects there",
                         entry->rule.key);
        return;
    }
    route.tls = secure ? ROUTE_TLS_ACME : ROUTE_TLS_NONE;
    route.rules.allow_http = secure && http;
    compose_add_route(r, entry->rule.draft, place_of(r, entry->rule), &route);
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
