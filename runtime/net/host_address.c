/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/host_address.h"

#include "base/base.h"
#include "runtime/net/netlink.h"

#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/rtnetlink.h>
#include <unistd.h>

enum {
    DISCARD_PORT = 9,
    WATCH_BYTES = 8192,
};

/* --- links ------------------------------------------------------------------------------------ */

static bool is_one_of(const char *kind, const char *const *kinds)
{
    while (*kinds && strcmp(kind, *kinds) != 0)
        kinds++;
    return *kinds != NULL;
}

/* A link that was made for containers or virtual machines: others do not reach this machine by its
 * address. A bridge is one, unless it has a port that leads out of the machine. */
static bool leads_inside(const struct netdevs *devs, const struct netdev *dev)
{
    static const char *const inner[] = {"vxlan", "ipip", "dummy", NULL};
    static const char *const ports[] = {"veth", "tun", "vxlan", "dummy", "bridge", NULL};
    if (strcmp(dev->kind, "bridge") != 0)
        return is_one_of(dev->kind, inner);
    for (size_t i = 0; i < devs->n; i++)
        if (devs->list[i].master == dev->index && !is_one_of(devs->list[i].kind, ports))
            return false;
    return true;
}

bool host_address_leads_out(const struct netdevs *devs, const struct netdev *dev)
{
    return dev && dev->up && strcmp(dev->name, "lo") != 0 && strcmp(dev->name, NETNAME_MESH) != 0 &&
           !(netname_is_port_name(dev->name) && strcmp(dev->kind, "veth") == 0) &&
           !leads_inside(devs, dev);
}

static int read_host(struct netdevs *devs, struct netaddresses *addresses, struct err *err)
{
    cleanup_netlink struct netlink *nl = NULL;
    int rv = netlink_open(NETLINK_ROUTE, &nl, err);
    if (rv == 0)
        rv = netdevs_read(nl, devs, err);
    return rv < 0 ? rv : netaddresses_read(nl, addresses, err);
}

/* --- IPv4 ------------------------------------------------------------------------------------- */

/* 192.0.0.0/29: behind it is a translator to IPv6 on this machine (464XLAT, RFC 7335). */
static bool is_translated(struct in_addr address)
{
    return ntohl(address.s_addr) >> 3 == 0xc0000000 >> 3;
}

bool host_address_routed(struct in_addr *ret)
{
    cleanup_close int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    struct sockaddr_in there = {.sin_family = AF_INET, .sin_port = htons(DISCARD_PORT)};
    there.sin_addr.s_addr = htonl(0xc0000201); /* 192.0.2.1: an example that is nowhere */
    struct sockaddr_in here = {0};
    socklen_t len = sizeof(here);
    if (fd < 0 || connect(fd, (const struct sockaddr *)&there, sizeof(there)) < 0 ||
        getsockname(fd, (struct sockaddr *)&here, &len) < 0 || here.sin_addr.s_addr == 0 ||
        is_translated(here.sin_addr))
        return false;
    *ret = here.sin_addr;
    return true;
}

int host_address_find4(struct in_addr *ret, struct err *err)
{
    cleanup_netdevs struct netdevs devs = {0};
    cleanup_netaddresses struct netaddresses addresses = {0};
    if (host_address_routed(ret))
        return 0;
    if (read_host(&devs, &addresses, err) < 0)
        return err->code;
    for (size_t i = 0; i < addresses.n; i++) {
        const struct netaddress *a = &addresses.list[i];
        if (a->scope != RT_SCOPE_UNIVERSE || !netip_is4(&a->address) ||
            is_translated(netip_to4(&a->address)) ||
            !host_address_leads_out(&devs, netdevs_by_index(&devs, a->index)))
            continue;
        *ret = netip_to4(&a->address);
        return 0;
    }
    return err_set(err, ERR_NOTFOUND,
                   "this node has no IPv4 address that other nodes can reach; assign one, or "
                   "specify one with --address");
}

/* --- IPv6 ------------------------------------------------------------------------------------- */

static struct in6_addr routed6(void)
{
    cleanup_close int fd = socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    struct sockaddr_in6 there = {.sin6_family = AF_INET6, .sin6_port = htons(DISCARD_PORT)};
    struct sockaddr_in6 here = {0};
    socklen_t len = sizeof(here);
    check(netip_parse("3fff::1", &there.sin6_addr)); /* an example that is nowhere (RFC 9637) */
    if (fd < 0 || connect(fd, (const struct sockaddr *)&there, sizeof(there)) < 0 ||
        getsockname(fd, (struct sockaddr *)&here, &len) < 0)
        return in6addr_any;
    return here.sin6_addr;
}

static uint32_t link_with(const struct netaddresses *addresses, const struct in6_addr *address)
{
    for (size_t i = 0; i < addresses->n; i++)
        if (netip_equal(&addresses->list[i].address, address))
            return addresses->list[i].index;
    return 0;
}

/* How good @a is; 0: it cannot be used. Each criterion outweighs all that follow it. */
static unsigned rank6(const struct netaddress *a, const struct host_address_hints *hints,
                      uint32_t routed_link, uint32_t beside_link)
{
    const bool is_current = netip_equal(&a->address, &hints->current);
    const bool criteria[] = {
        !(a->flags & IFA_F_DEPRECATED),
        a->index == routed_link,
        (a->address.s6_addr[0] & 0xfe) != 0xfc, /* other sites cannot reach a unique local one */
        is_current,
        a->flags & IFA_F_PERMANENT,
    };
    if (netip_is4(&a->address) || a->scope != RT_SCOPE_UNIVERSE ||
        a->flags & (IFA_F_TEMPORARY | IFA_F_TENTATIVE | IFA_F_DADFAILED) ||
        (a->flags & IFA_F_DEPRECATED && !is_current) ||
        (hints->beside.s_addr && a->index != routed_link && a->index != beside_link))
        return 0;
    unsigned rank = 1;
    for (size_t i = 0; i < ARRAY_SIZE(criteria); i++)
        rank = rank << 1 | criteria[i];
    return rank;
}

struct in6_addr host_address_choose6(const struct netdevs *devs,
                                     const struct netaddresses *addresses,
                                     const struct host_address_hints *hints)
{
    const struct in6_addr beside = netip_from4(hints->beside);
    const uint32_t routed_link = link_with(addresses, &hints->routed);
    const uint32_t beside_link = link_with(addresses, &beside);
    struct in6_addr best = in6addr_any;
    unsigned best_rank = 0;
    for (size_t i = 0; i < addresses->n; i++) {
        const struct netaddress *a = &addresses->list[i];
        if (!host_address_leads_out(devs, netdevs_by_index(devs, a->index)))
            continue;
        unsigned rank = rank6(a, hints, routed_link, beside_link);
        /* The kernel's order differs from boot to boot. */
        if (rank > best_rank ||
            (rank && rank == best_rank && netip_compare(&a->address, &best) < 0)) {
            best = a->address;
            best_rank = rank;
        }
    }
    return best;
}

int host_address_find6(struct in_addr beside, const struct in6_addr *current, struct in6_addr *ret,
                       struct err *err)
{
    cleanup_netdevs struct netdevs devs = {0};
    cleanup_netaddresses struct netaddresses addresses = {0};
    const struct host_address_hints hints = {
        .routed = routed6(), .current = *current, .beside = beside};
    if (read_host(&devs, &addresses, err) < 0)
        return err->code;
    const struct in6_addr best = host_address_choose6(&devs, &addresses, &hints);
    if (netip_is_none(&best))
        return err_set(err, ERR_NOTFOUND,
                       "this node has no stable IPv6 address that other nodes can reach; assign "
                       "one, or specify one with --address");
    *ret = best;
    return 0;
}

/* --- changes ---------------------------------------------------------------------------------- */

int host_address_watch_open(bool four, struct err *err)
{
    const struct sockaddr_nl groups = {
        .nl_family = AF_NETLINK, .nl_groups = RTMGRP_IPV6_IFADDR | (four ? RTMGRP_IPV4_IFADDR : 0)};
    cleanup_close int fd =
        socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_ROUTE);
    if (fd < 0 || bind(fd, (const struct sockaddr *)&groups, sizeof(groups)) < 0)
        return err_errno(err, errno, "watch this node's addresses");
    /* An overflow would end the polling. A full queue wakes the reader anyway. */
    setsockopt(fd, SOL_NETLINK, NETLINK_NO_ENOBUFS, &(int){1}, sizeof(int));
    return steal_fd(&fd);
}

bool host_address_watch_read(int fd)
{
    alignas(struct nlmsghdr) char bytes[WATCH_BYTES];
    bool changed = false;
    for (int len; (len = (int)recv(fd, bytes, sizeof(bytes), MSG_DONTWAIT)) > 0;)
        for (const struct nlmsghdr *msg = (void *)bytes; mnl_nlmsg_ok(msg, len);
             msg = mnl_nlmsg_next(msg, &len)) {
            const struct ifaddrmsg *info = mnl_nlmsg_get_payload(msg);
            changed |= mnl_nlmsg_get_payload_len(msg) >= sizeof(*info) &&
                       info->ifa_scope == RT_SCOPE_UNIVERSE;
        }
    return changed;
}
