/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/builder/sandbox_net.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/os/process.h"
#include "runtime/builder/build_sandbox.h"
#include "runtime/common/cgroup.h"
#include "runtime/net/firewall/nft_table.h"
#include "runtime/net/firewall/ruleset_match.h"
#include "runtime/net/netdev.h"
#include "runtime/net/netlink.h"
#include "runtime/net/netns.h"
#include "runtime/net/netroute.h"

#include <arpa/inet.h>
#include <errno.h>
#include <ifaddrs.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <poll.h>
#include <sys/mman.h>
#include <unistd.h>

#define ROUTER_TAP      "eth0"
#define ROUTER_LINK     "build"
#define ROUTER_ADDRESS  "169.254.78.1"
#define SANDBOX_ADDRESS "169.254.78.2"

enum {
    READY_MS = 30000,
    LINK_BITS = 30,
    MTU = 65520,
    LOOPBACK_MTU = 65536,
};

static struct in6_addr address_of(const char *text)
{
    struct in6_addr address;
    check(netip_parse(text, &address));
    return address;
}

/* Begin a rule for packets of IPv4 to @prefix. */
static struct nftnl_rule *rule_to(struct nft_batch *b, const struct network_prefix *prefix)
{
    uint32_t mask = htonl((uint32_t)(0xffffffff00000000ULL >> netprefix_bits(prefix)));
    uint32_t address = netip_to4(&prefix->address).s_addr & mask;
    struct nftnl_rule *rule = nft_rule(b, "forward");
    nft_payload(rule, NFT_PAYLOAD_NETWORK_HEADER, 16, 4, NFT_REG_1);
    nft_and(rule, NFT_REG_1, &mask, 4);
    nft_compare(rule, NFT_CMP_EQ, NFT_REG_1, &address, 4);
    return rule;
}

static void refuse(struct nft_batch *b, const struct network_prefix *prefix)
{
    if (!netprefix_is4(prefix))
        return; /* a build has no IPv6 */
    struct nftnl_rule *rule = rule_to(b, prefix);
    nft_reject(rule, NFT_REJECT_ICMPX_UNREACH, NFT_REJECT_ICMPX_ADMIN_PROHIBITED);
    nft_rule_end(b, rule);
}

/* The caller frees *@ret. */
static int list_closed(const struct sandbox_filter *filter, struct network_prefix **ret,
                       size_t *ret_n, struct err *err)
{
    static const char *const local[] = {"0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16",
                                        "224.0.0.0/3"};
    struct network_prefix *closed = NULL;
    size_t closed_n = 0;
    struct ifaddrs *all;
    if (getifaddrs(&all) < 0)
        return err_errno(err, errno, "list this node's addresses");
    for (size_t i = 0; i < filter->closed_n; i++)
        LIST_ADD(closed) = filter->closed[i];
    for (size_t i = 0; i < ARRAY_SIZE(local); i++) {
        struct network_prefix prefix;
        check(netprefix_parse(local[i], &prefix));
        LIST_ADD(closed) = prefix;
    }
    for (const struct ifaddrs *a = all; a; a = a->ifa_next) {
        struct sockaddr_in in;
        if (!a->ifa_addr || a->ifa_addr->sa_family != AF_INET)
            continue;
        memcpy(&in, a->ifa_addr, sizeof(in));
        const struct in6_addr address = netip_from4(in.sin_addr);
        LIST_ADD(closed) = netprefix_of(&address);
    }
    freeifaddrs(all);
    *ret = closed;
    *ret_n = closed_n;
    return 0;
}

bool sandbox_net_reaches(const struct sandbox_filter *filter, const struct in6_addr *address)
{
    cleanup_free struct network_prefix *closed = NULL;
    size_t n = 0;
    bool reaches = list_closed(filter, &closed, &n, &(struct err){0}) == 0;
    for (size_t i = 0; i < n; i++)
        reaches &= !netprefix_contains(&closed[i], address);
    return reaches || (filter->joined && netprefix_contains(filter->joined, address));
}

/* With another source, the router's own answers would go to that address. */
static void guard_source(struct nft_batch *b)
{
    const struct in6_addr sandbox = address_of(SANDBOX_ADDRESS);
    nft_base_chain(b, "source", "filter", NF_INET_PRE_ROUTING, PRIORITY_RAW);
    struct nftnl_rule *rule = nft_rule(b, "source");
    match_ipv4(rule);
    match_address(rule, match_ip4.source, NFT_CMP_EQ, netip_to4(&sandbox));
    rule_end_verdict(b, rule, NF_ACCEPT);
    rule = nft_rule(b, "source");
    match_device(rule, NFT_META_IIFNAME, NFT_CMP_EQ, ROUTER_LINK);
    rule_end_verdict(b, rule, NF_DROP);
}

static int build_filter(struct nft_batch *b, const struct sandbox_filter *filter, struct err *err)
{
    cleanup_free struct network_prefix *closed = NULL;
    size_t closed_n = 0;
    if (list_closed(filter, &closed, &closed_n, err) < 0)
        return err->code;
    guard_source(b);
    nft_base_chain(b, "snat", "nat", NF_INET_POST_ROUTING, PRIORITY_SRCNAT);
    struct nftnl_rule *rule = nft_rule(b, "snat");
    match_device(rule, NFT_META_OIFNAME, NFT_CMP_EQ, ROUTER_TAP);
    nft_masquerade(rule);
    nft_rule_end(b, rule);
    nft_base_chain(b, "forward", "filter", NF_INET_FORWARD, PRIORITY_FILTER);
    rule = nft_rule(b, "forward");
    match_device(rule, NFT_META_IIFNAME, NFT_CMP_EQ, ROUTER_TAP);
    rule_end_verdict(b, rule, NF_ACCEPT);
    if (filter->joined)
        rule_end_verdict(b, rule_to(b, filter->joined), NF_ACCEPT);
    for (size_t i = 0; i < closed_n; i++)
        refuse(b, &closed[i]);
    nft_batch_end(b);
    return 0;
}

/* Bring link @name of the calling thread's namespace up, with @address and a default route by
 * @gateway, which may be NULL. */
static int set_up_link(const char *name, const char *address, const char *gateway, struct err *err)
{
    cleanup_netlink struct netlink *nl = NULL;
    cleanup_netdevs struct netdevs devs = {0};
    const struct in6_addr own = address_of(address);
    if (netlink_open(NETLINK_ROUTE, &nl, err) < 0 || netdevs_read(nl, &devs, err) < 0)
        return err->code;
    const struct netdev *dev = netdevs_by_name(&devs, name);
    if (!dev)
        return err_set(err, ERR_NOTFOUND,
                       "cannot set up the build's network: its interface %s is missing", name);
    netdev_no_ipv6(nl, name);
    netdev_add_subnet_address(nl, dev->index, &own, LINK_BITS);
    netdev_up(nl, name, MTU);
    int rv = netlink_flush(nl, err);
    if (rv < 0 || !gateway)
        return rv;
    struct net_route route = {.table = NETNAME_TABLE_MAIN,
                              .type = RTN_UNICAST,
                              .prefix = netprefix_all(false),
                              .via = address_of(gateway)};
    str_fill(route.dev, sizeof(route.dev), name);
    return netroute_sync(nl, &devs, &route, 1, NULL, err);
}

/* In the router's namespace. The filter comes before the link. */
static int set_up_router(const struct build_sandbox *box, struct nft_batch *filter, struct err *err)
{
    cleanup_netlink struct netlink *tables = NULL, *links = NULL;
    struct net_port port = {.name = ROUTER_LINK};
    netname_inner_mac("build", port.mac);
    if (netlink_open(NETLINK_NETFILTER, &tables, err) < 0 || nft_install(tables, filter, err) < 0 ||
        file_write_kernel("/proc/sys/net/ipv4/ip_forward", "1", err) < 0 ||
        file_write_kernel("/proc/sys/net/ipv4/icmp_ratemask", "0", err) < 0 ||
        netlink_open(NETLINK_ROUTE, &links, err) < 0)
        return err->code;
    netdev_create_port(links, &port, NETNAME_INNER, box->net_fd, MTU);
    if (netlink_flush(links, err) < 0)
        return err->code;
    return set_up_link(ROUTER_LINK, ROUTER_ADDRESS, NULL, err);
}

static int enter_sandbox(const struct build_sandbox *box, int *ret_home, struct err *err)
{
    cleanup_free char *path = str_printf("/proc/self/fd/%d", box->net_fd);
    return netns_enter(path, ret_home, err);
}

static int create_router(const struct build_sandbox *box, const struct sandbox_filter *filter,
                         struct err *err)
{
    cleanup_nft_batch struct nft_batch b;
    int home;
    nft_batch_init(&b, "build");
    if (build_filter(&b, filter, err) < 0 || network_netns_create(box->netns, err) < 0 ||
        netns_enter(box->netns, &home, err) < 0)
        return err->code;
    int rv = set_up_router(box, &b, err);
    netns_leave(home);
    if (rv < 0 || enter_sandbox(box, &home, err) < 0)
        return err->code;
    rv = set_up_link(NETNAME_INNER, SANDBOX_ADDRESS, ROUTER_ADDRESS, err);
    netns_leave(home);
    return rv;
}

/* In the sandbox's namespace. Any of its users may listen below 1024. */
static int set_up_loopback(struct err *err)
{
    cleanup_netlink struct netlink *nl = NULL;
    if (file_write_kernel("/proc/sys/net/ipv4/ip_unprivileged_port_start", "0", err) < 0 ||
        netlink_open(NETLINK_ROUTE, &nl, err) < 0)
        return err->code;
    netdev_up(nl, "lo", LOOPBACK_MTU);
    return netlink_flush(nl, err);
}

int sandbox_net_prepare(const struct build_sandbox *box, struct err *err)
{
    int home;
    if (enter_sandbox(box, &home, err) < 0)
        return err->code;
    int rv = set_up_loopback(err);
    netns_leave(home);
    return rv;
}

/* slirp4netns passes pings on by a ping socket. The kernel's default gives those to no group, not
 * even to root's, which has raw sockets anyway. Any other setting is the administrator's. */
static void allow_root_to_ping(void)
{
    static const char path[] = "/proc/sys/net/ipv4/ping_group_range";
    cleanup_buf struct buf range = BUF_INIT;
    if (file_read(path, 64, &range, NULL) == 0 && str_equal(range.data, "1\t0\n"))
        file_write_kernel(path, "0 0", NULL);
}

/* It writes a byte to @link_fd when it is ready, and ends when the other side is closed. */
static int start_slirp(const struct runtime *rt, const struct build_sandbox *box, int link_fd,
                       int log_fd, struct err *err)
{
    cleanup_free char *program = build_sandbox_program("slirp4netns");
    int groups[CGROUP_MOUNTS_MAX];
    const char *argv[] = {str_or_empty(program),
                          "--configure",
                          "--mtu=65520",
                          "--cidr",
                          SANDBOX_RANGE,
                          "--disable-host-loopback",
                          "--enable-sandbox",
                          "--enable-seccomp",
                          "--ready-fd=3",
                          "--exit-fd=4",
                          "--netns-type=path",
                          box->netns,
                          ROUTER_TAP,
                          NULL};
    struct process process = {.argv = argv,
                              .stdio = (int[]){PROCESS_NULL, log_fd, log_fd},
                              .hide = "/sys", /* gives it a mount namespace to rearrange */
                              .keep_fds = (int[]){link_fd, link_fd},
                              .keep_n = 2,
                              .join_fds = groups,
                              .join_n = cgroup_open_procs(rt, box->group, groups)};
    int rv = process_start(&process, true, err);
    for (size_t i = 0; i < process.join_n; i++)
        close(groups[i]);
    return rv;
}

int sandbox_net_connect(const struct runtime *rt, const struct build_sandbox *box,
                        const struct sandbox_filter *filter, int *ret_fd, struct err *err)
{
    cleanup_close int log_fd = memfd_create("slirp4netns", MFD_CLOEXEC);
    char said[160] = "";
    int link[2];
    if (create_router(box, filter, err) < 0)
        return err_wrap(err, "set up the build's network");
    allow_root_to_ping();
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, link) < 0)
        return err_errno(err, errno, "create socket pair");
    cleanup_close int ours = link[0];
    int rv = start_slirp(rt, box, link[1], log_fd, err);
    close(link[1]);
    if (rv < 0)
        return rv;
    if (poll(&(struct pollfd){.fd = ours, .events = POLLIN}, 1, READY_MS) != 1 ||
        read(ours, said, 1) != 1)
        return err_set(err, ERR_FAILED, "slirp4netns failed to set up the build network: %s",
                       pread(log_fd, said, sizeof(said) - 1, 0) > 0 ? said : "no error message");
    *ret_fd = steal_fd(&ours);
    return 0;
}
