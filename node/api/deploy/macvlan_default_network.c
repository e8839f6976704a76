/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/deploy/macvlan_default_network.h"

#include "base/base.h"
#include "cluster/api/api.h"
#include "node/security/auth/address_rights.h"
#include "store/store.h"

static const struct deploy_network *find_defined(const struct deploy_request *request,
                                                 const char *name)
{
    for (size_t i = 0; i < request->own_networks_n; i++) {
        cleanup_free char *full =
            address_rights_network_name(str_or_empty(request->name), &request->own_networks[i]);
        if (str_equal(full, name))
            return &request->own_networks[i];
    }
    return NULL;
}

static bool is_only_in_macvlans(struct store *store, const struct deploy_request *request,
                                const struct spec *spec)
{
    for (size_t i = 0; i < spec->networks_n; i++) {
        cleanup_free char *name =
            attachment_network(str_or_empty(request->name), &spec->networks[i]);
        cleanup_of(network) struct network network = {0};
        const struct deploy_network *defined = find_defined(request, name);
        if (defined ? !defined->lan.on
                    : store_find(store, TABLE_NETWORK, name, &network) < 0 || !network.lan.on)
            return false;
    }
    return spec->networks_n > 0;
}

/* One that exists is not defined again: that would reset what another deploy said of it. */
static void define(struct store *store, struct deploy_request *request)
{
    cleanup_free char *name = str_printf("%s_default", str_or_empty(request->name));
    cleanup_of(network) struct network network = {0};
    for (size_t i = 0; i < request->networks_n; i++)
        if (str_equal(request->networks[i], "default"))
            return;
    if (!find_defined(request, name) && store_find(store, TABLE_NETWORK, name, &network) < 0)
        LIST_ADD(request->networks) = str_copy("default");
}

void default_network_add(struct store *store, struct deploy_request *request)
{
    for (size_t i = 0; i < request->services_n; i++) {
        struct spec *spec = &request->services[i].spec;
        if (!is_only_in_macvlans(store, request, spec))
            continue;
        LIST_ADD(spec->networks) = (struct attachment){.network = str_copy("default")};
        define(store, request);
    }
}
