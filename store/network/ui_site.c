/* SPDX-License-Identifier: Apache-2.0 */
#include "store/network/ui_site.h"

#include "base/base.h"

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
