/* SPDX-License-Identifier: Apache-2.0 */
/* The annotations of ingress-nginx, Traefik and cert-manager as the settings of a route. */
#include "base/base.h"
#include "cli/kube/network/kube_sites.h"
#include "store/network/route.h"

#define NGINX   "nginx.ingress.kubernetes.io/"
#define TRAEFIK "traefik.ingress.kubernetes.io/"

/* Of tools that only watch, whatever words are in them. */
#define BYSTANDERS                                                                                 \
    "*gethomepage.dev/* hajimari.io/* gatus.*/* forecastle.*/* external-dns.*/* argocd.*/* "       \
    "link.argocd.*/* *fluxcd.io/* *cattle.io/* prometheus.io/* flame.*/* uptime-kuma*/*"

/* Words in the annotations by which any controller keeps clients out. */
#define PROTECTIVE                                                                                 \
    "*auth* *allow*list* *white*list* *deny* *black*list* *block* *source-range* *cidr* "          \
    "*snippet* *modsecurity* *owasp* *waf* *shield* *appprotect* *oidc* *jwt* *sso* *acl* "        \
    "*middleware* *plugin* *polic* *security-group* *client-c* *mtls* *verify-client* "            \
    "*tls.options* *access* *allow*ip* *allowed* *restrict* *geo* *firewall* *satisfy* "           \
    "*config-backend* *config-frontend* *config-file* *conditions* *actions.*"

enum {
    OF_ANY_ROUTE = 3, /* the first rows of the table; the others are only for an Ingress */
    TIMEOUT_MAX_S = 7 * 24 * 3600,
};

struct applying {
    struct kube_sites *sites;
    struct kube *k;
    const struct yaml *annotations;
    struct kube_route *route;
    struct kube_ingress_notes notes;
};

/* Ordinary words that only happen to contain a protective one do not count. */
static bool is_protective(const char *key)
{
    static const char harmless[] =
        "author authors authored coauthor coauthors oracle processor processors lesson lessons "
        "associated successor predecessor accessibility blockchain";
    cleanup_free char *rest = str_copy(key);
    for (char *at = rest; *at; at += strspn(at, "./-_")) {
        const size_t len = strcspn(at, "./-_");
        cleanup_free char *word = str_printf("%.*s", (int)len, at);
        if (kube_matches(word, harmless))
            memset(at, '_', len);
        at += len;
    }
    return kube_matches(rest, PROTECTIVE);
}

static const char *sibling(const struct applying *a, const char *key)
{
    return str_or_empty(kube_annotation(a->annotations, key));
}

static bool is_on(struct applying *a, const struct yaml *value)
{
    return kube_bool(a->k, value, "", false);
}

/* --- TLS ------------------------------------------------------------------------------------- */

static void apply_managed(struct applying *a, const struct yaml *value)
{
    a->notes.managed |= !str_equal(value->text, "false");
}

static void apply_redirect(struct applying *a, const struct yaml *value)
{
    a->notes.plain_too = !is_on(a, value);
}

static void apply_forced_redirect(struct applying *a, const struct yaml *value)
{
    a->route->to_https |= is_on(a, value);
    a->route->https |= a->route->to_https;
}

static void apply_tls(struct applying *a, const struct yaml *value)
{
    a->route->https |= !str_equal(value->text, "false");
}

static void apply_resolver(struct applying *a, const struct yaml *value)
{
    apply_tls(a, value);
    apply_managed(a, value);
}

void kube_apply_entry_point(struct kube *k, const struct yaml *at, const char *name,
                            struct kube_route *route)
{
    const struct yaml *before = route->private_at;
    kube_route_note_class(route, at, name);
    if (kube_matches(name, "*secure* *https*"))
        route->https = true;
    else if (kube_matches(name, "web* *-web http* *-http"))
        route->http = true;
    else if (route->private_at == before)
        kube_error(k, at,
                   "entry point '%.64s' may be a private port, but Wherry serves sites only on "
                   "ports 80 and 443; use web or websecure",
                   name);
}

static void apply_entry_points(struct applying *a, const struct yaml *value)
{
    struct kube_words names = {0};
    kube_words_split(a->k, &names, value->text);
    for (size_t i = 0; i < names.n; i++)
        kube_apply_entry_point(a->k, value, names.items[i], a->route);
}

static void apply_class(struct applying *a, const struct yaml *value)
{
    kube_route_note_class(a->route, value, value->text);
    a->route->by_port_name &= !kube_matches(value->text, "*nginx*");
}

/* --- access ---------------------------------------------------------------------------------- */

static void apply_ranges(struct applying *a, const struct yaml *value)
{
    if (a->route->guard.allow.n > 0)
        kube_error(a->k, value, "a route can have only one allow-list; merge them");
    kube_words_split(a->k, &a->route->guard.allow, value->text);
    if (a->route->guard.allow.n == 0)
        kube_error(a->k, value, "lists no address range");
}

static void apply_auth_type(struct applying *a, const struct yaml *value)
{
    if (!str_equal(value->text, "basic"))
        kube_error(a->k, value, "only basic authentication is supported");
    else if (!*sibling(a, NGINX "auth-secret"))
        kube_error(a->k, value, "requires the annotation auth-secret");
}

/* NAME or NAMESPACE/NAME */
static void apply_auth_secret(struct applying *a, const struct yaml *value)
{
    const char *slash = strchr(value->text, '/'), *name = slash ? slash + 1 : value->text;
    const char *namespace = slash
                                ? kube_printf(a->k, "%.*s", (int)(slash - value->text), value->text)
                                : a->route->object->namespace;
    if (str_equal(sibling(a, NGINX "auth-secret-type"), "auth-map"))
        kube_guard_password_map(a->k, value, namespace, name, &a->route->guard);
    else
        kube_guard_passwords(a->k, value, namespace, name, "auth", &a->route->guard);
}

/* nginx describes a request by other headers than Wherry, so a service of unknown make might go by
 * what the client sent. */
static void apply_auth_url(struct applying *a, const struct yaml *value)
{
    struct kube_guard *guard = &a->route->guard;
    kube_guard_forward(a->sites, a->route->object, value, guard);
    if (kube_matches(guard->auth_path, "/api/authz/auth-request /api/verify")) {
        guard->auth_provider = "authelia";
        guard->auth_path = NULL;
    } else if (str_equal(guard->auth_path, "/outpost.goauthentik.io/auth/nginx")) {
        guard->auth_path = NULL;
    } else if (!kube_matches(guard->auth_path, "/oauth2/auth /oauth2/auth[?]*")) {
        kube_error(a->k, value,
                   "is supported only for Authelia, Authentik and oauth2-proxy; for another "
                   "service, use a Middleware with forwardAuth");
    } else if (*sibling(a, NGINX "auth-signin")) {
        kube_warn(a->k, yaml_get(a->annotations, NGINX "auth-signin"),
                  "is ignored: a client that has not signed in gets status 401");
    }
}

static void apply_auth_headers(struct applying *a, const struct yaml *value)
{
    struct kube_words names = {0};
    kube_words_split(a->k, &names, value->text);
    for (size_t i = 0; i < names.n; i++)
        if (!kube_matches(names.items[i], "Set-Cookie")) /* which goes to the client anyway */
            kube_words_add(a->k, &a->route->guard.auth_headers, names.items[i]);
}

static void apply_middlewares(struct applying *a, const struct yaml *value)
{
    struct kube_words names = {0};
    kube_words_split(a->k, &names, value->text);
    for (size_t i = 0; i < names.n; i++)
        kube_apply_middleware(a->sites, value, a->route->object->namespace, names.items[i],
                              a->route);
}

static void apply_satisfy(struct applying *a, const struct yaml *value)
{
    if (!str_equal(value->text, "all"))
        kube_warn(a->k, value,
                  "is ignored: Wherry always requires a client to pass all access checks");
}

/* Wherry's forward auth sends the X-Forwarded headers that such snippets are for. */
static void apply_auth_snippet(struct applying *a, const struct yaml *value)
{
    cleanup_free char *copy = str_copy(value->text);
    for (char *rest = copy, *line; (line = strsep(&rest, ";"));)
        if (!kube_matches(line + strspn(line, " \t\r\n"), " proxy_set_header?X-Forwarded-*")) {
            kube_error(a->k, value,
                       "nginx configuration is not supported, and ignoring it could leave the site "
                       "unprotected");
            return;
        }
}

/* Many charts have a snippet for WebSockets or uploads. Other headers may be cleared to protect. */
static void apply_snippet(struct applying *a, const struct yaml *value)
{
    static const char harmless[] =
        "location?/ location?/[[:space:]] proxy_http_version* proxy_cache_bypass* "
        "proxy_buffer* proxy_[rs]e[an]d_timeout* client_max_body_size* "
        "proxy_set_header?Upgrade[!-]* "
        "proxy_set_header?Connection[!-]* proxy_set_header?Host[!-]* proxy_set_header?X-Real-IP* "
        "proxy_set_header?X-Forwarded-For* proxy_set_header?X-Forwarded-Host* "
        "proxy_set_header?X-Forwarded-Proto*";
    cleanup_free char *copy = str_copy(value->text);
    for (char *rest = copy, *directive; (directive = strsep(&rest, ";{}"));) {
        directive += strspn(directive, " \t\r\n");
        if (*directive && !kube_matches(directive, harmless)) {
            kube_error(a->k, value,
                       "is not supported, and ignoring it could leave the site unprotected; remove "
                       "it if it does not restrict access");
            return;
        }
    }
    kube_warn(a->k, value,
              "is ignored: the ingress passes WebSockets and sets proxy headers itself");
}

/* --- requests -------------------------------------------------------------------------------- */

static void apply_rate(struct applying *a, const struct yaml *value, int64_t factor)
{
    const int64_t rate = factor * kube_int(a->k, value, "", 0, ROUTE_RATE_MAX / factor, 0);
    if (rate && (!a->route->rate_limit || rate < a->route->rate_limit))
        a->route->rate_limit = rate;
}

static void apply_rate_second(struct applying *a, const struct yaml *value)
{
    apply_rate(a, value, 60);
}

static void apply_rate_minute(struct applying *a, const struct yaml *value)
{
    apply_rate(a, value, 1);
}

static void apply_timeout(struct applying *a, const struct yaml *value)
{
    char *end;
    const int64_t seconds = strtoll(value->text, &end, 10);
    if (seconds <= 0 || !kube_matches(end, " s"))
        kube_warn(a->k, value, "is ignored: it is not a number of seconds");
    else if (seconds > a->route->timeout_s)
        a->route->timeout_s = seconds < TIMEOUT_MAX_S ? seconds : TIMEOUT_MAX_S;
}

/* Charts set it to raise nginx's limit, and max-body would refuse chunked uploads. */
static void apply_body_size(struct applying *a, const struct yaml *value)
{
    if (!str_equal(value->text, "0"))
        kube_warn(a->k, value, "is ignored: the ingress accepts request bodies of any size");
}

static void apply_protocol(struct applying *a, const struct yaml *value)
{
    if (kube_matches(value->text, "http auto_http"))
        a->route->protocol = "http";
    else if (kube_matches(value->text, "https"))
        a->route->protocol = "https";
    else if (kube_matches(value->text, "grpc"))
        a->route->protocol = "grpc";
    else
        kube_error(a->k, value, "'%.64s' is not supported; use HTTP, HTTPS or GRPC", value->text);
}

static void apply_affinity(struct applying *a, const struct yaml *value)
{
    const char *cookie = sibling(a, NGINX "session-cookie-name");
    (void)value;
    a->route->sticky = *cookie ? cookie : "true";
}

static void apply_rewrite(struct applying *a, const struct yaml *value)
{
    a->notes.rewrite = value;
}

static void apply_www(struct applying *a, const struct yaml *value)
{
    a->notes.www = is_on(a, value);
}

static void refuse(struct applying *a, const struct yaml *value)
{
    if (!str_equal(value->text, "false"))
        kube_error(a->k, value,
                   "is not supported, and the site would not work the same without it");
}

static void ignore(struct applying *a, const struct yaml *value)
{
    kube_warn(a->k, value, "is not supported, and is ignored");
}

static void note_tuning(struct applying *a, const struct yaml *value)
{
    (void)value;
    kube_no_effect_named(a->k, NULL, "annotations that tune nginx");
}

/* --- all of them ----------------------------------------------------------------------------- */

/* The first that matches counts. Without a function it asks for nothing, or another one reads it.
 */
static const struct annotation {
    const char *patterns;
    void (*apply)(struct applying *a, const struct yaml *value);
} annotations[] = {
    {"kubectl.kubernetes.io/* meta.helm.sh/* helm.sh/* wherry/auth-service", NULL},
    {"kubernetes.io/ingress.class", apply_class},
    {"cert-manager.io/* *.cert-manager.io/* certmanager.k8s.io/* kubernetes.io/tls-acme",
     apply_managed},
    {"*ingress.kubernetes.io/ssl-redirect", apply_redirect},
    {"*ingress.kubernetes.io/force-ssl-redirect", apply_forced_redirect},
    {NGINX "whitelist-source-range " NGINX "allowlist-source-range "
           "ingress.kubernetes.io/whitelist-source-range",
     apply_ranges},
    {NGINX "auth-type", apply_auth_type},
    {NGINX "auth-secret", apply_auth_secret},
    {NGINX "auth-url", apply_auth_url},
    {NGINX "auth-response-headers", apply_auth_headers},
    {NGINX "auth-snippet", apply_auth_snippet},
    {NGINX "server-snippet* " NGINX "configuration-snippet", apply_snippet},
    {NGINX "satisfy", apply_satisfy},
    {NGINX "auth-secret-type " NGINX "auth-signin " NGINX "auth-method " NGINX "use-regex " NGINX
           "session-cookie-name",
     NULL},
    {NGINX "limit-rps", apply_rate_second},
    {NGINX "limit-rpm", apply_rate_minute},
    {NGINX "proxy-read-timeout " NGINX "proxy-send-timeout", apply_timeout},
    {"*ingress.kubernetes.io/proxy-body-size", apply_body_size},
    {NGINX "backend-protocol", apply_protocol},
    {NGINX "affinity", apply_affinity},
    {"*ingress.kubernetes.io/rewrite-target", apply_rewrite},
    {NGINX "from-to-www-redirect", apply_www},
    {"*/ssl-passthrough " NGINX "canary " NGINX "permanent-redirect " NGINX "temporal-redirect "
     "*/rewrites */path-rewrite " TRAEFIK "router.pathmatcher",
     refuse},
    {NGINX "*buffer* " NGINX "proxy-connect-timeout " NGINX "proxy-http-version " NGINX
           "proxy-next-upstream* " NGINX "proxy-max-temp-file-size " NGINX "service-upstream " NGINX
           "enable-access-log",
     note_tuning},
    {NGINX "*cors* " NGINX "auth-realm " NGINX "auth-cache-* " NGINX "auth-keepalive* " NGINX
           "limit-*list",
     ignore},
    {TRAEFIK "router.entrypoints", apply_entry_points},
    {TRAEFIK "router.tls", apply_tls},
    {TRAEFIK "router.tls.certresolver " TRAEFIK "router.tls.domains.*", apply_resolver},
    {TRAEFIK "router.middlewares", apply_middlewares},
};

static void apply_one(struct applying *a, const char *key, const struct yaml *value,
                      bool is_ingress)
{
    if (kube_is_empty(value))
        return;
    for (size_t i = 0; i < (is_ingress ? ARRAY_SIZE(annotations) : OF_ANY_ROUTE); i++) {
        if (!kube_matches(key, annotations[i].patterns))
            continue;
        if (annotations[i].apply)
            annotations[i].apply(a, value);
        return;
    }
    if (kube_matches(key, BYSTANDERS))
        kube_no_effect_named(a->k, NULL, "annotations for other tools");
    else if (is_protective(key) && !str_equal(value->text, "false"))
        kube_error(a->k, value,
                   "is not supported, and ignoring it could leave the site unprotected; remove it "
                   "if it does not restrict access");
    else if (kube_matches(key, "*/scheme") && str_equal(value->text, "internal"))
        a->route->private_at = value;
    else
        ignore(a, value);
}

static struct kube_ingress_notes apply_all(struct applying a, bool is_ingress)
{
    a.annotations = kube_texts(a.k, a.route->object->root, "metadata.annotations");
    for (size_t i = 0; i < kube_count(a.annotations); i++) {
        const char *key = a.annotations->pairs[i].key->text;
        a.route->by_port_name &= !is_ingress || !str_starts(key, NGINX);
        apply_one(&a, key, a.annotations->pairs[i].value, is_ingress);
    }
    if (is_ingress && *sibling(&a, NGINX "auth-signin") && !*sibling(&a, NGINX "auth-url"))
        kube_error(a.k, yaml_get(a.annotations, NGINX "auth-signin"),
                   "requires the annotation auth-url");
    return a.notes;
}

struct kube_ingress_notes kube_apply_annotations(struct kube_sites *sites, struct kube_route *route)
{
    return apply_all((struct applying){.sites = sites, .k = sites->k, .route = route},
                     str_equal(route->object->kind, "Ingress"));
}
