/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/floating_address.h"

#include "base/base.h"
#include "base/net/netip.h"
#include "runtime/net/netdev.h"
#include "runtime/net/netlink.h"

#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <netpacket/packet.h>
#include <poll.h>
#include <sys/ioctl.h>

enum {
    ANSWER_MS = 700,
};

struct link {
    uint32_t index;
    uint8_t mac[ETH_ALEN];
    bool has_it;
};

static int find_link(struct netlink *nl, const struct in6_addr *address, struct link *link,
                     struct err *err)
{
    cleanup_netaddresses struct netaddresses own = {0};
    char text[INET6_ADDRSTRLEN];
    int rv = netaddresses_read(nl, &own, err);
    netip_text(address, text);
    for (size_t i = 0; rv == 0 && i < own.n; i++) {
        const struct netaddress *a = &own.list[i];
        struct network_prefix range = netprefix_around(&a->address, a->length);
        struct in6_addr last = netprefix_last(&range);
        if (a->scope != RT_SCOPE_UNIVERSE || !netprefix_contains(&range, address))
            continue;
        if (a->length == NETIP_BITS)
            link->has_it = true;
        else if (netip_equal(address, &a->address))
            rv = err_set(err, ERR_EXISTS, "%s is already an address of this node", text);
        else if (netip_equal(address, &range.address) || netip_equal(address, &last))
            rv = err_set(err, ERR_INVALID,
                         "cannot use %s: it is the first or last address of its network", text);
        else if (!link->index)
            link->index = a->index;
    }
    if (rv == 0 && !link->index)
        rv = err_set(err, ERR_INVALID,
                     "%s is not in any subnet that this node is attached to; an address can only "
                     "move within one subnet",
                     text);
    return rv;
}

static int read_link(struct link *link, struct err *err)
{
    cleanup_close int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    struct ifreq request = {.ifr_ifindex = (int)link->index};
    if (ioctl(fd, SIOCGIFNAME, &request) < 0 || ioctl(fd, SIOCGIFHWADDR, &request) < 0)
        return err_errno(err, errno, "read interface %u", link->index);
    if (request.ifr_hwaddr.sa_family != ARPHRD_ETHER)
        return err_set(err, ERR_INVALID, "%s is not an Ethernet interface", request.ifr_name);
    memcpy(link->mac, request.ifr_hwaddr.sa_data, ETH_ALEN);
    if (ioctl(fd, SIOCGIFFLAGS, &request) < 0 || !(request.ifr_flags & IFF_RUNNING))
        return err_set(err, ERR_UNAVAILABLE, "interface %s is down", request.ifr_name);
    return 0;
}

static int open_link(const struct in6_addr *address, struct netlink **nl, struct link *link,
                     struct err *err)
{
    int rv = netlink_open(NETLINK_ROUTE, nl, err);
    if (rv == 0)
        rv = find_link(*nl, address, link, err);
    return rv < 0 ? rv : read_link(link, err);
}

/* --- is it free? ------------------------------------------------------------------------------ */

struct neighbour {
    const struct in6_addr *address;
    bool answers;
};

static void on_neighbour(const struct nlmsghdr *msg, void *arg)
{
    struct neighbour *wanted = arg;
    const struct nlattr *attrs[NDA_DST + 1];
    struct in6_addr address;
    if (!msg || mnl_nlmsg_get_payload_len(msg) < sizeof(struct ndmsg))
        return;
    const struct ndmsg *info = mnl_nlmsg_get_payload(msg);
    netlink_attributes(msg, sizeof(*info), attrs, NDA_DST);
    if (netlink_address(attrs[NDA_DST], &address) && netip_equal(&address, wanted->address))
        wanted->answers |= (info->ndm_state & NUD_REACHABLE) != 0;
}

/* The kernel asks the link who has it; a machine answers that whatever its firewall says. */
static int ask_link(struct netlink *nl, const struct link *link, struct neighbour *neighbour,
                    struct err *err)
{
    struct ndmsg info = {.ndm_family = netip_is4(neighbour->address) ? AF_INET : AF_INET6,
                         .ndm_ifindex = (int)link->index};
    netlink_put_address(netlink_request(nl, RTM_DELNEIGH, 0, &info, sizeof(info), "neighbour"),
                        NDA_DST, neighbour->address);
    netlink_optional(nl);
    info.ndm_flags = NTF_USE;
    netlink_put_address(netlink_request(nl, RTM_NEWNEIGH, NLM_F_CREATE | NLM_F_REPLACE, &info,
                                        sizeof(info), "neighbour"),
                        NDA_DST, neighbour->address);
    int rv = netlink_flush(nl, err);
    if (rv < 0)
        return rv;
    poll(NULL, 0, ANSWER_MS);
    netlink_dump(nl, RTM_GETNEIGH, &(struct ndmsg){.ndm_family = info.ndm_family}, sizeof(info));
    return netlink_dump_run(nl, on_neighbour, neighbour, err);
}

int floating_address_check(const struct in6_addr *address, struct err *err)
{
    cleanup_netlink struct netlink *nl = NULL;
    struct neighbour neighbour = {.address = address};
    struct link link = {0};
    char text[INET6_ADDRSTRLEN];
    int rv = open_link(address, &nl, &link, err);
    if (rv == 0)
        rv = ask_link(nl, &link, &neighbour, err);
    if (rv == 0 && (link.has_it || neighbour.answers))
        rv = err_set(err, ERR_EXISTS, "%s is in use; choose a free address outside the DHCP range",
                     netip_text(address, text));
    return rv;
}

/* --- holding it ------------------------------------------------------------------------------- */

static void announce4(const struct link *link, struct in_addr address)
{
    cleanup_close int fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    struct sockaddr_ll all = {.sll_family = AF_PACKET,
                              .sll_protocol = htons(ETH_P_ARP),
                              .sll_ifindex = (int)link->index,
                              .sll_halen = ETH_ALEN};
    struct ether_arp arp = {.ea_hdr = {.ar_hrd = htons(ARPHRD_ETHER),
                                       .ar_pro = htons(ETH_P_IP),
                                       .ar_hln = ETH_ALEN,
                                       .ar_pln = sizeof(address),
                                       .ar_op = htons(ARPOP_REQUEST)}};
    memset(all.sll_addr, 0xff, ETH_ALEN);
    memcpy(arp.arp_sha, link->mac, ETH_ALEN);
    memcpy(arp.arp_spa, &address, sizeof(address));
    memcpy(arp.arp_tpa, &address, sizeof(address));
    sendto(fd, &arp, sizeof(arp), 0, (struct sockaddr *)&all, sizeof(all));
}

static void announce6(const struct link *link, const struct in6_addr *address)
{
    cleanup_close int fd =
        socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_ICMPV6);
    struct sockaddr_in6 all = {.sin6_family = AF_INET6, .sin6_scope_id = link->index};
    struct {
        struct nd_neighbor_advert advert;
        struct nd_opt_hdr option;
        uint8_t mac[ETH_ALEN];
    } message = {.advert.nd_na_target = *address, .option = {ND_OPT_TARGET_LINKADDR, 1}};
    message.advert.nd_na_type = ND_NEIGHBOR_ADVERT;
    message.advert.nd_na_flags_reserved = ND_NA_FLAG_OVERRIDE;
    memcpy(message.mac, link->mac, ETH_ALEN);
    netip_parse("ff02::1", &all.sin6_addr);
    setsockopt(fd, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, &(int){255}, sizeof(int));
    setsockopt(fd, IPPROTO_IPV6, IPV6_MULTICAST_LOOP, &(int){0}, sizeof(int));
    sendto(fd, &message, sizeof(message), 0, (struct sockaddr *)&all, sizeof(all));
}

int floating_address_hold(const struct in6_addr *address, uint32_t seconds, bool announce,
                          struct err *err)
{
    cleanup_netlink struct netlink *nl = NULL;
    struct link link = {0};
    bool is4 = netip_is4(address);
    int rv = open_link(address, &nl, &link, err);
    if (rv < 0)
        return rv;
    /* Without a range, and in IPv6 not preferred: the machine's own connections never use it. */
    const struct ifaddrmsg info = {.ifa_family = is4 ? AF_INET : AF_INET6,
                                   .ifa_prefixlen = is4 ? 32 : NETIP_BITS,
                                   .ifa_index = link.index};
    const struct ifa_cacheinfo life = {.ifa_valid = seconds, .ifa_prefered = is4 ? seconds : 0};
    struct nlmsghdr *msg = netlink_request(nl, RTM_NEWADDR, NLM_F_CREATE | NLM_F_REPLACE, &info,
                                           sizeof(info), "floating address");
    netlink_put_address(msg, IFA_LOCAL, address);
    netlink_put_address(msg, IFA_ADDRESS, address);
    mnl_attr_put_u32(msg, IFA_FLAGS, is4 ? 0 : IFA_F_NODAD | IFA_F_NOPREFIXROUTE);
    mnl_attr_put(msg, IFA_CACHEINFO, sizeof(life), &life);
    rv = netlink_flush(nl, err);
    if (rv < 0 || (!announce && link.has_it))
        return rv;
    if (is4)
        announce4(&link, netip_to4(address));
    else
        announce6(&link, address);
    return 0;
}

int floating_address_drop(const struct in6_addr *address, struct err *err)
{
    cleanup_netlink struct netlink *nl = NULL;
    struct link link = {0};
    int rv = open_link(address, &nl, &link, err);
    if (link.has_it && link.index) {
        netdev_delete_address(nl, link.index,
                              &(struct netaddress){.address = *address, .length = NETIP_BITS});
        netlink_flush(nl, &(struct err){0}); /* it runs out anyway */
    }
    return rv;
}
