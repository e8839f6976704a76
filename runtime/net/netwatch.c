/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/netwatch.h"

#include "base/base.h"
#include "runtime/net/netlink.h"
#include "runtime/net/netname.h"

#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/netconf.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
    RECEIVE_BYTES = 32768,
    QUEUE_BYTES = 1 << 20,
};

int netwatch_open(int bus, struct err *err)
{
    static const unsigned char routes[] = {
        RTNLGRP_LINK,      RTNLGRP_IPV4_IFADDR, RTNLGRP_IPV4_ROUTE,   RTNLGRP_IPV6_ROUTE,
        RTNLGRP_IPV4_RULE, RTNLGRP_IPV6_RULE,   RTNLGRP_IPV4_NETCONF, RTNLGRP_IPV6_NETCONF};
    static const unsigned char tables[] = {NFNLGRP_NFTABLES};
    const unsigned char *groups = bus == NETLINK_ROUTE ? routes : tables;
    size_t n = bus == NETLINK_ROUTE ? sizeof(routes) : sizeof(tables);
    const int size = QUEUE_BYTES;
    struct sockaddr_nl address = {.nl_family = AF_NETLINK};
    for (size_t i = 0; i < n; i++)
        address.nl_groups |= 1U << (groups[i] - 1);
    int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, bus);
    if (fd < 0)
        return err_errno(err, errno, "open netlink socket");
    (void)setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &size, sizeof(size));
    if (bind(fd, (const struct sockaddr *)&address, sizeof(address)) == 0)
        return fd;
    int saved = errno;
    close(fd);
    return err_errno(err, saved, "bind netlink socket");
}

/* One link of the machine's own came up: routes by it went when it was down, without a word. */
static bool came_up(const struct nlmsghdr *msg)
{
    const struct ifinfomsg *info = mnl_nlmsg_get_payload(msg);
    const struct nlattr *attrs[IFLA_IFNAME + 1];
    if (mnl_nlmsg_get_payload_len(msg) < sizeof(*info) || !(info->ifi_change & IFF_UP) ||
        !(info->ifi_flags & IFF_UP))
        return false;
    netlink_attributes(msg, sizeof(*info), attrs, IFLA_IFNAME);
    return attrs[IFLA_IFNAME] && !netname_is_port_name(mnl_attr_get_str(attrs[IFLA_IFNAME]));
}

/* A new link is announced with all its settings, and a change with only one. */
static bool is_changed_setting(const struct nlmsghdr *msg)
{
    const struct nlattr *attrs[NETCONFA_PROXY_NEIGH + 1];
    netlink_attributes(msg, sizeof(struct netconfmsg), attrs, NETCONFA_PROXY_NEIGH);
    return (attrs[NETCONFA_FORWARDING] || attrs[NETCONFA_RP_FILTER]) &&
           !attrs[NETCONFA_PROXY_NEIGH];
}

static bool was_our_route(const struct nlmsghdr *msg)
{
    const struct rtmsg *info = mnl_nlmsg_get_payload(msg);
    return mnl_nlmsg_get_payload_len(msg) >= sizeof(*info) &&
           info->rtm_protocol == NETNAME_PROTOCOL;
}

static bool disturbs(const struct nlmsghdr *msg)
{
    switch (msg->nlmsg_type) {
    case RTM_NEWLINK:
        return came_up(msg);
    case RTM_NEWADDR: /* with one that goes, routes go that have it as their source */
    case RTM_DELADDR:
    case RTM_NEWRULE: /* ours may have to move */
    case RTM_DELRULE:
        return true;
    case RTM_NEWNETCONF:
        return is_changed_setting(msg);
    case RTM_DELROUTE:
        return was_our_route(msg);
    case NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_NEWGEN: /* the end of each change */
        return true;
    default:
        return false;
    }
}

static enum netwatch_change judge_event(const struct nlmsghdr *msg)
{
    if (disturbs(msg))
        return NETWATCH_REPAIR;
    /* Router advertisements renew IPv6 routes all the time. */
    const uint8_t *family = mnl_nlmsg_get_payload(msg);
    const bool is_route = (msg->nlmsg_type == RTM_NEWROUTE || msg->nlmsg_type == RTM_DELROUTE) &&
                          mnl_nlmsg_get_payload_len(msg) > 0 && *family == AF_INET;
    return is_route && !was_our_route(msg) ? NETWATCH_ROUTES : NETWATCH_NONE;
}

enum netwatch_change netwatch_read(int fd)
{
    alignas(struct nlmsghdr) char buffer[RECEIVE_BYTES];
    enum netwatch_change change = NETWATCH_NONE;
    for (;;) {
        ssize_t got = recv(fd, buffer, sizeof(buffer), 0);
        if (got < 0 && errno == EINTR)
            continue;
        if (got < 0 && errno == ENOBUFS) { /* more than it could hold: it may have been that */
            change = NETWATCH_REPAIR;
            continue;
        }
        if (got <= 0)
            return change;
        int left = (int)got;
        for (const struct nlmsghdr *msg = (const void *)buffer; mnl_nlmsg_ok(msg, left);
             msg = mnl_nlmsg_next(msg, &left)) {
            const enum netwatch_change event = judge_event(msg);
            if (event > change && !netlink_is_own(msg))
                change = event;
        }
    }
}
