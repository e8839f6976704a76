/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/discovery/mdns_socket.h"

#include "base/base.h"
#include "cluster/address.h"
#include "node/cluster/discovery/mdns.h"
#include "node/common/daemon.h"
#include "runtime/net/host_address.h"
#include "runtime/net/netlink.h"

#include <errno.h>
#include <linux/filter.h>
#include <linux/netlink.h>
#include <unistd.h>

enum {
    HOPS = 255, /* RFC 6762, section 11 */
    IPV6_SUBNET_BITS = 64,
    PACKETS_PER_TURN = 16, /* a flood must not hold up the loop */
};

struct mdns_socket {
    uv_poll_t poll;
    int fd; /* -1: closed */
    struct mdns_link link;
    mdns_packet_cb on_packet;
    void *arg;
};

/* --- links ------------------------------------------------------------------------------------ */

static bool find_link(const struct netdevs *devs, const struct netaddresses *addresses,
                      const struct in6_addr *own, struct mdns_link *ret)
{
    const struct netdev *dev = NULL;
    for (size_t i = 0; i < addresses->n && !dev; i++)
        if (netip_equal(&addresses->list[i].address, own))
            dev = netdevs_by_index(devs, addresses->list[i].index);
    if (!dev || !host_address_leads_out(devs, dev))
        return false;
    *ret = (struct mdns_link){.index = dev->index, .own = *own};
    str_fill(ret->name, sizeof(ret->name), dev->name);
    for (size_t i = 0; i < addresses->n && ret->subnets_n < MDNS_SUBNETS_MAX; i++) {
        const struct netaddress *a = &addresses->list[i];
        /* DHCPv6 assigns addresses without their subnet. */
        const bool widen = !netip_is4(&a->address) && a->length > IPV6_SUBNET_BITS;
        if (a->index == dev->index && !mdns_link_has(ret, &a->address))
            ret->subnets[ret->subnets_n++] =
                netprefix_around(&a->address, widen ? IPV6_SUBNET_BITS : a->length);
    }
    return true;
}

size_t mdns_links(const struct daemon *d, struct mdns_link ret[MDNS_LINKS_MAX])
{
    cleanup_netlink struct netlink *nl = NULL;
    cleanup_netdevs struct netdevs devs = {0};
    cleanup_netaddresses struct netaddresses addresses = {0};
    const struct in6_addr own[MDNS_LINKS_MAX] = {netip_from4(d->ip), d->ip6};
    struct err err;
    size_t n = 0;
    if (netlink_open(NETLINK_ROUTE, &nl, &err) < 0 || netdevs_read(nl, &devs, &err) < 0 ||
        netaddresses_read(nl, &addresses, &err) < 0)
        return 0;
    for (size_t i = 0; i < MDNS_LINKS_MAX; i++)
        n += find_link(&devs, &addresses, &own[i], &ret[n]);
    return n;
}

bool mdns_link_has(const struct mdns_link *link, const struct in6_addr *address)
{
    for (size_t i = 0; i < link->subnets_n; i++)
        if (netprefix_contains(&link->subnets[i], address))
            return true;
    return false;
}

/* --- sockets ---------------------------------------------------------------------------------- */

static union socket_address address_on(const struct mdns_link *link, const struct in6_addr *ip,
                                       uint16_t port)
{
    if (netip_is4(ip))
        return (union socket_address){
            .v4 = {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = netip_to4(ip)}};
    return (union socket_address){.v6 = {.sin6_family = AF_INET6,
                                         .sin6_port = htons(port),
                                         .sin6_addr = *ip,
                                         .sin6_scope_id = link->index}};
}

static union socket_address group_on(const struct mdns_link *link)
{
    struct in6_addr group;
    check(netip_parse(netip_is4(&link->own) ? "224.0.0.251" : "ff02::fb", &group));
    return address_on(link, &group, MDNS_PORT);
}

static int attach_filter(int fd, enum mdns_filter filter)
{
    /* A socket filter sees the UDP header too. */
    enum {
        FLAGS_AT = 8 + 2,
        FIRST_LABEL_AT = 8 + 12 + 1,
        RESPONSE = 0x80,
        LOWER = 0x20202020
    };
    const uint32_t queries = filter == MDNS_OUR_QUERIES ? UINT32_MAX : 0;
    struct sock_filter code[] = {
        BPF_STMT(BPF_LD | BPF_B | BPF_ABS, FLAGS_AT),
        BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, RESPONSE, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, ~queries),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, FIRST_LABEL_AT),
        BPF_STMT(BPF_ALU | BPF_OR | BPF_K, LOWER),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, 0x5f776865 | LOWER, 1, 0), /* "_whe" */
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, 0x77686572, 0, 1),         /* "wher" */
        BPF_STMT(BPF_RET | BPF_K, queries),
        BPF_STMT(BPF_RET | BPF_K, 0),
    };
    const struct sock_fprog program = {.len = ARRAY_SIZE(code), .filter = code};
    return setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof(program));
}

static bool set(int fd, int level, int option, int value)
{
    return setsockopt(fd, level, option, &value, sizeof(value)) == 0;
}

static bool join_group(int fd, const struct mdns_link *link, const union socket_address *group)
{
    const int index = (int)link->index;
    if (group->any.sa_family == AF_INET6) {
        const struct ipv6_mreq six = {.ipv6mr_multiaddr = group->v6.sin6_addr,
                                      .ipv6mr_interface = link->index};
        return set(fd, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, HOPS) &&
               set(fd, IPPROTO_IPV6, IPV6_UNICAST_HOPS, HOPS) &&
               setsockopt(fd, IPPROTO_IPV6, IPV6_JOIN_GROUP, &six, sizeof(six)) == 0;
    }
    const struct ip_mreqn four = {.imr_multiaddr = group->v4.sin_addr,
                                  .imr_address = netip_to4(&link->own),
                                  .imr_ifindex = index};
    return set(fd, IPPROTO_IP, IP_MULTICAST_TTL, HOPS) && set(fd, IPPROTO_IP, IP_TTL, HOPS) &&
           setsockopt(fd, IPPROTO_IP, IP_MULTICAST_IF, &four, sizeof(four)) == 0 &&
           setsockopt(fd, IPPROTO_IP, IP_ADD_MEMBERSHIP, &four, sizeof(four)) == 0;
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
    struct mdns_socket *s = poll->data;
    unsigned char data[MDNS_PACKET_MAX];
    (void)status;
    (void)events;
    for (int i = 0; i < PACKETS_PER_TURN && s->fd >= 0; i++) {
        union socket_address from = {0};
        socklen_t from_len = sizeof(from);
        ssize_t len = recvfrom(s->fd, data, sizeof(data), 0, &from.any, &from_len);
        if (len < 0)
            return;
        const struct mdns_packet packet = {
            .data = data,
            .len = (size_t)len,
            .source =
                from.any.sa_family == AF_INET ? netip_from4(from.v4.sin_addr) : from.v6.sin6_addr,
            .source_port = ntohs(from.v4.sin_port), /* at the same place in both families */
        };
        s->on_packet(s->arg, &s->link, &packet);
    }
}

int mdns_socket_open(uv_loop_t *loop, const struct mdns_link *link, enum mdns_filter filter,
                     mdns_packet_cb on_packet, void *arg, struct mdns_socket **ret, struct err *err)
{
    const union socket_address group = group_on(link);
    cleanup_close int fd =
        socket(group.any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0 || !set(fd, SOL_SOCKET, SO_REUSEADDR, 1) || !set(fd, SOL_SOCKET, SO_REUSEPORT, 1) ||
        attach_filter(fd, filter) < 0 ||
        setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, link->name, sizeof(link->name)) < 0 ||
        bind(fd, &group.any, sizeof(group)) < 0 || !join_group(fd, link, &group))
        return err_errno(err, errno, "listen for multicast DNS on %s, port %d/udp", link->name,
                         MDNS_PORT);
    struct mdns_socket *s = mem_alloc(1, sizeof(*s));
    *s = (struct mdns_socket){
        .fd = steal_fd(&fd), .link = *link, .on_packet = on_packet, .arg = arg};
    check(uv_poll_init(loop, &s->poll, s->fd) == 0);
    s->poll.data = s;
    uv_poll_start(&s->poll, UV_READABLE, on_readable);
    *ret = s;
    return 0;
}

void mdns_socket_send(struct mdns_socket *s, const struct mdns_packet *to, const void *data,
                      size_t len)
{
    const union socket_address there =
        to ? address_on(&s->link, &to->source, to->source_port) : group_on(&s->link);
    sendto(s->fd, data, len, MSG_DONTROUTE, &there.any, sizeof(there));
}

void mdns_socket_close(struct mdns_socket *s)
{
    if (!s)
        return;
    uv_close((uv_handle_t *)&s->poll, free_closed);
    close(steal_fd(&s->fd));
}
