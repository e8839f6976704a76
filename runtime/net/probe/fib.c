/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/probe/fib.h"

#include "base/base.h"
#include "runtime/net/claims.h"
#include "runtime/net/netlink.h"

#include <libmnl/libmnl.h>
#include <linux/fib_rules.h>
#include <linux/rtnetlink.h>
#include <net/if.h>

static void on_fib_route(const struct nlmsghdr *msg, void *arg)
{
    const struct nlattr *attrs[RTA_TABLE + 1];
    if (!msg || mnl_nlmsg_get_payload_len(msg) < sizeof(struct rtmsg))
        return;
    const struct rtmsg *info = mnl_nlmsg_get_payload(msg);
    netlink_attributes(msg, sizeof(*info), attrs, RTA_TABLE);
    struct fib_route *route = arg;
    *route = (struct fib_route){.out = netlink_u32(attrs[RTA_OIF]),
                                .table = netlink_u32(attrs[RTA_TABLE]),
                                .is_unicast = info->rtm_type == RTN_UNICAST};
    netlink_address(attrs[RTA_GATEWAY], &route->gateway);
}

static uint8_t family_of(const struct in6_addr *address)
{
    return netip_is4(address) ? AF_INET : AF_INET6;
}

/* A missing @first address stands for all addresses. */
static struct network_prefix read_prefix(uint8_t family, const struct nlattr *first, uint8_t bits)
{
    struct network_prefix prefix = netprefix_all(family == AF_INET6);
    netlink_address(first, &prefix.address);
    prefix.length += bits;
    return prefix;
}

struct fib_route fib_lookup(struct netlink *nl, struct fib_query query)
{
    const bool six = !netip_is4(&query.to);
    const struct rtmsg info = {.rtm_family = family_of(&query.to),
                               .rtm_dst_len = six ? 128 : 32,
                               .rtm_src_len = six ? 128 : 32,
                               .rtm_flags = six ? 0 : RTM_F_LOOKUP_TABLE};
    struct fib_route route = {0};
    struct err rejected;
    struct nlmsghdr *msg = netlink_dump(nl, RTM_GETROUTE, &info, sizeof(info));
    msg->nlmsg_flags = NLM_F_REQUEST | NLM_F_ACK;
    netlink_put_address(msg, RTA_DST, &query.to);
    if (!netip_is_none(&query.from))
        netlink_put_address(msg, RTA_SRC, &query.from);
    mnl_attr_put_u32(msg, RTA_IIF, query.in);
    mnl_attr_put_u32(msg, RTA_OIF, query.out);
    mnl_attr_put_u32(msg, RTA_MARK, query.mark);
    netlink_dump_run(nl, on_fib_route, &route, &rejected);
    return route;
}

static void on_fib_neighbor(const struct nlmsghdr *msg, void *arg)
{
    if (!msg || mnl_nlmsg_get_payload_len(msg) < sizeof(struct ndmsg))
        return;
    const struct ndmsg *info = mnl_nlmsg_get_payload(msg);
    *(bool *)arg = info->ndm_state & (NUD_FAILED | NUD_INCOMPLETE);
}

bool fib_is_gateway_silent(struct netlink *nl, const struct fib_route *route)
{
    const struct ndmsg info = {.ndm_family = family_of(&route->gateway),
                               .ndm_ifindex = (int)route->out};
    bool is_silent = false;
    struct err unknown;
    struct nlmsghdr *msg = netlink_dump(nl, RTM_GETNEIGH, &info, sizeof(info));
    msg->nlmsg_flags = NLM_F_REQUEST | NLM_F_ACK;
    netlink_put_address(msg, NDA_DST, &route->gateway);
    netlink_dump_run(nl, on_fib_neighbor, &is_silent, &unknown);
    return is_silent;
}

struct in6_addr fib_address_in(const struct network_prefix *subnet)
{
    struct in6_addr address = netprefix_last(subnet);
    if (subnet->length <= NETIP_BITS - 2)
        address.s6_addr[15] -= 2;
    return address;
}

static void on_fib_destination(const struct nlmsghdr *msg, void *arg)
{
    struct in6_addr *found = arg;
    const struct nlattr *attrs[RTA_DST + 1];
    if (!msg || !netip_is_none(found) || mnl_nlmsg_get_payload_len(msg) < sizeof(struct rtmsg))
        return;
    const struct rtmsg *info = mnl_nlmsg_get_payload(msg);
    netlink_attributes(msg, sizeof(*info), attrs, RTA_DST);
    const struct network_prefix to =
        read_prefix(info->rtm_family, attrs[RTA_DST], info->rtm_dst_len);
    const struct in6_addr address = fib_address_in(&to);
    if (info->rtm_dst_len > 1 && !IN6_IS_ADDR_LINKLOCAL(&address))
        *found = address;
}

struct in6_addr fib_find_destination(struct netlink *nl, uint32_t index, bool six)
{
    const struct rtmsg filter = {.rtm_family = six ? AF_INET6 : AF_INET, .rtm_type = RTN_UNICAST};
    struct in6_addr found = {0};
    struct err failed;
    mnl_attr_put_u32(netlink_dump(nl, RTM_GETROUTE, &filter, sizeof(filter)), RTA_OIF, index);
    netlink_dump_run(nl, on_fib_destination, &found, &failed);
    return found;
}

struct fib_search {
    struct fib_query query;
    char in[IF_NAMESIZE];
    uint32_t table;
    long priority;
};

static void on_fib_rule(const struct nlmsghdr *msg, void *arg)
{
    struct fib_search *s = arg;
    const struct nlattr *attrs[FRA_PROTOCOL + 1];
    uint8_t protocol = 0;
    if (!msg || s->priority >= 0 || mnl_nlmsg_get_payload_len(msg) < sizeof(struct fib_rule_hdr))
        return;
    const struct fib_rule_hdr *rule = mnl_nlmsg_get_payload(msg);
    netlink_attributes(msg, sizeof(*rule), attrs, FRA_PROTOCOL);
    netlink_bytes(attrs[FRA_PROTOCOL], &protocol, sizeof(protocol));
    const struct network_prefix from = read_prefix(rule->family, attrs[FRA_SRC], rule->src_len);
    const struct network_prefix to = read_prefix(rule->family, attrs[FRA_DST], rule->dst_len);
    const bool matches =
        (!rule->src_len || netprefix_contains(&from, &s->query.from)) &&
        netprefix_contains(&to, &s->query.to) &&
        (!attrs[FRA_IIFNAME] || str_equal(mnl_attr_get_str(attrs[FRA_IIFNAME]), s->in)) &&
        !((s->query.mark ^ netlink_u32(attrs[FRA_FWMARK])) & netlink_u32(attrs[FRA_FWMASK]));
    if (protocol == CLAIM_PROTOCOL || protocol == RTPROT_KERNEL ||
        matches == !!(rule->flags & FIB_RULE_INVERT))
        return;
    if (rule->action >= FR_ACT_BLACKHOLE ||
        (s->table ? netlink_u32(attrs[FRA_TABLE]) == s->table
                  : rule->src_len || rule->dst_len || attrs[FRA_IIFNAME]))
        s->priority = netlink_u32(attrs[FRA_PRIORITY]);
}

long fib_find_rule(struct netlink *nl, struct fib_query query, uint32_t table)
{
    const struct fib_rule_hdr info = {.family = family_of(&query.to)};
    struct fib_search search = {.query = query, .in = "lo", .table = table, .priority = -1};
    struct err failed;
    if (query.in)
        if_indextoname(query.in, search.in);
    netlink_dump(nl, RTM_GETRULE, &info, sizeof(info));
    netlink_dump_run(nl, on_fib_rule, &search, &failed);
    return search.priority;
}
