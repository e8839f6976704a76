/* SPDX-License-Identifier: Apache-2.0 */
#include "store/network/forward_auth.h"

#include "base/base.h"
#include "store/network/route.h"

#include <fnmatch.h>

#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

enum {
    CHECK_PATH_MAX = 500,
    HEADER_NAME_MAX = 64,
};

/* From each program's documentation for Traefik. */
const char *const forward_auth_provider_names[] = {"authelia", "authentik", "oauth2-proxy", NULL};
const struct forward_auth_provider forward_auth_providers[] = {
    {9091,
     "/api/authz/forward-auth",
     NULL,
     {"Remote-User", "Remote-Groups", "Remote-Email", "Remote-Name"},
     "Remote-User"},
    {9000,
     AUTHENTIK_CALLBACK "/auth/traefik",
     AUTHENTIK_CALLBACK,
     {"X-Authentik-*"},
     "X-Authentik-Username"},
    /* Its /oauth2/auth does not redirect. */
    {4180, "/", "/oauth2", {"X-Auth-Request-*"}, "X-Auth-Request-Email"},
};

bool forward_auth_is_on(const struct route_spec *route)
{
    return *str_or_empty(route->rules.forward_auth.service) != '\0';
}

char *forward_auth_service(const struct forward_auth *auth, const char *stack)
{
    return strchr(auth->service, '.') ? str_copy(auth->service)
                                      : str_printf("%s.%s", stack, auth->service);
}

static int check_service(const char *given, struct err *err)
{
    cleanup_free char *first = str_copy(given);
    char *second = strchr(first, '.');
    if (second)
        *second++ = '\0';
    if (name_is_valid(first) && (!second || name_is_valid(second)))
        return 0;
    return err_set(err, ERR_INVALID,
                   "invalid service '%.64s': expected SERVICE, or STACK.SERVICE for another stack",
                   given);
}

static int check_header(const char *name, struct err *err)
{
    static const char *const framing[] = {"host",       "content-length", "transfer-encoding",
                                          "connection", "upgrade",        "wherry-task"};
    size_t len = strspn(name, LETTERS "-_");
    if (len == 0 || len > HEADER_NAME_MAX || (name[len] && strcmp(name + len, "*") != 0))
        return err_set(err, ERR_INVALID,
                       "invalid header '%.64s': expected a name such as Remote-User or X-Auth-*",
                       name);
    for (size_t i = 0; i < ARRAY_SIZE(framing); i++)
        if (fnmatch(name, framing[i], FNM_CASEFOLD) == 0)
            return err_set(err, ERR_INVALID,
                           "the header '%s' cannot be copied from the auth service's response, "
                           "because it controls how the request is delivered",
                           framing[i]);
    return 0;
}

/* True if @path is @prefix, or below it. */
static bool is_within(const char *path, const char *prefix)
{
    return str_starts(path, prefix) && (!path[strlen(prefix)] || path[strlen(prefix)] == '/');
}

static int check_exempt(const char *path, const char *own, struct err *err)
{
    if (route_path_validate(path, err) < 0)
        return err->code;
    if (is_within(own, path))
        return err_set(err, ERR_INVALID, "exempt path '%.100s' would exempt every request",
                       *path ? path : "/");
    if (!is_within(path, own))
        return err_set(err, ERR_INVALID,
                       "exempt path '%.80s' must start with the route's path %.80s", path, own);
    return 0;
}

static int check_all(const struct forward_auth *auth, const char *own, struct err *err)
{
    const char *path = str_or_empty(auth->path), *callback = str_or_empty(auth->callback);
    if (check_service(str_or_empty(auth->service), err) < 0 ||
        route_path_validate(callback, err) < 0)
        return err->code;
    if (auth->port < 1 || auth->port > UINT16_MAX)
        return err_set(err, ERR_INVALID, "the auth service requires a port from 1 to 65535");
    if (*path != '/' || strlen(path) > CHECK_PATH_MAX ||
        path[strspn(path, LETTERS "/-._~@:+=?&%,")])
        return err_set(err, ERR_INVALID,
                       "invalid path '%.100s': expected one such as /api/authz/forward-auth", path);
    if (*callback && is_within(own, callback))
        return err_set(err, ERR_INVALID,
                       "callback %.100s would send all requests of the route to the auth service; "
                       "use a more specific path",
                       callback);
    if (auth->headers_n > FORWARD_AUTH_LIST_MAX || auth->exempt_n > FORWARD_AUTH_LIST_MAX)
        return err_set(err, ERR_INVALID, "too many headers or exempt paths (limit %d)",
                       FORWARD_AUTH_LIST_MAX);
    for (size_t i = 0; i < auth->headers_n; i++)
        if (check_header(str_or_empty(auth->headers[i]), err) < 0)
            return err->code;
    for (size_t i = 0; i < auth->exempt_n; i++)
        if (check_exempt(str_or_empty(auth->exempt[i]), own, err) < 0)
            return err->code;
    return 0;
}

int forward_auth_validate(const struct route_spec *route, struct err *err)
{
    const struct forward_auth *auth = &route->rules.forward_auth;
    if (record_equal(&forward_auth_type, auth, &(struct forward_auth){0}))
        return 0;
    return check_all(auth, str_or_empty(route->path), err) < 0 ? err_wrap(err, "forward-auth") : 0;
}
