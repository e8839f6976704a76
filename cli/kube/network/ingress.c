/* SPDX-License-Identifier: Apache-2.0 */
/* Ingress objects, also in the form that they had before networking.k8s.io/v1. */
#include "base/base.h"
#include "cli/kube/network/kube_sites.h"

struct ingress {
    struct kube_sites *sites;
    struct kube *k;
    struct kube_route route; /* what all its routes have */
    struct kube_ingress_notes notes;
    const struct yaml *tls;
    const char **certificates; /* of each item of @tls */
    const struct yaml *fallback;
};

static struct kube_backend read_backend(const struct ingress *in, const struct yaml *at)
{
    struct kube *k = in->k;
    struct kube_backend backend = {.at = at, .namespace = in->route.object->namespace, .weight = 1};
    const char *number = kube_text(k, at, "service.port.number");
    const char *name = kube_text(k, at, "service.port.name");
    if (kube_accept(k, at, "resource")) {
        kube_error(k, at, "only a Service can be a backend");
    } else if (kube_get(k, at, "serviceName")) {
        backend.name = kube_required(k, at, "serviceName");
        backend.port = kube_text(k, at, "servicePort");
    } else {
        backend.name = kube_required(k, at, "service.name");
        backend.port = number ? number : name;
    }
    return backend;
}

static bool covers(const char *pattern, const char *host)
{
    const char *dot = strchr(host, '.');
    return strcasecmp(pattern, host) == 0 ||
           (str_starts(pattern, "*.") && dot && strcasecmp(pattern + 1, dot) == 0);
}

/* What all routes of @host have. An entry of tls without hosts is for all of them. */
static struct kube_route route_of(const struct ingress *in, const char *host)
{
    struct kube_route route = in->route;
    route.host = host;
    for (size_t i = kube_count(in->tls); i-- > 0;) {
        const struct yaml *hosts = kube_list(in->k, in->tls->items[i], "hosts");
        bool listed = kube_is_empty(hosts);
        for (size_t h = 0; h < kube_count(hosts); h++)
            listed |= covers(str_or_empty(kube_text(in->k, hosts->items[h], "")), host);
        if (listed) {
            route.https = true;
            route.certificate = in->certificates[i];
        }
    }
    route.http = !route.https || in->notes.plain_too || in->route.http;
    if (in->notes.www && *host != '*')
        route.redirect_from =
            str_starts(host, "www.") ? host + strlen("www.") : kube_printf(in->k, "www.%s", host);
    return route;
}

/* The endings by which a path means a prefix, and the rewrite-target that strips it. */
static const struct {
    const char *ending, *rewrite;
} prefix_forms[] = {
    {"(/|$)(.*)", "/$2"}, {"/?(.*)", "/$1"}, {"/(.*)", "/$1"}, {"(/.*)?", "$1"}, {"(/.*)", "$1"},
    {"(.*)", "/$1"},      {"/.*", "/"},      {"/*", "/"},      {"", "/"},
};

/* False after reporting. */
static bool read_path(const struct ingress *in, const struct yaml *at, struct kube_route *route)
{
    static const char *const types[] = {"ImplementationSpecific", "Prefix", "Exact", NULL};
    const char *path = str_or_empty(kube_text(in->k, at, "path"));
    size_t form = 0;
    const int type = kube_choice(in->k, at, "pathType", types, 0);
    route->exact = type == 2;
    while (!str_ends(path, prefix_forms[form].ending))
        form++;
    route->path =
        kube_printf(in->k, "%.*s", (int)(strlen(path) - strlen(prefix_forms[form].ending)), path);
    route->any_ending = type == 0 && !strchr(prefix_forms[form].ending, '/');
    const char *rewrite = in->notes.rewrite ? in->notes.rewrite->text : path;
    if (str_equal(rewrite, path))
        return true;
    route->strip = str_equal(rewrite, prefix_forms[form].rewrite);
    if (!route->strip)
        kube_error(in->k, in->notes.rewrite,
                   "this rewrite is not supported: Wherry can only strip the path '%.64s' from "
                   "requests, as the target /$2 does for the path /app(/|$)(.*)",
                   path);
    return route->strip;
}

static void warn_of_host(struct kube *k, const struct yaml *at)
{
    kube_warn(k, kube_accept(k, at, ""),
              "is not served, because the ingress chooses sites by their host name; add a rule "
              "with a host");
}

static void read_rule(const struct ingress *in, const struct yaml *rule)
{
    struct kube *k = in->k;
    const char *host = str_or_empty(kube_text(k, rule, "host"));
    const struct yaml *paths = kube_list(k, rule, "http.paths");
    if (!*host) {
        warn_of_host(k, rule);
        return;
    }
    const struct kube_route of_host = route_of(in, host);
    for (size_t i = 0; i < kube_count(paths); i++) {
        struct kube_route route = of_host;
        const struct yaml *at = kube_map(k, paths->items[i], "backend");
        route.at = route.rule = paths->items[i];
        if (!at)
            kube_error(k, route.at, "'backend' is required");
        const struct kube_backend backend = read_backend(in, at);
        if (read_path(in, route.at, &route))
            kube_sites_add(in->sites, route, &backend);
    }
    if (in->fallback) {
        struct kube_route route = of_host;
        const struct kube_backend backend = read_backend(in, in->fallback);
        route.at = route.rule = in->fallback;
        route.is_fallback = true;
        kube_sites_add(in->sites, route, &backend);
    } else if (kube_count(paths) == 0) {
        kube_warn(k, rule, "is ignored: it has no paths, and there is no defaultBackend");
    }
}

/* After a typo in tls.hosts, the site would have only plain HTTP. */
static void check_tls_hosts(const struct ingress *in, const struct yaml *rules)
{
    struct kube *k = in->k;
    const char *plain = NULL;
    for (size_t i = 0; kube_count(in->tls) > 0 && i < kube_count(rules) && !plain; i++) {
        const struct yaml *host = kube_get(k, rules->items[i], "host");
        if (!kube_is_empty(host) && host->kind == YAML_SCALAR && !route_of(in, host->text).https)
            plain = host->text;
    }
    if (plain)
        kube_warn(k, in->tls, "does not list the host %.100s, so that host is served without HTTPS",
                  plain);
}

static void read_ingress(struct kube_sites *sites, const struct kube_object *object)
{
    struct kube *k = sites->k;
    const struct yaml *spec = kube_map(k, object->root, "spec");
    const struct yaml *rules = kube_short_list(k, spec, "rules");
    const char *class = kube_text(k, spec, "ingressClassName");
    struct ingress in = {
        .sites = sites,
        .k = k,
        .route = {.object = object, .by_port_name = !kube_matches(class, "*nginx*")},
        .tls = kube_list(k, spec, "tls"),
        .fallback = kube_map(k, spec, yaml_get(spec, "backend") ? "backend" : "defaultBackend")};
    bool has_host = false;
    kube_route_note_class(&in.route, kube_get(k, spec, "ingressClassName"), class);
    in.notes = kube_apply_annotations(sites, &in.route);
    in.certificates = kube_own(k, mem_alloc(kube_count(in.tls), sizeof(*in.certificates)));
    for (size_t i = 0; i < kube_count(in.tls); i++) {
        kube_list(k, in.tls->items[i], "hosts");
        in.certificates[i] = kube_site_certificate(k, kube_get(k, in.tls->items[i], "secretName"),
                                                   object->namespace, in.notes.managed);
    }
    for (size_t i = 0; i < kube_count(rules); i++) {
        has_host |= !kube_is_empty(kube_get(k, rules->items[i], "host"));
        read_rule(&in, rules->items[i]);
    }
    check_tls_hosts(&in, rules);
    if (in.fallback && !has_host)
        warn_of_host(k, in.fallback);
}

void kube_read_ingresses(struct kube_sites *sites)
{
    KUBE_EACH (sites->k, "Ingress", object)
        read_ingress(sites, object);
}
