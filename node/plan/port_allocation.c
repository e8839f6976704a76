/* SPDX-License-Identifier: Apache-2.0 */
#include "node/plan/port_allocation.h"

#include "base/base.h"
#include "base/digest.h"
#include "cluster/api/api.h"
#include "store/owner.h"
#include "store/store.h"

enum {
    PORTS = 65536,
};

/* Numbers that are in use, by protocol. */
struct taken {
    bool by[PROTOCOL_UDP + 1][PORTS];
};

static bool is_picked(const struct port_spec *port)
{
    return port->pick_from > 0 && port->pick_from <= port->pick_to && port->pick_to < PORTS;
}

static void take_all(struct taken *taken, const struct spec *spec)
{
    for (size_t i = 0; i < spec->ports_n; i++)
        taken->by[spec->ports[i].protocol][(uint16_t)spec->ports[i].published] = true;
}

/* Forget the numbers of an earlier call; false when there is nothing to pick. */
static bool clear(struct deploy_request *deploy)
{
    bool any = false;
    for (size_t i = 0; i < deploy->services_n; i++)
        for (size_t k = 0; k < deploy->services[i].spec.ports_n; k++) {
            struct port_spec *port = &deploy->services[i].spec.ports[k];
            if (is_picked(port)) {
                port->published = 0;
                any = true;
            }
        }
    return any;
}

static void keep(struct taken *taken, struct spec *spec, const struct spec *stored)
{
    for (size_t i = 0; i < spec->ports_n; i++) {
        struct port_spec *port = &spec->ports[i];
        for (size_t k = 0; k < stored->ports_n && port->published == 0; k++) {
            const struct port_spec *old = &stored->ports[k];
            if (old->protocol != port->protocol || old->target != port->target ||
                (old->slot ?: 1) != (port->slot ?: 1) || old->published < port->pick_from ||
                old->published > port->pick_to || taken->by[old->protocol][old->published])
                continue;
            port->published = old->published;
            taken->by[port->protocol][port->published] = true;
        }
    }
}

static bool is_kept_for_another(struct store *store, const char *stack, enum protocol protocol,
                                int64_t number)
{
    cleanup_free char *name = str_printf("%" PRId64 "/%s", number, protocol_names[protocol]);
    const struct owner owner = owner_of(store, OWNED_PORT, name);
    return owner.kind == OWNER_STACK && !str_equal(owner.stack, stack);
}

static int pick(struct store *store, struct taken *taken, const char *stack,
                struct deploy_spec *service, struct err *err)
{
    cleanup_free char *title = str_printf("%s.%s", stack, str_or_empty(service->name));
    unsigned char hash[DIGEST_BYTES];
    digest_of(title, strlen(title), hash);
    for (size_t i = 0; i < service->spec.ports_n; i++) {
        struct port_spec *port = &service->spec.ports[i];
        if (!is_picked(port))
            continue;
        const int64_t n = port->pick_to - port->pick_from + 1;
        /* The second time round, a port of a removed stack will do. */
        for (int64_t k = 0; k < 2 * n && port->published == 0; k++) {
            int64_t number = port->pick_from + ((hash[0] << 8 | hash[1]) + k) % n;
            if (!taken->by[port->protocol][number] &&
                (k >= n || !is_kept_for_another(store, stack, port->protocol, number)))
                port->published = number;
        }
        if (port->published == 0)
            return err_set(err, ERR_EXISTS,
                           "%.130s: no free port from %" PRId64 " to %" PRId64
                           "; publish a different one",
                           title, port->pick_from, port->pick_to);
        taken->by[port->protocol][port->published] = true;
    }
    return 0;
}

int port_allocation(struct store *store, struct deploy_request *deploy,
                    const struct network_port *held, size_t held_n, struct err *err)
{
    if (!clear(deploy))
        return 0;
    cleanup_free struct taken *taken = mem_alloc(1, sizeof(*taken));
    struct service *rows;
    size_t n;
    store_list(store, TABLE_SERVICE, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < deploy->services_n; i++)
        take_all(taken, &deploy->services[i].spec);
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < deploy->services_n && str_equal(rows[i].stack, deploy->name); k++)
            if (!rows[i].removed && str_equal(rows[i].name, deploy->services[k].name))
                keep(taken, &deploy->services[k].spec, &rows[i].spec);
    for (size_t i = 0; i < n; i++)
        take_all(taken, &rows[i].spec);
    record_free_list(&service_type, rows, n);
    for (size_t i = 0; i < held_n; i++)
        taken->by[held[i].udp ? PROTOCOL_UDP : PROTOCOL_TCP][(uint16_t)held[i].port] = true;
    int rv = 0;
    for (size_t i = 0; i < deploy->services_n && rv == 0; i++)
        rv = pick(store, taken, str_or_empty(deploy->name), &deploy->services[i], err);
    return rv;
}
