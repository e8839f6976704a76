/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/netrule.h"

#include "base/base.h"
#include "runtime/net/netlink.h"

#include <libmnl/libmnl.h>
#include <linux/fib_rules.h>
#include <linux/rtnetlink.h>

enum {
    MAIN_PRIORITY = 32766,
    /* A rule that is added without a priority gets the one before the first. Leave it some. */
    SPARE_PRIORITIES = CLAIM_PRIORITY_ROOM - NET_RULE_KINDS - 1,
    HOST_ROUTES_ONLY = 31, /* as suppress_prefixlength */
};

struct placed_rule {
    struct net_rule rule;
    uint32_t priority;
};

/* The rules of one family, which the kernel lists by priority. */
struct rule_list {
    bool six;
    struct placed_rule *ours;
    size_t ours_n;
    bool has_local;
    uint32_t local_priority;   /* of the rule for the local table */
    uint32_t foreign_priority; /* of the first foreign rule that we can precede */
};

static void note_foreign_rule(struct rule_list *list, uint8_t action, uint32_t table,
                              uint32_t priority)
{
    if (table == RT_TABLE_LOCAL && !list->has_local) {
        list->has_local = true;
        list->local_priority = priority;
    } else if (list->has_local && (action == FR_ACT_TO_TBL || action == FR_ACT_GOTO) &&
               priority > list->local_priority + SPARE_PRIORITIES + NET_RULE_KINDS &&
               priority < list->foreign_priority) {
        list->foreign_priority = priority;
    }
}

static void on_rule(const struct nlmsghdr *msg, void *arg)
{
    struct rule_list *list = arg;
    if (!msg) {
        free(list->ours);
        *list = (struct rule_list){.six = list->six, .foreign_priority = MAIN_PRIORITY};
        return;
    }
    const struct fib_rule_hdr *info = mnl_nlmsg_get_payload(msg);
    if (msg->nlmsg_type != RTM_NEWRULE || mnl_nlmsg_get_payload_len(msg) < sizeof(*info))
        return;
    const struct nlattr *attrs[FRA_PROTOCOL + 1];
    netlink_attributes(msg, sizeof(*info), attrs, FRA_PROTOCOL);
    const uint32_t table = netlink_u32(attrs[FRA_TABLE]);
    struct placed_rule found = {{.six = list->six}, netlink_u32(attrs[FRA_PRIORITY])};
    uint8_t protocol = 0;
    netlink_bytes(attrs[FRA_PROTOCOL], &protocol, sizeof(protocol));
    if (protocol != NETNAME_PROTOCOL) {
        note_foreign_rule(list, info->action, table, found.priority);
        return;
    }
    if (attrs[FRA_IIFNAME]) {
        found.rule.kind = NET_RULE_TUNNEL;
    } else if (netlink_address(attrs[FRA_DST], &found.rule.to.address)) {
        found.rule.kind = NET_RULE_RANGE;
        found.rule.to.length = (uint8_t)(netprefix_all(list->six).length + info->dst_len);
    } else {
        found.rule.mark = table;
        netlink_address(attrs[FRA_SRC], &found.rule.from);
    }
    LIST_ADD(list->ours) = found;
}

static void request_rule(struct netlink *nl, uint16_t type, const struct placed_rule *placed)
{
    const struct net_rule *rule = &placed->rule;
    const struct fib_rule_hdr header = {.family = rule->six ? AF_INET6 : AF_INET,
                                        .action = FR_ACT_TO_TBL};
    struct nlmsghdr *msg =
        netlink_request(nl, type, type == RTM_NEWRULE ? NLM_F_CREATE : 0, &header, sizeof(header),
                        "routing rule %u", placed->priority);
    struct fib_rule_hdr *info = mnl_nlmsg_get_payload(msg);
    mnl_attr_put_u32(msg, FRA_PRIORITY, placed->priority);
    mnl_attr_put_u8(msg, FRA_PROTOCOL, NETNAME_PROTOCOL);
    mnl_attr_put_u32(msg, FRA_TABLE, rule->kind == NET_RULE_MARK ? rule->mark : RT_TABLE_MAIN);
    if (rule->kind == NET_RULE_TUNNEL) {
        mnl_attr_put_strz(msg, FRA_IIFNAME, NETNAME_TUNNEL);
        mnl_attr_put_u32(msg, FRA_FWMARK, NETNAME_MARK);
        mnl_attr_put_u32(msg, FRA_FWMASK, NETNAME_MARK_MASK);
    } else if (rule->kind == NET_RULE_RANGE) {
        info->dst_len = (uint8_t)netprefix_bits(&rule->to);
        netlink_put_address(msg, FRA_DST, &rule->to.address);
        if (!rule->six) /* the unused part of the pool may be behind the VPN */
            mnl_attr_put_u32(msg, FRA_SUPPRESS_PREFIXLEN, HOST_ROUTES_ONLY);
    } else if (netip_is_none(&rule->from)) {
        mnl_attr_put_u32(msg, FRA_FWMARK, rule->mark);
    } else {
        info->src_len = rule->six ? NETIP_BITS : NETIP_BITS - NETIP_4_BITS;
        netlink_put_address(msg, FRA_SRC, &rule->from);
    }
}

/* Remove @wanted from @list. Returns false if it is not there. */
static bool take_rule(struct rule_list *list, const struct placed_rule *wanted)
{
    for (size_t i = 0; i < list->ours_n; i++) {
        if (list->ours[i].priority == wanted->priority &&
            netplan_compare_rules(&list->ours[i].rule, &wanted->rule) == 0) {
            list->ours[i] = list->ours[--list->ours_n];
            return true;
        }
    }
    return false;
}

static void request_changes(struct netlink *nl, struct rule_list *list,
                            const struct net_rule *wanted, size_t wanted_n, bool ahead)
{
    static const uint32_t offsets[NET_RULE_KINDS] = {
        [NET_RULE_TUNNEL] = 0, [NET_RULE_MARK] = 1, [NET_RULE_RANGE] = 2};
    uint32_t first = NETNAME_RULE_PRIORITY - offsets[NET_RULE_MARK];
    if (ahead && first + NET_RULE_KINDS > list->foreign_priority)
        first = list->foreign_priority - NET_RULE_KINDS;
    for (size_t i = 0; i < wanted_n; i++) {
        const struct placed_rule placed = {wanted[i], first + offsets[wanted[i].kind]};
        if (wanted[i].six != list->six ||
            (wanted[i].kind == NET_RULE_RANGE && list->foreign_priority == MAIN_PRIORITY))
            continue;
        if (!take_rule(list, &placed))
            request_rule(nl, RTM_NEWRULE, &placed);
    }
    /* A rule for a mark must never be without the tunnel's rule before it. */
    for (int last = 0; last < 2; last++)
        for (size_t i = 0; i < list->ours_n; i++)
            if ((list->ours[i].rule.kind == NET_RULE_TUNNEL) == last)
                request_rule(nl, RTM_DELRULE, &list->ours[i]);
}

int netrule_sync(struct netlink *nl, const struct net_rule *wanted, size_t wanted_n, bool ahead,
                 struct err *err)
{
    const int families_n = network_has_ipv6() ? 2 : 1;
    int rc = 0;
    for (int six = 0; rc == 0 && six < families_n; six++) {
        const struct fib_rule_hdr info = {.family = six ? AF_INET6 : AF_INET};
        struct rule_list list = {.six = six};
        netlink_dump(nl, RTM_GETRULE, &info, sizeof(info));
        rc = netlink_dump_run(nl, on_rule, &list, err);
        if (rc == 0) {
            request_changes(nl, &list, wanted, wanted_n, ahead);
            rc = netlink_flush(nl, err);
        }
        free(list.ours);
    }
    return rc;
}
