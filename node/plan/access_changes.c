/* SPDX-License-Identifier: Apache-2.0 */
#include "node/plan/access_changes.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/plan/dangers.h"
#include "store/network/route.h"
#include "store/offsite/offsite_database.h"

/* --- sites ------------------------------------------------------------------------------------ */

static bool asks_to_sign_in(const struct route_rules *rules)
{
    return *str_or_empty(rules->auth) || rules->users_n > 0 ||
           *str_or_empty(rules->forward_auth.service);
}

static bool limits_addresses(const struct route_rules *rules)
{
    for (size_t i = 0; i < rules->allow_n; i++)
        if (str_ends(str_or_empty(rules->allow[i]), "/0"))
            return false;
    return rules->allow_n > 0;
}

static bool is_protected(const struct route_spec *route)
{
    return asks_to_sign_in(&route->rules) || limits_addresses(&route->rules);
}

/* True if @path is @prefix or lies below it. */
static bool is_under_prefix(const char *path, const char *prefix)
{
    const size_t len = strlen(prefix);
    return str_starts(path, prefix) && (path[len] == '\0' || path[len] == '/');
}

/* The route of @all that gets the requests for @host and @path, or NULL. */
static const struct route_spec *find_route(const struct stack_services *all, const char *host,
                                           const char *path)
{
    const struct route_spec *found = NULL;
    FOR_EACH_IN_STACK (s, all)
        for (size_t i = 0; i < s->spec.routes_n; i++) {
            const struct route_spec *r = &s->spec.routes[i];
            const char *prefix = str_or_empty(r->path);
            if (str_equal(r->host, host) &&
                (r->exact ? str_equal(path, prefix) : is_under_prefix(path, prefix)) &&
                (!found || strlen(prefix) > strlen(str_or_empty(found->path))))
                found = r;
        }
    return found;
}

/* A site that has moved to another host name is the same site. */
static const struct route_spec *find_moved(const struct service *new, const struct route_spec *old)
{
    const struct route_spec *found = NULL;
    for (size_t i = 0; new &&i < new->spec.routes_n; i++) {
        const struct route_spec *r = &new->spec.routes[i];
        if (r->port == old->port && str_equal(str_or_empty(r->path), str_or_empty(old->path)) &&
            !(found && is_protected(found)))
            found = r;
    }
    return found;
}

/* The path that the program sees at the root of @route. */
static const char *program_path(const struct route_spec *route)
{
    return route->rules.strip ? "" : str_or_empty(route->path);
}

/* A route by which everybody reaches @path of the program at @port of @service, or NULL. */
static const struct route_spec *find_open_route(const struct stack_services *all,
                                                const struct service *service, int64_t port,
                                                const char *path)
{
    for (size_t i = 0; i < service->spec.routes_n; i++) {
        const struct route_spec *r = &service->spec.routes[i];
        if (r->port != port || is_protected(r) || *str_or_empty(r->redirect))
            continue;
        cleanup_free char *asked =
            str_printf("%s%s", r->rules.strip ? str_or_empty(r->path) : "", path);
        const struct route_spec *taken = find_route(all, r->host, asked);
        if (taken && route_compare(taken, r) == 0)
            return r;
    }
    return NULL;
}

/* A route of @new that opens what the protected route @was of @old leads to, or a part of that. */
static const struct route_spec *find_opening(const struct stack_comparison *c,
                                             const struct service *old, const struct service *new,
                                             const struct route_spec *was)
{
    for (size_t i = 0; i < new->spec.routes_n; i++) {
        const char *part = program_path(&new->spec.routes[i]), *whole = program_path(was);
        const char *path = !was->exact && is_under_prefix(part, whole) ? part : whole;
        const struct route_spec *open = is_protected(&new->spec.routes[i])
                                            ? NULL
                                            : find_open_route(&c->after, new, was->port, path);
        if (open && !find_open_route(&c->before, old, was->port, path))
            return open;
    }
    return NULL;
}

/* @new may be NULL. */
static void compare_route(const struct stack_comparison *c, const struct service *old,
                          const struct service *new, const struct route_spec *was)
{
    cleanup_free char *title = str_printf("%s.%s", old->stack, old->name);
    cleanup_free char *url = route_url(was);
    const struct route_spec *is =
        find_route(&c->after, was->host, str_or_empty(was->path)) ?: find_moved(new, was);
    if (is && !*str_or_empty(is->redirect)) {
        const bool loses_sign_in = asks_to_sign_in(&was->rules) && !asks_to_sign_in(&is->rules);
        if (loses_sign_in || (limits_addresses(&was->rules) && !limits_addresses(&is->rules))) {
            dangers_add(c->plan, DEPLOY_DANGEROUS, REASON_PROTECTION_LOST, title, "%s loses its %s",
                        url, loses_sign_in ? "sign-in" : "list of allowed addresses");
            return;
        }
    }
    const struct route_spec *open = new ? find_opening(c, old, new, was) : NULL;
    cleanup_free char *bypass = open ? route_url(open) : NULL;
    if (open)
        dangers_add(c->plan, DEPLOY_DANGEROUS, REASON_PROTECTION_LOST, title,
                    "%s is open to everybody, and leads to what %s protects", bypass, url);
}

/* --- ports ------------------------------------------------------------------------------------ */

static bool is_on_loopback(const struct port_spec *port)
{
    return str_starts(str_or_empty(port->host_ip), "127.") || str_equal(port->host_ip, "::1");
}

static bool is_on_all_addresses(const struct port_spec *port)
{
    return !*str_or_empty(port->host_ip) || str_equal(port->host_ip, "0.0.0.0") ||
           str_equal(port->host_ip, "::");
}

/* Higher means that more clients can connect. */
static int reach_of(const struct port_spec *port)
{
    return is_on_loopback(port) ? 1 : is_on_all_addresses(port) ? 3 : 2;
}

/* Of the ports of @spec that lead to @target, the one that most clients can reach, or NULL. */
static const struct port_spec *find_widest(const struct spec *spec, enum protocol protocol,
                                           int64_t target)
{
    const struct port_spec *found = NULL;
    for (const struct port_spec *p = spec->ports; p && p < spec->ports + spec->ports_n; p++)
        if (p->target == target && p->protocol == protocol &&
            (!found || reach_of(p) > reach_of(found)))
            found = p;
    return found;
}

/* A published port that leads to the same program as @route does, or NULL. */
static const struct port_spec *find_bypass(const struct spec *spec, const struct route_spec *route)
{
    const struct port_spec *port = find_widest(spec, PROTOCOL_TCP, route->port);
    return port && !is_on_loopback(port) ? port : NULL;
}

static bool was_closed(const struct service *old, const struct route_spec *route)
{
    bool was_protected = false;
    for (size_t i = 0; old && i < old->spec.routes_n; i++)
        was_protected |=
            old->spec.routes[i].port == route->port && is_protected(&old->spec.routes[i]);
    return was_protected && !find_bypass(&old->spec, route);
}

/* @old may be NULL. Returns true after a dangerous finding. */
static bool report_bypass(const struct stack_comparison *c, const struct service *old,
                          const struct service *new)
{
    for (size_t i = 0; i < new->spec.routes_n; i++) {
        const struct route_spec *route = &new->spec.routes[i];
        const struct port_spec *port = is_protected(route) ? find_bypass(&new->spec, route) : NULL;
        if (!port)
            continue;
        cleanup_free char *title = str_printf("%s.%s", new->stack, new->name);
        cleanup_free char *url = route_url(route);
        const bool is_new = was_closed(old, route);
        dangers_add(c->plan, is_new ? DEPLOY_DANGEROUS : DEPLOY_WARNING, REASON_PROTECTION_LOST,
                    title,
                    "port %" PRId64 " of %s is open to everybody, although %s is protected; remove "
                    "it from 'ports'",
                    port->published, title, url);
        return is_new;
    }
    return false;
}

static void compare_ports(const struct stack_comparison *c, const struct service *old,
                          const struct service *new)
{
    const struct spec *spec = &new->spec;
    const char *database = offsite_database_of_image(spec);
    cleanup_free char *title = str_printf("%s.%s", new->stack, new->name);
    for (const struct port_spec *p = spec->ports; p && p < spec->ports + spec->ports_n; p++) {
        const struct port_spec *was = find_widest(&old->spec, p->protocol, p->target);
        if (was && reach_of(p) > reach_of(was))
            dangers_add(c->plan, DEPLOY_DANGEROUS, REASON_PROTECTION_LOST, title,
                        "port %" PRId64 " of %s is open %s%s, but was published only on %s",
                        p->published, title, is_on_all_addresses(p) ? "to everybody" : "on ",
                        is_on_all_addresses(p) ? "" : p->host_ip, was->host_ip);
        else if (!was && *database && is_on_all_addresses(p) && !old->spec.options.network_host)
            dangers_add(c->plan, DEPLOY_DANGEROUS, REASON_PROTECTION_LOST, title,
                        "port %" PRId64 " of the %s database %s is open to everybody; other "
                        "services reach it without 'ports'",
                        p->published, database, title);
        else
            continue;
        return;
    }
}

/* --- networks --------------------------------------------------------------------------------- */

static char *full_network_name(const struct service *service, const struct attachment *attachment)
{
    return attachment->full ? str_copy(attachment->network)
                            : str_printf("%s_%s", service->stack, attachment->network);
}

static bool is_internal(struct store *store, const char *name)
{
    cleanup_of(network) struct network network = {0};
    return store_find(store, TABLE_NETWORK, str_or_empty(name), &network) == 0 && network.internal;
}

/* True if none of the networks of @service leads outside, as @store has them. */
static bool is_isolated(struct store *store, const struct service *service)
{
    const struct spec *spec = &service->spec;
    bool isolated = !spec->options.network_host && !*str_or_empty(spec->network_of);
    for (size_t i = 0; i < spec->networks_n && isolated; i++) {
        cleanup_free char *name = full_network_name(service, &spec->networks[i]);
        isolated = is_internal(store, name);
    }
    return isolated;
}

static void compare_internal_networks(const struct stack_comparison *c)
{
    cleanup_of(stack) struct stack stack = {0};
    struct network *networks = NULL;
    size_t n = 0;
    if (store_find(c->states->after, TABLE_STACK, str_or_empty(c->stack), &stack) == 0)
        store_list(c->states->after, TABLE_NETWORK, BY_STACK_ID, stack.id, &networks, &n);
    for (size_t i = 0; i < n; i++)
        if (!networks[i].internal && is_internal(c->states->before, networks[i].name))
            dangers_add(c->plan, DEPLOY_DANGEROUS, REASON_PROTECTION_LOST, c->stack,
                        "network %s is no longer internal, so its services reach outside networks",
                        networks[i].name);
    record_free_list(&network_type, networks, n);
}

static void compare_ways_out(const struct stack_comparison *c, const struct service *old,
                             const struct service *new)
{
    /* An explicit "any" is a decision. */
    if (old->spec.egress_n > 0 && !names_include(old->spec.egress, old->spec.egress_n, "any") &&
        new->spec.egress_n == 0)
        stack_comparison_report(c, DEPLOY_DANGEROUS, REASON_PROTECTION_LOST, old,
                                " loses its egress rules");
    /* A network that is no longer internal has a finding of its own. */
    if (new->spec.egress_n == 0 && !*str_or_empty(new->spec.network_of) &&
        is_isolated(c->states->after, old) && is_isolated(c->states->before, old) &&
        !is_isolated(c->states->after, new))
        stack_comparison_report(c, DEPLOY_DANGEROUS, REASON_PROTECTION_LOST, new,
                                " was cut off from outside networks, and now reaches them");
}

/* In Docker, such a port does not answer. */
static void warn_of_isolated_port(const struct stack_comparison *c, const struct service *new)
{
    size_t i = 0;
    while (i < new->spec.ports_n && is_on_loopback(&new->spec.ports[i]))
        i++;
    if (i<new->spec.ports_n &&new->spec.networks_n> 0 && is_isolated(c->states->after, new))
        stack_comparison_report(c, DEPLOY_WARNING, REASON_ACCESS_WARNING, new,
                                " has only internal networks, but its port %" PRId64
                                " is open all the same; to close it, remove it from 'ports'",
                                new->spec.ports[i].published);
}

void access_changes_find(const struct stack_comparison *c)
{
    cleanup_free bool *is_successor = mem_alloc(c->after.n + 1, sizeof(bool));
    FOR_EACH_IN_STACK (old, &c->before) {
        const struct service *new = stack_comparison_successor(c, old);
        for (size_t i = 0; i < old->spec.routes_n; i++)
            if (is_protected(&old->spec.routes[i]))
                compare_route(c, old, new, &old->spec.routes[i]);
        if (!new)
            continue;
        is_successor[new - c->after.list] = true;
        compare_ways_out(c, old, new);
        if (!report_bypass(c, old, new))
            compare_ports(c, old, new);
    }
    FOR_EACH_IN_STACK (new, &c->after) {
        if (!is_successor[new - c->after.list])
            report_bypass(c, NULL, new);
        warn_of_isolated_port(c, new);
    }
    compare_internal_networks(c);
}
