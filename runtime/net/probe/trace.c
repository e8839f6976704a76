/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/probe/trace.h"

#include "base/base.h"
#include "runtime/net/firewall/iptables_legacy.h"
#include "runtime/net/netlink.h"
#include "runtime/net/probe/entrance.h"
#include "runtime/net/probe/fib.h"
#include "runtime/net/probe/rule_text.h"
#include "runtime/net/probe/syn.h"
#include "runtime/net/sysctl.h"

#include <arpa/inet.h>
#include <libmnl/libmnl.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/rtnetlink.h>
#include <netinet/tcp.h>
#include <sys/param.h>

/* A packet as a chain saw it. */
struct traced_packet {
    struct fib_query at;
    uint16_t to_port;
};

struct trace {
    bool is_over; /* the reset that ends the probe has come */
    struct traced_packet first, last;
    struct rule_place untracker; /* a foreign rule that has matched before connection tracking */
    struct fib_query routed;     /* the last packet, as it was before routing */
    struct rule_place accepter;  /* the foreign rule that has accepted it just now */
    struct rule_place dropper, diverter; /* the first foreign rules that did so */
};

int trace_open(void)
{
    const struct sockaddr_nl group = {.nl_family = AF_NETLINK,
                                      .nl_groups = 1U << (NFNLGRP_NFTRACE - 1)};
    const int bytes = 1 << 20;
    cleanup_close int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER);
    if (fd < 0 || bind(fd, (const struct sockaddr *)&group, sizeof(group)) < 0)
        return -1;
    setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &bytes, sizeof(bytes));
    return steal_fd(&fd);
}

/* --- reading ---------------------------------------------------------------------------------- */

/* Only a chain's first report has the packet. */
static void note_packet(struct trace *t, const struct nlattr **attrs)
{
    const struct nlattr *transport = attrs[NFTA_TRACE_TRANSPORT_HEADER];
    struct tcphdr tcp = {0}; /* UDP has its ports in the same place */
    const struct nlattr *header = attrs[NFTA_TRACE_NETWORK_HEADER];
    struct syn_ip ip;
    if (!header ||
        !syn_read_ip(mnl_attr_get_payload(header), mnl_attr_get_payload_len(header), &ip))
        return;
    if (transport)
        memcpy(&tcp, mnl_attr_get_payload(transport),
               MIN(sizeof(tcp), mnl_attr_get_payload_len(transport)));
    t->is_over |= ip.protocol == IPPROTO_TCP && tcp.th_flags == TH_RST;
    if (t->is_over)
        return;
    const struct traced_packet now = {.at = {.to = ip.to,
                                             .from = ip.from,
                                             .in = ntohl(netlink_u32(attrs[NFTA_TRACE_IIF])),
                                             .out = ntohl(netlink_u32(attrs[NFTA_TRACE_OIF]))},
                                      .to_port = tcp.th_dport};
    if (!t->diverter.table[0] && netip_equal(&now.at.from, &t->last.at.from) &&
        (!netip_equal(&now.at.to, &t->last.at.to) || now.to_port != t->last.to_port))
        t->diverter = t->accepter;
    if (netip_is_none(&t->first.at.to))
        t->first = now;
    t->last = now;
}

static void read_name(const struct nlattr *attr, char out[RULE_TEXT_NAME])
{
    if (attr && mnl_attr_validate(attr, MNL_TYPE_NUL_STRING) == 0)
        str_fill(out, RULE_TEXT_NAME, mnl_attr_get_str(attr));
}

static void note_report(struct trace *t, const struct nlmsghdr *msg)
{
    const struct nfgenmsg *info = mnl_nlmsg_get_payload(msg);
    const struct nlattr *attrs[NFTA_TRACE_POLICY + 1], *verdict[NFTA_VERDICT_CODE + 1];
    if (mnl_nlmsg_get_payload_len(msg) < sizeof(*info))
        return;
    struct rule_place place = {.family = info->nfgen_family};
    netlink_attributes(msg, sizeof(*info), attrs, NFTA_TRACE_POLICY);
    netlink_nested(attrs[NFTA_TRACE_VERDICT], verdict, NFTA_VERDICT_CODE);
    read_name(attrs[NFTA_TRACE_TABLE], place.table);
    read_name(attrs[NFTA_TRACE_CHAIN], place.chain);
    netlink_bytes(attrs[NFTA_TRACE_RULE_HANDLE], &place.handle, sizeof(place.handle));
    place.handle = be64toh(place.handle);
    note_packet(t, attrs);
    if (!t->is_over)
        t->last.at.mark = ntohl(netlink_u32(attrs[NFTA_TRACE_MARK]));
    if (!t->last.at.out || !t->last.at.in)
        t->routed = t->last.at;
    t->accepter = (struct rule_place){0};
    const struct nlattr *code = attrs[NFTA_TRACE_POLICY] ?: verdict[NFTA_VERDICT_CODE];
    if (!code || str_starts(place.table, CLAIM_TABLE))
        return;
    if (place.handle && str_equal(place.table, "raw"))
        t->untracker = place;
    if (ntohl(netlink_u32(code)) == NF_DROP && !t->dropper.table[0])
        t->dropper = place;
    else if (ntohl(netlink_u32(code)) == NF_ACCEPT && place.handle)
        t->accepter = place;
}

static void read_trace(int fd, struct trace *t)
{
    alignas(struct nlmsghdr) char buffer[8192];
    for (ssize_t n; (n = recv(fd, buffer, sizeof(buffer), MSG_DONTWAIT)) > 0;) {
        int rest = (int)n;
        for (const struct nlmsghdr *msg = (const void *)buffer; mnl_nlmsg_ok(msg, rest);
             msg = mnl_nlmsg_next(msg, &rest))
            note_report(t, msg);
    }
}

/* --- explaining ------------------------------------------------------------------------------- */

static void put_route_command(const struct fib_query *q, const struct netdev *in, struct buf *out)
{
    char text[INET6_ADDRSTRLEN];
    buf_printf(out, " (see 'ip rule' and 'ip route get %s", netip_text(&q->to, text));
    if (in)
        buf_printf(out, " from %s iif %s", netip_text(&q->from, text), in->name);
    if (q->mark)
        buf_printf(out, " mark %#x", q->mark);
    buf_puts(out, "')");
}

void trace_explain_rejection(const struct trace_network *network, const struct fib_query *q,
                             struct buf *out)
{
    const struct netdev *in = netdevs_by_index(network->devs, q->in);
    const bool by_mark =
        in && (in->src_valid_mark || sysctl_get("ipv4/conf/all/src_valid_mark") > 0);
    const struct fib_query back = {.to = q->from, .mark = by_mark ? q->mark : 0};
    const long rule = fib_find_rule(network->route, *q, 0);
    if (in && netip_is4(&q->to) && !in->forwarding) {
        buf_printf(out, "net.ipv4.conf.%s.forwarding is 0", in->name);
        return;
    }
    if (rule >= 0)
        buf_printf(out, "routing rule %ld leaves the probe without a valid route", rule);
    else if (in && netip_is4(&q->to) &&
             (in->rp_filter || sysctl_get("ipv4/conf/all/rp_filter") > 0) &&
             fib_lookup(network->route, back).out != in->index)
        buf_printf(out, "the probe fails the reverse path check (rp_filter%s)",
                   back.mark ? " with src_valid_mark" : "");
    else
        buf_puts(out, "the probe has no route");
    put_route_command(q, in, out);
}

static void explain_routing(const struct trace_network *network, const struct trace *t,
                            struct buf *out)
{
    struct fib_query q = t->routed;
    const struct netdev *in = netdevs_by_index(network->devs, q.in);
    const struct netdev *exit = netdevs_by_index(network->devs, t->last.at.out);
    q.out = 0;
    const struct fib_route route = fib_lookup(network->route, q);
    const bool is_our_table = (route.table & CLAIM_MARK_MASK) == CLAIM_MARK;
    /* The node's own packets may rightly leave: its replies, and its probes of other nodes. */
    const bool may_leave =
        !in && (t->last.at.out == t->first.at.in || route.table == RT_TABLE_MAIN);
    if (in && !route.out) {
        trace_explain_rejection(network, &q, out);
    } else if (exit && route.is_unicast && !entrance_is_inward(exit) && !may_leave &&
               !is_our_table) {
        const long rule = fib_find_rule(network->route, q, route.table);
        if (rule >= 0)
            buf_printf(out, "routing rule %ld and table %u send the probe to %s", rule, route.table,
                       exit->name);
        else
            buf_printf(out, "a route sends the probe to %s", exit->name);
        put_route_command(&q, in, out);
    } else if (exit && t->last.at.mark && str_equal(exit->name, NETNAME_TUNNEL)) {
        buf_printf(out,
                   "a firewall gives the probe the mark %#x, which the tunnel's packet inherits",
                   t->last.at.mark);
    } else if (t->untracker.table[0]) {
        rule_text_describe(network->filter, &t->untracker, out);
        buf_puts(out, " may keep the probe from being tracked");
    } else if (!entrance_is_inward(exit) && iptables_legacy_is_used(!netip_is4(&q.to))) {
        buf_puts(out, "a rule of legacy iptables may drop the probe (see 'iptables-legacy -L -v')");
    }
}

void trace_explain(int fd, const struct trace_network *network, struct buf *out)
{
    struct trace t = {0};
    read_trace(fd, &t);
    if (t.diverter.table[0]) {
        rule_text_describe(network->filter, &t.diverter, out);
        buf_puts(out, " diverts the probe");
    } else if (t.dropper.table[0]) {
        rule_text_describe(network->filter, &t.dropper, out);
        buf_puts(out, " drops the probe");
    } else if (!netip_is_none(&t.last.at.to)) {
        explain_routing(network, &t, out);
    }
}
