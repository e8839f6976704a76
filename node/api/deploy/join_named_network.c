/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/deploy/join_named_network.h"

#include "base/base.h"
#include "cluster/api/api.h"
#include "store/git/git_state.h"
#include "store/resource_owner.h"
#include "store/store.h"

static bool is_kept_apart(struct store *store, const char *stack)
{
    cleanup_free char *source = git_preview_source(store, stack);
    return source || stack_has_tenant(store, stack);
}

/* The stack whose network @stack gets for @declared, as a new string; else NULL. */
static char *find_host_stack(struct store *store, const char *stack,
                             const struct deploy_network *declared)
{
    cleanup_of(network) struct network network = {0};
    cleanup_of(stack) struct stack owner = {0};
    /* A network whose stack is gone goes to the next one that declares it. */
    if (!declared->full ||
        store_find(store, TABLE_NETWORK, str_or_empty(declared->name), &network) < 0 ||
        store_get(store, TABLE_STACK, network.stack_id, &owner) < 0 || str_equal(owner.name, stack))
        return NULL;
    if ((declared->internal && !network.internal) || declared->lan.on != network.lan.on ||
        is_kept_apart(store, stack) || is_kept_apart(store, owner.name))
        return NULL;
    return steal(&owner.name);
}

void declared_network_join(struct store *store, struct deploy_request *request,
                           struct deploy_reply *reply)
{
    size_t kept = 0;
    for (size_t i = 0; i < request->own_networks_n; i++) {
        struct deploy_network *declared = &request->own_networks[i];
        cleanup_free char *owner = find_host_stack(store, str_or_empty(request->name), declared);
        if (!owner) {
            request->own_networks[kept++] = *declared;
            continue;
        }
        LIST_ADD(reply->warnings) =
            str_printf("network %s belongs to stack %s, and is joined with the settings that it "
                       "has there; declare it external if that is what you want",
                       declared->name, owner);
        record_release(&deploy_network_type, declared);
    }
    request->own_networks_n = kept;
}
