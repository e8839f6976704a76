/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/builder/sandbox_net.h"

#include "base/base.h"
#include "base/process.h"
#include "runtime/builder/sandbox.h"
#include "runtime/common/cgroup.h"
#include "runtime/net/firewall/nft_table.h"
#include "runtime/net/netlink.h"
#include "runtime/net/netns.h"

#include <arpa/inet.h>
#include <errno.h>
#include <ifaddrs.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netlink.h>
#include <poll.h>
#include <sys/mman.h>
#include <unistd.h>

enum {
    READY_MS = 30000,
    LOOPBACK_INDEX = 1,
};

/* Begin a rule for packets of IPv4 to @prefix. */
static struct nftnl_rule *rule_to(struct nft_batch *b, const struct network_prefix *prefix)
{
    uint32_t mask = htonl((uint32_t)(0xffffffff00000000ULL >> netprefix_bits(prefix)));
    uint32_t address = netip_to4(&prefix->address).s_addr & mask;
    struct nftnl_rule *rule = nft_rule(b, "output");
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

static void allow_loopback(struct nft_batch *b)
{
    struct nftnl_rule *rule = nft_rule(b, "output");
    nft_meta(rule, NFT_META_OIF, NFT_REG_1);
    nft_compare(rule, NFT_CMP_EQ, NFT_REG_1, &(uint32_t){LOOPBACK_INDEX}, 4);
    nft_verdict(rule, NF_ACCEPT, NULL);
    nft_rule_end(b, rule);
}

static int refuse_machine(struct nft_batch *b, struct err *err)
{
    static const char *const local[] = {"0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16",
                                        "224.0.0.0/3"};
    struct network_prefix prefix;
    struct ifaddrs *all;
    for (size_t i = 0; i < ARRAY_SIZE(local); i++) {
        check(netprefix_parse(local[i], &prefix));
        refuse(b, &prefix);
    }
    if (getifaddrs(&all) < 0)
        return err_errno(err, errno, "list this node's addresses");
    for (const struct ifaddrs *a = all; a; a = a->ifa_next) {
        struct sockaddr_in in;
        if (!a->ifa_addr || a->ifa_addr->sa_family != AF_INET)
            continue;
        memcpy(&in, a->ifa_addr, sizeof(in));
        struct in6_addr address = netip_from4(in.sin_addr);
        prefix = netprefix_of(&address);
        refuse(b, &prefix);
    }
    freeifaddrs(all);
    return 0;
}

static int install_filter(const char *netns, const struct network_prefix *closed, size_t n,
                          struct err *err)
{
    cleanup_nft_batch struct nft_batch b;
    cleanup_netlink struct netlink *nl = NULL;
    int home;
    nft_batch_init(&b, "build");
    nft_base_chain(&b, "output", "filter", NF_INET_LOCAL_OUT, 0);
    allow_loopback(&b);
    for (size_t i = 0; i < n; i++)
        refuse(&b, &closed[i]);
    if (refuse_machine(&b, err) < 0 || netns_enter(netns, &home, err) < 0)
        return err->code;
    int rv = netlink_open(NETLINK_NETFILTER, &nl, err);
    netns_leave(home);
    nft_batch_end(&b);
    return rv < 0 ? rv : nft_install(nl, &b, err);
}

/* It writes a byte to @link_fd when it is ready, and ends when the other side is closed. */
static int start_slirp(const struct runtime *rt, const struct sandbox *box, int link_fd, int log_fd,
                       struct err *err)
{
    cleanup_free char *program = sandbox_program("slirp4netns");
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
                          "eth0",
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

int sandbox_net_connect(const struct runtime *rt, const struct sandbox *box,
                        const struct network_prefix *closed, size_t n, int *ret_fd, struct err *err)
{
    cleanup_close int log_fd = memfd_create("slirp4netns", MFD_CLOEXEC);
    char said[160] = "";
    int link[2];
    if (install_filter(box->netns, closed, n, err) < 0)
        return err_wrap(err, "set up the build's firewall");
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
