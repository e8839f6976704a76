/* SPDX-License-Identifier: Apache-2.0 */
#include "node/await_address.h"

#include "base/base.h"
#include "base/log.h"
#include "base/net/hostport.h"
#include "base/time/clock.h"
#include "node/cluster/join/daemon_state_for_join.h"
#include "node/cluster/peers/book.h"
#include "node/cluster/peers/peers.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "runtime/net/host_address.h"

enum {
    LOOK_MS = 500,
    SETTLE_MS = 30000, /* for the address that the others know, when there is another one */
};

struct await {
    struct daemon *daemon;
    int (*start)(struct daemon *d, struct err *err);
    struct controller *controller;
    int64_t begin_ms;
    char *last; /* the address that the others know; NULL: none */
    char text[400];
};

/* What this node told the others last. */
static char *last_address(const struct daemon *d)
{
    cleanup_free char *dir = str_printf("%s/identity", d->data_dir);
    struct peers peers = {0};
    struct whereabouts w = {0};
    struct err none;
    char *last = NULL;
    if (peers_load(dir, &peers, &none) == 0 && peers.self.record.len > 0 &&
        book_read(&peers.self.record, &w, &none) == 0 && w.addresses_n > 0)
        last = str_copy(w.addresses[0]);
    record_release(&whereabouts_type, &w);
    record_release(&peers_type, &peers);
    return last;
}

/* Without a default route the first link with an address may be any; the right one may come. */
static bool is_ready(struct await *a, struct err *err)
{
    struct daemon *d = a->daemon;
    struct in_addr routed;
    struct in6_addr last = in6addr_any;
    if (hostport_parse(a->last, &last, NULL) && !netip_is4(&last))
        d->ip6 = last; /* preferred, if it is still there */
    if (daemon_find_address(d, err) < 0)
        return false;
    if (d->options.address || !a->last || str_equal(a->last, d->address))
        return true;
    /* At boot IPv6 is often there before DHCP has answered. */
    if (netip_is4(&last) && !d->ip.s_addr) {
        err_set(err, ERR_UNAVAILABLE,
                "the machine has no IPv4 address, and its last address was %s; to use only IPv6, "
                "start the "
                "daemon with --address ipv6",
                a->last);
        return false;
    }
    if (!d->ip.s_addr || host_address_routed(&routed) || clock_boot_ms() - a->begin_ms > SETTLE_MS)
        return true;
    err_set(err, ERR_UNAVAILABLE,
            "there is no default route yet, and %s may still get its previous address %s", d->name,
            a->last);
    return false;
}

static void step(void *self)
{
    struct await *a = self;
    struct daemon *d = a->daemon;
    struct err err = {0};
    if (!is_ready(a, &err)) {
        controller_wake_in(a->controller, LOOK_MS);
        return;
    }
    int (*start)(struct daemon *, struct err *) = a->start;
    log_info("node", "this node's address is now available: %s", d->address);
    d->join->awaited = NULL;
    controller_end(a->controller);
    if (start(d, &err) < 0)
        daemon_stop(d, err.code, &err);
}

static void release(void *self)
{
    struct await *a = self;
    free(a->last);
    free(a);
}

static const struct controller_ops ops = {
    .step = step,
    .release = release,
};

int await_address(struct daemon *d, int (*start)(struct daemon *d, struct err *err),
                  struct err *err)
{
    struct await *a = mem_alloc(1, sizeof(*a));
    *a = (struct await){
        .daemon = d, .start = start, .begin_ms = clock_boot_ms(), .last = last_address(d)};
    if (is_ready(a, err)) {
        free(a->last);
        free(a);
        return start(d, err);
    }
    snprintf(a->text, sizeof(a->text), "this node is waiting for its address: %s", err->msg);
    log_warn("node", "%s", a->text);
    a->controller = controller_new(d, &ops, a);
    controller_wake_in(a->controller, LOOK_MS);
    d->join->awaited = a->text;
    return 0;
}
