/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/host_survey.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "runtime/net/netdev.h"
#include "runtime/net/netlink.h"
#include "runtime/net/netname.h"

#include <libmnl/libmnl.h>
#include <linux/fib_rules.h>
#include <linux/inet_diag.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>

enum {
    USES_PER_KIND_MAX = 1024,
    CONFLICTS_MAX = 16,
    ROUTE_BITS_MIN = 7, /* VPNs replace the default route with shorter ones, such as 0.0.0.0/1 */
    RESOLV_CONF_MAX = 64 << 10,
    SSH_PORT = 22,
    BRIDGE_ID_DIGITS = 12,
};

static const struct {
    const char *range;
    bool is_of_mesh;
    const char *purpose;
} fixed_ranges[] = {
    {CLAIM_GATEWAY "/32", false, "as the containers' gateway"},
    {CLAIM_HOPS, false, "between nodes"},
    {CLAIM_HOPS6, false, "between nodes"},
    {CLAIM_MESH, true, "inside encrypted tunnels"},
    {CLAIM_RELAYS, true, "inside encrypted tunnels"},
    {CLAIM_MESH6, true, "inside encrypted tunnels"},
};

/* A survey in progress. Adding something twice has no effect, so a dump may start again. */
struct surveyor {
    struct host_survey *survey;
    struct network_prefix *ranges; /* fixed_ranges, and then the caller's */
    size_t ranges_n;
    struct network_prefix *networks; /* that this node blocks */
    size_t networks_n;
    struct netdevs devs;
    size_t counts[USE_PEER + 1];
    struct network_prefix hops6;
    bool is_node;           /* Wherry has configured this machine */
    bool has_protocol;      /* a route or a rule has one of our protocol numbers */
    uint32_t first_movable; /* the lowest priority that our rules can precede */
};

/* This and the next function take over the text. */
static void add_conflict(struct surveyor *s, struct claim_conflict conflict)
{
    bool is_wanted = conflict.is_fatal || s->survey->conflicts_n < CONFLICTS_MAX;
    for (size_t i = 0; i < s->survey->conflicts_n; i++)
        is_wanted &= !str_equal(s->survey->conflicts[i].text, conflict.text);
    if (is_wanted)
        LIST_ADD(s->survey->conflicts) = conflict;
    else
        free(conflict.text);
}

static void add_warning(struct surveyor *s, char *text)
{
    add_conflict(s, (struct claim_conflict){.text = text});
}

static bool overlaps_any(const struct network_prefix *range, const struct network_prefix *list,
                         size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (range->length < list[i].length ? netprefix_contains(range, &list[i].address)
                                           : netprefix_contains(&list[i], &range->address))
            return true;
    return false;
}

static int compare_uses(const struct address_use *a, const struct address_use *b)
{
    if (a->kind != b->kind)
        return a->kind < b->kind ? -1 : 1;
    return netip_compare(&a->range.address, &b->range.address) ?: a->range.length - b->range.length;
}

static void add_use(struct surveyor *s, enum use_kind kind, struct network_prefix range)
{
    struct host_survey *survey = s->survey;
    const struct address_use use = {.kind = kind, .range = range};
    size_t low = 0, high = survey->uses_n;
    if (s->counts[kind] == USES_PER_KIND_MAX ||
        ((kind == USE_ROUTE || kind == USE_PEER) && !overlaps_any(&range, s->ranges, s->ranges_n)))
        return;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        const int order = compare_uses(&survey->uses[middle], &use);
        if (order == 0)
            return;
        if (order < 0)
            low = middle + 1;
        else
            high = middle;
    }
    LIST_ADD(survey->uses) = use;
    memmove(&survey->uses[low + 1], &survey->uses[low], (survey->uses_n - low - 1) * sizeof(use));
    survey->uses[low] = use;
    s->counts[kind]++;
}

/* --- devices ---------------------------------------------------------------------------------- */

static bool is_our_device(const struct netdev *dev)
{
    if (str_equal(dev->name, CLAIM_TUNNEL_DEVICE))
        return str_equal(dev->kind, "vxlan");
    if (str_equal(dev->name, CLAIM_MESH_DEVICE))
        return str_equal(dev->kind, "wireguard") || str_equal(dev->kind, "tun");
    return netname_is_port_name(dev->name) && str_equal(dev->kind, "veth");
}

static bool is_container_bridge(const struct netdev *dev)
{
    return str_equal(dev->kind, "bridge") &&
           (str_starts(dev->name, "docker") || strstr(dev->name, "podman") ||
            (str_starts(dev->name, "br-") &&
             strspn(dev->name + strlen("br-"), "0123456789abcdef") == BRIDGE_ID_DIGITS));
}

static void judge_device(struct surveyor *s, const struct netdev *dev)
{
    if (is_our_device(dev)) {
        s->is_node = true;
        return;
    }
    if (str_equal(dev->name, CLAIM_TUNNEL_DEVICE) || str_equal(dev->name, CLAIM_MESH_DEVICE))
        add_conflict(s, (struct claim_conflict){
                            .is_fatal = true,
                            .text = str_printf("device %s has a name that Wherry needs: rename it",
                                               dev->name)});
    else if (str_starts(dev->name, CLAIM_VETH_PREFIX))
        add_warning(s,
                    str_printf("Wherry's firewall takes device %s for a container's, because its "
                               "name starts with '" CLAIM_VETH_PREFIX "': rename it",
                               dev->name));
    else if (str_equal(dev->kind, "vxlan") && dev->vxlan_port == CLAIM_VXLAN_PORT)
        add_warning(s,
                    str_printf("VXLAN device %s uses %d/udp, which Wherry needs: give it another "
                               "port",
                               dev->name, CLAIM_VXLAN_PORT));
}

/* --- routes, which also show the machine's addresses and LANs --------------------------------- */

static bool is_our_table(uint32_t table)
{
    return (table & CLAIM_MARK_MASK) == CLAIM_MARK;
}

static void add_table_conflict(struct surveyor *s, uint32_t table)
{
    add_warning(s, str_printf("another program uses routing table %u, which Wherry needs: give it "
                              "another table",
                              table));
}

static void add_local_route(struct surveyor *s, const struct netdev *dev, struct network_prefix to)
{
    const struct in6_addr gateway = netip_from4(netname_gateway());
    const bool is_loopback = dev && str_equal(dev->name, "lo");
    if (is_loopback && netip_equal(&to.address, &gateway))
        s->is_node = true;
    else if (!is_loopback || !netprefix_contains(&s->hops6, &to.address))
        add_use(s, to.length == NETIP_BITS ? USE_ADDRESS : USE_LAN, to);
}

static void add_foreign_route(struct surveyor *s, const struct rtmsg *info,
                              const struct nlattr *const *attrs, struct network_prefix to)
{
    const struct netdev *dev = netdevs_by_index(&s->devs, netlink_u32(attrs[RTA_OIF]));
    struct in6_addr router;
    if (dev && is_our_device(dev))
        return;
    s->survey->routes_n++;
    if (is_our_table(netlink_u32(attrs[RTA_TABLE])))
        add_table_conflict(s, netlink_u32(attrs[RTA_TABLE]));
    if (netlink_address(attrs[RTA_GATEWAY], &router))
        add_use(s, USE_ROUTER, netprefix_of(&router));
    if ((info->rtm_type != RTN_UNICAST && info->rtm_type != RTN_LOCAL) ||
        info->rtm_dst_len < ROUTE_BITS_MIN || IN6_IS_ADDR_LINKLOCAL(&to.address))
        return;
    if (dev && is_container_bridge(dev))
        add_use(s, USE_BRIDGE, to);
    else if (info->rtm_type == RTN_LOCAL ||
             (dev && str_equal(dev->name, "lo") && info->rtm_protocol == RTPROT_KERNEL))
        add_local_route(s, dev, to);
    else
        add_use(s, info->rtm_protocol == RTPROT_KERNEL ? USE_LAN : USE_ROUTE, to);
}

static void survey_route(const struct nlmsghdr *msg, void *arg)
{
    struct surveyor *s = arg;
    if (!msg || msg->nlmsg_type != RTM_NEWROUTE ||
        mnl_nlmsg_get_payload_len(msg) < sizeof(struct rtmsg))
        return;
    const struct rtmsg *info = mnl_nlmsg_get_payload(msg);
    if ((info->rtm_family != AF_INET && info->rtm_family != AF_INET6) ||
        (info->rtm_flags & RTM_F_CLONED))
        return;
    const struct nlattr *attrs[RTA_TABLE + 1];
    struct network_prefix to = netprefix_all(info->rtm_family == AF_INET6);
    to.length += info->rtm_dst_len;
    netlink_attributes(msg, sizeof(*info), attrs, RTA_TABLE);
    netlink_address(attrs[RTA_DST], &to.address);
    if (info->rtm_protocol != CLAIM_PROTOCOL && info->rtm_protocol != CLAIM_MESH_PROTOCOL) {
        add_foreign_route(s, info, attrs, to);
        return;
    }
    s->has_protocol = true;
    if (info->rtm_type == RTN_UNREACHABLE && info->rtm_table == RT_TABLE_MAIN)
        LIST_ADD(s->networks) = to;
}

/* --- rules ------------------------------------------------------------------------------------ */

static bool selects_our_marks(uint32_t mark, uint32_t mask)
{
    const uint32_t bits = mask & CLAIM_MARK_MASK;
    return (mark & bits) != 0 &&
           (((mark ^ CLAIM_MARK) & bits) == 0 || ((mark ^ CLAIM_VISITOR_MARK) & mask) == 0);
}

static void survey_rule(const struct nlmsghdr *msg, void *arg)
{
    struct surveyor *s = arg;
    if (!msg)
        s->first_movable = UINT32_MAX;
    if (!msg || msg->nlmsg_type != RTM_NEWRULE ||
        mnl_nlmsg_get_payload_len(msg) < sizeof(struct fib_rule_hdr))
        return;
    const struct fib_rule_hdr *info = mnl_nlmsg_get_payload(msg);
    const struct nlattr *attrs[FRA_PROTOCOL + 1];
    uint8_t protocol = 0;
    netlink_attributes(msg, sizeof(*info), attrs, FRA_PROTOCOL);
    netlink_bytes(attrs[FRA_PROTOCOL], &protocol, sizeof(protocol));
    const uint32_t table = netlink_u32(attrs[FRA_TABLE]), mark = netlink_u32(attrs[FRA_FWMARK]);
    const uint32_t priority = netlink_u32(attrs[FRA_PRIORITY]);
    const bool is_inverted = info->flags & FIB_RULE_INVERT;
    const bool is_narrow =
        !is_inverted && (mark || info->dst_len || attrs[FRA_IIFNAME] || attrs[FRA_OIFNAME] ||
                         attrs[FRA_L3MDEV] || attrs[FRA_UID_RANGE]);
    if (protocol == CLAIM_PROTOCOL)
        s->has_protocol = true;
    else if (table == RT_TABLE_LOCAL && s->first_movable == UINT32_MAX)
        s->first_movable = priority + CLAIM_PRIORITY_ROOM;
    else if (is_our_table(table))
        add_table_conflict(s, table);
    else if (!is_inverted && selects_our_marks(mark, netlink_u32(attrs[FRA_FWMASK])))
        add_warning(s,
                    str_printf("routing rule %u also matches Wherry's marks, such as %#x: give it "
                               "another mark or a wider mask",
                               priority, CLAIM_MARK));
    else if (info->action == FR_ACT_TO_TBL && !is_narrow && priority < s->first_movable &&
             priority < CLAIM_PRIORITY)
        add_warning(s,
                    str_printf("routing rule %u comes before Wherry's and may divert containers' "
                               "traffic: move it at least %d behind the rule for the local table",
                               priority, CLAIM_PRIORITY_ROOM));
}

/* --- name servers and connections ------------------------------------------------------------- */

static void add_name_servers(struct surveyor *s, const char *path)
{
    cleanup_buf struct buf text = BUF_INIT;
    if (file_read(path, RESOLV_CONF_MAX, &text, NULL) < 0)
        return;
    for (char *rest = text.data, *line; (line = strsep(&rest, "\n"));) {
        char word[64];
        struct in6_addr address;
        if (sscanf(line, " nameserver %63s", word) == 1 && netip_parse(word, &address))
            add_use(s, USE_NAME_SERVER, netprefix_of(&address));
    }
}

static void survey_socket(const struct nlmsghdr *msg, void *arg)
{
    struct inet_diag_msg info;
    struct in6_addr peer;
    if (!msg || mnl_nlmsg_get_payload_len(msg) < sizeof(info))
        return;
    memcpy(&info, mnl_nlmsg_get_payload(msg), sizeof(info));
    memcpy(&peer, info.id.idiag_dst, sizeof(peer));
    if (info.idiag_family == AF_INET)
        peer = netip_from4((struct in_addr){info.id.idiag_dst[0]});
    add_use(arg, ntohs(info.id.idiag_sport) == SSH_PORT ? USE_SSH_CLIENT : USE_PEER,
            netprefix_of(&peer));
}

/* A kernel without tcp_diag shows none. */
static void add_connections(struct surveyor *s, uint8_t family)
{
    cleanup_netlink struct netlink *nl = NULL;
    struct err ignored;
    const struct inet_diag_req_v2 request = {.sdiag_family = family,
                                             .sdiag_protocol = IPPROTO_TCP,
                                             .idiag_states = 1U << TCP_ESTABLISHED};
    if (netlink_open(NETLINK_SOCK_DIAG, &nl, &ignored) < 0)
        return;
    netlink_dump(nl, SOCK_DIAG_BY_FAMILY, &request, sizeof(request));
    netlink_dump_run(nl, survey_socket, s, &ignored);
}

/* --- the whole machine ------------------------------------------------------------------------ */

static void judge_use(struct surveyor *s, const struct address_use *use)
{
    if (s->is_node && use_kind_is_connection(use->kind))
        return; /* nodes connect to each other at these addresses */
    for (size_t i = 0; i < ARRAY_SIZE(fixed_ranges); i++) {
        if (!address_use_is_cut(use, &s->ranges[i], NULL))
            continue;
        cleanup_free char *text = address_use_text(use);
        char *message =
            str_printf("%s is in %s, which Wherry uses %s: move it to another range, or "
                       "this node may lose it",
                       text, fixed_ranges[i].range, fixed_ranges[i].purpose);
        add_conflict(
            s, (struct claim_conflict){.is_of_mesh = fixed_ranges[i].is_of_mesh, .text = message});
    }
}

/* A bridge's subnet stands for its address and for the containers behind it. */
static void settle_uses(struct surveyor *s)
{
    struct host_survey *survey = s->survey;
    cleanup_free struct network_prefix *bridges = NULL;
    size_t bridges_n = 0, kept = 0;
    for (size_t i = 0; i < survey->uses_n; i++) {
        struct address_use use = survey->uses[i];
        if (overlaps_any(&use.range, bridges, bridges_n))
            continue;
        if (use.kind == USE_BRIDGE)
            LIST_ADD(bridges) = use.range;
        use.is_blocked = overlaps_any(&use.range, s->networks, s->networks_n);
        judge_use(s, &use);
        survey->uses[kept++] = use;
    }
    survey->uses_n = kept;
}

static int survey_machine(struct surveyor *s, struct err *err)
{
    /* Local caches keep their own servers in the other files. */
    static const char *const resolver_files[] = {
        "/etc/resolv.conf", "/run/systemd/resolve/resolv.conf",
        "/run/NetworkManager/no-stub-resolv.conf", "/run/dnsmasq/resolv.conf"};
    static const uint8_t families[] = {AF_INET, AF_INET6};
    const struct rtmsg all_routes = {.rtm_family = AF_UNSPEC};
    cleanup_netlink struct netlink *nl = NULL;
    if (netlink_open(NETLINK_ROUTE, &nl, err) < 0 || netdevs_read(nl, &s->devs, err) < 0)
        return err->code;
    for (size_t i = 0; i < s->devs.n; i++)
        judge_device(s, &s->devs.list[i]);
    netlink_dump(nl, RTM_GETROUTE, &all_routes, sizeof(all_routes));
    if (netlink_dump_run(nl, survey_route, s, err) < 0)
        return err->code;
    for (size_t i = 0; i < ARRAY_SIZE(families); i++) {
        const struct fib_rule_hdr rules = {.family = families[i]};
        struct err ignored; /* the kernel may lack the family */
        netlink_dump(nl, RTM_GETRULE, &rules, sizeof(rules));
        netlink_dump_run(nl, survey_rule, s, &ignored);
        add_connections(s, families[i]);
    }
    for (size_t i = 0; i < ARRAY_SIZE(resolver_files); i++)
        add_name_servers(s, resolver_files[i]);
    if (s->has_protocol && !s->is_node)
        add_warning(
            s, str_printf("routes or rules have protocol %d or %d, so Wherry would delete them "
                          "as its own: give them another number",
                          CLAIM_PROTOCOL, CLAIM_MESH_PROTOCOL));
    settle_uses(s);
    return 0;
}

int host_survey_init(struct host_survey *survey, const struct network_prefix *ranges, size_t n,
                     struct err *err)
{
    struct surveyor s = {.survey = survey, .hops6 = netname_range(CLAIM_HOPS6)};
    *survey = (struct host_survey){0};
    for (size_t i = 0; i < ARRAY_SIZE(fixed_ranges); i++)
        LIST_ADD(s.ranges) = netname_range(fixed_ranges[i].range);
    for (size_t i = 0; i < n; i++)
        LIST_ADD(s.ranges) = ranges[i];
    const int rc = survey_machine(&s, err);
    if (rc < 0)
        host_survey_release(survey);
    netdevs_release(&s.devs);
    free(s.ranges);
    free(s.networks);
    return rc;
}

void host_survey_release(struct host_survey *survey)
{
    for (size_t i = 0; i < survey->conflicts_n; i++)
        free(survey->conflicts[i].text);
    free(survey->conflicts);
    free(survey->uses);
    *survey = (struct host_survey){0};
}
