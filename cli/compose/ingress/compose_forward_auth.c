/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/ingress/compose_forward_auth.h"

#include "base/base.h"
#include "store/network/forward_auth.h"

#include <strings.h>

/* A service of this file, by its name or its container_name; else NULL. */
static const char *service_called(const struct reader *r, const char *name)
{
    for (size_t i = 0; i < r->drafts_n; i++)
        if (str_equal(r->drafts[i].key->text, name) ||
            str_equal(r->drafts[i].service->spec.container_name, name))
            return r->drafts[i].key->text;
    return NULL;
}

/* A name without a dot must be in this file. */
static int set_service(const struct reader *r, const char *name, struct forward_auth *auth,
                       struct err *err)
{
    const char *own = service_called(r, name);
    if (!own && !strchr(name, '.'))
        return err_set(err, ERR_INVALID,
                       "no service '%.64s' in this file; for one in another stack, write "
                       "STACK.%.64s",
                       name, name);
    auth->service = own ? compose_cluster_name(r, own) : str_copy(name);
    return 0;
}

int compose_forward_auth_from_url(const struct reader *r, const char *url,
                                  struct forward_auth *auth, struct err *err)
{
    const bool plain = strncasecmp(url, "http://", strlen("http://")) == 0;
    cleanup_free char *host = str_copy(plain ? url + strlen("http://") : "");
    host[strcspn(host, "#")] = '\0'; /* Traefik sends no fragment either */
    char *path = host + strcspn(host, "/?");
    cleanup_free char *full_path = str_printf("%s%s", *path == '/' ? "" : "/", path);
    *path = '\0';
    char *port = strchr(host, ':');
    if (port)
        *port++ = '\0';
    auth->port = 80;
    if (!*host || (port && !compose_number(port, 1, UINT16_MAX, &auth->port)))
        return err_set(err, ERR_INVALID,
                       "must be http://SERVICE:PORT/PATH, or http://STACK.SERVICE:PORT/PATH for a "
                       "service in another stack");
    if (set_service(r, host, auth, err) < 0)
        return err->code;
    /* With Traefik this takes a router in Authentik's stack, which cannot have this host here. */
    if (str_starts(full_path, AUTHENTIK_CALLBACK "/"))
        auth->callback = str_copy(AUTHENTIK_CALLBACK);
    auth->path = steal(&full_path);
    return 0;
}

static void read_service(struct reader *r, const struct yaml *value, void *auth)
{
    cleanup_free char *name = compose_text(r, value);
    struct err err;
    if (name && set_service(r, name, auth, &err) < 0)
        compose_error(r, value, "%s", err.msg);
}

static void read_list(struct reader *r, const struct yaml *value, char ***list, size_t *n)
{
    for (size_t i = 0; compose_ingress_item_of(value, i); i++) {
        char *text = compose_text(r, compose_ingress_item_of(value, i));
        if (text)
            compose_strings_add(list, n, text);
    }
}

static void read_headers(struct reader *r, const struct yaml *value, void *object)
{
    struct forward_auth *auth = object;
    read_list(r, value, &auth->headers, &auth->headers_n);
}

static void drop_final_slash(char *path)
{
    if (path && str_ends(path, "/"))
        path[strlen(path) - 1] = '\0';
}

static void read_exempt(struct reader *r, const struct yaml *value, void *object)
{
    struct forward_auth *auth = object;
    read_list(r, value, &auth->exempt, &auth->exempt_n);
    for (size_t i = 0; i < auth->exempt_n; i++)
        drop_final_slash(auth->exempt[i]);
}

static const struct compose_key auth_keys[] = {
    {"service", .read = read_service},
    {"provider", .state = KEY_NOTED},
    {"port", IN(struct forward_auth, port, VALUE_NUMBER), .min = 1, .max = UINT16_MAX},
    {"path", IN(struct forward_auth, path, VALUE_TEXT)},
    {"headers", .read = read_headers},
    {"callback", IN(struct forward_auth, callback, VALUE_TEXT)},
    {"exempt", .read = read_exempt},
};

static void add_defaults(const struct forward_auth_provider *provider, const struct yaml *map,
                         struct forward_auth *auth)
{
    if (!auth->port)
        auth->port = provider->port;
    if (!auth->path)
        auth->path = str_copy(provider->path);
    if (!auth->callback)
        auth->callback = str_copy(provider->callback);
    for (size_t i = 0; provider->headers[i] && !yaml_get(map, "headers"); i++)
        compose_strings_add(&auth->headers, &auth->headers_n, str_copy(provider->headers[i]));
}

/* An empty value is an error, never "off": an unset variable must not open a site. */
void compose_read_forward_auth(struct reader *r, const struct yaml *route,
                               struct forward_auth *auth)
{
    const struct yaml *value = yaml_get(route, "forward-auth");
    if (!value)
        return;
    const size_t errors = r->errs->n, before = compose_enter(r, "forward-auth");
    const struct yaml *provider = yaml_get(value, "provider");
    if (value->kind == YAML_MAP)
        compose_section(r, value, auth_keys, ARRAY_SIZE(auth_keys), auth);
    const int choice =
        provider ? compose_read_choice(r, provider, forward_auth_provider_names) : -1;
    if (choice >= 0)
        add_defaults(&forward_auth_providers[choice], value, auth);
    drop_final_slash(auth->callback);
    if (r->errs->n == errors && (!auth->service || !auth->port || !auth->path))
        compose_error(r, value,
                      "requires service:, and either provider: or port: and path:, such as "
                      "{service: auth.authelia, provider: authelia}");
    compose_leave(r, before);
}
