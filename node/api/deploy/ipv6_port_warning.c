/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/deploy/ipv6_port_warning.h"

#include "base/base.h"
#include "base/list.h"
#include "cluster/api/api.h"
#include "node/security/auth/address_rights.h"
#include "store/store.h"

/* NULL if there is none. The caller frees it. */
static char *node_with_only_ipv6(struct store *store)
{
    struct node *nodes;
    size_t n;
    char *name = NULL;
    store_list(store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n && !name; i++)
        if (!nodes[i].witness && *str_or_empty(nodes[i].address) == '[')
            name = str_copy(nodes[i].name);
    record_free_list(&node_type, nodes, n);
    return name;
}

static bool has_ipv6(struct store *store, const struct deploy_request *request,
                     const struct attachment *attachment)
{
    cleanup_free char *name = attachment_network(str_or_empty(request->name), attachment);
    cleanup_of(network) struct network row = {0};
    for (size_t i = 0; i < request->own_networks_n; i++) {
        const struct deploy_network *defined = &request->own_networks[i];
        cleanup_free char *full = address_rights_network_name(str_or_empty(request->name), defined);
        if (str_equal(full, name))
            return defined->ipv6;
    }
    return store_find(store, TABLE_NETWORK, name, &row) == 0 && *str_or_empty(row.prefix6);
}

void ipv6_note_warn(struct store *store, const struct deploy_request *request,
                    struct deploy_reply *reply)
{
    cleanup_free char *node = node_with_only_ipv6(store);
    for (size_t i = 0; node && i < request->services_n; i++) {
        const struct spec *spec = &request->services[i].spec;
        bool is_fine = spec->ports_n == 0 || spec->networks_n == 0;
        for (size_t k = 0; k < spec->networks_n && !is_fine; k++)
            is_fine = has_ipv6(store, request, &spec->networks[k]);
        if (!is_fine)
            LIST_ADD(reply->warnings) =
                str_printf("the ports of %s.%s cannot be reached on node %s, which has only IPv6: "
                           "set 'enable_ipv6: true' on one of the service's networks",
                           str_or_empty(request->name), request->services[i].name, node);
    }
}
