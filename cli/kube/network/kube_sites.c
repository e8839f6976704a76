/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/kube/network/kube_sites.h"

#include "base/base.h"
#include "store/network/route.h"

#include <ctype.h>

#define TRAEFIK_SERVICE "traefik.ingress.kubernetes.io/service."

enum {
    KUBE_ROUTES_MAX = 2048, /* of one input */
};

static const char *const private_ranges[] = {"10.0.0.0/8",    "172.16.0.0/12", "192.168.0.0/16",
                                             "100.64.0.0/10", "127.0.0.0/8",   "fc00::/7"};

void kube_words_add(struct kube *k, struct kube_words *words, const char *word)
{
    if (!word || words->n > ROUTE_LIST_MAX) /* which the Compose reader then refuses */
        return;
    /* The array doubles when it is full. Another copy may have taken its next place. */
    if ((words->n & (words->n - 1)) == 0 || words->items[words->n]) {
        size_t room = 1;
        while (room <= words->n)
            room *= 2;
        const char **items = kube_own(k, mem_alloc(room, sizeof(*items)));
        for (size_t i = 0; i < words->n; i++)
            items[i] = words->items[i];
        words->items = items;
    }
    words->items[words->n++] = word;
}

void kube_words_split(struct kube *k, struct kube_words *words, const char *text)
{
    static const char separators[] = ", \t\r\n";
    for (text = str_or_empty(text); *(text += strspn(text, separators));) {
        const size_t len = strcspn(text, separators);
        kube_words_add(k, words, kube_printf(k, "%.*s", (int)len, text));
        text += len;
    }
}

void kube_route_note_class(struct kube_route *route, const struct yaml *at, const char *name)
{
    if (kube_matches(name, "*internal* *private* *intranet* tailscale lan *-lan lan-* vpn *-vpn"))
        route->private_at = at;
}

/* --- certificates ---------------------------------------------------------------------------- */

/* Certificates are left out of lookups, as a kind without effect. */
static bool has_certificate_object(const struct kube *k, const char *namespace, const char *secret)
{
    for (size_t i = 0; i < k->objects_n; i++) {
        const struct kube_object *object = k->objects[i];
        if (str_equal(object->kind, "Certificate") && str_equal(object->namespace, namespace) &&
            str_equal(kube_annotation(yaml_get(object->root, "spec"), "secretName"), secret))
            return true;
    }
    return false;
}

const char *kube_site_certificate(struct kube *k, const struct yaml *at, const char *namespace,
                                  bool managed)
{
    const char *name = str_or_empty(kube_text(k, at, ""));
    if (!*name || managed || has_certificate_object(k, namespace, name))
        return NULL;
    const struct kube_entry *chain = kube_data_entry(k, at, true, namespace, name, "tls.crt", true);
    const struct kube_entry *key = kube_data_entry(k, at, true, namespace, name, "tls.key", true);
    if (chain && key && chain->len > 0 && key->len > 0) {
        struct kube_data *data = chain->data;
        if (!data->as_certificate)
            data->as_certificate =
                kube_derived_secret(k, at, kube_printf(k, "%s.pem", name),
                                    kube_printf(k, "%s\n%s", chain->value, key->value));
        return data->as_certificate;
    }
    kube_warn(k, at,
              "this input has no Secret %.64s with tls.crt and tls.key, so Wherry gets a "
              "certificate itself",
              name);
    return NULL;
}

/* --- backends -------------------------------------------------------------------------------- */

const struct kube_service_port *kube_backend_port(struct kube_sites *sites,
                                                  const struct kube_backend *backend,
                                                  struct kube_service **ret_service)
{
    struct kube *k = sites->k;
    struct kube_service *service =
        kube_service_find(sites->services, backend->namespace, backend->name);
    if (!backend->name)
        return NULL;
    if (!service || service->pods_n == 0) {
        kube_error(k, backend->at,
                   "cannot use this backend: Service %.64s %s; name a Service that selects a "
                   "workload, and deploy both together with this object",
                   backend->name,
                   !service                ? "is not in this input"
                   : service->has_selector ? "selects no workload that has its ports"
                                           : "has no selector");
        return NULL;
    }
    for (size_t i = 0; i < service->pods_n; i++)
        if (kube_service_slot(service, service->pods[i])) {
            kube_error(k, backend->at,
                       "cannot use this backend: Service %.64s selects one replica, and a route "
                       "leads to all; name another Service, or publish this one as a NodePort",
                       backend->name);
            return NULL;
        }
    *ret_service = service;
    for (size_t i = 0; i < service->ports_n; i++) {
        const struct kube_service_port *port = &service->ports[i];
        cleanup_free char *number = str_printf("%" PRId64, port->port);
        if (str_equal(port->protocol, "tcp") &&
            (backend->port
                 ? str_equal(backend->port, number) || str_equal(backend->port, port->name)
                 : service->ports_n == 1))
            return port;
    }
    /* Ingress controllers also take the number of the target. */
    for (size_t i = 0; backend->port && i < service->ports_n; i++)
        if (str_equal(service->ports[i].protocol, "tcp") && service->ports[i].target &&
            service->ports[i].target == strtoll(backend->port, NULL, 10))
            return &service->ports[i];
    cleanup_buf struct buf ports = BUF_INIT;
    for (size_t i = 0; i < service->ports_n; i++) {
        const struct kube_service_port *port = &service->ports[i];
        if (!str_equal(port->protocol, "tcp"))
            continue;
        buf_printf(&ports, "%s%" PRId64, ports.len > 0 ? ", " : "; it has ", port->port);
        if (*str_or_empty(port->name))
            buf_printf(&ports, " (%.64s)", port->name);
    }
    kube_error(k, backend->at, "Service %.64s has no TCP port '%.64s'%.200s", backend->name,
               str_or_empty(backend->port), str_or_empty(ports.data));
    return NULL;
}

static void apply_service(const struct kube_service *service, const struct kube_service_port *port,
                          struct kube_route *route)
{
    const char *scheme = kube_annotation(service->annotations, TRAEFIK_SERVICE "serversscheme");
    const char *cookie =
        kube_annotation(service->annotations, TRAEFIK_SERVICE "sticky.cookie.name");
    if (!route->sticky &&
        str_equal(kube_annotation(service->annotations, TRAEFIK_SERVICE "sticky.cookie"), "true"))
        route->sticky = cookie ? cookie : "true";
    if (route->protocol || (route->protocol = scheme))
        return;
    if (kube_matches(port->app_protocol, "kubernetes.io/h2c h2c grpc"))
        route->protocol = "h2c";
    else if (kube_matches(port->app_protocol, "https kubernetes.io/wss") ||
             (route->by_port_name && (port->port == 443 || kube_matches(port->name, "https*"))))
        route->protocol = "https";
}

/* False after reporting. */
static bool settle_address(struct kube *k, struct kube_route *route)
{
    char *host = kube_own(k, str_copy(route->host));
    char *path = kube_own(k, str_copy(str_or_empty(route->path)));
    struct err err;
    for (char *c = host; *c; c++)
        *c = (char)tolower((unsigned char)*c);
    if (route->exact && strlen(path) > 1 && str_ends(path, "/")) {
        kube_error(k, route->at, "an exact path cannot end with '/'; match it as a prefix");
        return false;
    }
    route->any_ending &= !str_ends(path, "/");
    if (str_ends(path, "/"))
        path[strlen(path) - 1] = '\0';
    if (route_path_validate(path, &err) < 0) {
        kube_error(k, route->at, "%s; regular expressions are not supported", err.msg);
        return false;
    }
    route->host = host;
    route->path = path;
    for (size_t i = 0; i < route->prefixes.n && !route->strip; i++) {
        const char *prefix = route->prefixes.items[i];
        route->strip = str_starts(prefix, path) && kube_matches(prefix + strlen(path), " /");
        if (!route->strip && (str_starts(prefix, path) || str_starts(path, prefix))) {
            kube_error(
                k, route->at,
                "cannot strip the prefix '%.64s': only the route's whole path can be stripped",
                prefix);
            return false;
        }
    }
    return true;
}

static void append(struct kube_sites *sites, const struct kube_route *route)
{
    if (sites->routes_n == KUBE_ROUTES_MAX)
        kube_error(sites->k, route->at, "too many routes (limit %d)", KUBE_ROUTES_MAX);
    if (sites->routes_n <= KUBE_ROUTES_MAX)
        LIST_ADD(sites->routes) = *route;
}

void kube_sites_add(struct kube_sites *sites, struct kube_route route,
                    const struct kube_backend *backend)
{
    struct kube_service *service;
    if (sites->routes_n > KUBE_ROUTES_MAX || !settle_address(sites->k, &route))
        return;
    if (!backend || (route.to_https && !route.https)) {
        route.http = route.https = false;
        append(sites, &route);
        if (!backend)
            return;
        route.https = true; /* unless another route serves that */
        route.is_fallback = true;
    }
    const struct kube_service_port *port = kube_backend_port(sites, backend, &service);
    double all = 0;
    if (!port)
        return;
    apply_service(service, port, &route);
    for (int pass = 0; pass < 2; pass++)
        for (size_t i = 0; i < service->pods_n; i++) {
            route.pod = service->pods[i];
            route.port = kube_service_target(port, route.pod);
            const double tasks =
                str_equal(route.pod->object->kind, "DaemonSet") ? 1 : (double)route.pod->replicas;
            route.share = all > 0 ? backend->weight * tasks / all : backend->weight;
            if (route.port && pass == 0)
                all += tasks;
            else if (route.port)
                append(sites, &route);
        }
}

/* --- all routes ------------------------------------------------------------------------------ */

static bool same_address(const struct kube_route *a, const struct kube_route *b)
{
    return a->exact == b->exact && str_equal(a->host, b->host) && str_equal(a->path, b->path);
}

/* The lowest rank serves an address. */
static int rank_of(const struct kube_route *route)
{
    return 4 * route->is_fallback + 2 * !route->https + (route->private_at != NULL);
}

static bool has_twin(const struct kube_sites *sites, const struct kube_route *route,
                     const struct kube_route *winner)
{
    for (const struct kube_route *r = sites->routes; r < sites->routes + sites->routes_n; r++)
        if (r->rule == winner->rule && same_address(r, route) && r->pod == route->pod &&
            r->port == route->port && kube_guard_equal(&r->guard, &route->guard))
            return true;
    return false;
}

/* Merge the routes of other rules for the address of @route into it. False: one of them wins. */
static bool settle_rivals(struct kube_sites *sites, struct kube_route *route, double *ret_shares)
{
    bool is_first = true;
    *ret_shares = 0;
    for (const struct kube_route *r = sites->routes; r < sites->routes + sites->routes_n; r++) {
        if (!r->pod || !same_address(r, route))
            continue;
        if (r->rule == route->rule) {
            if (r < route && r->pod == route->pod)
                return false;
            is_first &= r >= route;
            *ret_shares += r->share;
        } else if (rank_of(r) < rank_of(route) || (rank_of(r) == rank_of(route) && r < route)) {
            return false;
        }
    }
    for (const struct kube_route *r = sites->routes; r < sites->routes + sites->routes_n; r++) {
        if (!r->pod || r->rule == route->rule || r->is_fallback || !same_address(r, route))
            continue;
        route->http |= r->http && !r->to_https;
        if (is_first && !has_twin(sites, r, route))
            kube_error(sites->k, r->at,
                       "conflicts with %s %s, which also serves %.100s%.100s, with another backend "
                       "or other access rules",
                       route->object->kind, route->object->name, r->host, r->path);
    }
    return true;
}

/* A host has one certificate. */
static void put_tls(struct kube_sites *sites, const struct kube_route *route, struct yaml *map)
{
    const char *certificate = NULL;
    bool https = false, redirects = route->to_https;
    for (const struct kube_route *r = sites->routes; r < sites->routes + sites->routes_n; r++) {
        if (!str_equal(r->host, route->host))
            continue;
        https |= r->https || r->to_https;
        certificate = certificate ? certificate : r->certificate;
        redirects |= !r->pod && str_starts(route->path, r->path);
    }
    kube_put_text(sites->k, map, "certificate", NULL, https ? certificate : "none");
    if (https && route->http && !redirects)
        kube_put_bool(sites->k, map, "allow-http", NULL, true);
}

static void put_options(struct kube *k, const struct kube_route *route, struct yaml *map)
{
    const struct {
        const char *key;
        bool on;
    } switches[] = {{"exact", route->exact},
                    {"strip", route->strip && *route->path},
                    {"strip-auth", route->strip_auth},
                    {"compress", route->compress}};
    for (size_t i = 0; i < ARRAY_SIZE(switches); i++)
        if (switches[i].on)
            kube_put_bool(k, map, switches[i].key, NULL, true);
    for (size_t i = 0; i < route->remove_headers.n; i++)
        kube_add_unique(k, kube_put_list(k, map, "remove-headers", NULL), NULL,
                        route->remove_headers.items[i]);
    if (!str_equal(route->protocol, "http"))
        kube_put_text(k, map, "protocol", NULL, route->protocol);
    kube_put_text(k, map, "redirect-from", NULL, route->redirect_from);
    kube_put_text(k, map, "sticky", NULL, route->sticky);
    kube_put_text(k, map, "hsts", NULL, route->hsts);
    if (route->timeout_s)
        kube_put_text(k, map, "timeout", NULL, kube_printf(k, "%" PRId64 "s", route->timeout_s));
    if (route->rate_limit)
        kube_put_int(k, map, "rate-limit", NULL, route->rate_limit);
    if (route->max_body)
        kube_put_int(k, map, "max-body", NULL, route->max_body);
}

static void put_guard(struct kube_sites *sites, struct kube_route *route, struct yaml *map)
{
    struct kube_guard guard = route->guard;
    if (route->private_at && guard.allow.n == 0) {
        for (size_t i = 0; i < ARRAY_SIZE(private_ranges); i++)
            kube_words_add(sites->k, &guard.allow, private_ranges[i]);
        if (route->private_at != sites->warned_at)
            kube_warn(sites->k, route->private_at,
                      "only clients with private addresses are allowed, because the name of this "
                      "class, Gateway or entry point suggests a private network, and Wherry has "
                      "one ingress for all sites");
        sites->warned_at = route->private_at;
    }
    kube_guard_put(sites->k, &guard, map);
}

/* Paths match whole segments here, so /admin.php would go to the route of "/". */
static void warn_of_endings(const struct kube_sites *sites, const struct kube_route *route)
{
    if (!route->any_ending || route->exact || !*route->path ||
        kube_guard_equal(&route->guard, &(struct kube_guard){0}))
        return;
    for (const struct kube_route *r = sites->routes; r < sites->routes + sites->routes_n; r++)
        if (r->pod == route->pod && !r->exact && str_equal(r->host, route->host) &&
            str_starts(route->path, r->path) && !kube_guard_equal(&r->guard, &route->guard)) {
            kube_warn(sites->k, route->at,
                      "the access rules protect %.100s and the paths below it, but not longer "
                      "names such as %.100s.php; add rules for those paths",
                      route->path, route->path);
            return;
        }
}

static bool is_shared(const struct kube_sites *sites, const struct kube_route *route)
{
    for (const struct kube_route *r = sites->routes; r < sites->routes + sites->routes_n; r++)
        if (r->pod && r->pod != route->pod && r->rule == route->rule && same_address(r, route))
            return true;
    return false;
}

void kube_sites_put(struct kube_sites *sites)
{
    struct kube *k = sites->k;
    for (struct kube_route *route = sites->routes; route && route < sites->routes + sites->routes_n;
         route++) {
        double shares;
        if (!route->pod || !settle_rivals(sites, route, &shares))
            continue;
        struct yaml *map = kube_add_map(
            k, kube_put_list(k, route->pod->service, "x-wherry.ingress", NULL), route->at);
        kube_put_text(k, map, "host", NULL, route->host);
        if (*route->path)
            kube_put_text(k, map, "path", NULL, route->path);
        kube_put_int(k, map, "port", NULL, route->port);
        if (is_shared(sites, route)) {
            const int64_t percent = shares > 0 ? (int64_t)(100 * route->share / shares + 0.5) : 0;
            kube_put_int(k, map, "weight", NULL, percent == 0 && route->share > 0 ? 1 : percent);
        }
        put_tls(sites, route, map);
        put_options(k, route, map);
        put_guard(sites, route, map);
        warn_of_endings(sites, route);
    }
    free(steal(&sites->routes));
    sites->routes_n = 0;
}
