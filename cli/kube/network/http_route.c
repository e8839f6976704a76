/* SPDX-License-Identifier: Apache-2.0 */
/* HTTPRoute objects of the Gateway API. Their Gateway is Wherry's ingress. */
#include "base/base.h"
#include "cli/compose/compose_reader.h"
#include "cli/kube/network/kube_sites.h"

enum {
    TIMEOUT_MAX_S = 7 * 24 * 3600,
};

/* --- listeners ------------------------------------------------------------------------------- */

/* Gateways are left out of lookups, as a kind without effect. */
static const struct kube_object *find_gateway(const struct kube *k, const char *namespace,
                                              const char *name)
{
    for (size_t i = 0; i < k->objects_n; i++)
        if (str_equal(k->objects[i]->kind, "Gateway") && str_equal(k->objects[i]->name, name) &&
            str_equal(k->objects[i]->namespace, namespace))
            return k->objects[i];
    return NULL;
}

static void read_listeners(struct kube *k, const struct kube_object *gateway, const char *section,
                           struct kube_route *route, struct kube_words *hosts)
{
    const struct yaml *listeners = kube_list(k, gateway->root, "spec.listeners");
    for (size_t i = 0; i < kube_count(listeners); i++) {
        const struct yaml *listener = listeners->items[i];
        const struct yaml *secrets = kube_list(k, listener, "tls.certificateRefs");
        if (section && !str_equal(kube_text(k, listener, "name"), section))
            continue;
        route->http |= str_equal(kube_text(k, listener, "protocol"), "HTTP");
        route->https |= str_equal(kube_text(k, listener, "protocol"), "HTTPS");
        kube_words_add(k, hosts, kube_text(k, listener, "hostname"));
        if (kube_get(k, listener, "tls.frontendValidation") ||
            kube_get(k, gateway->root, "spec.tls.frontend"))
            kube_error(k, listener, "client certificates are not supported");
        const struct yaml *name =
            kube_count(secrets) ? kube_get(k, secrets->items[0], "name") : NULL;
        if (name && kube_find(k, "Secret", gateway->namespace, name->text))
            route->certificate = kube_site_certificate(k, name, gateway->namespace, false);
    }
}

/* Without its Gateway, only the name or port of the listener says whether it has TLS. */
static void read_parents(struct kube *k, const struct yaml *parents, struct kube_route *route,
                         struct kube_words *hosts)
{
    bool is_public = false;
    for (size_t i = 0; i < kube_count(parents); i++) {
        const struct yaml *parent = kube_accept(k, parents->items[i], "");
        const char *name = kube_text(k, parent, "name"),
                   *namespace = kube_text(k, parent, "namespace");
        const char *section = kube_text(k, parent, "sectionName");
        const int64_t port = kube_int(k, parent, "port", 1, UINT16_MAX, 0);
        const struct kube_object *gateway =
            find_gateway(k, namespace ? namespace : route->object->namespace, name);
        if (!kube_matches(str_or_empty(kube_text(k, parent, "kind")), " Gateway *ListenerSet"))
            kube_error(k, parent,
                       "the parent must be a Gateway: routes for a service mesh are not supported");
        kube_route_note_class(route, parent, name);
        kube_route_note_class(route, parent, section);
        is_public |= route->private_at != parent;
        if (gateway) {
            read_listeners(k, gateway, section, route, hosts);
            continue;
        }
        route->https |= port != 80 && !kube_matches(section, "http web http-* *-http");
        route->http |= port != 443 && !kube_matches(section, "*https* *secure* *tls*");
    }
    if (is_public)
        route->private_at = NULL;
    if (!route->http && !route->https)
        route->http = route->https = true;
}

/* --- rules ----------------------------------------------------------------------------------- */

static void read_rewrite(struct kube *k, const struct yaml *rewrite, struct kube_route *route)
{
    const char *prefix = kube_text(k, rewrite, "path.replacePrefixMatch");
    route->strip = prefix && kube_matches(prefix, " /") && !kube_get(k, rewrite, "hostname");
    if (!route->strip)
        kube_error(k, rewrite, "can only strip the matched prefix, with 'replacePrefixMatch: /'");
}

static void read_redirect(struct kube *k, const struct yaml *redirect, struct kube_route *route)
{
    route->to_https = str_equal(kube_text(k, redirect, "scheme"), "https") &&
                      kube_int(k, redirect, "port", 1, UINT16_MAX, 443) == 443 &&
                      !kube_get(k, redirect, "hostname") && !kube_get(k, redirect, "path");
    if (!route->to_https)
        kube_error(k, redirect, "only a redirect to https is supported");
}

static void read_header_modifier(struct kube *k, const struct yaml *modifier,
                                 struct kube_route *route)
{
    const struct yaml *names = kube_short_list(k, modifier, "remove");
    for (size_t i = 0; i < kube_count(names); i++)
        kube_words_add(k, &route->remove_headers, kube_required(k, names->items[i], ""));
    for (size_t i = 0; i < modifier->n; i++) {
        const struct yaml_pair *pair = &modifier->pairs[i];
        if (kube_matches(pair->key->text, "set add") && !kube_is_empty(pair->value))
            kube_warn(k, pair->value, "is ignored: request headers can only be removed");
        else if (!str_equal(pair->key->text, "remove") && !kube_is_empty(pair->value))
            kube_warn(k, pair->value, "is not supported, and is ignored");
    }
}

static void read_filter(struct kube_sites *sites, const struct yaml *filter,
                        struct kube_route *route)
{
    struct kube *k = sites->k;
    const char *type = kube_required(k, kube_accept(k, filter, ""), "type");
    if (!type)
        return;
    if (str_equal(type, "URLRewrite") && kube_map(k, filter, "urlRewrite"))
        read_rewrite(k, kube_map(k, filter, "urlRewrite"), route);
    else if (str_equal(type, "RequestRedirect") && kube_map(k, filter, "requestRedirect"))
        read_redirect(k, kube_map(k, filter, "requestRedirect"), route);
    else if (str_equal(kube_text(k, filter, "extensionRef.kind"), "Middleware"))
        kube_apply_middleware(sites, filter, route->object->namespace,
                              kube_required(k, filter, "extensionRef.name"), route);
    else if (kube_map(k, filter, "requestHeaderModifier") &&
             kube_matches(type, "RequestHeaderModifier"))
        read_header_modifier(k, kube_map(k, filter, "requestHeaderModifier"), route);
    else if (kube_matches(type, "*HeaderModifier RequestMirror CORS") &&
             kube_is_empty(kube_get(k, filter, "requestHeaderModifier.remove")))
        kube_warn(k, filter, "%.64s is not supported, and is ignored", type);
    else
        kube_error(k, filter,
                   "%.64s is not supported, and ignoring it could leave the site unprotected",
                   type);
}

static void read_timeouts(struct kube *k, const struct yaml *rule, struct kube_route *route)
{
    static const char *const keys[] = {"timeouts.request", "timeouts.backendRequest"};
    for (size_t i = 0; i < ARRAY_SIZE(keys); i++) {
        const char *text = kube_text(k, rule, keys[i]);
        int64_t ms;
        if (!text)
            continue;
        if (!compose_duration(text, &ms))
            kube_error(k, kube_get(k, rule, keys[i]), "'%.64s' must be a duration such as 30s",
                       text);
        else
            route->timeout_s =
                ms == 0 || ms / 1000 >= TIMEOUT_MAX_S ? TIMEOUT_MAX_S : (ms + 999) / 1000;
    }
}

/* @match may be NULL. False after reporting. */
static bool read_match(struct kube *k, const struct yaml *match, struct kube_route *route)
{
    static const char *const types[] = {"PathPrefix", "Exact", NULL};
    static const char *const others[] = {"headers", "queryParams", "method"};
    route->exact = kube_choice(k, match, "path.type", types, 0) == 1;
    route->path = kube_text(k, match, "path.value");
    route->at = match ? match : route->rule;
    for (size_t i = 0; i < ARRAY_SIZE(others); i++)
        if (!kube_is_empty(kube_accept(k, match, others[i]))) {
            kube_error(k, kube_get(k, match, others[i]), "routes can only match hosts and paths");
            return false;
        }
    return true;
}

static struct kube_backend read_backend(struct kube *k, const struct yaml *at,
                                        const struct kube_route *route)
{
    static const char *const kinds[] = {"Service", NULL};
    const char *namespace = kube_text(k, at, "namespace");
    kube_text(k, at, "group");
    kube_choice(k, at, "kind", kinds, 0);
    if (!kube_is_empty(kube_accept(k, at, "filters")))
        kube_error(k, at, "filters of a backend are not supported; move them to the rule");
    return (struct kube_backend){.at = at,
                                 .namespace = namespace ? namespace : route->object->namespace,
                                 .name = kube_required(k, at, "name"),
                                 .port = kube_text(k, at, "port"),
                                 .weight = (double)kube_int(k, at, "weight", 0, INT32_MAX, 1)};
}

/* Add @route for each host and match of its rule. */
static void add_matches(struct kube_sites *sites, struct kube_route route,
                        const struct kube_words *hosts, const struct kube_backend *backend)
{
    const struct yaml *matches = kube_short_list(sites->k, route.rule, "matches");
    for (size_t i = 0; i == 0 || i < kube_count(matches); i++) {
        if (!read_match(sites->k, i < kube_count(matches) ? matches->items[i] : NULL, &route))
            continue;
        for (size_t h = 0; h < hosts->n && (h == 0 || sites->k->errs->n == 0); h++) {
            route.host = hosts->items[h];
            kube_sites_add(sites, route, backend);
        }
    }
}

static void read_rule(struct kube_sites *sites, const struct yaml *rule, struct kube_route route,
                      const struct kube_words *hosts)
{
    struct kube *k = sites->k;
    const struct yaml *filters = kube_list(k, rule, "filters");
    const struct yaml *backends = kube_short_list(k, rule, "backendRefs");
    const struct yaml *session = kube_map(k, rule, "sessionPersistence");
    const size_t errors = k->errs->n;
    route.rule = rule;
    kube_text(k, rule, "name");
    read_timeouts(k, rule, &route);
    if (session && kube_matches(str_or_empty(kube_text(k, session, "type")), " Cookie"))
        route.sticky =
            kube_text(k, session, "sessionName") ? kube_text(k, session, "sessionName") : "true";
    else if (session)
        kube_warn(k, kube_accept(k, session, ""), "is ignored: only cookies are supported");
    for (size_t i = 0; i < kube_count(filters); i++)
        read_filter(sites, filters->items[i], &route);
    if (kube_count(backends) == 0 && route.to_https)
        add_matches(sites, route, hosts, NULL);
    else if (kube_count(backends) == 0 && k->errs->n == errors)
        kube_error(k, rule, "a rule without backendRefs, which blocks requests, is not supported");
    for (size_t i = 0; i < kube_count(backends); i++) {
        const struct kube_backend backend = read_backend(k, backends->items[i], &route);
        add_matches(sites, route, hosts, &backend);
    }
}

void kube_read_http_routes(struct kube_sites *sites)
{
    struct kube *k = sites->k;
    KUBE_EACH (k, "HTTPRoute", object) {
        const struct yaml *spec = kube_map(k, object->root, "spec");
        const struct yaml *names = kube_short_list(k, spec, "hostnames"),
                          *rules = kube_list(k, spec, "rules");
        struct kube_route route = {.object = object};
        struct kube_words hosts = {0};
        kube_apply_annotations(sites, &route);
        read_parents(k, kube_short_list(k, spec, "parentRefs"), &route, &hosts);
        if (kube_count(names) > 0)
            hosts = (struct kube_words){0};
        for (size_t i = 0; i < kube_count(names); i++)
            kube_words_add(k, &hosts, kube_required(k, names->items[i], ""));
        if (hosts.n == 0)
            kube_warn(k, kube_accept(k, object->root, ""),
                      "is not served, because the ingress chooses sites by their host name; add "
                      "hostnames");
        for (size_t i = 0; i < kube_count(rules) && hosts.n > 0; i++)
            read_rule(sites, rules->items[i], route, &hosts);
    }
}
