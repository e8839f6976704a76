/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/network/netstate_identities.h"

#include "base/base.h"
#include "node/task/network/netstate.h"
#include "store/model.h"
#include "store/network/task_network.h"
#include "store/spec/companion.h"

/* Read the address of one family that the @n addresses in @list have in a network. */
static bool address_in(const struct task_address *list, size_t n, int64_t network_id, bool six,
                       struct in6_addr *ret)
{
    for (size_t i = 0; i < n; i++)
        if (list[i].network_id == network_id)
            return netip_parse(str_or_empty(six ? list[i].address6 : list[i].address), ret);
    return false;
}

static bool has_container_in(const struct netstate *net, int64_t network_id)
{
    const size_t i = netstate_find_range(net, network_id);
    return i < net->state.networks_n && net->used[i];
}

/* Tasks of a revision that had a static address share it, and it may be another's by now. */
static void add_identity(struct netstate *net, const struct network_identity *identity)
{
    for (size_t i = 0; i < net->state.identities_n; i++)
        if (netip_equal(&net->identities[i].task, &identity->task))
            return;
    ARRAY_ADD(net->identities, net->state.identities_n) = *identity;
    net->state.identities = net->identities;
}

void netstate_identities_add(struct netstate *net, const struct service *service,
                             const struct task *tasks, size_t n)
{
    if (!task_network_is_one_host(&service->spec))
        return;
    for (size_t i = 0; i < 2 * service->addresses_n; i++) {
        const struct task_address *own = &service->addresses[i / 2];
        const bool six = i % 2;
        struct network_identity identity;
        /* A static address stays the source, and the name resolves to it instead. */
        if (!address_in(own, 1, own->network_id, six, &identity.service) ||
            !has_container_in(net, own->network_id) ||
            address_in(service->reserved, service->reserved_n, own->network_id, six,
                       &identity.task))
            continue;
        for (const struct task *task = tasks; task < tasks + n; task++)
            if (task->service_id == service->id && companion_network_lasts(task, tasks, n) &&
                address_in(task->addresses, task->addresses_n, own->network_id, six,
                           &identity.task) &&
                !netstate_is_given_up(net, task))
                add_identity(net, &identity);
    }
}
