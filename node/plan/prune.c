/* SPDX-License-Identifier: Apache-2.0 */
#include "node/plan/prune.h"

#include "base/base.h"
#include "store/level.h"
#include "store/spec/companion.h"
#include "store/spec/one_off.h"
#include "store/spec/sidecars.h"
#include "store/store.h"

enum {
    PRUNE_KEEP_LEVEL = 10, /* of change_stack_deploy.keep */
};

bool prune_spares(struct store *store, const struct service *service)
{
    struct job_run *runs;
    size_t n;
    if (service->removed || !one_off_applies(&service->spec))
        return false;
    store_list(store, TABLE_JOB_RUN, BY_SERVICE_ID, service->id, &runs, &n);
    const bool has_ended = n > 0 && runs[n - 1].state != JOB_RUNNING;
    record_free_list(&job_run_type, runs, n);
    return !has_ended;
}

static bool would_prune(const struct deploy_request *request, const struct service *service)
{
    for (size_t i = 0; i < request->services_n; i++)
        if (str_equal(request->services[i].name, service->name))
            return false;
    for (size_t i = 0; i < request->keep_n; i++)
        if (str_equal(request->keep[i], service->name))
            return false;
    return !service->removed;
}

static bool relies_on(const struct service *service, const struct service *other)
{
    for (size_t i = 0; i < service->spec.depends_on_n; i++)
        if (str_equal(service->spec.depends_on[i].service, other->name))
            return true;
    return companion_is_with(service, other) || sidecar_is_of(other, service);
}

/* Keep the one of the stack's @n @services at the index @command, and all that it relies on. */
static void keep_command(const struct service *services, size_t n, size_t command,
                         struct deploy_request *request, struct deploy_reply *reply)
{
    cleanup_free size_t *queue = mem_alloc(n, sizeof(*queue));
    size_t queued = 0;
    queue[queued++] = command;
    LIST_ADD(request->keep) = str_copy(services[command].name);
    for (size_t next = 0; next < queued; next++)
        for (size_t i = 0; i < n; i++) {
            if (!relies_on(&services[queue[next]], &services[i]) ||
                !would_prune(request, &services[i]))
                continue;
            queue[queued++] = i;
            LIST_ADD(request->keep) = str_copy(services[i].name);
            LIST_ADD(reply->warnings) =
                str_printf("%s.%s is kept because the one-off command %s.%s depends on it; deploy "
                           "again when that has ended",
                           request->name, services[i].name, request->name, services[command].name);
        }
}

static bool has_name(char *const *names, size_t n, const char *name)
{
    for (size_t i = 0; i < n; i++)
        if (str_equal(names[i], name))
            return true;
    return false;
}

/* True if the sidecar @service is no longer in the file, and its partner is being deployed. */
static bool has_left_file(const struct deploy_request *request, const struct service *service)
{
    const struct deploy_files *files = &request->files;
    if (!service->spec.sidecar || !would_prune(request, service) ||
        has_name(files->unselected, files->unselected_n, service->name))
        return false;
    for (size_t i = 0; i < request->services_n; i++)
        if (str_equal(request->services[i].name, service->spec.network_of))
            return true;
    return false;
}

void prune_left_sidecars(struct store *store, struct deploy_request *request,
                         struct deploy_reply *reply)
{
    cleanup_of(stack) struct stack stack = {0};
    struct service *services;
    size_t n;
    if (request->prune || !request->files.is_whole ||
        store_find(store, TABLE_STACK, str_or_empty(request->name), &stack) < 0)
        return;
    store_list(store, TABLE_SERVICE, BY_STACK_ID, stack.id, &services, &n);
    for (size_t i = 0; i < n; i++)
        request->prune |= has_left_file(request, &services[i]);
    for (size_t i = 0; i < n && request->prune; i++) {
        if (!would_prune(request, &services[i]) || has_left_file(request, &services[i]))
            continue;
        LIST_ADD(request->keep) = str_copy(services[i].name);
        if (!prune_spares(store, &services[i]))
            LIST_ADD(reply->left) = str_copy(services[i].name);
    }
    record_free_list(&service_type, services, n);
}

void prune_amend(struct store *store, struct deploy_request *request, struct deploy_reply *reply)
{
    cleanup_of(stack) struct stack stack = {0};
    struct service *services;
    size_t n;
    if (!request->prune || store_level(store) < PRUNE_KEEP_LEVEL ||
        store_find(store, TABLE_STACK, str_or_empty(request->name), &stack) < 0)
        return;
    store_list(store, TABLE_SERVICE, BY_STACK_ID, stack.id, &services, &n);
    for (size_t i = 0; i < n; i++)
        if (prune_spares(store, &services[i]) && would_prune(request, &services[i]))
            keep_command(services, n, i, request, reply);
    record_free_list(&service_type, services, n);
}
