/* SPDX-License-Identifier: Apache-2.0 */
#include "store/apply/network/route_weights.h"

#include "base/base.h"
#include "store/apply/apply.h"
#include "store/level.h"
#include "store/network/route.h"

enum {
    LEVEL_OVERRIDES = 10,
};

static bool is_at(const struct route_weight *weight, const struct route_spec *route)
{
    const struct route_spec address = {
        .host = weight->host, .path = weight->path, .exact = weight->exact};
    return route_compare(&address, route) == 0;
}

int64_t route_weight_of(const struct service *service, const struct route_spec *route)
{
    for (size_t i = 0; i < service->weights_n; i++)
        if (is_at(&service->weights[i], route))
            return service->weights[i].weight;
    return route->weight;
}

void route_weights_set(struct apply *apply, struct service *service, struct route_spec *route,
                       int64_t weight)
{
    if (store_level(apply->store) < LEVEL_OVERRIDES) {
        route->weight = weight;
        return;
    }
    size_t i = 0;
    while (i < service->weights_n && !is_at(&service->weights[i], route))
        i++;
    if (i == service->weights_n) {
        service->weights =
            mem_resize(service->weights, ++service->weights_n, sizeof(*service->weights));
        service->weights[i] = (struct route_weight){
            .host = str_copy(route->host), .path = str_copy(route->path), .exact = route->exact};
    }
    service->weights[i].weight = weight;
}

static bool is_deployed(const struct change_stack_deploy *deploy, const struct service *owner,
                        const struct route_weight *weight)
{
    for (size_t i = 0; i < deploy->services_n; i++) {
        const struct deploy_service *given = &deploy->services[i];
        if (str_equal(given->name, owner->name))
            return true;
        for (size_t k = 0; k < given->spec.routes_n; k++)
            if (is_at(weight, &given->spec.routes[k]))
                return true;
    }
    return false;
}

void route_weights_reset(struct apply *apply, const struct change_stack_deploy *deploy,
                         struct service *services, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        struct service *service = &services[i];
        size_t kept = 0;
        for (size_t k = 0; k < service->weights_n; k++) {
            if (is_deployed(deploy, service, &service->weights[k]))
                record_release(&route_weight_type, &service->weights[k]);
            else
                service->weights[kept++] = service->weights[k];
        }
        if (kept == service->weights_n)
            continue;
        cleanup_free char *title = service_title(service);
        service->weights_n = kept;
        apply_put(apply, TABLE_SERVICE, service);
        apply_event(apply, "service", title, "has the weight from its Compose file again");
    }
}

void route_weights_keep(struct apply *apply, const struct service *service, struct spec *old)
{
    if (store_level(apply->store) < LEVEL_OVERRIDES)
        return;
    for (size_t i = 0; i < old->routes_n; i++)
        for (size_t k = 0; k < service->spec.routes_n; k++)
            if (route_compare(&old->routes[i], &service->spec.routes[k]) == 0)
                old->routes[i].weight = service->spec.routes[k].weight;
}
