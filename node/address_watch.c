/* SPDX-License-Identifier: Apache-2.0 */
#include "node/address_watch.h"

#include "base/base.h"
#include "base/log.h"
#include "node/cluster/discovery/announcer.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/members.h"
#include "node/cluster/peers/addresses.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/network/ingress/ingress.h"
#include "node/network/mesh/mesh.h"
#include "node/own_address.h"
#include "runtime/net/host_address.h"

#include <unistd.h>

enum {
    SETTLE_MS = 300, /* addresses and their routes come in bursts */
};

struct address_watch {
    struct daemon *daemon;
    bool is_node; /* else the machine waits to join */
    int fd;
    struct controller *controller;
};

static void follow(struct daemon *d)
{
    char text[INET6_ADDRSTRLEN];
    if (!own_address_follow(d))
        return;
    if (netip_is_none(&d->ip6))
        log_info("node", "this node no longer has an IPv6 address");
    else
        log_info("node", "this node has a new IPv6 address: %s", netip_text(&d->ip6, text));
    addresses_refresh(d->reach->addresses);
    members_describe(d->member->members);
    mesh_check(d->mesh);
    ingress_on_change(d->ingress, 0);
    announcer_refresh(d);
}

static void step(void *self)
{
    const struct address_watch *w = self;
    if (w->is_node)
        follow(w->daemon);
    else
        announcer_refresh(w->daemon);
}

static void on_readable(void *arg)
{
    struct address_watch *w = arg;
    if (host_address_watch_read(w->fd))
        controller_wake(w->controller);
}

static void release(void *self)
{
    struct address_watch *w = self;
    close(w->fd);
    free(w);
}

static const struct controller_ops ops = {
    .gather_ms = SETTLE_MS,
    .step = step,
    .release = release,
};

void address_watch_start(struct daemon *d)
{
    struct err err;
    const bool is_node = d->waiters != NULL;
    if (d->address_watch)
        controller_end(steal(&d->address_watch)->controller);
    if (is_node ? !own_address_finds_ipv6(d) : d->options.no_discovery)
        return;
    int fd = host_address_watch_open(!is_node, &err);
    if (fd < 0) {
        log_warn("node", "%s", err.msg);
        return;
    }
    struct address_watch *w = mem_alloc(1, sizeof(*w));
    *w = (struct address_watch){.daemon = d, .is_node = is_node, .fd = fd};
    w->controller = controller_new(d, &ops, w);
    controller_watch_fd(w->controller, fd, on_readable, w);
    if (is_node) /* for changes since the bus started */
        controller_wake(w->controller);
    d->address_watch = w;
}
