/* SPDX-License-Identifier: Apache-2.0 */
/*
 * mdns_socket - a multicast DNS socket on the link (network interface) that has one of this node's
 * addresses.
 *
 * The socket is bound to that link and to the multicast group's address, which routers do not
 * forward. So it hears neither containers nor other networks, and takes no unicast packets from
 * Avahi or systemd-resolved, with which it shares the port. Loop thread.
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

/* A link together with one address family, IPv4 or IPv6. */
struct mdns_link {
    uint32_t index; /* the interface index */
    char name[NETNAME_NAME];
    struct in6_addr own;                             /* the node's address on the link */
    struct network_prefix subnets[MDNS_SUBNETS_MAX]; /* the link's IPv4 and IPv6 subnets */
    size_t subnets_n;
};

/* Fill @ret with the links of the addresses that @d listens on, IPv4 first. Returns how many there
 * are. */
size_t mdns_links(const struct daemon *d, struct mdns_link ret[MDNS_LINKS_MAX]);

/* True if @address is in a subnet of @link. Pure. */
bool mdns_link_has(const struct mdns_link *link, const struct in6_addr *address);

/* A packet that has arrived. It is valid only during the callback. */
struct mdns_packet {
    const void *data;
    size_t len;
    struct in6_addr source;
    uint16_t source_port;
};

typedef void (*mdns_packet_cb)(void *arg, const struct mdns_link *link,
                               const struct mdns_packet *packet);

/* Selects the packets that the kernel delivers to the socket. Other packets do not wake the daemon.
 */
enum mdns_filter {
    MDNS_OUR_QUERIES, /* queries whose first question is about Wherry */
    MDNS_RESPONSES,
};

/* Open a socket in *@ret, and join the multicast group on @link. @on_packet is called for each
 * packet that passes @filter, and may close the socket. */
int mdns_socket_open(uv_loop_t *loop, const struct mdns_link *link, enum mdns_filter filter,
                     mdns_packet_cb on_packet, void *arg, struct mdns_socket **ret,
                     struct err *err);

/* Send @data to the sender of the packet @to, or to the multicast group if @to is NULL. Delivery is
 * not guaranteed. */
void mdns_socket_send(struct mdns_socket *s, const struct mdns_packet *to, const void *data,
                      size_t len);

/* Close and free @s, which may be NULL. Its callback is not called again. */
void mdns_socket_close(struct mdns_socket *s);

#endif
