/* SPDX-License-Identifier: Apache-2.0 */
/* What routing learns from the bus, and what it does for it. */
#include "node/network/mesh/routing_internal.h"

#include "base/base.h"
#include "base/net/hostport.h"
#include "cluster/bus/bus.h"
#include "node/cluster/peers/addresses.h"
#include "node/cluster/peers/daemon_parts.h"
#include "node/cluster/peers/portcheck.h"
#include "node/common/daemon.h"
#include "runtime/net/host_routes.h"
#include "runtime/net/netname.h"

enum {
    RETELL_MS = 3000
};

/* --- can the node be dialed? ------------------------------------------------------------------ */

struct dial_check {
    struct daemon *daemon;
    int64_t id;
};

static void on_checked(void *arg, const char *const *closed, size_t n)
{
    cleanup_free struct dial_check *dial = arg;
    struct mesh *m = dial->daemon->stopping ? NULL : dial->daemon->mesh;
    struct path *path = m ? paths_find(&m->routing->paths, dial->id) : NULL;
    (void)closed;
    if (!path || path->check != PATH_CHECK_RUNNING)
        return;
    path->check = n > 0 ? PATH_CHECK_CLOSED : PATH_CHECK_OPEN;
    mesh_wake(m);
}

static void start_check(struct daemon *d, struct path *path)
{
    const struct wireguard_endpoint *announced = path_ipv4(path);
    cleanup_free char *address = hostport_format(&announced->address, announced->port);
    struct dial_check *dial = mem_alloc(1, sizeof(*dial));
    *dial = (struct dial_check){.daemon = d, .id = path->id};
    path->check = PATH_CHECK_RUNNING;
    portcheck_run(d, &(struct node){.name = address, .address = address}, 1, on_checked, dial);
}

static void read_connection(struct routing *r, struct path *path)
{
    const struct in6_addr inside = netip_from4(netname_mesh_address((uint32_t)path->id));
    struct in6_addr source = {0};
    enum path_bus bus = PATH_BUS_NONE;
    if (hostport_parse(bus_remote(r->mesh->daemon->bus, path->id), &source, NULL))
        bus = netip_equal(&source, &inside) ? PATH_BUS_MESH : PATH_BUS_OUTSIDE;
    path_set_bus(&r->paths, path, bus, &source);
}

void routing_read_bus(struct routing *r)
{
    for (size_t i = 0; i < r->paths.n; i++) {
        struct path *path = &r->paths.all[i];
        read_connection(r, path);
        if (path->check == PATH_CHECK_DUE)
            start_check(r->mesh->daemon, path);
    }
}

void routing_on_peer(struct routing *r, int64_t id, bool up)
{
    struct path *path = paths_find(&r->paths, id);
    if (path && !up)
        path_set_bus(&r->paths, path, PATH_BUS_NONE, NULL);
    if (path)
        path->told = false;
}

/* --- hints -------------------------------------------------------------------------------- */

static bool is_own_address(const char *text)
{
    struct in6_addr address;
    if (!netip_parse(str_or_empty(text), &address) || !netip_is4(&address))
        return false;
    cleanup_free char *lan = host_routes_lan(netip_to4(&address));
    return lan;
}

void routing_on_message(struct mesh *m, int64_t from, const void *data, size_t len)
{
    struct hints hints;
    struct err err;
    if (!m || controller_is_stopped(m->controller))
        return;
    struct routing *r = m->routing;
    if (hints_decode(data, len, &hints, &err) < 0) {
        routing_warn(r, "rejected endpoints sent by another node", &err);
        return;
    }
    /* A record that came before its node was in the table was dropped. */
    if (hints.lacks_keys)
        addresses_on_up(m->daemon->reach->addresses, from);
    const struct hint *self = hints_find(&hints, m->daemon->id);
    struct path *path = routing_path(r, from);
    /* It may have dropped ours, because it did not know this node yet. */
    path->told &= path->hints_current;
    read_connection(r, path);
    path_take_hints(&r->paths, path, &hints, self && is_own_address(self->bus_source));
    mesh_wake(m);
}

/* Returns whether they must be sent again later. */
static bool send_hints(struct routing *r, int64_t now_ms)
{
    cleanup_of(hints) struct hints hints = {0};
    cleanup_buf struct buf message = BUF_INIT;
    bool again = false;
    /* Empty hints would make others abandon this node as their relay. */
    if (now_ms < r->hold_ms || !paths_describe(&r->paths, &hints))
        return false;
    record_encode(&hints_type, &hints, &message);
    bool news = message.len != r->told.len || memcmp(message.data, r->told.data, message.len) != 0;
    if (news || (hints.lacks_keys && now_ms >= r->retell_ms)) {
        for (size_t i = 0; i < r->paths.n; i++)
            r->paths.all[i].told = false;
        buf_reset(&r->told);
        buf_append(&r->told, message.data, message.len);
        r->retell_ms = now_ms + RETELL_MS;
    }
    for (size_t i = 0; i < r->paths.n; i++) {
        struct path *path = &r->paths.all[i];
        if (path->told || !path->known || path->bus == PATH_BUS_NONE)
            continue;
        path->told = bus_send(r->mesh->daemon->bus, path->id, BUS_ENDPOINTS, false, message.data,
                              message.len) == 0;
        again |= !path->told;
    }
    return again || hints.lacks_keys;
}

/* --- the bus inside the mesh ------------------------------------------------------------------ */

static char *mesh_address(int64_t id, int port)
{
    const struct in6_addr address = netip_from4(netname_mesh_address((uint32_t)id));
    return hostport_format(&address, port);
}

static void listen_inside(struct routing *r)
{
    const struct daemon *d = r->mesh->daemon;
    cleanup_free char *address = mesh_address(d->id, d->port);
    struct err err;
    r->listens = bus_listen(d->bus, address, &err) == 0;
    if (!r->listens)
        routing_warn(r, "nodes behind NAT cannot connect through the tunnel", &err);
}

bool routing_write_bus(struct routing *r, int64_t now_ms)
{
    for (size_t i = 0; i < r->paths.n; i++) {
        const struct path *path = &r->paths.all[i];
        const enum path_detour detour = path_detour(&r->paths, path, now_ms);
        cleanup_free char *address =
            detour == PATH_DETOUR_NONE ? NULL : mesh_address(path->id, path_inner_port(path));
        if (!r->listens && path_may_detour(&r->paths, path))
            listen_inside(r);
        bus_set_detour(r->mesh->daemon->bus, path->id, address, detour == PATH_DETOUR_ONLY);
    }
    return send_hints(r, now_ms);
}
