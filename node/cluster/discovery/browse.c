/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/discovery/browse.h"

#include "base/base.h"
#include "node/cluster/discovery/mdns_socket.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"

enum {
    FIRST_GAP_MS = 1000, /* between queries; it doubles (RFC 6762, section 5.2) */
    SERVICES_MAX = 16,   /* in one packet; only reflectors send more than one */
};

struct browse {
    struct browse_config config;
    struct mdns_socket *sockets[MDNS_LINKS_MAX];
    size_t sockets_n;
    char link[NETNAME_NAME];
    struct controller *controller;
    int64_t left_ms, gap_ms;
};

static void on_response(void *arg, const struct mdns_link *link, const struct mdns_packet *packet)
{
    const struct browse *b = arg;
    struct mdns_service found[SERVICES_MAX];
    if (packet->source_port != MDNS_PORT) /* RFC 6762, section 6 */
        return;
    size_t n = mdns_read_response(b->config.kind, packet->data, packet->len, found, SERVICES_MAX);
    for (struct mdns_service *s = found; s < found + n; s++) {
        if (!mdns_link_has(link, &s->four))
            s->four = in6addr_any;
        if (!mdns_link_has(link, &s->six))
            s->six = in6addr_any;
        if (!netip_is_none(&s->four) || !netip_is_none(&s->six))
            b->config.on_found(b->config.arg, s);
    }
}

static void end(void *self)
{
    struct browse *b = self;
    const struct browse_config config = b->config;
    browse_cancel(b);
    config.on_end(config.arg);
}

static void step(void *self)
{
    struct browse *b = self;
    cleanup_buf struct buf query = BUF_INIT;
    if (b->left_ms <= 0) {
        end(b);
        return;
    }
    mdns_write_query(b->config.kind, &query);
    for (size_t i = 0; i < b->sockets_n; i++)
        mdns_socket_send(b->sockets[i], NULL, query.data, query.len);
    const int64_t wait_ms = b->gap_ms < b->left_ms ? b->gap_ms : b->left_ms;
    b->left_ms -= wait_ms;
    b->gap_ms *= 2;
    controller_wake_in(b->controller, wait_ms);
}

static const struct controller_ops ops = {
    .step = step,
    .stop = end,
    .release = free,
};

int browse_start(struct daemon *d, const struct browse_config *config, struct browse **ret,
                 struct err *err)
{
    struct mdns_link links[MDNS_LINKS_MAX];
    struct err failed;
    if (d->stopping)
        return err_set(err, ERR_CANCELED, "the daemon is shutting down");
    if (d->options.no_discovery)
        return err_set(err, ERR_UNSUPPORTED, "discovery is turned off (--no-discovery)");
    const size_t n = mdns_links(d, links);
    if (n == 0)
        return err_set(
            err, ERR_UNAVAILABLE,
            "cannot discover other machines: %s is not on a local network with multicast",
            str_or_empty(d->listen));
    struct browse *b = mem_alloc(1, sizeof(*b));
    *b = (struct browse){.config = *config, .left_ms = config->duration_ms, .gap_ms = FIRST_GAP_MS};
    for (size_t i = 0; i < n; i++)
        b->sockets_n += mdns_socket_open(&d->loop, &links[i], MDNS_RESPONSES, on_response, b,
                                         &b->sockets[b->sockets_n], &failed) == 0;
    if (b->sockets_n == 0) {
        free(b);
        *err = failed;
        return err->code;
    }
    str_fill(b->link, sizeof(b->link), links[0].name);
    b->controller = controller_new(d, &ops, b);
    controller_wake(b->controller);
    *ret = b;
    return 0;
}

const char *browse_link(const struct browse *b)
{
    return b->link;
}

void browse_cancel(struct browse *b)
{
    if (!b)
        return;
    for (size_t i = 0; i < b->sockets_n; i++)
        mdns_socket_close(b->sockets[i]);
    controller_end(b->controller);
}
