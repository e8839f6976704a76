/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/acme/acme_zone.h"

#include "base/base.h"
#include "base/net/netip.h"
#include "cluster/pki/identity.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "runtime/net/netdev.h"
#include "runtime/net/netlink.h"

#include <ldns/ldns.h>
#include <linux/rtnetlink.h>

enum {
    LISTENERS_MAX = 32,
    AGAIN_MS = 5000,
    MESSAGE_MAX = 1232,
};

struct listener {
    uv_udp_t udp;
    struct acme_zone *zone;
};

struct acme_zone {
    struct daemon *daemon;
    struct controller *controller;
    char *apex;
    char *problem;
    struct listener *listeners[LISTENERS_MAX];
    size_t listeners_n;
    char message[MESSAGE_MAX];
};

/* --- answers ---------------------------------------------------------------------------------- */

static void put_record(ldns_pkt *answer, ldns_pkt_section section, const char *name,
                       const char *type, const char *value)
{
    cleanup_free char *line = str_printf("%s. 1 IN %s %s", name, type, value);
    ldns_rr *record = NULL;
    if (ldns_rr_new_frm_str(&record, line, 1, NULL, NULL) == LDNS_STATUS_OK)
        ldns_pkt_push_rr(answer, section, record);
}

static void put_proofs(struct store *store, const char *name, size_t host_len, ldns_pkt *answer)
{
    for (int wildcard = 0; wildcard < 2; wildcard++) {
        cleanup_free char *host = str_printf("%s%.*s", wildcard ? "*." : "", (int)host_len, name);
        cleanup_of(certificate) struct certificate row = {0};
        if (store_find(store, TABLE_CERTIFICATE, host, &row) == 0 && row.txt)
            put_record(answer, LDNS_SECTION_ANSWER, name, "TXT", row.txt);
    }
}

/* Every name of the zone exists: resolvers ask for the names in between (RFC 9156). */
static void fill(struct store *store, const char *apex, const char *cluster, ldns_rr *question,
                 ldns_pkt *answer)
{
    ldns_dname2canonical(ldns_rr_owner(question));
    cleanup_free char *name = ldns_rdf2str(ldns_rr_owner(question));
    cleanup_free char *below = str_printf(".%s", apex);
    cleanup_free char *soa = str_printf("%s. hostmaster.%s. 1 3600 600 86400 1", apex, apex);
    cleanup_free char *id = str_printf("%.16s", cluster);
    ldns_rr_type type = ldns_rr_get_type(question);
    if (str_ends(name, "."))
        name[strlen(name) - 1] = '\0';
    bool at_apex = str_equal(name, apex);
    if (!at_apex && !str_ends(name, below)) {
        ldns_pkt_set_rcode(answer, LDNS_RCODE_REFUSED);
        return;
    }
    ldns_pkt_set_aa(answer, true);
    if (at_apex && type == LDNS_RR_TYPE_SOA)
        put_record(answer, LDNS_SECTION_ANSWER, apex, "SOA", soa);
    else if (at_apex && type == LDNS_RR_TYPE_TXT)
        put_record(answer, LDNS_SECTION_ANSWER, apex, "TXT", id);
    else if (type == LDNS_RR_TYPE_TXT)
        put_proofs(store, name, strlen(name) - strlen(below), answer);
    if (ldns_pkt_ancount(answer) == 0)
        put_record(answer, LDNS_SECTION_AUTHORITY, apex, "SOA", soa);
}

void acme_zone_answer(struct store *store, const char *apex, const char *cluster, const void *query,
                      size_t len, struct buf *out)
{
    ldns_pkt *asked = NULL;
    cleanup_free uint8_t *wire = NULL;
    size_t wire_len;
    if (ldns_wire2pkt(&asked, query, len) != LDNS_STATUS_OK)
        return;
    if (!ldns_pkt_qr(asked) && ldns_pkt_get_opcode(asked) == LDNS_PACKET_QUERY &&
        ldns_pkt_qdcount(asked) == 1) {
        ldns_rr *question = ldns_rr_list_rr(ldns_pkt_question(asked), 0);
        ldns_pkt *answer = ldns_pkt_new();
        ldns_pkt_set_id(answer, ldns_pkt_id(asked));
        ldns_pkt_set_qr(answer, true);
        ldns_pkt_set_rd(answer, ldns_pkt_rd(asked));
        if (ldns_pkt_edns(asked))
            ldns_pkt_set_edns_udp_size(answer, MESSAGE_MAX);
        /* As it was written: the resolvers of CAs mix the case and expect it back. */
        ldns_pkt_push_rr(answer, LDNS_SECTION_QUESTION, ldns_rr_clone(question));
        fill(store, apex, cluster, question, answer);
        if (ldns_pkt2wire(&wire, answer, &wire_len) == LDNS_STATUS_OK)
            buf_append(out, wire, wire_len);
        ldns_pkt_free(answer);
    }
    ldns_pkt_free(asked);
}

/* --- sockets ---------------------------------------------------------------------------------- */

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *buf)
{
    struct listener *listener = handle->data;
    (void)suggested;
    *buf = uv_buf_init(listener->zone->message, MESSAGE_MAX);
}

static void on_query(uv_udp_t *udp, ssize_t len, const uv_buf_t *buf, const struct sockaddr *from,
                     unsigned flags)
{
    struct acme_zone *zone = ((struct listener *)udp->data)->zone;
    struct daemon *d = zone->daemon;
    cleanup_buf struct buf out = BUF_INIT;
    if (len <= 0 || flags & UV_UDP_PARTIAL)
        return;
    acme_zone_answer(d->store, zone->apex, identity_cluster(d->identity), buf->base, (size_t)len,
                     &out);
    uv_buf_t answer = uv_buf_init(out.data, (unsigned)out.len);
    if (out.len > 0)
        uv_udp_try_send(udp, &answer, 1, from);
}

/* Returns an error of libuv. */
static int listen_at(struct acme_zone *zone, struct in6_addr address)
{
    bool is4 = netip_is4(&address);
    struct sockaddr_in four = {.sin_family = AF_INET, .sin_port = htons(53)};
    struct sockaddr_in6 six = {
        .sin6_family = AF_INET6, .sin6_port = htons(53), .sin6_addr = address};
    int fd = -1;
    if (zone->listeners_n == LISTENERS_MAX)
        return UV_EMFILE;
    struct listener *listener = mem_alloc(1, sizeof(*listener));
    int rv = uv_udp_init_ex(&zone->daemon->loop, &listener->udp, is4 ? AF_INET : AF_INET6);
    if (rv < 0) {
        free(listener);
        return rv;
    }
    listener->zone = zone;
    listener->udp.data = listener;
    zone->listeners[zone->listeners_n++] = listener;
    uv_fileno((uv_handle_t *)&listener->udp, &fd);
    setsockopt(fd, IPPROTO_IP, IP_FREEBIND, &(int){1}, sizeof(int)); /* for those that move */
    if (is4)
        four.sin_addr = netip_to4(&address);
    rv = uv_udp_bind(&listener->udp, is4 ? (struct sockaddr *)&four : (struct sockaddr *)&six, 0);
    return rv < 0 ? rv : uv_udp_recv_start(&listener->udp, on_alloc, on_query);
}

/* One by one: most machines have a resolver of their own on port 53 of a local address. */
static void listen_at_others(struct acme_zone *zone, const struct issuer *issuer)
{
    cleanup_netlink struct netlink *nl = NULL;
    cleanup_netaddresses struct netaddresses own = {0};
    struct in6_addr address;
    struct err err;
    for (size_t i = 0; i < issuer->addresses_n; i++)
        if (netip_parse(str_or_empty(issuer->addresses[i]), &address))
            listen_at(zone, address);
    if (netlink_open(NETLINK_ROUTE, &nl, &err) < 0 || netaddresses_read(nl, &own, &err) < 0)
        return;
    address = netip_from4(netname_gateway());
    for (size_t i = 0; i < own.n; i++)
        if (own.list[i].scope == RT_SCOPE_UNIVERSE && !netip_equal(&own.list[i].address, &address))
            listen_at(zone, own.list[i].address);
}

static void close_all(void *self)
{
    struct acme_zone *zone = self;
    while (zone->listeners_n > 0)
        uv_close((uv_handle_t *)&zone->listeners[--zone->listeners_n]->udp, free_closed);
    free(steal(&zone->apex));
    free(steal(&zone->problem));
}

static void listen_again(void *self)
{
    struct acme_zone *zone = self;
    cleanup_of(issuer) struct issuer issuer = {0};
    close_all(zone);
    if (store_get(zone->daemon->store, TABLE_ISSUER, 1, &issuer) < 0 || !issuer.acme.zone)
        return;
    zone->apex = str_copy(issuer.acme.zone);
    int rv = listen_at(zone, daemon_ip(zone->daemon));
    listen_at_others(zone, &issuer);
    if (rv < 0) {
        zone->problem =
            str_printf("cannot serve DNS zone %s on UDP port 53: %s", zone->apex, uv_strerror(rv));
        controller_wake_in(zone->controller, AGAIN_MS);
    }
}

const char *acme_zone_problem(const struct acme_zone *zone)
{
    return zone->problem;
}

static const struct controller_ops ops = {
    .tables = TABLE_BIT(TABLE_ISSUER),
    .step = listen_again,
    .stop = close_all,
    .release = free,
};

struct acme_zone *acme_zone_new(struct daemon *d)
{
    struct acme_zone *zone = mem_alloc(1, sizeof(*zone));
    zone->daemon = d;
    zone->controller = controller_new(d, &ops, zone);
    listen_again(zone);
    return zone;
}
