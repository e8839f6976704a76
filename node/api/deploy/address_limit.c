/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/deploy/address_limit.h"

#include "base/base.h"
#include "cluster/api/api.h"
#include "node/security/auth/address_rights.h"
#include "runtime/net/network.h"
#include "store/store.h"

struct usage {
    size_t addresses, macvlans;
};

static const struct deploy_network *find_defined(const struct deploy_request *request,
                                                 const char *name)
{
    for (size_t i = 0; request && i < request->own_networks_n; i++) {
        cleanup_free char *full =
            address_rights_network_name(str_or_empty(request->name), &request->own_networks[i]);
        if (str_equal(full, name))
            return &request->own_networks[i];
    }
    return NULL;
}

/* A network that a deploy lists only by name has no options afterwards. */
static bool is_plain(const struct deploy_request *request, const char *name)
{
    for (size_t i = 0; request && i < request->networks_n; i++) {
        cleanup_free char *full =
            str_printf("%s_%s", str_or_empty(request->name), str_or_empty(request->networks[i]));
        if (str_equal(full, name))
            return true;
    }
    return false;
}

/* Add what @spec, of a service of @stack, uses once @request is deployed; with NULL, now. */
static void count(struct store *store, const struct deploy_request *request, const char *stack,
                  const struct spec *spec, struct usage *usage)
{
    for (size_t i = 0; i < spec->networks_n; i++) {
        cleanup_free char *name = attachment_network(stack, &spec->networks[i]);
        cleanup_of(network) struct network row = {0};
        const struct deploy_network *defined = find_defined(request, name);
        if (!defined && !is_plain(request, name))
            store_find(store, TABLE_NETWORK, name, &row);
        if (defined ? defined->lan.on : row.lan.on)
            usage->macvlans++;
        else
            usage->addresses += (defined ? defined->ipv6 : *str_or_empty(row.prefix6)) ? 2 : 1;
    }
}

static int check_usage(const struct usage *usage, struct err *err)
{
    if (usage->addresses > NETWORK_ENDPOINT_ADDRESSES)
        return err_set(err, ERR_INVALID,
                       "too many networks: a container would need %zu addresses, one for each "
                       "network and another for each with IPv6 (limit %d)",
                       usage->addresses, NETWORK_ENDPOINT_ADDRESSES);
    if (usage->macvlans > NETWORK_ENDPOINT_LANS)
        return err_set(err, ERR_INVALID, "too many macvlan networks for one container (limit %d)",
                       NETWORK_ENDPOINT_LANS);
    return 0;
}

/* True if @request replaces or removes @service. */
static bool is_superseded(const struct deploy_request *request, const struct service *service)
{
    if (!str_equal(service->stack, request->name))
        return false;
    for (size_t i = 0; i < request->services_n; i++)
        if (str_equal(request->services[i].name, service->name))
            return true;
    for (size_t i = 0; i < request->keep_n; i++)
        if (str_equal(request->keep[i], service->name))
            return false;
    return request->prune;
}

static bool has_ipv6(const struct deploy_request *request)
{
    for (size_t i = 0; i < request->own_networks_n; i++)
        if (request->own_networks[i].ipv6)
            return true;
    return false;
}

/* The error names no service, because the caller may not be allowed to see its stack. */
static int check_deployed(struct store *store, const struct deploy_request *request,
                          struct err *err)
{
    struct service *services;
    size_t n;
    int rv = 0;
    store_list(store, TABLE_SERVICE, BY_NONE, 0, &services, &n);
    for (size_t i = 0; i < n && rv == 0; i++) {
        const struct service *s = &services[i];
        struct usage before = {0}, after = {0};
        if (s->removed || 2 * s->spec.networks_n <= NETWORK_ENDPOINT_ADDRESSES ||
            is_superseded(request, s))
            continue;
        count(store, NULL, s->stack, &s->spec, &before);
        count(store, request, s->stack, &s->spec, &after);
        if (after.addresses > before.addresses && after.addresses > NETWORK_ENDPOINT_ADDRESSES)
            rv = err_set(err, ERR_INVALID,
                         "cannot turn IPv6 on for the stack's networks: each container of a "
                         "deployed service in them would need %zu IP addresses (limit %d)",
                         after.addresses, NETWORK_ENDPOINT_ADDRESSES);
    }
    record_free_list(&service_type, services, n);
    return rv;
}

int address_limit_check_deploy(struct store *store, const struct deploy_request *request,
                               struct err *err)
{
    const char *stack = str_or_empty(request->name);
    for (size_t i = 0; i < request->services_n; i++) {
        const struct deploy_spec *service = &request->services[i];
        struct usage usage = {0};
        if (service->spec.networks_n <= NETWORK_ENDPOINT_LANS)
            continue;
        count(store, request, stack, &service->spec, &usage);
        if (check_usage(&usage, err) < 0)
            return err_wrap(err, "service %.40s.%.40s", stack, str_or_empty(service->name));
    }
    return has_ipv6(request) ? check_deployed(store, request, err) : 0;
}

int address_limit_check_container(struct store *store, const struct spec *current,
                                  const struct spec *added, struct err *err)
{
    struct usage usage = {0};
    count(store, NULL, SOLO_STACK, current, &usage);
    count(store, NULL, SOLO_STACK, added, &usage);
    return check_usage(&usage, err);
}
