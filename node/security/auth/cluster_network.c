/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/auth/cluster_network.h"

#include "base/base.h"
#include "cluster/api/api.h"
#include "node/security/auth/rights.h"
#include "store/network/cluster_network.h"
#include "store/owner.h"

static bool is_cluster_network(const struct attachment *attachment)
{
    return attachment->full && str_equal(attachment->network, CLUSTER_NETWORK);
}

static bool joins(const struct spec *spec)
{
    for (size_t i = 0; i < spec->networks_n; i++)
        if (is_cluster_network(&spec->networks[i]))
            return true;
    return false;
}

static bool is_limited(const struct caller *caller)
{
    return caller_is_deployer(caller) && caller->token.stacks_n > 0;
}

/* --- deploys ---------------------------------------------------------------------------------- */

static void leave(struct spec *spec)
{
    size_t kept = 0;
    for (size_t i = 0; i < spec->networks_n; i++) {
        if (is_cluster_network(&spec->networks[i]))
            record_release(&attachment_type, &spec->networks[i]);
        else
            spec->networks[kept++] = spec->networks[i];
    }
    spec->networks_n = kept;
}

void cluster_network_leave_out(struct store *store, struct deploy_request *request,
                               char **ret_warning)
{
    bool any = false, left = false;
    for (size_t i = 0; i < request->services_n; i++)
        any |= joins(&request->services[i].spec);
    any = any && stack_has_tenant(store, str_or_empty(request->name));
    for (size_t i = 0; i < request->services_n && any; i++) {
        struct spec *spec = &request->services[i].spec;
        if (joins(spec) && spec->networks_n > 1) {
            leave(spec);
            left = true;
        }
    }
    *ret_warning = left ? str_printf("stack %s stays out of network " CLUSTER_NETWORK
                                     ", because a deployer's token is limited to it: it cannot "
                                     "reach other stacks there, or be reached by them",
                                     str_or_empty(request->name))
                        : NULL;
}

/* A name that @spec and @other both have, or NULL. */
static const char *common_name(const struct spec *spec, const struct spec *other)
{
    for (size_t i = 0; i < spec->names_n; i++)
        for (size_t k = 0; k < other->names_n; k++)
            if (str_equal(spec->names[i].name, other->names[k].name))
                return spec->names[i].name;
    return NULL;
}

struct name_search {
    const struct deploy_request *request;
    char *warning;
};

static void compare_names(void *arg, const void *row)
{
    struct name_search *search = arg;
    const struct service *other = row;
    if (other->removed || str_equal(other->stack, search->request->name) || !joins(&other->spec))
        return;
    for (size_t i = 0; i < search->request->services_n && !search->warning; i++) {
        const struct spec *spec = &search->request->services[i].spec;
        const char *name = joins(spec) ? common_name(spec, &other->spec) : NULL;
        if (name)
            search->warning = str_printf("stack %s also has the name %s: each of the two finds its "
                                         "own service, and other stacks find the older one",
                                         other->stack, name);
    }
}

void cluster_network_warn_of_names(struct store *store, const struct deploy_request *request,
                                   struct deploy_reply *reply)
{
    struct name_search search = {.request = request};
    bool any = false;
    for (size_t i = 0; i < request->services_n; i++)
        any |= joins(&request->services[i].spec) && request->services[i].spec.names_n > 0;
    if (any)
        store_each(store, TABLE_SERVICE, compare_names, &search);
    if (search.warning)
        LIST_ADD(reply->warnings) = search.warning;
}

/* --- checks ----------------------------------------------------------------------------------- */

int cluster_network_check_name(const struct caller *caller, const char *network, struct err *err)
{
    if (!is_limited(caller) || !str_equal(network, CLUSTER_NETWORK))
        return 0;
    return err_set(err, ERR_DENIED, "network " CLUSTER_NETWORK " requires access to all stacks");
}

/* Tasks count too: they may be of an earlier revision. */
static bool service_is_in(struct store *store, const struct service *service, int64_t network_id)
{
    struct task *tasks;
    size_t n;
    bool found = joins(&service->spec);
    store_list(store, TABLE_TASK, BY_SERVICE_ID, service->id, &tasks, &n);
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < tasks[i].addresses_n && !task_is_terminal(tasks[i].state); k++)
            found |= tasks[i].addresses[k].network_id == network_id;
    record_free_list(&task_type, tasks, n);
    return found;
}

/* The whole stack counts, because its services share volumes, secrets and network namespaces. */
static int check_stack(struct store *store, const char *name, struct err *err)
{
    cleanup_of(network) struct network network = {0};
    cleanup_of(stack) struct stack stack = {0};
    struct service *services;
    size_t n;
    bool found = false;
    if (store_find(store, TABLE_NETWORK, CLUSTER_NETWORK, &network) < 0 ||
        store_find(store, TABLE_STACK, name, &stack) < 0)
        return 0;
    store_list(store, TABLE_SERVICE, BY_STACK_ID, stack.id, &services, &n);
    for (size_t i = 0; i < n && !found; i++)
        found = service_is_in(store, &services[i], network.id);
    record_free_list(&service_type, services, n);
    if (!found)
        return 0;
    return err_set(err, ERR_DENIED,
                   "you cannot access stack %.63s while it is in network " CLUSTER_NETWORK
                   ", which reaches other stacks; have an admin deploy it once more, which takes "
                   "it out of that network",
                   name);
}

int cluster_network_check(struct store *store, const struct caller *caller, const char *stack,
                          const struct spec *spec, struct err *err)
{
    if (!is_limited(caller))
        return 0;
    if (!spec)
        return check_stack(store, stack, err);
    if (joins(spec))
        return cluster_network_check_name(caller, CLUSTER_NETWORK, err);
    return *str_or_empty(spec->network_of)
               ? check_stack(store, spec_network_stack(spec, stack), err)
               : 0;
}
