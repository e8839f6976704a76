/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/ingress/compose_ingress.h"

#include "base/base.h"
#include "cli/compose/ingress/compose_forward_auth.h"
#include "cli/compose/ingress/traefik.h"
#include "cli/compose/keys/compose_backup.h"
#include "cli/compose/keys/compose_container.h"
#include "cli/compose/keys/compose_egress.h"
#include "store/network/route.h"

#include <ctype.h>
#include <strings.h>

/* --- a route ------------------------------------------------------------------------------- */

int64_t compose_ingress_only_port(struct reader *r, const struct compose_draft *draft)
{
    const struct spec *spec = &draft->service->spec;
    const struct yaml *expose = yaml_get(yaml_get(r->services, draft->key->text), "expose");
    int64_t only = 0;
    for (size_t i = 0; i < spec->ports_n; i++)
        if (spec->ports[i].protocol == PROTOCOL_TCP)
            only = only == 0 || only == spec->ports[i].target ? spec->ports[i].target : -1;
    for (size_t i = 0; expose && expose->kind == YAML_LIST && i < expose->n; i++) {
        cleanup_free char *text = compose_text(r, expose->items[i]);
        int64_t port = -1;
        if (!text || str_ends(text, "/udp"))
            continue;
        text[strcspn(text, "/")] = '\0';
        compose_number(text, 1, UINT16_MAX, &port);
        only = only == 0 || only == port ? port : -1;
    }
    return only > 0 ? only : 0;
}

static void normalize_host(char *host)
{
    for (char *c = host; c && *c; c++)
        *c = (char)(*c == '.' && !c[1] ? 0 : tolower((unsigned char)*c));
}

void compose_ingress_add_route(struct reader *r, const struct compose_draft *draft,
                               const struct yaml *at, const struct route_spec *given)
{
    struct spec *spec = &draft->service->spec;
    cleanup_of(route_spec) struct route_spec route;
    struct err err;
    record_copy(&route_spec_type, given, &route);
    normalize_host(route.host);
    normalize_host(route.redirect);
    if (route.path && str_ends(route.path, "/"))
        route.path[strlen(route.path) - 1] = '\0';
    if (route_validate(&route, &err) < 0) {
        compose_error(r, at, "%s", err.msg);
        return;
    }
    for (size_t i = 0; i < spec->routes_n; i++) {
        if (route_compare(&route, &spec->routes[i]) != 0)
            continue;
        if (!record_equal(&route_spec_type, &route, &spec->routes[i]))
            compose_error(r, at, "%s%s is defined twice with different settings", route.host,
                          str_or_empty(route.path));
        return;
    }
    if (spec->routes_n == ROUTES_MAX) {
        compose_limit_error(r, at, "too many addresses for one service (limit %d)", ROUTES_MAX);
        return;
    }
    if (route.certificate)
        compose_use(&r->secret_uses, draft, route.certificate, at);
    if (route.rules.auth)
        compose_use(&r->secret_uses, draft, route.rules.auth, at);
    if (route.rules.page)
        compose_use(&r->config_uses, draft, route.rules.page, at);
    LIST_ADD(spec->routes) = route;
    route = (struct route_spec){0};
}

/* --- the short form ------------------------------------------------------------------------ */

/* [http://]HOST[:PORT][/PATH], or uncloud's HOST:PORT/http and HOST:PORT/https. */
static void read_short(struct reader *r, const struct compose_draft *draft, const struct yaml *at)
{
    cleanup_free char *text = compose_text(r, at);
    if (!text || !*text) /* as from a variable that is set in production only */
        return;
    struct route_spec route = {.host = text};
    bool plain = strncasecmp(text, "http://", strlen("http://")) == 0;
    if (plain || strncasecmp(text, "https://", strlen("https://")) == 0)
        route.host += strlen(plain ? "http://" : "https://");
    char *slash = route.host + strcspn(route.host, "/");
    cleanup_free char *path = str_copy(slash);
    *slash = '\0';
    if (plain || str_equal(path, "/http"))
        route.tls = ROUTE_TLS_NONE;
    if (!str_equal(path, "/http") && !str_equal(path, "/https"))
        route.path = path;
    char *port = strchr(route.host, ':');
    if (port)
        *port++ = '\0';
    route.port = port ? 0 : compose_ingress_only_port(r, draft);
    if (port && !compose_number(port, 1, UINT16_MAX, &route.port))
        compose_error(
            r, at, "invalid port '%.64s': expected HOST:PORT, such as shop.example.com:8000", port);
    else if (route.port == 0 || (!port && !strchr(route.host, '.')))
        compose_error(r, at,
                      "requires a host name and the port that the service listens on, such as "
                      "shop.example.com:8000");
    else
        compose_ingress_add_route(r, draft, at, &route);
}

/* --- the long form ------------------------------------------------------------------------- */

const struct yaml *compose_ingress_item_of(const struct yaml *value, size_t i)
{
    if (!value || value->kind == YAML_NULL)
        return NULL;
    if (value->kind == YAML_LIST)
        return i < value->n ? value->items[i] : NULL;
    return i == 0 ? value : NULL;
}

static void read_remove_headers(struct reader *r, const struct yaml *value, void *object)
{
    struct route_rules *rules = &((struct route_spec *)object)->rules;
    const struct yaml *item;
    for (size_t i = 0;
         (item = compose_ingress_item_of(value, i)) && compose_has_room(r, item, i, ROUTE_LIST_MAX);
         i++) {
        cleanup_free char *name = compose_text(r, item);
        struct err err;
        if (name && route_removed_header_validate(name, &err) < 0)
            compose_error(r, item, "%s", err.msg);
        else if (name)
            compose_strings_add(&rules->remove_headers, &rules->remove_headers_n, steal(&name));
    }
}

static void read_allow(struct reader *r, const struct yaml *value, void *object)
{
    struct route_rules *rules = &((struct route_spec *)object)->rules;
    if (!compose_ingress_item_of(value, 0))
        compose_error(r, value, "is empty; list address ranges, or omit it to allow all clients");
    for (size_t i = 0; compose_ingress_item_of(value, i); i++) {
        cleanup_free char *text = compose_text(r, compose_ingress_item_of(value, i));
        struct err err;
        if (text && route_ranges_validate(&text, 1, &err) < 0)
            compose_error(r, compose_ingress_item_of(value, i), "%s", err.msg);
        else if (text)
            compose_strings_add(&rules->allow, &rules->allow_n, steal(&text));
    }
}

/* A text, or true for @usual, or false for none. */
static char *read_switch(struct reader *r, const struct yaml *value, const char *usual)
{
    static const char *const words[] = {"true", "yes", "on", "false", "no", "off"};
    cleanup_free char *text = compose_text(r, value);
    for (size_t i = 0; text && i < ARRAY_SIZE(words); i++)
        if (strcasecmp(text, words[i]) == 0)
            return i < ARRAY_SIZE(words) / 2 ? str_copy(usual) : NULL;
    return steal(&text);
}

static void read_sticky(struct reader *r, const struct yaml *value, void *object)
{
    ((struct route_spec *)object)->rules.sticky = read_switch(r, value, COMPOSE_STICKY_COOKIE);
}

static void read_hsts(struct reader *r, const struct yaml *value, void *object)
{
    ((struct route_spec *)object)->rules.hsts = read_switch(r, value, "max-age=31536000");
}

static void read_protocol(struct reader *r, const struct yaml *value, void *object)
{
    static const char *const names[] = {"http", "h2c", "grpc", "https", NULL};
    static const enum route_protocol protocols[] = {ROUTE_HTTP, ROUTE_H2C, ROUTE_H2C, ROUTE_HTTPS};
    int choice = compose_read_choice(r, value, names);
    if (choice >= 0)
        ((struct route_spec *)object)->protocol = protocols[choice];
}

static void read_certificate(struct reader *r, const struct yaml *value, void *object)
{
    struct route_spec *route = object;
    cleanup_free char *text = compose_text(r, value);
    route->tls = !text || str_equal(text, "acme") ? ROUTE_TLS_ACME
                 : str_equal(text, "cluster")     ? ROUTE_TLS_CLUSTER
                 : str_equal(text, "none")        ? ROUTE_TLS_NONE
                                                  : ROUTE_TLS_SECRET;
    if (route->tls == ROUTE_TLS_SECRET)
        route->certificate = steal(&text);
}

#define IN_ROUTE(member, kind) IN(struct route_spec, member, kind)

static const struct compose_key route_keys[] = {
    {"host", .state = KEY_NOTED}, /* these three: read_long */
    {"hosts", .state = KEY_NOTED},
    {"redirect-from", .state = KEY_NOTED},
    {"path", IN_ROUTE(path, VALUE_TEXT)},
    {"exact", IN_ROUTE(exact, VALUE_BOOL)},
    {"strip", IN_ROUTE(rules.strip, VALUE_BOOL)},
    {"add-slash", IN_ROUTE(rules.add_slash, VALUE_BOOL)},
    {"port", IN_ROUTE(port, VALUE_NUMBER), .min = 1, .max = UINT16_MAX},
    {"protocol", .read = read_protocol},
    {"proxy-protocol", IN_ROUTE(proxy_protocol, VALUE_BOOL)},
    {"weight", IN_ROUTE(weight, VALUE_NUMBER), .max = 100, .zero = -1},
    {"certificate", .read = read_certificate},
    {"allow-http", IN_ROUTE(rules.allow_http, VALUE_BOOL)},
    {"hsts", .read = read_hsts},
    {"sticky", .read = read_sticky},
    {"compress", IN_ROUTE(rules.compress, VALUE_BOOL)},
    {"auth", IN_ROUTE(rules.auth, VALUE_TEXT)},
    {"strip-auth", IN_ROUTE(rules.strip_auth, VALUE_BOOL)},
    {"remove-headers", .read = read_remove_headers},
    {"forward-auth", .state = KEY_NOTED}, /* read_long, which refuses an empty one */
    {"allow", .read = read_allow},
    {"timeout", IN_ROUTE(rules.timeout_ms, VALUE_DURATION)},
    {"max-body", IN_ROUTE(rules.max_body_bytes, VALUE_SIZE)},
    {"rate-limit", IN_ROUTE(rules.rate_limit, VALUE_NUMBER), .min = 1, .max = ROUTE_RATE_MAX},
    {"maintenance-page", IN_ROUTE(rules.page, VALUE_TEXT)},
};

static void add_hosts(struct reader *r, const struct compose_draft *draft, const struct yaml *hosts,
                      struct route_spec route)
{
    for (size_t i = 0; compose_ingress_item_of(hosts, i); i++) {
        route.host = compose_text(r, compose_ingress_item_of(hosts, i));
        if (route.host)
            compose_ingress_add_route(r, draft, compose_ingress_item_of(hosts, i), &route);
        free(route.host);
    }
}

static void read_long(struct reader *r, const struct compose_draft *draft, const struct yaml *map)
{
    cleanup_of(route_spec) struct route_spec route = {0};
    const struct yaml *host = yaml_get(map, "host"), *hosts = yaml_get(map, "hosts");
    const struct yaml *first = compose_ingress_item_of(host ? host : hosts, 0);
    size_t errors = r->errs->n;
    compose_section(r, map, route_keys, ARRAY_SIZE(route_keys), &route);
    compose_read_forward_auth(r, map, &route.rules.forward_auth);
    if (r->errs->n > errors)
        return;
    if (route.port == 0)
        route.port = compose_ingress_only_port(r, draft);
    if (!first || route.port == 0) {
        compose_error(r, map, "requires %s",
                      first ? "port:, the port that the service listens on"
                            : "host:, such as shop.example.com");
        return;
    }
    add_hosts(r, draft, host, route);
    add_hosts(r, draft, hosts, route);
    cleanup_free char *target = compose_text(r, first);
    if (r->errs->n == errors)
        add_hosts(r, draft, yaml_get(map, "redirect-from"),
                  (struct route_spec){
                      .redirect = target, .tls = route.tls, .certificate = route.certificate});
}

/* --- all services -------------------------------------------------------------------------- */

/* Which syntaxes of other systems the file asks for. Release 0.8.0 skipped them: read unasked, they
 * could stop a deploy that worked, or put a private service on the internet. */
struct foreign {
    bool labels, x_ports;
    bool x_ports_known; /* the file says true or false, or was told about it */
};

/* uncloud's key. */
static void read_x_ports(struct reader *r, const struct compose_draft *draft,
                         const struct yaml *value)
{
    for (size_t i = 0; compose_ingress_item_of(value, i); i++) {
        const struct yaml *item = compose_ingress_item_of(value, i);
        cleanup_free char *text = item->kind == YAML_SCALAR ? compose_text(r, item) : NULL;
        const char *colon = text ? strchr(text, ':') : NULL;
        bool named = colon && *text != '[' && text + strspn(text, "0123456789.") < colon;
        if (named && colon == strrchr(text, ':') &&
            (str_ends(text, "/https") || str_ends(text, "/http") || !strpbrk(text, "/@")))
            read_short(r, draft, item);
        else
            compose_warn(r, item,
                         "this entry is not published; write web addresses as "
                         "shop.example.com:8000/https, and list other ports under ports:");
    }
}

static void read_service(struct reader *r, const struct compose_draft *draft,
                         struct foreign *foreign)
{
    const struct yaml *service = yaml_get(r->services, draft->key->text);
    const struct yaml *ingress = yaml_get(yaml_get(service, "x-wherry"), "ingress");
    size_t before = compose_enter(r, "x-wherry.ingress");
    const struct yaml *item;
    for (size_t i = 0; (item = compose_ingress_item_of(ingress, i)); i++) {
        if (item->kind == YAML_MAP)
            read_long(r, draft, item);
        else
            read_short(r, draft, item);
    }
    compose_leave(r, before);
    compose_enter(r, "x-ports");
    const struct yaml *x_ports = yaml_get(service, "x-ports");
    if (foreign->x_ports) {
        read_x_ports(r, draft, x_ports);
    } else if (x_ports && !foreign->x_ports_known) {
        compose_warn(r, x_ports,
                     "is ignored; to serve these addresses, add 'x-wherry: {uncloud-ports: true}' "
                     "at the top level; set it to false to hide this warning");
        foreign->x_ports_known = true;
    }
    compose_leave(r, before);
}

void compose_ingress_read(struct reader *r, const struct yaml *root)
{
    static const struct compose_key keys[] = {
        {"traefik-labels", IN(struct foreign, labels, VALUE_BOOL)},
        {"uncloud-ports", IN(struct foreign, x_ports, VALUE_BOOL)},
        {"sleep", .state = KEY_NOTED}, /* compose_sleep_read */
        {"egress", .read = compose_egress_read_stack},
        {"backup-before-deploy", .read = compose_backup_read_stack},
    };
    const struct yaml *ours = yaml_get(root, "x-wherry");
    struct foreign foreign = {.x_ports_known = yaml_get(ours, keys[1].name) != NULL};
    size_t top = compose_enter(r, "x-wherry");
    if (ours)
        compose_section(r, ours, keys, ARRAY_SIZE(keys), &foreign);
    compose_leave(r, top);
    for (size_t i = 0; i < r->drafts_n; i++) {
        size_t before = compose_enter(r, "services");
        compose_enter(r, r->drafts[i].key->text);
        read_service(r, &r->drafts[i], &foreign);
        compose_leave(r, before);
    }
    if (foreign.labels)
        traefik_read(r);
    else if (!yaml_get(ours, keys[0].name))
        traefik_mention(r);
}
