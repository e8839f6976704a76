/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/auth/network_rights.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/security/auth/address_rights.h"
#include "node/security/auth/cluster_network.h"
#include "node/security/auth/name_rights.h"
#include "node/security/auth/rights.h"
#include "store/change.h"
#include "store/network/cluster_network.h"
#include "store/store.h"

static bool is_joined(struct store *store, const char *stack, const char *service,
                      const char *network)
{
    cleanup_of(service) struct service deployed = {0};
    if (store_find_service(store, stack, service, &deployed) < 0)
        return false;
    for (size_t i = 0; i < deployed.spec.networks_n; i++) {
        cleanup_free char *name = attachment_network(stack, &deployed.spec.networks[i]);
        if (str_equal(name, network))
            return true;
    }
    return false;
}

/* The full name of the network @i that @change defines, plain ones first. The caller frees it. */
static char *defined_name(const struct change_stack_deploy *change, size_t i)
{
    const char *stack = str_or_empty(change->name);
    if (i >= change->networks_n)
        return address_rights_network_name(stack, &change->own_networks[i - change->networks_n]);
    return address_rights_network_name(stack,
                                       &(struct deploy_network){.name = change->networks[i]});
}

static bool defines(const struct change_stack_deploy *change, const char *network)
{
    for (size_t i = 0; i < change->networks_n + change->own_networks_n; i++) {
        cleanup_free char *name = defined_name(change, i);
        if (str_equal(name, network))
            return true;
    }
    return false;
}

static int check_join(struct store *store, const struct caller *caller,
                      const struct change_stack_deploy *change, const char *service,
                      const struct attachment *attachment, struct err *err)
{
    const char *stack = str_or_empty(change->name);
    cleanup_free char *name = attachment_network(stack, attachment);
    cleanup_of(network) struct network network = {0};
    if (str_equal(name, CLUSTER_NETWORK)) /* the store creates it */
        return cluster_network_check_name(caller, name, err);
    if (defines(change, name)) /* the store refuses that if it is another stack's */
        return 0;
    /* Not left to the store: somebody else's change may create it before this one is applied. */
    if (store_find(store, TABLE_NETWORK, name, &network) < 0)
        return err_set_reason(err, ERR_INVALID, REASON_NO_SUCH_NETWORK, name,
                              "service %.63s: network \"%.80s\" does not exist; create it with "
                              "'wherry network create'",
                              service, name);
    if (network.stack_id == 0 || network.attachable || is_joined(store, stack, service, name) ||
        name_rights_check(store, caller, stack, OWNED_NETWORK, name, NULL) == 0)
        return 0;
    return err_set(err, ERR_DENIED,
                   "service %.40s: network %.60s belongs to another stack; make it 'attachable: "
                   "true' in that stack, or %s",
                   service, name, rights_grant_advice(store, stack));
}

int network_rights_check(struct store *store, const struct caller *caller,
                         const struct change_stack_deploy *change, struct err *err)
{
    int rv = 0;
    for (size_t i = 0; i < change->networks_n + change->own_networks_n && rv == 0; i++) {
        cleanup_free char *name = defined_name(change, i);
        rv = cluster_network_check_name(caller, name, err);
        if (rv == 0)
            rv = name_rights_check(store, caller, str_or_empty(change->name), OWNED_NETWORK, name,
                                   err);
    }
    for (size_t i = 0; i < change->services_n && rv == 0; i++) {
        const struct deploy_service *service = &change->services[i];
        for (size_t k = 0; k < service->spec.networks_n && rv == 0; k++)
            rv = check_join(store, caller, change, str_or_empty(service->name),
                            &service->spec.networks[k], err);
    }
    return rv;
}

int network_rights_check_remove(struct store *store, const struct caller *caller, const char *name,
                                struct err *err)
{
    const struct owner owner = owner_of(store, OWNED_NETWORK, name);
    if (owner.kind == OWNER_STACK && caller_sees(caller, owner.stack))
        return 0;
    if (owner.kind == OWNER_CLUSTER)
        return err_set(err, ERR_DENIED,
                       "network %.110s belongs to no stack: removing it requires access to all "
                       "stacks",
                       name);
    return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_NETWORK, name,
                          "no such network: %.130s", name);
}
