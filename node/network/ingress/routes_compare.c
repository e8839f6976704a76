/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the routes that are as they were at the last sync. */
#include "node/network/ingress/routes.h"

#include "base/base.h"
#include "store/network/route.h"

static bool same_text(const char *a, const char *b)
{
    return a && b ? str_equal(a, b) : a == b;
}

static bool same_bytes(const struct buf *a, const struct buf *b)
{
    return a->len == b->len && (a->len == 0 || memcmp(a->data, b->data, a->len) == 0);
}

/* Two borrowed lists of the store share what an unchanged row points to. */
static bool same_spec(const struct route_spec *a, const struct route_spec *b)
{
    return a == b || record_equal(&route_spec_type, a, b);
}

static bool same_task(const struct route_task *a, const struct route_task *b)
{
    return a->id == b->id && a->slot == b->slot && a->node_id == b->node_id && a->port == b->port &&
           a->protocol == b->protocol && a->proxy_protocol == b->proxy_protocol &&
           str_equal(a->address, b->address) && a->silent == b->silent && a->near == b->near &&
           a->weight == b->weight && a->backup == b->backup;
}

static bool same_share(const struct route_share *a, const struct route_share *b)
{
    bool is_same = (a->spec == b->spec || record_equal(&service_type, a->service, b->service)) &&
                   same_spec(a->spec, b->spec) && a->weight == b->weight &&
                   a->percent == b->percent && a->is_unhealthy == b->is_unhealthy &&
                   a->tasks_n == b->tasks_n;
    for (size_t i = 0; is_same && i < a->tasks_n; i++)
        is_same = same_task(&a->tasks[i], &b->tasks[i]);
    return is_same;
}

static bool same_route(const struct route *a, const struct route *b)
{
    bool is_same = a->shares_n == b->shares_n && same_text(a->paused, b->paused) &&
                   a->whole_host == b->whole_host && a->guarded == b->guarded &&
                   same_bytes(&a->users, &b->users) && same_bytes(&a->page, &b->page) &&
                   a->problem.code == b->problem.code && same_text(a->check, b->check) &&
                   a->check_stops_to_sleep == b->check_stops_to_sleep &&
                   a->has_identity == b->has_identity && a->identity_n == b->identity_n;
    for (size_t i = 0; is_same && i < a->shares_n; i++)
        is_same = same_share(&a->shares[i], &b->shares[i]);
    for (size_t i = 0; is_same && i < a->identity_n; i++)
        is_same = str_equal(a->identity[i], b->identity[i]);
    return is_same;
}

static bool same_ranges(const struct routes *a, const struct routes *b)
{
    bool is_same = a->container_ranges_n == b->container_ranges_n;
    for (size_t i = 0; is_same && i < a->container_ranges_n; i++)
        is_same = str_equal(a->container_ranges[i], b->container_ranges[i]);
    return is_same;
}

void routes_compare(struct routes *routes, const struct routes *earlier)
{
    if (routes->n == 0 || earlier->n == 0 || routes->lost_n != earlier->lost_n ||
        memcmp(routes->lost, earlier->lost, routes->lost_n * sizeof(*routes->lost)) != 0 ||
        !record_equal(&cluster_type, &routes->cluster, &earlier->cluster))
        return;
    size_t same_specs = 0, unchanged = 0;
    const struct route *old = earlier->items, *const end = old + earlier->n;
    for (struct route *route = routes->items; route < routes->items + routes->n; route++) {
        while (old < end && route_compare(old->spec, route->spec) < 0)
            old++;
        if (old == end || !same_spec(old->spec, route->spec))
            continue;
        same_specs++;
        route->is_unchanged = same_route(old, route);
        unchanged += route->is_unchanged;
    }
    for (size_t i = 0; i < routes->auth_n && i < earlier->auth_n; i++) {
        routes->auth[i].is_unchanged = same_route(&earlier->auth[i], &routes->auth[i]);
        unchanged += routes->auth[i].is_unchanged;
    }
    routes->is_compared = true;
    routes->has_same_specs = same_specs == routes->n && routes->n == earlier->n;
    routes->is_unchanged = routes->has_same_specs && routes->auth_n == earlier->auth_n &&
                           unchanged == routes->n + routes->auth_n && same_ranges(routes, earlier);
}
