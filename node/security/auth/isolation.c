/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/auth/isolation.h"

#include "base/base.h"
#include "base/container/vm_options.h"
#include "cluster/api/api.h"
#include "node/security/auth/rights.h"
#include "store/spec/options.h"

/* The first rule that covers @caller or @stack, or NULL. The caller frees it. */
static char *find_rule(struct store *store, const struct caller *caller, const char *stack)
{
    cleanup_of(cluster) struct cluster cluster = {0};
    cleanup_free char *by_stack = str_printf("stack:%s", str_or_empty(stack));
    cleanup_free char *by_role =
        caller->trusted ? NULL : str_printf("token:%s", token_role_names[caller->token.role]);
    if (!store || store_get(store, TABLE_CLUSTER, 1, &cluster) < 0)
        return NULL;
    /* The rule of a stack covers its previews. */
    cleanup_of(git_stack) struct git_stack git = {0};
    if (cluster.isolate_n > 0)
        store_find(store, TABLE_GIT_STACK, str_or_empty(stack), &git);
    cleanup_free char *by_source = git.id ? str_printf("stack:%s", git.source) : NULL;
    for (size_t i = 0; i < cluster.isolate_n; i++)
        if (str_equal(cluster.isolate[i], by_stack) || str_equal(cluster.isolate[i], by_role) ||
            str_equal(cluster.isolate[i], by_source))
            return str_copy(cluster.isolate[i]);
    return NULL;
}

static const char *refused_key(const struct deploy_request *request, const struct spec *spec)
{
    for (size_t i = 0; *spec_beside(spec) && i < request->services_n; i++)
        if (str_equal(request->services[i].name, spec_beside(spec)) &&
            vm_options_are_set(&request->services[i].spec.options))
            return *str_or_empty(spec->network_of) ? "network_mode"
                   : *str_or_empty(spec->pid_of)   ? "pid"
                                                   : "ipc";
    return options_refused_in_vm(spec);
}

int isolation_apply(struct store *store, const struct caller *caller,
                    struct deploy_request *request, struct err *err)
{
    cleanup_free char *rule = find_rule(store, caller, request->name);
    for (size_t i = 0; i < request->services_n; i++) {
        struct deploy_spec *service = &request->services[i];
        if (rule) {
            free(service->spec.options.runtime);
            service->spec.options.runtime = str_copy(VM_RUNTIME);
        }
        const char *key = refused_key(request, &service->spec);
        if (!key)
            continue;
        vm_options_refuse(key, err);
        if (rule)
            err_wrap(err, "the cluster enforces VM isolation for %s", rule);
        return err_wrap(err, "service %.63s.%.63s", str_or_empty(request->name),
                        str_or_empty(service->name));
    }
    return 0;
}

int isolation_check(struct store *store, const struct caller *caller, const char *stack,
                    const struct spec *spec, struct err *err)
{
    cleanup_free char *rule = find_rule(store, caller, stack);
    if (!rule || vm_options_are_set(&spec->options))
        return 0;
    return err_set(err, ERR_DENIED,
                   "the cluster enforces VM isolation for %s, but this revision does not run in a "
                   "VM: deploy its Compose file again",
                   rule);
}

int isolation_apply_one(struct store *store, const struct caller *caller, const char *stack,
                        struct spec *spec, struct err *err)
{
    cleanup_free char *rule = find_rule(store, caller, stack);
    if (!rule)
        return 0;
    free(spec->options.runtime);
    spec->options.runtime = str_copy(VM_RUNTIME);
    const char *key = options_refused_in_vm(spec);
    if (!key)
        return 0;
    vm_options_refuse(key, err);
    return err_wrap(err, "the cluster enforces VM isolation for %s", rule);
}

int isolation_check_enter(struct store *store, const struct caller *caller, const char *stack,
                          const struct spec *spec, struct err *err)
{
    if (caller->trusted || caller->token.role == TOKEN_ADMIN)
        return 0;
    return isolation_check(store, caller, stack, spec, err);
}

int isolation_check_build(struct store *store, const struct caller *caller, const char *stack,
                          struct err *err)
{
    cleanup_free char *rule = find_rule(store, caller, stack);
    if (!rule)
        return 0;
    return err_set(err, ERR_DENIED,
                   "the cluster enforces VM isolation for %s, but builds do not run in a VM: build "
                   "the image elsewhere and push it to a registry",
                   rule);
}
