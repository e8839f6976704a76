/* SPDX-License-Identifier: Apache-2.0 */
#include "node/peers/portcheck.h"

#include "base/base.h"
#include "base/netip.h"
#include "cluster/address.h"
#include "cluster/bus/link.h"
#include "node/common/daemon.h"
#include "node/peers/daemon_parts.h"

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
    struct portcheck *next; /* that runs */
    portcheck_cb cb;
    void *arg;
    struct attempt *attempts;
    size_t n;
    size_t waiting; /* attempts that are not over */
    size_t handles; /* that are to be closed yet */
    uv_timer_t timer;
};

static void on_closed(uv_handle_t *handle)
{
    struct portcheck *p = handle->data;
    if (--p->handles > 0)
        return;
    for (size_t i = 0; i < p->n; i++)
        free(p->attempts[i].name);
    free(p->attempts);
    free(p);
}

static void finish(struct portcheck *p)
{
    struct portcheck **at = &p->daemon->reach->portchecks;
    const char **closed = mem_alloc(p->n + 1, sizeof(*closed));
    size_t n = 0;
    while (*at != p)
        at = &(*at)->next;
    *at = p->next;
    for (size_t i = 0; i < p->n; i++)
        if (!p->attempts[i].open)
            closed[n++] = p->attempts[i].name;
    uv_close((uv_handle_t *)&p->timer, on_closed);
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

static void give_up(struct portcheck *p)
{
    for (size_t i = 0; i < p->n; i++)
        end(&p->attempts[i]);
}

static void on_timeout(uv_timer_t *timer)
{
    give_up(timer->data);
}

void portcheck_stop(struct daemon *d)
{
    while (d->reach->portchecks)
        give_up(d->reach->portchecks);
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

void portcheck_run(struct daemon *d, const struct node *nodes, size_t n, portcheck_cb cb, void *arg)
{
    struct portcheck *p = mem_alloc(1, sizeof(*p));
    *p = (struct portcheck){.daemon = d,
                            .next = d->reach->portchecks,
                            .cb = cb,
                            .arg = arg,
                            .attempts = mem_alloc(n + 1, sizeof(*p->attempts)),
                            .n = n,
                            .waiting = n + 1,
                            .handles = n + 1};
    d->reach->portchecks = p;
    uv_timer_init(&d->loop, &p->timer);
    p->timer.data = p;
    uv_timer_start(&p->timer, on_timeout, (uint64_t)portcheck_time_ms(d, nodes, n), 0);
    for (size_t i = 0; i < n; i++) {
        struct attempt *a = &p->attempts[i];
        *a = (struct attempt){.of = p, .name = str_copy(nodes[i].name)};
        uv_tcp_init(&d->loop, &a->tcp);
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
