/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which pairs have no direct IPv4 path.
 *
 * A node is behind NAT if it connects from an address that is not its own and cannot be dialed at
 * the one that it announces. Either alone is common in set-ups where plain VXLAN works. A verdict
 * changes only on evidence, never because a connection is gone.
 */
#include "node/network/mesh/path.h"

#include "base/base.h"
#include "base/net/netip.h"

struct path *paths_find(const struct paths *paths, int64_t id)
{
    for (size_t i = 0; i < paths->n; i++)
        if (paths->all[i].id == id)
            return &paths->all[i];
    return NULL;
}

static const struct wireguard_endpoint *announced_in(const struct path *path, bool ipv4)
{
    for (size_t i = 0; i < path->announced_n; i++)
        if (netip_is4(&path->announced[i].address) == ipv4)
            return &path->announced[i];
    return NULL;
}

const struct wireguard_endpoint *path_ipv4(const struct path *path)
{
    return announced_in(path, true);
}

static bool shares_ipv4(const struct paths *paths, const struct path *path)
{
    return paths->has_ipv4 && path_ipv4(path);
}

static bool shares_family(const struct paths *paths, const struct path *path)
{
    return shares_ipv4(paths, path) || (paths->has_ipv6 && announced_in(path, false));
}

/* --- evidence --------------------------------------------------------------------------------- */

/* Dialing such an address may reach the other node that has it. */
static bool has_twin(const struct paths *paths, const struct path *path)
{
    const struct wireguard_endpoint *address = path_ipv4(path);
    for (size_t i = 0; i < paths->n; i++) {
        const struct wireguard_endpoint *other = path_ipv4(&paths->all[i]);
        if (&paths->all[i] != path && other && endpoint_equal(other, address))
            return true;
    }
    return endpoint_equal(&paths->own, address);
}

static bool announces(const struct path *path, const struct in6_addr *address)
{
    for (size_t i = 0; i < path->announced_n; i++)
        if (netip_equal(&path->announced[i].address, address))
            return true;
    return false;
}

void path_set_bus(const struct paths *paths, struct path *path, enum path_bus bus,
                  const struct in6_addr *source)
{
    if (bus == PATH_BUS_NONE)
        path->hints_current = false;
    path->bus = bus;
    if (bus != PATH_BUS_OUTSIDE || !shares_ipv4(paths, path) ||
        (netip_is4(source) && announces(path, source))) {
        path->check = PATH_CHECK_NONE;
        return;
    }
    if (path->check == PATH_CHECK_NONE)
        path->check = has_twin(paths, path) ? PATH_CHECK_CLOSED : PATH_CHECK_DUE;
    path->bus_source = *source;
}

void path_take_hints(const struct paths *paths, struct path *path, struct hints *hints,
                     bool source_is_own)
{
    record_release(&hints_type, &path->hints);
    path->hints = *hints;
    *hints = (struct hints){0};
    path->has_hints = path->hints_current = true;
    const struct hint *self = hints_find(&path->hints, paths->self_id);
    if (!self)
        return;
    if (path->bus == PATH_BUS_OUTSIDE && !self->checking)
        path->translates = *str_or_empty(self->bus_source) && !source_is_own;
    path->asks = self->asked;
}

static bool is_checking(const struct path *path)
{
    return path->check == PATH_CHECK_DUE || path->check == PATH_CHECK_RUNNING;
}

const struct hint *path_seen_by_another(const struct paths *paths, const struct path *path)
{
    for (size_t i = 0; i < paths->n; i++) {
        const struct hint *seen = hints_find(&paths->all[i].hints, path->id);
        if (paths->all[i].hints_current && seen && seen->connected)
            return seen;
    }
    return NULL;
}

/* The pair has a connection outside the mesh, so both ends can tell. */
static void judge_connected(const struct paths *paths, struct path *path)
{
    const struct hint *self = hints_find(&path->hints, paths->self_id);
    if (!path->hints_current || !self)
        return;
    if (path->translates || (path->check == PATH_CHECK_CLOSED && self->translates))
        path->indirect = true;
    else if (path->check != PATH_CHECK_CLOSED && !is_checking(path) && !self->checking)
        path->indirect = false;
}

static void judge(const struct paths *paths, struct path *path, int64_t now_ms)
{
    const struct hint *seen = path_seen_by_another(paths, path);
    if (path->hints_current)
        path->behind_nat = path->hints.behind_nat;
    else if (seen)
        path->behind_nat = seen->behind_nat;

    bool apart = !path->apart && path->bus != PATH_BUS_OUTSIDE && seen &&
                 (path->behind_nat || paths_behind_nat(paths));
    path->apart_ms = !apart ? 0 : path->apart_ms ? path->apart_ms : now_ms;
    bool unused = path->alive && path->bus == PATH_BUS_NONE && path_may_detour(paths, path);
    path->unused_ms = !unused ? 0 : path->unused_ms ? path->unused_ms : now_ms;

    if (path->bus == PATH_BUS_OUTSIDE) {
        path->apart = false;
        judge_connected(paths, path);
    } else if (apart && now_ms - path->apart_ms >= PATH_NO_BUS_MS) {
        path->apart = path->indirect = true;
    }
}

void paths_judge(struct paths *paths, int64_t now_ms)
{
    for (size_t i = 0; i < paths->n; i++)
        if (paths->all[i].known)
            judge(paths, &paths->all[i], now_ms);
}

/* --- conclusions ------------------------------------------------------------------------------ */

bool paths_behind_nat(const struct paths *paths)
{
    for (size_t i = 0; i < paths->n; i++)
        if (paths->all[i].translates)
            return true;
    return false;
}

bool path_needs_encryption(const struct paths *paths, const struct path *path)
{
    return path->known && !paths->witness && !path->witness &&
           (path->indirect || !shares_ipv4(paths, path));
}

bool path_needs_tunnel(const struct paths *paths, const struct path *path)
{
    return path->known && (path_needs_encryption(paths, path) || path->apart || path->asked ||
                           path->asks || !shares_family(paths, path));
}

bool path_may_detour(const struct paths *paths, const struct path *path)
{
    return path_needs_tunnel(paths, path) && (path->indirect || !shares_family(paths, path));
}

enum path_detour path_detour(const struct paths *paths, const struct path *path, int64_t now_ms)
{
    bool hidden = paths_behind_nat(paths);
    /* If only the peer is behind NAT, it dials: its connection shows its public address. */
    if (!path_may_detour(paths, path) || !path->alive || (path->behind_nat && !hidden))
        return PATH_DETOUR_NONE;
    if (!shares_family(paths, path) || path->relay ||
        (path->behind_nat && !announces(path, &path->current.address)))
        return PATH_DETOUR_ONLY;
    return path->unused_ms && now_ms - path->unused_ms >= PATH_NO_BUS_MS ? PATH_DETOUR_ALSO
                                                                         : PATH_DETOUR_NONE;
}

static void describe(const struct path *path, struct hint *ret)
{
    char text[INET6_ADDRSTRLEN];
    *ret = (struct hint){.node_id = path->id,
                         .connected = path->bus != PATH_BUS_NONE,
                         .checking = is_checking(path),
                         .translates = path->translates,
                         .behind_nat = path->behind_nat,
                         .asked = path->asked,
                         .relay = path->relay};
    if (path->check == PATH_CHECK_CLOSED)
        ret->bus_source = str_copy(netip_text(&path->bus_source, text));
    if (path_is_direct(path)) {
        ret->address = str_copy(netip_text(&path->current.address, text));
        ret->port = path->current.port;
    }
}

static bool lacks_keys(const struct paths *paths, const struct path *sender)
{
    for (size_t i = 0; sender->hints_current && i < sender->hints.nodes_n; i++) {
        const struct hint *seen = &sender->hints.nodes[i];
        const struct path *path = paths_find(paths, seen->node_id);
        if (seen->connected && seen->node_id != paths->self_id && !(path && path->known))
            return true;
    }
    return false;
}

bool paths_describe(const struct paths *paths, struct hints *ret)
{
    bool matters = false;
    for (size_t i = 0; i < paths->n; i++) {
        const struct path *path = &paths->all[i];
        matters |= path->check == PATH_CHECK_CLOSED || path->indirect || path->has_hints ||
                   path_needs_tunnel(paths, path);
    }
    if (!matters)
        return false;
    *ret = (struct hints){.behind_nat = paths_behind_nat(paths),
                          .nodes = mem_alloc(paths->n, sizeof(*ret->nodes))};
    for (size_t i = 0; i < paths->n; i++) {
        ret->lacks_keys |= lacks_keys(paths, &paths->all[i]);
        if (paths->all[i].known)
            describe(&paths->all[i], &ret->nodes[ret->nodes_n++]);
    }
    return true;
}

/* --- relays that cannot be spared ------------------------------------------------------------- */

/* A node that is not behind NAT needs no tunnel yet: the pair would ask for one. */
static bool could_relay(const struct hints *candidate, const int64_t pair[2])
{
    for (int i = 0; i < 2; i++) {
        const struct hint *end = hints_find(candidate, pair[i]);
        if (!end || !end->connected || end->relay || (candidate->behind_nat && !end->port))
            return false;
    }
    return true;
}

/* The hints of node number @i; the last is this node, whose hints are @own. NULL: none is current.
 */
static const struct hints *hints_at(const struct paths *paths, const struct hints *own, size_t i,
                                    int64_t *ret_id)
{
    *ret_id = i == paths->n ? paths->self_id : paths->all[i].id;
    return i == paths->n ? own : paths->all[i].hints_current ? &paths->all[i].hints : NULL;
}

static bool has_other_relay(const struct paths *paths, const struct hints *own, int64_t relay,
                            const int64_t pair[2])
{
    int64_t id;
    for (size_t i = 0; i <= paths->n; i++) {
        const struct hints *hints = hints_at(paths, own, i, &id);
        if (hints && id != relay && could_relay(hints, pair))
            return true;
    }
    return false;
}

bool paths_is_last_relay(const struct paths *paths, int64_t id, int64_t ret_pair[2])
{
    cleanup_of(hints) struct hints own = {0};
    int64_t pair[2];
    paths_describe(paths, &own);
    for (size_t i = 0; i <= paths->n; i++) {
        const struct hints *hints = hints_at(paths, &own, i, &pair[0]);
        for (size_t k = 0; hints && k < hints->nodes_n; k++) {
            pair[1] = hints->nodes[k].node_id;
            if (hints->nodes[k].relay != id || has_other_relay(paths, &own, id, pair))
                continue;
            memcpy(ret_pair, pair, sizeof(pair));
            return true;
        }
    }
    return false;
}
