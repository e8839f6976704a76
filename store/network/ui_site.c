/* SPDX-License-Identifier: Apache-2.0 */
#include "store/network/ui_site.h"

#include "base/base.h"
#include "store/network/route.h"

bool ui_site_read(struct store *store, struct service *ret)
{
    cleanup_of(cluster) struct cluster cluster = {0};
    if (store_get(store, TABLE_CLUSTER, 1, &cluster) < 0 || !*str_or_empty(cluster.ui.host))
        return false;
    *ret = (struct service){.stack = str_copy(UI_SITE_STACK), .name = str_copy("ui")};
    LIST_ADD(ret->spec.routes) = cluster.ui;
    cluster.ui = (struct route_spec){0};
    return true;
}

bool ui_site_is(const struct service *service)
{
    return str_equal(str_or_empty(service->stack), UI_SITE_STACK);
}

char *ui_site_url(struct store *store)
{
    cleanup_of(service) struct service site = {0};
    return ui_site_read(store, &site) ? str_printf("https://%s", site.spec.routes->host) : NULL;
}

char *ui_site_auth_service(struct store *store)
{
    cleanup_of(service) struct service site = {0};
    return ui_site_read(store, &site) ? steal(&site.spec.routes->rules.forward_auth.service) : NULL;
}

static bool serves(const char *pattern, const char *host)
{
    const char *dot = strchr(host, '.');
    return str_equal(pattern, host) || (*pattern == '*' && dot && str_equal(pattern + 1, dot));
}

bool ui_site_was_at(struct store *store, const char *host)
{
    cleanup_of(cluster) struct cluster cluster = {0};
    bool found = false;
    store_get(store, TABLE_CLUSTER, 1, &cluster);
    for (size_t i = 0; i < cluster.former_ui_hosts_n; i++)
        found |= serves(host, cluster.former_ui_hosts[i]);
    return found;
}

static bool has_other_site(struct store *store, const char *host)
{
    struct service *services;
    size_t n;
    bool found = false;
    store_routed(store, &services, &n);
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < services[i].spec.routes_n && !ui_site_is(&services[i]); k++)
            found |= serves(str_or_empty(services[i].spec.routes[k].host), host);
    record_free_list(&service_type, services, n);
    return found;
}

bool ui_site_strands_logins(struct store *store, const char *host)
{
    cleanup_of(cluster) struct cluster cluster = {0};
    store_get(store, TABLE_CLUSTER, 1, &cluster);
    const char *now = str_or_empty(cluster.ui.host);
    const size_t n = cluster.former_ui_hosts_n;
    const char *last = *now || n == 0 ? now : cluster.former_ui_hosts[n - 1];
    return *host ? *last && !str_equal(last, host) : *now && has_other_site(store, now);
}
