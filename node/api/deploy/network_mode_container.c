/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/deploy/network_mode_container.h"

#include "base/base.h"
#include "base/container/vm_options.h"
#include "base/reason.h"
#include "cluster/api/api.h"
#include "node/security/auth/rights.h"
#include "store/store.h"

static const char *why_unusable(const struct spec *host, const struct spec *spec)
{
    return *str_or_empty(host->network_of)   ? "itself shares another container's network"
           : host->options.network_host      ? "uses the host network; use network_mode: host"
           : options_have_vm(&host->options) ? "runs in a virtual machine"
           : mode_is_job(host->mode)         ? "is a job"
           : host->mode != spec->mode        ? "and this service must both be global, or neither"
                                             : NULL;
}

static int resolve(const struct service *services, size_t n, const struct caller *caller,
                   const char *stack, struct spec *spec, struct err *err)
{
    const char *name = str_or_empty(spec->network_of);
    const struct service *host = NULL;
    for (size_t i = 0; i < n; i++) {
        const struct service *s = &services[i];
        const char *its = spec_is_standalone(&s->spec) ? s->spec.solo.name : s->spec.container_name;
        if (s->removed || !*name || !str_equal(its, name) || str_equal(s->stack, stack) ||
            !caller_sees(caller, s->stack))
            continue;
        if (host)
            return err_set(err, ERR_INVALID,
                           "network_mode is ambiguous: stacks %.40s and %.40s both have a "
                           "container named %.40s; rename one",
                           host->stack, s->stack, name);
        host = s;
    }
    if (!host)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_CONTAINER, name,
                              "no such container: %.40s; first deploy the service that has this "
                              "container_name",
                              name);
    const char *why = why_unusable(&host->spec, spec);
    if (why)
        return err_set(err, ERR_INVALID, "container %.40s %s", name, why);
    free(spec->network_of);
    free(spec->network_stack);
    spec->network_of = str_copy(host->name);
    spec->network_stack = str_copy(host->stack);
    return 0;
}

int network_container_resolve(struct store *store, const struct caller *caller,
                              struct deploy_request *request, struct err *err)
{
    struct service *services = NULL;
    size_t n = 0;
    int rv = 0;
    for (size_t i = 0; i < request->services_n && rv == 0; i++) {
        struct deploy_spec *service = &request->services[i];
        if (!str_equal(service->spec.network_stack, SPEC_ANY_STACK))
            continue;
        if (!services)
            store_list(store, TABLE_SERVICE, BY_NONE, 0, &services, &n);
        if (resolve(services, n, caller, request->name, &service->spec, err) < 0)
            rv = err_wrap(err, "service %.63s: network_mode", str_or_empty(service->name));
    }
    record_free_list(&service_type, services, n);
    return rv;
}
