/* SPDX-License-Identifier: Apache-2.0 */
#include "node/address_watch.h"

#include "base/base.h"
#include "base/log.h"
#include "node/common/daemon.h"
#include "node/discovery/announcer.h"
#include "node/ingress/ingress.h"
#include "node/member/daemon_parts.h"
#include "node/member/members.h"
#include "node/mesh/mesh.h"
#include "node/own_address.h"
#include "node/peers/addresses.h"
#include "node/peers/daemon_parts.h"
#include "runtime/net/host_address.h"

#include <unistd.h>

enum {
    SETTLE_MS = 300, /* addresses and their routes come in bursts */
};

struct address_watch {
    struct daemon *daemon;
    bool is_node; /* else the machine waits to join */
    int fd;
    uv_poll_t poll;
    uv_timer_t timer;
    int handles;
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

static void on_settled(uv_timer_t *timer)
{
    const struct address_watch *w = timer->data;
    if (w->is_node)
        follow(w->daemon);
    else
        announcer_refresh(w->daemon);
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
    struct address_watch *w = poll->data;
    (void)status;
    (void)events;
    if (host_address_watch_read(w->fd) && !uv_is_active((uv_handle_t *)&w->timer))
        uv_timer_start(&w->timer, on_settled, SETTLE_MS, 0);
}

void address_watch_start(struct daemon *d)
{
    struct err err;
    const bool is_node = d->waiters != NULL;
    address_watch_stop(d);
    if (is_node ? !own_address_finds_ipv6(d) : d->options.no_discovery)
        return;
    int fd = host_address_watch_open(!is_node, &err);
    if (fd < 0) {
        log_warn("node", "%s", err.msg);
        return;
    }
    struct address_watch *w = mem_alloc(1, sizeof(*w));
    *w = (struct address_watch){.daemon = d, .is_node = is_node, .fd = fd, .handles = 2};
    check(uv_poll_init(&d->loop, &w->poll, fd) == 0);
    check(uv_timer_init(&d->loop, &w->timer) == 0);
    w->poll.data = w->timer.data = w;
    uv_poll_start(&w->poll, UV_READABLE, on_readable);
    if (is_node) /* for changes since the bus started */
        uv_timer_start(&w->timer, on_settled, SETTLE_MS, 0);
    d->address_watch = w;
}

static void on_closed(uv_handle_t *handle)
{
    struct address_watch *w = handle->data;
    if (--w->handles > 0)
        return;
    close(w->fd);
    free(w);
}

void address_watch_stop(struct daemon *d)
{
    struct address_watch *w = steal(&d->address_watch);
    if (!w)
        return;
    uv_close((uv_handle_t *)&w->poll, on_closed);
    uv_close((uv_handle_t *)&w->timer, on_closed);
}
