/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/discovery/announcer.h"

#include "base/base.h"
#include "base/container/architecture.h"
#include "base/digest.h"
#include "base/log.h"
#include "cluster/pki/identity.h"
#include "node/cluster/discovery/mdns.h"
#include "node/cluster/discovery/mdns_socket.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"

#include <sys/utsname.h>

enum {
    /* RFC 6762, section 6: several machines may answer, and none more than once a second. */
    DELAY_MIN_MS = 20,
    DELAY_SPREAD_MS = 100,
    RESPONSE_GAP_MS = 1000,
    LEGACY_GAP_MS = 100,
    ID_BYTES = 6,
};

/* What answers on one link. */
struct responder {
    struct mdns_service service;
    struct mdns_socket *socket;
    struct controller *controller;    /* is due while @response waits */
    struct buf response;              /* to the group */
    uint64_t next_ms, next_legacy_ms; /* loop time before which nothing is sent */
};

struct discovery {
    struct responder *responders[MDNS_LINKS_MAX];
    size_t n;
    struct controller *controller; /* is due when the next join token expires */
    struct daemon *daemon;
};

/* --- answering -------------------------------------------------------------------------------- */

static uint64_t loop_time_ms(const struct responder *r)
{
    return uv_now(&controller_daemon(r->controller)->loop);
}

static void respond(void *self)
{
    struct responder *r = self;
    mdns_socket_send(r->socket, NULL, r->response.data, r->response.len);
    buf_release(&r->response);
    r->next_ms = loop_time_ms(r) + RESPONSE_GAP_MS;
}

/* A plain DNS client gets a unicast response. Its address may be forged. */
static void answer_legacy(struct responder *r, const struct mdns_link *link,
                          const struct mdns_packet *query)
{
    cleanup_buf struct buf response = BUF_INIT;
    const uint64_t now_ms = loop_time_ms(r);
    if (now_ms < r->next_legacy_ms || !mdns_link_has(link, &query->source) ||
        !mdns_write_response(&r->service, query->data, query->len, true, &response))
        return;
    r->next_legacy_ms = now_ms + LEGACY_GAP_MS;
    mdns_socket_send(r->socket, query, response.data, response.len);
}

static void on_query(void *arg, const struct mdns_link *link, const struct mdns_packet *query)
{
    struct responder *r = arg;
    uint8_t random;
    if (query->source_port != MDNS_PORT) {
        answer_legacy(r, link, query);
        return;
    }
    /* Every response has all records, so one that waits serves this query too. */
    if (r->response.len > 0 ||
        !mdns_write_response(&r->service, query->data, query->len, false, &r->response))
        return;
    random_bytes(&random, sizeof(random));
    const uint64_t now_ms = loop_time_ms(r);
    const uint64_t wait_ms = r->next_ms > now_ms ? r->next_ms - now_ms : 0;
    controller_wake_in(r->controller, (int64_t)wait_ms + DELAY_MIN_MS + random % DELAY_SPREAD_MS);
}

static void responder_free(struct responder *r)
{
    mdns_socket_close(r->socket);
    buf_release(&r->response);
    controller_end(r->controller);
}

static const struct controller_ops responder_ops = {
    .step = respond,
    .release = free,
};

/* NULL if it cannot listen. */
static struct responder *responder_new(struct daemon *d, const struct mdns_service *service,
                                       const struct mdns_link *link)
{
    struct responder *r = mem_alloc(1, sizeof(*r));
    struct err err;
    r->service = *service;
    /* An address on another link is nobody's business here. */
    if (!mdns_link_has(link, &r->service.four))
        r->service.four = in6addr_any;
    if (!mdns_link_has(link, &r->service.six))
        r->service.six = in6addr_any;
    if (mdns_socket_open(&d->loop, link, MDNS_OUR_QUERIES, on_query, r, &r->socket, &err) < 0) {
        log_info("discovery", "%s; other machines cannot discover this one", err.msg);
        free(r);
        return NULL;
    }
    r->controller = controller_new(d, &responder_ops, r);
    return r;
}

/* --- what to announce ------------------------------------------------------------------------- */

/* Add the CAs of the valid join tokens to @s. Returns when the first expires; 0: never. */
static int64_t add_hints(const struct daemon *d, struct mdns_service *s)
{
    struct token *tokens;
    size_t n;
    int64_t first_ms = 0;
    unsigned char own_ca[DIGEST_BYTES] = {0};
    identity_ca_hash(d->identity, own_ca);
    store_list(d->store, TABLE_TOKEN, BY_NONE, 0, &tokens, &n);
    for (size_t i = n; i-- > 0;) { /* the newest first */
        const struct token *t = &tokens[i];
        const int64_t end_ms = token_end_ms(t);
        const unsigned char *ca = t->ca.len == DIGEST_BYTES ? t->ca.data : own_ca;
        if (t->kind != TOKEN_JOIN || t->used_by || (end_ms != 0 && end_ms <= daemon_now_ms(d)))
            continue;
        if (end_ms != 0 && (first_ms == 0 || end_ms < first_ms))
            first_ms = end_ms;
        if (s->hints_n < MDNS_HINTS_MAX && !mdns_has_hint(s, ca))
            memcpy(s->hints[s->hints_n++], ca, MDNS_HINT_BYTES);
    }
    record_free_list(&token_type, tokens, n);
    return first_ms;
}

static void describe_machine(const struct daemon *d, struct mdns_service *s)
{
    struct utsname uts;
    const char *variant;
    uname(&uts);
    s->kind = MDNS_WAITING;
    str_fill(s->name, sizeof(s->name), d->name);
    str_fill(s->version, sizeof(s->version), WHERRY_VERSION);
    str_fill(s->arch, sizeof(s->arch), architecture_of(uts.machine, &variant));
}

/* The name is unique without probing. Machines made from one disk image differ in their address. */
static void name_instance(const struct daemon *d, struct mdns_service *s)
{
    const struct bytes *key = identity_public_key(d->identity);
    cleanup_buf struct buf unique = BUF_INIT;
    unsigned char hash[DIGEST_BYTES];
    char id[2 * ID_BYTES + 1];
    buf_append(&unique, key->data, key->len);
    buf_puts(&unique, d->listen);
    digest_of(unique.data, unique.len, hash);
    hex_encode(hash, ID_BYTES, id);
    snprintf(s->instance, sizeof(s->instance), "wherry-%s", id);
}

/* False: there is nothing to announce. */
static bool describe(struct daemon *d, struct mdns_service *s, int64_t *ret_until_ms)
{
    struct err none;
    *s = (struct mdns_service){.kind = MDNS_NODE};
    *ret_until_ms = 0;
    if (d->options.no_discovery || d->stopping || d->removed || d->is_copy)
        return false;
    if (!identity_is_member(d->identity))
        describe_machine(d, s);
    else if (d->waiters)
        *ret_until_ms = add_hints(d, s);
    if ((s->kind == MDNS_NODE && s->hints_n == 0) || daemon_find_address(d, &none) < 0)
        return false;
    s->port = (uint16_t)d->port;
    s->four = d->ip.s_addr ? netip_from4(d->ip) : in6addr_any;
    s->six = d->ip6;
    name_instance(d, s);
    return true;
}

static void on_expiry(void *self)
{
    const struct discovery *discovery = self;
    announcer_refresh(discovery->daemon);
}

static void discovery_free(struct discovery *discovery)
{
    if (!discovery)
        return;
    for (size_t i = 0; i < discovery->n; i++)
        responder_free(discovery->responders[i]);
    controller_end(discovery->controller);
}

static const struct controller_ops ops = {
    .step = on_expiry,
    .release = free,
};

void announcer_refresh(struct daemon *d)
{
    struct mdns_service service;
    struct mdns_link links[MDNS_LINKS_MAX];
    int64_t until_ms;
    discovery_free(steal(&d->discovery));
    const size_t n = describe(d, &service, &until_ms) ? mdns_links(d, links) : 0;
    if (n == 0)
        return;
    struct discovery *discovery = mem_alloc(1, sizeof(*discovery));
    discovery->daemon = d;
    for (size_t i = 0; i < n; i++) {
        struct responder *r = responder_new(d, &service, &links[i]);
        if (r)
            discovery->responders[discovery->n++] = r;
    }
    discovery->controller = controller_new(d, &ops, discovery);
    const int64_t left_ms = until_ms - daemon_now_ms(d);
    if (until_ms != 0)
        controller_wake_in(discovery->controller, left_ms > 0 ? left_ms + 1 : 1);
    d->discovery = discovery;
}
