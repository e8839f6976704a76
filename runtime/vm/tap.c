/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each link of the task's network namespace gets a tap, and the kernel redirects every frame
 * between the two (tc-mirred(8)). The guest takes the link's addresses, so nothing changes for the
 * host.
 */
#include "base/fs/file.h"
#include "runtime/net/netlink.h"
#include "runtime/vm/vm.h"

#include <net/if.h>

#include <errno.h>
#include <fcntl.h>
#include <libmnl/libmnl.h>
#include <linux/if_tun.h>
#include <linux/pkt_cls.h>
#include <linux/rtnetlink.h>
#include <linux/tc_act/tc_mirred.h>
#include <net/if_arp.h>
#include <sys/ioctl.h>

#define INGRESS 0xffff0000U /* the handle of that queue */

enum {
    TAP_MTU = 65000, /* the link's own limit is the one that counts */
};

static void on_link(const struct nlmsghdr *msg, void *arg)
{
    struct vm_network *net = arg;
    const struct nlattr *attrs[IFLA_MAX + 1];
    if (!msg) {
        net->n = 0;
        return;
    }
    const struct ifinfomsg *info = mnl_nlmsg_get_payload(msg);
    struct vm_link link = {.index = (uint32_t)info->ifi_index};
    netlink_attributes(msg, sizeof(*info), attrs, IFLA_MAX);
    if (info->ifi_type != ARPHRD_ETHER || !(info->ifi_flags & IFF_UP) || !attrs[IFLA_IFNAME] ||
        !netlink_bytes(attrs[IFLA_ADDRESS], link.mac, ETH_ALEN))
        return;
    link.mtu = netlink_u32(attrs[IFLA_MTU]);
    str_fill(link.name, sizeof(link.name), mnl_attr_get_str(attrs[IFLA_IFNAME]));
    if (!str_starts(link.name, VM_TAP) && net->n < VM_LINKS_MAX)
        net->links[net->n++] = link;
}

static int read_links(struct netlink *nl, struct vm_network *net, struct err *err)
{
    netlink_dump(nl, RTM_GETLINK, &(struct ifinfomsg){0}, sizeof(struct ifinfomsg));
    return netlink_dump_run(nl, on_link, net, err);
}

static void redirect(struct netlink *nl, uint32_t from, uint32_t to)
{
    struct tcmsg tc = {.tcm_ifindex = (int)from, .tcm_handle = INGRESS, .tcm_parent = TC_H_INGRESS};
    /* The namespace outlives a run, and so does this queue. */
    netlink_request(nl, RTM_DELQDISC, 0, &tc, sizeof(tc), "old ingress qdisc");
    netlink_optional(nl);
    mnl_attr_put_strz(netlink_request(nl, RTM_NEWQDISC, NLM_F_CREATE, &tc, sizeof(tc),
                                      "ingress qdisc (sch_ingress)"),
                      TCA_KIND, "ingress");

    tc = (struct tcmsg){
        .tcm_ifindex = (int)from, .tcm_parent = INGRESS, .tcm_info = htons(ETH_P_ALL)};
    struct tc_u32_sel everything = {.flags = TC_U32_TERMINAL};
    struct tc_mirred mirred = {.action = TC_ACT_STOLEN, .eaction = TCA_EGRESS_REDIR, .ifindex = to};
    struct nlmsghdr *msg = netlink_request(nl, RTM_NEWTFILTER, NLM_F_CREATE, &tc, sizeof(tc),
                                           "redirect filter (cls_u32, act_mirred)");
    mnl_attr_put_strz(msg, TCA_KIND, "u32");
    struct nlattr *options = mnl_attr_nest_start(msg, TCA_OPTIONS);
    mnl_attr_put(msg, TCA_U32_SEL, sizeof(everything), &everything);
    struct nlattr *actions = mnl_attr_nest_start(msg, TCA_U32_ACT);
    struct nlattr *first = mnl_attr_nest_start(msg, 1);
    mnl_attr_put_strz(msg, TCA_ACT_KIND, "mirred");
    struct nlattr *parameters = mnl_attr_nest_start(msg, TCA_ACT_OPTIONS);
    mnl_attr_put(msg, TCA_MIRRED_PARMS, sizeof(mirred), &mirred);
    mnl_attr_nest_end(msg, parameters);
    mnl_attr_nest_end(msg, first);
    mnl_attr_nest_end(msg, actions);
    mnl_attr_nest_end(msg, options);
}

/* Returns its descriptor. The tap goes away with that. */
static int make_tap(struct netlink *nl, const struct vm_link *link, struct err *err)
{
    struct ifreq tap = {.ifr_name = VM_TAP "%d", .ifr_flags = IFF_TAP | IFF_NO_PI | IFF_VNET_HDR};
    cleanup_close int fd = open("/dev/net/tun", O_RDWR | O_CLOEXEC);
    if (fd < 0 || ioctl(fd, TUNSETIFF, &tap) < 0)
        return err_errno(err, errno, "create tap device");
    cleanup_free char *no_ipv6 =
        str_printf("/proc/sys/net/ipv6/conf/%s/disable_ipv6", tap.ifr_name);
    file_write_kernel(no_ipv6, "1", NULL);
    uint32_t index = if_nametoindex(tap.ifr_name);
    struct ifinfomsg up = {.ifi_index = (int)index, .ifi_flags = IFF_UP, .ifi_change = IFF_UP};
    mnl_attr_put_u32(netlink_request(nl, RTM_NEWLINK, 0, &up, sizeof(up), "tap device"), IFLA_MTU,
                     TAP_MTU);
    redirect(nl, link->index, index);
    redirect(nl, index, link->index);
    return netlink_flush(nl, err) < 0 ? err->code : steal_fd(&fd);
}

int vm_network_open(struct vm_network *net, struct err *err)
{
    cleanup_netlink struct netlink *nl = NULL;
    if (netlink_open(NETLINK_ROUTE, &nl, err) < 0 || read_links(nl, net, err) < 0)
        return err->code;
    for (size_t i = 0; i < net->n; i++)
        if ((net->taps[i] = make_tap(nl, &net->links[i], err)) < 0)
            return err->code;
    struct sockaddr_nl changes = {.nl_family = AF_NETLINK,
                                  .nl_groups = RTMGRP_LINK | RTMGRP_IPV4_IFADDR |
                                               RTMGRP_IPV4_ROUTE | RTMGRP_IPV4_RULE |
                                               RTMGRP_IPV6_IFADDR | RTMGRP_IPV6_ROUTE};
    net->watch_fd = socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_ROUTE);
    if (net->watch_fd < 0 || bind(net->watch_fd, (struct sockaddr *)&changes, sizeof(changes)) < 0)
        return err_errno(err, errno, "watch the network");
    return 0;
}

int vm_network_refresh(struct vm_network *net, struct netlink *nl, struct err *err)
{
    struct vm_network now = {0};
    int rv = read_links(nl, &now, err);
    for (size_t i = 0; i < net->n && rv == 0; i++) {
        for (size_t k = 0; k < now.n; k++) {
            if (!str_equal(net->links[i].name, now.links[k].name))
                continue;
            if (net->links[i].index != now.links[k].index)
                return err_set(err, ERR_CONFLICT,
                               "the container's network interface %s was replaced while the "
                               "virtual machine was running",
                               now.links[k].name);
            net->links[i] = now.links[k];
        }
    }
    return rv;
}
