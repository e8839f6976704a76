/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/cluster/encryption_check.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/api/api.h"
#include "node/common/daemon.h"
#include "node/common/waiters.h"
#include "node/network/mesh/mesh.h"
#include "store/level.h"
#include "store/network/encryption.h"

enum {
    PROBE_MS = 3000, /* for nodes to notice that wireguard-go has been installed */
};

struct pending {
    struct api_call *call;
    struct change_cluster_set change;
};

static bool poll_support(void *arg, bool last)
{
    struct pending *p = arg;
    cleanup_buf struct buf unable = BUF_INIT;
    mesh_list_unable(p->call->daemon->mesh, &unable);
    if (unable.len > 0 && !last)
        return false;
    if (p->call->daemon->stopping)
        api_fail_with(p->call, ERR_UNAVAILABLE, "the daemon is shutting down");
    else if (unable.len > 0)
        api_fail_reason(p->call, ERR_UNSUPPORTED, REASON_WIREGUARD_MISSING, NULL,
                        "WireGuard is missing on %.120s: install wireguard-go there, or a kernel "
                        "with the wireguard module",
                        unable.data);
    else
        api_propose(p->call, CHANGE_CLUSTER_SET, &p->change);
    record_release(&change_cluster_set_type, &p->change);
    free(p);
    return true;
}

static bool needs_port(enum encryption mode)
{
    return mode != ENCRYPTION_UNSET && mode != ENCRYPTION_OFF;
}

/* While encryption is off, a service may publish the port that WireGuard would take. */
static int check_port(struct daemon *d, enum encryption mode, struct err *err)
{
    cleanup_of(cluster) struct cluster cluster = {0};
    struct service *services;
    size_t n;
    int rv = 0;
    if (!needs_port(mode) || store_get(d->store, TABLE_CLUSTER, 1, &cluster) < 0 ||
        needs_port(cluster.encryption))
        return 0;
    store_list(d->store, TABLE_SERVICE, BY_NONE, 0, &services, &n);
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < services[i].spec.ports_n; k++) {
            const struct port_spec *port = &services[i].spec.ports[k];
            if (port->protocol == PROTOCOL_UDP && port->published == d->port)
                rv = err_set_reason(err, ERR_CONFLICT, REASON_PORT_IN_USE, NULL,
                                    "cannot turn encryption on, because %s.%s publishes port "
                                    "%d/udp, which encryption needs: publish "
                                    "a different port first",
                                    services[i].stack, services[i].name, d->port);
        }
    record_free_list(&service_type, services, n);
    return rv;
}

void encryption_check_and_propose(struct api_call *c, const struct change_cluster_set *change)
{
    struct daemon *d = c->daemon;
    if (change->encryption != ENCRYPTION_UNSET && store_level(d->store) < ENCRYPTION_LEVEL) {
        api_fail_with(c, ERR_UNSUPPORTED,
                      "this cluster is too old for encryption: upgrade all nodes");
        return;
    }
    struct err err;
    if (check_port(d, change->encryption, &err) < 0) {
        api_fail(c, &err);
        return;
    }
    if (!encryption_is_strict(change->encryption)) {
        api_propose(c, CHANGE_CLUSTER_SET, change);
        return;
    }
    struct pending *p = mem_alloc(1, sizeof(*p));
    p->call = c;
    record_copy(&change_cluster_set_type, change, &p->change);
    mesh_probe_all(d->mesh);
    waiters_add(d->waiters, PROBE_MS, poll_support, p);
}
