/* SPDX-License-Identifier: Apache-2.0 */
/* Where a peer's WireGuard packets go: the state machine of path.h. */
#include "node/network/mesh/path.h"

#include "base/base.h"
#include "base/net/netip.h"
#include "runtime/net/netname.h"

uint16_t path_inner_port(const struct path *path)
{
    return path->announced_n ? path->announced[path->announced_n - 1].port : 0;
}

static struct wireguard_endpoint relay_endpoint(const struct path *path)
{
    return (struct wireguard_endpoint){netip_from4(netname_relay_address((uint32_t)path->id)),
                                       path_inner_port(path)};
}

static bool points_at_relay(const struct path *path)
{
    struct wireguard_endpoint relay = relay_endpoint(path);
    return netip_equal(&path->current.address, &relay.address);
}

bool path_is_direct(const struct path *path)
{
    return path->alive && !path->relay && endpoint_is_outside(&path->current);
}

/* --- candidates ------------------------------------------------------------------------------- */

static void add(const struct paths *paths, struct wireguard_endpoint endpoint,
                struct wireguard_endpoint *list, size_t *n)
{
    if (*n == PATH_CANDIDATES_MAX || endpoint.port == 0 || endpoint_equal(&endpoint, &paths->own) ||
        !(netip_is4(&endpoint.address) ? paths->has_ipv4 : paths->has_ipv6))
        return;
    for (size_t i = 0; i < *n; i++)
        if (endpoint_equal(&list[i], &endpoint))
            return;
    list[(*n)++] = endpoint;
}

static void add_announced(const struct paths *paths, const struct path *path, bool ipv4,
                          struct wireguard_endpoint *list, size_t *n)
{
    for (size_t i = 0; i < path->announced_n; i++)
        if (netip_is4(&path->announced[i].address) == ipv4)
            add(paths, path->announced[i], list, n);
}

size_t path_candidates(const struct paths *paths, const struct path *path,
                       struct wireguard_endpoint ret[PATH_CANDIDATES_MAX])
{
    size_t n = 0;
    /* Behind NAT its IPv4 address is probably that of some other device, so it comes last. */
    bool hidden = path->indirect && path->behind_nat;
    if (!hidden)
        add_announced(paths, path, true, ret, &n);
    add(paths, path->last_direct, ret, &n);
    add_announced(paths, path, false, ret, &n);
    add(paths, path->prober, ret, &n);
    for (size_t i = 0; i < paths->n && n < PATH_CANDIDATES_MAX - 2; i++)
        add(paths, hints_endpoint(hints_find(&paths->all[i].hints, path->id)), ret, &n);
    if (path->check == PATH_CHECK_CLOSED)
        add(paths, (struct wireguard_endpoint){path->bus_source, path->announced[0].port}, ret, &n);
    add_announced(paths, path, true, ret, &n);
    return n;
}

struct wireguard_endpoint path_first_endpoint(const struct paths *paths, const struct path *path)
{
    struct wireguard_endpoint all[PATH_CANDIDATES_MAX] = {0};
    path_candidates(paths, path, all);
    return path->relay ? relay_endpoint(path) : all[0];
}

struct wireguard_endpoint path_last_seen(const struct paths *paths, const struct path *path)
{
    struct wireguard_endpoint seen = path->last_direct;
    for (size_t i = 0; i < paths->n && !seen.port; i++)
        seen = hints_endpoint(hints_find(&paths->all[i].hints, path->id));
    if (!seen.port && path->check == PATH_CHECK_CLOSED)
        seen = (struct wireguard_endpoint){path->bus_source, path->announced[0].port};
    return seen;
}

static void try_next(const struct paths *paths, struct path *path, int64_t now_ms)
{
    struct wireguard_endpoint all[PATH_CANDIDATES_MAX];
    size_t n = path_candidates(paths, path, all);
    if (n == 0)
        return;
    struct wireguard_endpoint next = all[path->tries++ % n];
    path->try_ms = now_ms + PATH_TRY_MS;
    if (!endpoint_equal(&next, &path->current))
        path->next = next;
}

/* --- what the device says --------------------------------------------------------------------- */

static void on_heard(struct path *path, int64_t now_ms)
{
    path->alive = true;
    path->heard_ms = now_ms;
    path->pinged_ms = 0;
    path->refreshed = false;
    if (!endpoint_is_outside(&path->current))
        return;
    /* What was chosen during the silence is out of date. */
    path->next = (struct wireguard_endpoint){0};
    path->relay = 0;
    path->last_direct = path->current;
    path->search_ms = path->relay_ms = path->probe_ms = 0;
    path->tries = 0;
    if (now_ms - path->probed_ms >= PATH_EAGER_MS)
        path->probed_ms = 0;
}

static void on_quiet(struct path *path, int64_t now_ms)
{
    if (!path->pinged_ms) {
        if (now_ms - path->heard_ms >= PATH_QUIET_MS)
            path->pinged_ms = now_ms;
    } else if (now_ms - path->pinged_ms >= PATH_SILENCE_MS) {
        path->alive = false;
        path->pinged_ms = 0;
        path->try_ms = now_ms + PATH_TRY_MS;
    } else if (!path->refreshed && !path->next.port && now_ms - path->pinged_ms >= PATH_QUIET_MS) {
        /* WireGuard keeps sending from an address that this machine may have lost. Setting the same
         * endpoint makes it look up the source again. */
        path->refreshed = true;
        path->next = path->current;
    }
}

void path_observe(struct path *path, const struct wireguard_peer_status *status, int64_t now_ms)
{
    static const struct wireguard_peer_status absent;
    /* The endpoint that it was added with, or that its old key had, gets its turn first. */
    if (status && status->handshake_ms == 0 && (!path->on_device || path->alive)) {
        path->try_ms = status->endpoint.port ? now_ms + PATH_TRY_MS : 0;
        path->tries = status->endpoint.port != 0;
    }
    path->on_device = status;
    status = status ? status : &absent;
    path->current = status->endpoint;
    bool grew = status->received_bytes != path->received_bytes;
    path->received_bytes = status->received_bytes;
    if (status->handshake_ms == 0) {
        path->alive = false;
        path->pinged_ms = 0;
    } else if (grew) {
        on_heard(path, now_ms);
    } else if (path->alive) {
        on_quiet(path, now_ms);
    }
}

/* --- relays ----------------------------------------------------------------------------------- */

static bool reaches(const struct path *relay, int64_t id)
{
    return hints_endpoint(hints_find(&relay->hints, id)).port != 0;
}

/* The rule that both ends apply: a public node before one behind NAT, then the lowest ID. */
static int64_t best_relay(const struct paths *paths, const struct path *path)
{
    const struct path *best = NULL;
    for (size_t i = 0; i < paths->n; i++) {
        const struct path *p = &paths->all[i];
        if (!path_is_direct(p) || !reaches(p, path->id) || !reaches(p, paths->self_id))
            continue;
        if (!best || (p->hints.behind_nat == best->hints.behind_nat ? p->id < best->id
                                                                    : best->hints.behind_nat))
            best = p;
    }
    return best ? best->id : 0;
}

static void step_relayed(const struct paths *paths, struct path *path, int64_t now_ms)
{
    const struct path *relay = paths_find(paths, path->relay);
    int64_t best = best_relay(paths, path);
    /* After a restart the relay's hints are still to come, and the peer has not moved. */
    bool waits = relay && !relay->has_hints &&
                 (path->alive || (!best && now_ms - path->search_ms < PATH_EAGER_MS));
    if (best && !waits) {
        path->relay = best;
    } else if (!waits && (!relay || !path->alive)) {
        path->relay = 0;
        path->alive = false;
        try_next(paths, path, now_ms);
        return;
    }
    if (!path->alive && !points_at_relay(path))
        path->next = relay_endpoint(path);
}

static void step_searching(const struct paths *paths, struct path *path, int64_t now_ms)
{
    int64_t best = path_needs_tunnel(paths, path) ? best_relay(paths, path) : 0;
    if (best && !path->relay_ms)
        path->relay_ms = now_ms + PATH_PUNCH_MS;
    if (best && now_ms >= path->relay_ms) {
        /* Something lets probes pass but not WireGuard. */
        if (path->probed_ms)
            path->distrust_ms = now_ms + PATH_DISTRUST_MS;
        path->probed_ms = 0;
        path->relay = best;
        path->next = relay_endpoint(path);
    } else if (now_ms >= path->try_ms && !path->next.port) {
        try_next(paths, path, now_ms);
    }
}

/* A node that could relay may have no tunnel to this one, because the two share a LAN or one of
 * them is a witness. */
static bool is_wanted(const struct paths *paths, const struct path *relay, int64_t now_ms)
{
    bool witness = paths->witness || relay->witness;
    if (relay->indirect && !witness)
        return false;
    for (size_t i = 0; i < paths->n; i++) {
        const struct path *p = &paths->all[i];
        if (p->apart && relay->indirect && !relay->apart)
            return true;
        if (p->relay == relay->id ||
            (!p->alive && !p->relay && p->search_ms && reaches(relay, p->id) &&
             (relay->asked || now_ms - p->search_ms >= PATH_ASK_MS) && path_may_detour(paths, p)))
            return true;
    }
    return false;
}

static void step(const struct paths *paths, struct path *path, int64_t now_ms)
{
    if (!path->on_device || path_is_direct(path))
        return;
    if (!path->search_ms)
        path->search_ms = now_ms;
    if (path->relay)
        step_relayed(paths, path, now_ms);
    else
        step_searching(paths, path, now_ms);
}

void paths_step(struct paths *paths, int64_t now_ms)
{
    for (size_t i = 0; i < paths->n; i++)
        step(paths, &paths->all[i], now_ms);
    for (size_t i = 0; i < paths->n; i++)
        paths->all[i].asked = is_wanted(paths, &paths->all[i], now_ms);
}

struct wireguard_endpoint path_take_endpoint(struct path *path)
{
    struct wireguard_endpoint next = path->next;
    path->next = (struct wireguard_endpoint){0};
    if (next.port)
        path->current = next;
    return next;
}

struct wireguard_route *path_routes(const struct paths *paths, const struct path *path,
                                    size_t *ret_n)
{
    uint32_t self = (uint32_t)paths->self_id;
    struct wireguard_route *routes = mem_alloc(paths->n + 2, sizeof(*routes));
    size_t n = 0;
    routes[n++] = (struct wireguard_route){.address = netname_mesh_address((uint32_t)path->id),
                                           .source = netname_mesh_address(self)};
    for (size_t i = 0; i < paths->n; i++) {
        const struct path *p = &paths->all[i];
        /* Its own relay address is for relaying to it. As its endpoint too, that would loop. */
        bool own = p == path && !p->relay && !points_at_relay(p) && path_needs_tunnel(paths, p);
        if (own || p->relay == path->id)
            routes[n++] =
                (struct wireguard_route){.address = netname_relay_address((uint32_t)p->id),
                                         .source = netname_relay_address(self)};
    }
    *ret_n = n;
    return routes;
}

/* --- probes ----------------------------------------------------------------------------------- */

bool path_wants_ping(const struct paths *paths, const struct path *path)
{
    /* During a search, the answer shows that an endpoint works. */
    return path->pinged_ms || (!path->alive && path_is_probing(paths, path));
}

bool path_is_probing(const struct paths *paths, const struct path *path)
{
    return path->on_device && !path_is_direct(path) && path_needs_tunnel(paths, path);
}

bool path_probes_due(const struct paths *paths, struct path *path, int64_t now_ms)
{
    if (!path_is_probing(paths, path) || now_ms < path->probe_ms)
        return false;
    bool eager = now_ms - path->search_ms < PATH_EAGER_MS || now_ms < path->relay_ms;
    path->probe_ms = eager ? 0 : now_ms + PATH_PROBE_MS;
    return true;
}

void path_on_probe(struct path *path, const struct wireguard_endpoint *from)
{
    path->prober = *from;
    path->probe_ms = 0;
}

void path_on_answer(const struct paths *paths, struct path *path,
                    const struct wireguard_endpoint *from, int64_t now_ms)
{
    /* The first answer wins, and gets time for a handshake. */
    if (!path_is_probing(paths, path) || now_ms < path->distrust_ms ||
        (path->probed_ms && now_ms <= path->relay_ms + PATH_PUNCH_MS))
        return;
    path->relay = 0;
    path->next = *from;
    path->alive = false;
    path->probed_ms = now_ms;
    path->try_ms = path->relay_ms = now_ms + PATH_TRY_MS + PATH_PUNCH_MS;
}

int64_t path_poll_ms(const struct paths *paths, const struct path *path)
{
    struct wireguard_endpoint all[PATH_CANDIDATES_MAX];
    if (path->apart_ms)
        return PATH_ROUND_MS;
    if (!path->on_device)
        return 0;
    if (path->pinged_ms || path_is_probing(paths, path) || path_may_detour(paths, path))
        return PATH_ROUND_MS;
    return !path->alive && path_candidates(paths, path, all) > 1 ? PATH_TRY_MS : 0;
}
