/* SPDX-License-Identifier: Apache-2.0 */
/* Traefik's middlewares as the rules of a route. Those that no router uses are not looked at. */
#include "cli/compose/ingress/traefik.h"

#include "base/base.h"
#include "cli/compose/ingress/compose_forward_auth.h"

#include <fnmatch.h>
#include <strings.h>

enum {
    MIDDLEWARES_MAX = 32, /* of one router, with those in chains */
};

struct applying {
    struct reader *reader;
    struct route_spec *route;
    const char *prefix; /* of the middleware's labels */
    int count;
    bool to_https;
};

static struct traefik_label sibling(const struct applying *a, struct traefik_label label,
                                    const char *option)
{
    return traefik_find(label.draft, "%s%s", a->prefix, option);
}

static void apply_list(struct applying *a, struct traefik_label list);

static void apply_scheme(struct applying *a, struct traefik_label label)
{
    a->to_https |= traefik_is_on(label);
}

static void apply_compress(struct applying *a, struct traefik_label label)
{
    a->route->rules.compress = traefik_is_on(label);
}

static void apply_strip_auth(struct applying *a, struct traefik_label label)
{
    a->route->rules.strip_auth = traefik_is_on(label);
}

static void apply_strip(struct applying *a, struct traefik_label label)
{
    cleanup_free char *copy = str_copy(label.value);
    const char *path = str_or_empty(a->route->path);
    bool overlaps = false;
    for (char *rest = copy, *prefix; (prefix = traefik_next(&rest));) {
        if (str_ends(prefix, "/"))
            prefix[strlen(prefix) - 1] = '\0';
        a->route->rules.strip |= strcmp(prefix, path) == 0;
        overlaps |= str_starts(prefix, path) || str_starts(path, prefix);
    }
    if (overlaps && !a->route->rules.strip)
        traefik_refuse(
            a->reader, label,
            "only the router's own PathPrefix can be stripped; add a router for this prefix");
}

static void fill_list(struct applying *a, struct traefik_label label, char ***list, size_t *n)
{
    cleanup_free char *copy = str_copy(label.value);
    if (*n > 0)
        traefik_refuse(a->reader, label,
                       "a router can have only one list of users and one list of allowed "
                       "addresses; merge the lists");
    for (char *rest = copy, *item; (item = traefik_next(&rest));)
        compose_strings_add(list, n, str_copy(item));
    if (*n == 0)
        traefik_refuse(a->reader, label, "is empty");
}

static void apply_users(struct applying *a, struct traefik_label label)
{
    fill_list(a, label, &a->route->rules.users, &a->route->rules.users_n);
}

static void apply_ranges(struct applying *a, struct traefik_label label)
{
    fill_list(a, label, &a->route->rules.allow, &a->route->rules.allow_n);
}

static void apply_size(struct applying *a, struct traefik_label label)
{
    if (!compose_number(label.value, 0, INT64_MAX, &a->route->rules.max_body_bytes))
        traefik_refuse(a->reader, label, "must be a number of bytes");
}

static void apply_hsts(struct applying *a, struct traefik_label label)
{
    free(a->route->rules.hsts);
    a->route->rules.hsts = str_printf(
        "max-age=%s%s%s", label.value,
        traefik_is_on(sibling(a, label, "headers.stsincludesubdomains")) ? "; includeSubDomains"
                                                                         : "",
        traefik_is_on(sibling(a, label, "headers.stspreload")) ? "; preload" : "");
}

/* The usual patterns add or drop "www.", and keep the rest of the URL by their groups. */
static void apply_regex(struct applying *a, struct traefik_label label)
{
    const char *regex = strstr(label.value, "//");
    const char *to =
        strstr(str_or_empty(sibling(a, label, "redirectregex.replacement").value), "//");
    const char *host = a->route->host, *bare = host + (str_starts(host, "www.") ? 4 : 0);
    const char *path = regex ? strrchr(regex + 2, '/') : NULL;
    bool adds = to && str_starts(to, "//www.");
    to = to ? to + strlen(adds ? "//www." : "//") : "";
    to += str_starts(to, bare) ? strlen(bare) : 0;
    if (!regex || (!adds && !strstr(regex, "www")) || !strchr(to, '$') ||
        to[strspn(to, "${}0123456789/")] || (path && !strchr("(.?]", path[1])) ||
        (path && path != strchr(regex + 2, '/') && !strstr(regex, "[^/]")))
        traefik_refuse(a->reader, label,
                       "only redirects to and from www. are supported; for other hosts, use "
                       "redirect-from: under x-wherry.ingress");
    else if (adds == (bare == host) && !a->route->redirect)
        a->route->redirect = str_printf("%s%s", adds ? "www." : "", bare);
}

static void apply_auth_address(struct applying *a, struct traefik_label label)
{
    struct forward_auth *auth = &a->route->rules.forward_auth;
    struct err err;
    if (auth->service)
        traefik_refuse(a->reader, label, "a router can have only one forwardauth middleware");
    else if (compose_forward_auth_from_url(a->reader, label.value, auth, &err) < 0)
        traefik_refuse(a->reader, label, "%s", err.msg);
}

/* Without its address, the middleware would leave the site open. */
static void apply_auth_option(struct applying *a, struct traefik_label label)
{
    if (!sibling(a, label, "forwardauth.address").key)
        traefik_refuse(a->reader, label, "requires the label forwardauth.address");
}

static void apply_auth_headers(struct applying *a, struct traefik_label label)
{
    struct forward_auth *auth = &a->route->rules.forward_auth;
    cleanup_free char *copy = str_copy(label.value);
    apply_auth_option(a, label);
    for (char *rest = copy, *name; (name = traefik_next(&rest));)
        compose_strings_add(&auth->headers, &auth->headers_n, str_copy(name));
}

static void apply_auth_prefix(struct applying *a, struct traefik_label label)
{
    struct forward_auth *auth = &a->route->rules.forward_auth;
    apply_auth_option(a, label);
    if (label.value[0] != '^' || strpbrk(label.value + 1, "^$.*+?|()[]{}\\"))
        traefik_refuse(a->reader, label,
                       "only a prefix such as ^X-Auth- is supported; list the headers in "
                       "authResponseHeaders");
    else
        compose_strings_add(&auth->headers, &auth->headers_n, str_printf("%s*", label.value + 1));
}

/* The first that matches OPTION=VALUE counts. With neither function nor advice it is so anyway. */
static const struct option {
    const char *pattern;
    void (*apply)(struct applying *a, struct traefik_label label);
    const char *advice;
} options[] = {
    {"chain.middlewares=*", .apply = apply_list},
    {"redirectscheme.scheme=https", .apply = apply_scheme},
    {"headers.sslredirect=*", .apply = apply_scheme},
    {"redirectregex.regex=*", .apply = apply_regex},
    {"stripprefix.prefixes=*", .apply = apply_strip},
    {"basicauth.users=*", .apply = apply_users},
    {"basicauth.removeheader=*", .apply = apply_strip_auth},
    {"ipallowlist.sourcerange=*", .apply = apply_ranges},
    {"ipwhitelist.sourcerange=*", .apply = apply_ranges},
    {"compress=*", .apply = apply_compress},
    {"compress.excludedcontenttypes=text/event-stream", .apply = apply_compress},
    {"buffering.maxrequestbodybytes=*", .apply = apply_size},
    {"headers.stsseconds=*", .apply = apply_hsts},
    {"forwardauth.address=*", .apply = apply_auth_address},
    {"forwardauth.authresponseheaders=*", .apply = apply_auth_headers},
    {"forwardauth.authresponseheadersregex=*", .apply = apply_auth_prefix},
    {"forwardauth.trustforwardheader=*", .apply = apply_auth_option},
    {"forwardauth.addauthcookiestoresponse=*", .apply = apply_auth_option},
    {"forwardauth.maxresponsebodysize=*", .apply = apply_auth_option},
    {.pattern = "headers.sts*"},
    {.pattern = "headers.forcestsheader=*"},
    {.pattern = "headers.customrequestheaders.x-forwarded-proto=https"},
    {.pattern = "redirectscheme.permanent=*"},
    {.pattern = "redirectscheme.port=443"},
    {.pattern = "redirectregex.*"},
    {.pattern = "stripprefix.forceslash=*"},
    {.pattern = "buffering.mem*"},
    {"basicauth.usersfile=*",
     .advice = "store the file as a secret and use auth: under x-wherry.ingress"},
    {"ip*list.ipstrategy.*", .advice = "set trusted proxies with 'wherry ingress set --trust'"},
    {"ratelimit.*", .advice = "use rate-limit: under x-wherry.ingress"},
    {"errors.*", .advice = "use maintenance-page: under x-wherry.ingress"},
    {"retry.*", .advice = "remove it: safe requests are retried automatically"},
    {"headers.*", .advice = "set this header in the application"},
    {"forwardauth.*", .advice = "remove it, or use forward-auth: under x-wherry.ingress"},
    {"*",
     .advice = "remove it, or route the address to a proxy service that provides this feature"},
};

/* False: @draft does not define the middleware whose labels begin with @prefix. */
static bool apply_from(struct applying *a, const struct compose_draft *draft, const char *prefix)
{
    const struct spec *spec = &draft->service->spec;
    bool found = false;
    for (size_t i = 0; i < spec->labels_n; i++) {
        struct traefik_label label = {draft, spec->labels[i].key,
                                      str_or_empty(spec->labels[i].value)};
        if (strncasecmp(label.key, prefix, strlen(prefix)) != 0)
            continue;
        cleanup_free char *text = str_printf("%s=%s", label.key + strlen(prefix), label.value);
        const struct option *option = options;
        while (option < options + ARRAY_SIZE(options) - 1 &&
               fnmatch(option->pattern, text, FNM_CASEFOLD) != 0)
            option++;
        found = true;
        a->prefix = prefix;
        if (option->apply)
            option->apply(a, label);
        else if (option->advice)
            traefik_refuse(a->reader, label, "is not supported; %s", option->advice);
    }
    return found;
}

static void apply_list(struct applying *a, struct traefik_label list)
{
    cleanup_free char *copy = str_copy(list.value);
    for (char *rest = copy, *name; (name = traefik_next(&rest));) {
        cleanup_free char *prefix = str_printf("traefik.http.middlewares.%s.", name);
        if (++a->count > MIDDLEWARES_MAX) {
            traefik_refuse(a->reader, list,
                           "too many middlewares (limit %d), or a chain includes itself",
                           MIDDLEWARES_MAX);
            return;
        }
        bool found = apply_from(a, list.draft, prefix);
        for (size_t i = 0; i < a->reader->drafts_n && !found; i++)
            found = apply_from(a, &a->reader->drafts[i], prefix);
        if (!found)
            traefik_refuse(
                a->reader, list,
                "middleware '%.64s' is not defined in this file; add its labels to a service",
                name);
    }
}

bool traefik_middlewares(struct reader *r, struct traefik_label list, struct route_spec *route)
{
    struct applying a = {.reader = r, .route = route};
    apply_list(&a, list);
    return a.to_https;
}
