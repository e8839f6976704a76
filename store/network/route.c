/* SPDX-License-Identifier: Apache-2.0 */
#include "store/network/route.h"

#include "base/base.h"
#include "base/net/netip.h"
#include "store/network/forward_auth.h"

#define LOWER   "abcdefghijklmnopqrstuvwxyz0123456789"
#define LETTERS LOWER "ABCDEFGHIJKLMNOPQRSTUVWXYZ"

enum {
    LABEL_MAX = 63,
    WORD_MAX = 128,
    TIMEOUT_MAX_MS = 7 * 24 * 3600 * 1000,
    BCRYPT_COST_MAX = 12, /* a quarter of a second, during which a thread of HAProxy stands still */
};

static bool consists_of(const char *text, const char *letters, size_t max)
{
    text = str_or_empty(text);
    return strlen(text) <= max && text[strspn(text, letters)] == '\0';
}

static bool is_host(const char *host)
{
    if (!consists_of(host, LOWER "-.", DNS_NAME_MAX))
        return false;
    for (;;) {
        size_t len = strcspn(host, ".");
        if (len == 0 || len > LABEL_MAX || host[0] == '-' || host[len - 1] == '-')
            return false;
        if (host[len] == '\0')
            return strspn(host, "0123456789") < len; /* or it is an address, or a port */
        host += len + 1;
    }
}

static int check_host(const char *host, bool wildcard, struct err *err)
{
    if (is_host(wildcard && str_starts(host, "*.") ? host + 2 : host))
        return 0;
    return err_set(
        err, ERR_INVALID, "invalid host name '%.100s'; %s", host,
        strchr(host, ',')
            ? "use a list for multiple names"
            : "use a name such as shop.example.com, and the xn-- form for international names");
}

int route_host_validate(const char *host, struct err *err)
{
    return check_host(host, false, err);
}

int route_path_validate(const char *path, struct err *err)
{
    if (!*path || (path[0] == '/' && consists_of(path, LETTERS "/-._~@:+=", ROUTE_PATH_MAX) &&
                   !str_ends(path, "/") && !str_ends(path, ".") && !strstr(path, "//") &&
                   !strstr(path, "./")))
        return 0;
    return err_set(err, ERR_INVALID,
                   "invalid path '%.100s': expected '/' and up to %d letters, digits or - . _ ~ @ "
                   ": + =, such as /api",
                   path, ROUTE_PATH_MAX);
}

int route_ranges_validate(char *const *ranges, size_t n, struct err *err)
{
    if (n > ROUTE_LIST_MAX)
        return err_set(err, ERR_INVALID, "too many IP addresses or ranges (limit %d)",
                       ROUTE_LIST_MAX);
    for (size_t i = 0; i < n; i++) {
        const char *text = str_or_empty(ranges[i]);
        struct network_prefix range;
        if (!consists_of(text, LETTERS ".:/", WORD_MAX) ||
            !(netip_parse(text, &range.address) || netprefix_parse(text, &range) ||
              str_equal(text, "::/0")))
            return err_set(
                err, ERR_INVALID,
                "invalid address '%.64s': expected an IP address or a range such as 192.0.2.0/24",
                text);
    }
    return 0;
}

/* How many characters follow the last '$' of a hash of a kind that we take; 0: of another. */
static size_t hash_tail(const char *hash)
{
    static const struct {
        const char *prefix;
        size_t tail;
    } kinds[] = {{"$2a$", 53}, {"$2b$", 53}, {"$2y$", 53},  {"$6$", 86},
                 {"$5$", 43},  {"$1$", 22},  {"$apr1$", 22}};
    for (size_t i = 0; i < ARRAY_SIZE(kinds); i++)
        if (str_starts(hash, kinds[i].prefix))
            return kinds[i].tail;
    return 0;
}

int route_user_validate(const char *line, struct err *err)
{
    int name = (int)strspn(line, LETTERS "-._@+");
    if (name == 0 || name > LABEL_MAX || line[name] != ':')
        return err_set(err, ERR_INVALID,
                       "invalid user: expected USER:HASH, as printed by 'htpasswd -nB USER'");
    const char *hash = line + name + 1;
    size_t tail = hash_tail(hash);
    const char *salt = tail ? strchr(hash + 1, '$') + 1 : "";
    const char *last = strchr(salt, '$');
    if (!last || last == salt || !consists_of(hash, LETTERS "$./", WORD_MAX) ||
        strlen(last + 1) != tail || strchr(last + 1, '$'))
        return err_set(err, ERR_INVALID,
                       "user %.*s has an invalid password hash; create one with 'htpasswd -nB "
                       "USER', and write each $ as $$ in a Compose file",
                       name, line);
    long cost = strtol(salt, NULL, 10);
    if (hash[1] == '2' &&
        (strspn(salt, "0123456789") != 2 || last != salt + 2 || cost < 4 || cost > BCRYPT_COST_MAX))
        return err_set(err, ERR_INVALID,
                       "user %.*s: the bcrypt cost must be 4 to %d, because a slower password "
                       "check blocks other requests; use 'htpasswd -nB USER'",
                       name, line, BCRYPT_COST_MAX);
    return 0;
}

int route_removed_header_validate(const char *name, struct err *err)
{
    /* Without one of these, the task would see another request than the ingress did. */
    static const char *const framing[] = {"Host", "Content-Length", "Transfer-Encoding"};
    if (!*name || !consists_of(name, LETTERS "-_", WORD_MAX))
        return err_set(err, ERR_INVALID,
                       "invalid header name '%.64s': use letters, digits, '-' and '_'", name);
    for (size_t i = 0; i < ARRAY_SIZE(framing); i++)
        if (strcasecmp(name, framing[i]) == 0)
            return err_set(err, ERR_INVALID, "the header %s cannot be removed", framing[i]);
    return 0;
}

static int check_rules(const struct route_rules *rules, struct err *err)
{
    if (!consists_of(rules->sticky, LETTERS "-._", WORD_MAX))
        return err_set(err, ERR_INVALID, "invalid cookie name '%.64s'", rules->sticky);
    if (*str_or_empty(rules->hsts) && (!str_starts(rules->hsts, "max-age=") ||
                                       !consists_of(rules->hsts, LETTERS "-=; ", WORD_MAX)))
        return err_set(err, ERR_INVALID,
                       "hsts must be true, or a value such as 'max-age=86400; includeSubDomains'");
    if (rules->timeout_ms < 0 || rules->timeout_ms > TIMEOUT_MAX_MS)
        return err_set(err, ERR_INVALID, "timeout must be at most 168h");
    if (rules->max_body_bytes < 0 || rules->rate_limit < 0 || rules->rate_limit > ROUTE_RATE_MAX)
        return err_set(err, ERR_INVALID,
                       "max-body or rate-limit is negative, or rate-limit is above %d",
                       ROUTE_RATE_MAX);
    if (rules->users_n > ROUTE_LIST_MAX)
        return err_set(err, ERR_INVALID, "too many users (limit %d)", ROUTE_LIST_MAX);
    for (size_t i = 0; i < rules->users_n; i++)
        if (route_user_validate(str_or_empty(rules->users[i]), err) < 0)
            return err->code;
    if (rules->remove_headers_n > ROUTE_LIST_MAX)
        return err_set(err, ERR_INVALID, "too many headers to remove (limit %d)", ROUTE_LIST_MAX);
    for (size_t i = 0; i < rules->remove_headers_n; i++)
        if (route_removed_header_validate(str_or_empty(rules->remove_headers[i]), err) < 0)
            return err->code;
    return route_ranges_validate(rules->allow, rules->allow_n, err);
}

int route_validate(const struct route_spec *route, struct err *err)
{
    const char *redirect = str_or_empty(route->redirect);
    if (check_host(str_or_empty(route->host), true, err) < 0 ||
        (*redirect && check_host(redirect, false, err) < 0) ||
        route_path_validate(str_or_empty(route->path), err) < 0 ||
        forward_auth_validate(route, err) < 0)
        return err->code;
    if (str_equal(redirect, route->host))
        return err_set(err, ERR_INVALID, "invalid redirect: %.100s would redirect to itself",
                       redirect);
    if (!*redirect && (route->port < 1 || route->port > UINT16_MAX))
        return err_set(err, ERR_INVALID, "the site %.100s requires a port from 1 to 65535",
                       route->host);
    if (route->weight < -1 || route->weight > 100)
        return err_set(err, ERR_INVALID, "a weight must be a percentage from 0 to 100");
    if ((route->tls == ROUTE_TLS_SECRET) != (*str_or_empty(route->certificate) != '\0'))
        return err_set(err, ERR_INVALID, "a custom certificate requires the name of a secret");
    return check_rules(&route->rules, err);
}

int routes_validate(const struct spec *spec, const char *object, struct err *err)
{
    if (spec->routes_n == 0)
        return 0;
    if (spec->routes_n > ROUTES_MAX)
        return err_set(err, ERR_INVALID, "%s has too many ingress addresses (limit %d)", object,
                       ROUTES_MAX);
    if (spec->networks_n == 0 && !spec->options.network_host && !*str_or_empty(spec->network_of))
        return err_set(err, ERR_INVALID,
                       "%s cannot have an ingress address, because it has no network", object);
    for (size_t i = 0; i < spec->routes_n; i++) {
        const struct route_spec *route = &spec->routes[i];
        if (route_validate(route, err) < 0)
            return err_wrap(err, "%s: ingress", object);
        for (size_t k = 0; k < i; k++)
            if (route_compare(route, &spec->routes[k]) == 0)
                return err_set(err, ERR_INVALID, "%s lists the address %s%s more than once", object,
                               route->host, str_or_empty(route->path));
    }
    return 0;
}

bool route_restricts_access(const struct route_spec *route)
{
    const struct route_rules *rules = &route->rules;
    return rules->allow_n > 0 || rules->users_n > 0 || *str_or_empty(rules->auth) ||
           forward_auth_is_on(route);
}

int route_compare(const struct route_spec *a, const struct route_spec *b)
{
    int order = strcmp(str_or_empty(a->host), str_or_empty(b->host));
    if (order == 0)
        order = strcmp(str_or_empty(a->path), str_or_empty(b->path));
    return order ? order : a->exact - b->exact;
}

char *route_url(const struct route_spec *route)
{
    return str_printf("%s://%s%s", route->tls == ROUTE_TLS_NONE ? "http" : "https", route->host,
                      str_or_empty(route->path));
}

char ***route_contents(const struct spec *spec, enum content_kind kind)
{
    char ***list = mem_alloc(2 * spec->routes_n + 1, sizeof(*list));
    size_t n = 0;
    for (size_t i = 0; i < spec->routes_n; i++) {
        struct route_spec *route = &spec->routes[i];
        if (kind == CONTENT_CONFIG && *str_or_empty(route->rules.page))
            list[n++] = &route->rules.page;
        if (kind == CONTENT_SECRET && *str_or_empty(route->rules.auth))
            list[n++] = &route->rules.auth;
        if (kind == CONTENT_SECRET && *str_or_empty(route->certificate))
            list[n++] = &route->certificate;
    }
    return list;
}
