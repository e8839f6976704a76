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
    *(struct fib_route *)arg = (struct fib_route){.out = netlink_u32(attrs[RTA_OIF]),
                                                  .table = netlink_u32(attrs[RTA_TABLE]),
                                                  .is_unicast = info->rtm_type == RTN_UNICAST,
                                                  .has_gateway = attrs[RTA_GATEWAY] != NULL};
}

struct fib_route fib_lookup(struct netlink *nl, struct fib_query query)
{
    const struct rtmsg info = {.rtm_family = AF_INET,
                               .rtm_dst_len = 32,
                               .rtm_src_len = 32,
                               .rtm_flags = RTM_F_LOOKUP_TABLE};
    struct fib_route route = {0};
    struct err rejected;
    struct nlmsghdr *msg = netlink_dump(nl, RTM_GETROUTE, &info, sizeof(info));
    msg->nlmsg_flags = NLM_F_REQUEST | NLM_F_ACK;
    mnl_attr_put_u32(msg, RTA_DST, query.to.s_addr);
    mnl_attr_put_u32(msg, RTA_SRC, query.from.s_addr);
    mnl_attr_put_u32(msg, RTA_IIF, query.in);
    mnl_attr_put_u32(msg, RTA_OIF, query.out);
    mnl_attr_put_u32(msg, RTA_MARK, query.mark);
    netlink_dump_run(nl, on_fib_route, &route, &rejected);
    return route;
}

static void on_fib_destination(const struct nlmsghdr *msg, void *arg)
{
    struct in_addr *found = arg;
    const struct nlattr *attrs[RTA_DST + 1];
    if (!msg || found->s_addr || mnl_nlmsg_get_payload_len(msg) < sizeof(struct rtmsg))
        return;
    const struct rtmsg *info = mnl_nlmsg_get_payload(msg);
    netlink_attributes(msg, sizeof(*info), attrs, RTA_DST);
    const uint32_t first = ntohl(netlink_u32(attrs[RTA_DST]));
    if (first && first < INADDR_UNSPEC_GROUP) /* in a subnet, take an address near its end */
        found->s_addr =
            htonl(info->rtm_dst_len < 30 ? (first | UINT32_MAX >> info->rtm_dst_len) - 2 : first);
}

struct in_addr fib_find_destination(struct netlink *nl, uint32_t index)
{
    const struct rtmsg filter = {.rtm_family = AF_INET, .rtm_type = RTN_UNICAST};
    struct in_addr found = {0};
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

static bool is_in_prefix(struct in_addr address, const struct nlattr *first, unsigned bits)
{
    return bits == 0 ||
           (bits <= 32 && ntohl(address.s_addr ^ netlink_u32(first)) >> (32 - bits) == 0);
}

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
    const bool matches =
        is_in_prefix(s->query.from, attrs[FRA_SRC], rule->src_len) &&
        is_in_prefix(s->query.to, attrs[FRA_DST], rule->dst_len) &&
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
    const struct fib_rule_hdr info = {.family = AF_INET};
    struct fib_search search = {.query = query, .in = "lo", .table = table, .priority = -1};
    struct err failed;
    if (query.in)
        if_indextoname(query.in, search.in);
    netlink_dump(nl, RTM_GETRULE, &info, sizeof(info));
    netlink_dump_run(nl, on_fib_rule, &search, &failed);
    return search.priority;
}
