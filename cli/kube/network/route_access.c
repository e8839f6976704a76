/* SPDX-License-Identifier: Apache-2.0 */
/* What protects a route: passwords, allow-lists and forward auth. */
#include "base/base.h"
#include "cli/kube/network/kube_sites.h"

#define AUTH_SERVICE_ANNOTATION "wherry/auth-service"

void kube_guard_passwords(struct kube *k, const struct yaml *at, const char *namespace,
                          const char *name, const char *key, struct kube_guard *guard)
{
    const struct kube_data *data = kube_data_find(k, true, namespace, name);
    if (guard->auth)
        kube_error(k, at, "a route can have only one list of users; merge them");
    if (data && kube_data_entry(k, at, true, namespace, name, "password", true)) {
        kube_error(k, at, "Secret %.64s must have lines from 'htpasswd -nB USER' under '%s'", name,
                   key);
        return;
    }
    struct kube_entry *entry = data && data->entries_n == 1
                                   ? data->entries[0]
                                   : kube_data_entry(k, at, true, namespace, name, key, false);
    if (entry)
        guard->auth = kube_entry_source(k, entry);
}

void kube_guard_password_map(struct kube *k, const struct yaml *at, const char *namespace,
                             const char *name, struct kube_guard *guard)
{
    const struct kube_data *data = kube_data_all(k, at, true, namespace, name, false);
    cleanup_buf struct buf lines = BUF_INIT;
    if (data && data->entries_n == 0)
        kube_error(k, at, "Secret %.64s has no users", name);
    if (!data || data->entries_n == 0)
        return;
    for (size_t i = 0; i < data->entries_n && !data->as_users; i++)
        buf_printf(&lines, "%s:%s\n", data->entries[i]->key, data->entries[i]->value);
    if (!data->as_users)
        data->entries[0]->data->as_users =
            kube_derived_secret(k, at, kube_printf(k, "%s.users", name), lines.data);
    guard->auth = data->as_users;
}

/* --- forward auth ---------------------------------------------------------------------------- */

/* NAME[.NAMESPACE[.svc[.cluster.local]]][:PORT], if that is a Service of the input. */
static bool find_own_service(struct kube_sites *sites, const struct kube_object *owner,
                             const struct yaml *at, char *host, struct kube_guard *guard)
{
    char *port = host, *rest = strsep(&port, ":");
    struct kube_backend backend = {
        .at = at, .name = strsep(&rest, "."), .port = port ? port : "80"};
    struct kube_service *service;
    backend.namespace = rest ? strsep(&rest, ".") : owner->namespace;
    if ((rest && !kube_matches(rest, "svc svc." KUBE_DOMAIN " svc." KUBE_DOMAIN ".")) ||
        !kube_service_find(sites->services, backend.namespace, backend.name))
        return false;
    const struct kube_service_port *found = kube_backend_port(sites, &backend, &service);
    if (!found)
        return true;
    guard->auth_service = service->pods[0]->name;
    guard->auth_port = kube_service_target(found, service->pods[0]);
    return true;
}

/* STACK.SERVICE:PORT */
static bool find_other_service(struct kube *k, const struct kube_object *owner,
                               struct kube_guard *guard)
{
    const char *text = kube_annotation(yaml_get(yaml_get(owner->root, "metadata"), "annotations"),
                                       AUTH_SERVICE_ANNOTATION);
    const char *colon = text ? strchr(text, ':') : NULL;
    if (!colon)
        return false;
    guard->auth_service = kube_printf(k, "%.*s", (int)(colon - text), text);
    guard->auth_port = strtoll(colon + 1, NULL, 10);
    return true;
}

void kube_guard_forward(struct kube_sites *sites, const struct kube_object *owner,
                        const struct yaml *at, struct kube_guard *guard)
{
    struct kube *k = sites->k;
    const char *url = str_or_empty(kube_text(k, at, ""));
    const char *host = strstr(url, "://") ? strstr(url, "://") + strlen("://") : "";
    const char *path = host + strcspn(host, "/?");
    cleanup_free char *address = str_printf("%.*s", (int)(path - host), host);
    if (guard->auth_service)
        kube_error(k, at, "a route can have only one auth service");
    guard->auth_path = kube_printf(k, "%s%s", *path == '/' ? "" : "/", path);
    if (str_starts(path, "/outpost.goauthentik.io/"))
        guard->auth_provider = "authentik"; /* for its callback */
    if (!*host ||
        (!find_other_service(k, owner, guard) &&
         !(str_starts(url, "http://") && find_own_service(sites, owner, at, address, guard))))
        kube_error(k, at,
                   "is not the http:// address of a Service in this input; name the auth service "
                   "in the annotation '" AUTH_SERVICE_ANNOTATION ": STACK.SERVICE:PORT'");
}

/* --- whole guards ---------------------------------------------------------------------------- */

static bool words_equal(const struct kube_words *a, const struct kube_words *b)
{
    for (size_t i = 0; i < a->n && a->n == b->n; i++)
        if (!str_equal(a->items[i], b->items[i]))
            return false;
    return a->n == b->n;
}

bool kube_guard_equal(const struct kube_guard *a, const struct kube_guard *b)
{
    return str_equal(a->auth, b->auth) && words_equal(&a->allow, &b->allow) &&
           str_equal(a->auth_service, b->auth_service) && a->auth_port == b->auth_port &&
           str_equal(a->auth_path, b->auth_path) && words_equal(&a->auth_headers, &b->auth_headers);
}

static void put_words(struct kube *k, struct yaml *map, const char *key,
                      const struct kube_words *words)
{
    for (size_t i = 0; i < words->n; i++)
        kube_add_text(k, kube_put_list(k, map, key, NULL), NULL, words->items[i]);
}

void kube_guard_put(struct kube *k, const struct kube_guard *guard, struct yaml *map)
{
    kube_put_text(k, map, "auth", NULL, guard->auth);
    put_words(k, map, "allow", &guard->allow);
    if (!guard->auth_service)
        return;
    struct yaml *forward = kube_put_map(k, map, "forward-auth", NULL);
    kube_put_text(k, forward, "service", NULL, guard->auth_service);
    kube_put_text(k, forward, "provider", NULL, guard->auth_provider);
    kube_put_int(k, forward, "port", NULL, guard->auth_port);
    kube_put_text(k, forward, "path", NULL, guard->auth_path);
    put_words(k, forward, "headers", &guard->auth_headers);
}
