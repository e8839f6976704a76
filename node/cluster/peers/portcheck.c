/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/peers/portcheck.h"

#include "base/base.h"
#include "base/net/netip.h"
#include "cluster/address.h"
#include "cluster/bus/bus_link.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"

struct portcheck;

struct attempt {
    struct portcheck *of;
    char *name;
    uv_tcp_t tcp;
    uv_connect_t request;
    bool open;
    bool over;
};

struct portcheck {
    struct daemon *daemon;
    portcheck_cb cb;
    void *arg;
    struct attempt *attempts;
    size_t n;
    size_t waiting; /* attempts that are not over */
    struct controller *controller;
};

static void on_closed(uv_handle_t *handle)
{
    const struct portcheck *p = handle->data;
    controller_drop(p->controller);
}

static void release(void *self)
{
    struct portcheck *p = self;
    for (size_t i = 0; i < p->n; i++)
        free(p->attempts[i].name);
    free(p->attempts);
    free(p);
}

static void finish(struct portcheck *p)
{
    const char **closed = mem_alloc(p->n + 1, sizeof(*closed));
    size_t n = 0;
    for (size_t i = 0; i < p->n; i++)
        if (!p->attempts[i].open)
            closed[n++] = p->attempts[i].name;
    controller_end(p->controller);
    p->cb(p->arg, closed, n);
    free(closed);
}

static void end(struct attempt *a)
{
    if (a->over)
        return;
    a->over = true;
    uv_close((uv_handle_t *)&a->tcp, on_closed);
    if (--a->of->waiting == 0)
        finish(a->of);
}

static void on_connected(uv_connect_t *request, int status)
{
    struct attempt *a = request->data;
    a->open |= status == 0;
    end(a);
}

static void give_up(void *self)
{
    struct portcheck *p = self;
    for (size_t i = 0; i < p->n; i++)
        end(&p->attempts[i]);
}

/* False: it has no address of a family that we have. Such nodes meet through a third one. */
static bool try(struct attempt *a, const struct daemon *d, const struct node *node)
{
    struct address split;
    union socket_address to;
    struct err ignored;
    const bool only6 = daemon_has_only_ipv6(d);
    const char *address = only6 && *str_or_empty(node->address6) ? node->address6 : node->address;
    if (address_split(str_or_empty(address), NULL, &split, &ignored) < 0 ||
        address_numeric(&split, &to, &ignored) < 0 ||
        (to.any.sa_family == AF_INET ? only6 : netip_is_none(&d->ip6)))
        return false;
    return uv_tcp_connect(&a->request, &a->tcp, &to.any, on_connected) == 0;
}

int64_t portcheck_time_ms(const struct daemon *d, const struct node *nodes, size_t n)
{
    int64_t slack_ms = 0;
    for (size_t i = 0; i < n; i++) {
        struct link link = bus_link(d->bus, nodes[i].id);
        if (nodes[i].status == NODE_UP && link.slack_ms > slack_ms)
            slack_ms = link.slack_ms;
    }
    return PORTCHECK_MS + slack_ms;
}

static const struct controller_ops ops = {
    .step = give_up,
    .stop = give_up,
    .release = release,
};

void portcheck_run(struct daemon *d, const struct node *nodes, size_t n, portcheck_cb cb, void *arg)
{
    struct portcheck *p = mem_alloc(1, sizeof(*p));
    *p = (struct portcheck){.daemon = d,
                            .cb = cb,
                            .arg = arg,
                            .attempts = mem_alloc(n + 1, sizeof(*p->attempts)),
                            .n = n,
                            .waiting = n + 1};
    p->controller = controller_new(d, &ops, p);
    controller_wake_in(p->controller, portcheck_time_ms(d, nodes, n));
    for (size_t i = 0; i < n; i++) {
        struct attempt *a = &p->attempts[i];
        *a = (struct attempt){.of = p, .name = str_copy(nodes[i].name)};
        uv_tcp_init(&d->loop, &a->tcp);
        controller_hold(p->controller);
        a->tcp.data = p;
        a->request.data = a;
        if (!try(a, d, &nodes[i])) {
            a->open = true;
            end(a);
        }
    }
    if (--p->waiting == 0) /* none was to be tried */
        finish(p);
}
