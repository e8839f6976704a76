/* SPDX-License-Identifier: Apache-2.0 */
#include "node/image/builds/build_network.h"

#include "base/base.h"
#include "base/dockerfile/recipe.h"
#include "base/list.h"
#include "base/reason.h"
#include "store/store.h"

enum {
    HOSTS_MAX = 4096, /* each is an argument of buildah */
};

int build_network_check(struct store *store, const char *name, struct err *err)
{
    cleanup_of(network) struct network network = {0};
    if (store_find(store, TABLE_NETWORK, name, &network) < 0)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_NETWORK, name,
                              "no such network: %.130s", name);
    if (network.lan.on)
        return err_set(
            err, ERR_UNSUPPORTED,
            "a build cannot join the macvlan network %.100s, because a node cannot reach its "
            "macvlan containers; connect them to a bridge network too, and build in that network",
            name);
    return 0;
}

static void add_host(struct recipe *recipe, const char *name, const char *address)
{
    if (content_name_is_valid(str_or_empty(name)) && recipe->extra_hosts_n < HOSTS_MAX)
        LIST_ADD(recipe->extra_hosts) = str_printf("%s:%s", name, address);
}

static void add_names(struct recipe *recipe, const struct service *service,
                      const struct network *network, const char *address)
{
    const struct spec *spec = &service->spec;
    const char *name = spec_is_standalone(spec) ? spec->solo.name : service->name;
    cleanup_free char *qualified = str_printf("%s.%s", name, network->name);
    add_host(recipe, name, address);
    add_host(recipe, qualified, address);
    if (!spec_is_standalone(spec)) {
        cleanup_free char *dotted = str_printf("%s.%s", name, service->stack);
        cleanup_free char *swarm = str_printf("%s_%s", service->stack, name);
        add_host(recipe, dotted, address);
        add_host(recipe, swarm, address);
    }
    for (size_t i = 0; i < spec->networks_n; i++) {
        cleanup_free char *attached = attachment_network(service->stack, &spec->networks[i]);
        for (size_t k = 0; k < spec->networks[i].aliases_n && str_equal(attached, network->name);
             k++)
            add_host(recipe, spec->networks[i].aliases[k], address);
    }
}

static const char *address_in(const struct network *network, const struct task_address *list,
                              size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (list[i].network_id == network->id)
            return list[i].address;
    return NULL;
}

void build_network_add_hosts(struct store *store, const struct network *network,
                             struct recipe *recipe)
{
    struct service *services;
    struct task *tasks;
    size_t services_n, tasks_n;
    store_list(store, TABLE_SERVICE, BY_NONE, 0, &services, &services_n);
    for (size_t i = 0; i < services_n; i++) {
        const struct service *s = &services[i];
        const char *shared = address_in(network, s->addresses, s->addresses_n);
        if (shared) {
            add_names(recipe, s, network, shared);
            continue;
        }
        store_list(store, TABLE_TASK, BY_SERVICE_ID, s->id, &tasks, &tasks_n);
        for (size_t k = 0; k < tasks_n; k++) {
            const char *own = address_in(network, tasks[k].addresses, tasks[k].addresses_n);
            if (own && tasks[k].state == TASK_RUNNING && tasks[k].desired == DESIRED_RUN)
                add_names(recipe, s, network, own);
        }
        record_free_list(&task_type, tasks, tasks_n);
    }
    record_free_list(&service_type, services, services_n);
}
