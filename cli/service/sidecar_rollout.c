/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/service/sidecar_rollout.h"

#include "base/base.h"

static bool is_among(const char *name, const char *const *names, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (str_equal(names[i], name))
            return true;
    return false;
}

static bool is_sidecar_of_any(const struct service_info *service, const char *const *names,
                              size_t n)
{
    if (!service->spec.sidecar || service->removed)
        return false;
    cleanup_free char *partner =
        str_printf("%s.%s", str_or_empty(service->stack), str_or_empty(service->spec.network_of));
    return is_among(partner, names, n);
}

int sidecar_rollout_wait(struct cli *cli, const struct rollout_request *request, struct err *err)
{
    cleanup_of(service_list_reply) struct service_list_reply list = {0};
    cleanup_free char *stack =
        str_printf("%.*s", (int)strcspn(request->filter, "."), request->filter);
    if (cli_brief(cli, "service.list", &(struct filter_request){.name = stack}, &list, err) < 0)
        return rollout_wait(cli, request, err); /* which outlasts an election */
    cleanup_free const char **names = mem_alloc(request->names_n + list.services_n, sizeof(*names));
    struct rollout_request all = *request;
    all.names = names;
    for (size_t i = 0; i < request->names_n; i++)
        names[i] = request->names[i];
    for (size_t i = 0; i < list.services_n; i++)
        if (is_sidecar_of_any(&list.services[i], request->names, request->names_n) &&
            !is_among(list.services[i].name, request->names, request->names_n))
            names[all.names_n++] = list.services[i].name;
    if (all.names_n > request->names_n)
        all.filter = stack;
    return rollout_wait(cli, &all, err);
}
