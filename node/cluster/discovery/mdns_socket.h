/* SPDX-License-Identifier: Apache-2.0 */
/*
 * mdns_socket - multicast DNS on the link that has one of this node's addresses.
 *
 * The socket is bound to that link and to the group's address, which routers do not forward. So it
 * hears neither containers nor other networks, and takes no unicast packets from Avahi or
 * systemd-resolved, with which it shares the port. Loop thread.
 */
#ifndef WHERRY_NODE_CLUSTER_DISCOVERY_MDNS_SOCKET_H
#define WHERRY_NODE_CLUSTER_DISCOVERY_MDNS_SOCKET_H

#include "runtime/net/netname.h"

#include <uv.h>

struct daemon;
struct err;
struct mdns_socket;

enum {
    MDNS_PORT = 5353,
    MDNS_LINKS_MAX = 2, /* one for each address family */
    MDNS_SUBNETS_MAX = 8,
};

/* A link, as one address family sees it. */
struct mdns_link {
    uint32_t index;
    char name[NETNAME_NAME];
    struct in6_addr own;                             /* the node's address on it */
    struct network_prefix subnets[MDNS_SUBNETS_MAX]; /* of both families */
    size_t subnets_n;
};

/* The links of the addresses that @d listens on, IPv4 first. Returns their number. */
size_t mdns_links(const struct daemon *d, struct mdns_link ret[MDNS_LINKS_MAX]);

/* True if @address is in a subnet of @link. Pure. */
bool mdns_link_has(const struct mdns_link *link, const struct in6_addr *address);

/* A packet that has arrived. Borrowed. */
struct mdns_packet {
    const void *data;
    size_t len;
    struct in6_addr source;
    uint16_t source_port;
};

typedef void (*mdns_packet_cb)(void *arg, const struct mdns_link *link,
                               const struct mdns_packet *packet);

/* What the kernel lets through. Everything else does not wake the daemon. */
enum mdns_filter {
    MDNS_OUR_QUERIES, /* whose first question is about Wherry */
    MDNS_RESPONSES,
};

/* Join the group on @link. @on_packet may close the socket. */
int mdns_socket_open(uv_loop_t *loop, const struct mdns_link *link, enum mdns_filter filter,
                     mdns_packet_cb on_packet, void *arg, struct mdns_socket **ret,
                     struct err *err);

/* Send to the group or, unless @to is NULL, to the sender of that packet. It may get lost. */
void mdns_socket_send(struct mdns_socket *s, const struct mdns_packet *to, const void *data,
                      size_t len);

/* No callback comes after this. NULL is fine. */
void mdns_socket_close(struct mdns_socket *s);

#endif
