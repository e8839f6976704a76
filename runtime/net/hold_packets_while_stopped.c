/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/hold_packets_while_stopped.h"

#include "base/base.h"
#include "runtime/net/firewall/nft_table.h"
#include "runtime/net/firewall/ruleset_match.h"
#include "runtime/net/netlink.h"
#include "runtime/net/netns.h"
#include "runtime/net/packet_checksum.h"

#include <arpa/inet.h>
#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink_log.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <unistd.h>

#define TABLE "wherry_hold"
#define CHAIN "input"

enum {
    LOG_GROUP = 7000,
    HELD_BYTES = 1 << 20, /* the kernel doubles it; about a thousand small packets */
    MESSAGE_MAX = UINT16_MAX + 4096,
    STRAGGLERS_US = 2000,
};

struct packet_hold {
    int fd;
};

/* --- holding ---------------------------------------------------------------------------------- */

static int subscribe(int fd, struct err *err)
{
    _Alignas(struct nlmsghdr) char buffer[256] = {0};
    const struct nfulnl_msg_config_cmd command = {.command = NFULNL_CFG_CMD_BIND};
    const struct nfulnl_msg_config_mode mode = {.copy_range = htonl(UINT16_MAX),
                                                .copy_mode = NFULNL_COPY_PACKET};
    const int bytes = HELD_BYTES, one = 1;
    struct nlmsghdr *msg = mnl_nlmsg_put_header(buffer);
    msg->nlmsg_type = NFNL_SUBSYS_ULOG << 8 | NFULNL_MSG_CONFIG;
    msg->nlmsg_flags = NLM_F_REQUEST;
    struct nfgenmsg *header = mnl_nlmsg_put_extra_header(msg, sizeof(*header));
    header->res_id = htons(LOG_GROUP);
    mnl_attr_put(msg, NFULA_CFG_CMD, sizeof(command), &command);
    mnl_attr_put(msg, NFULA_CFG_MODE, sizeof(mode), &mode);
    mnl_attr_put_u32(msg, NFULA_CFG_QTHRESH, htonl(1));
    setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &bytes, sizeof(bytes));
    setsockopt(fd, SOL_NETLINK, NETLINK_NO_ENOBUFS, &one, sizeof(one));
    if (send(fd, msg, msg->nlmsg_len, 0) < 0)
        return err_errno(err, errno, "subscribe to nfnetlink_log");
    /* The kernel answers within the send, and only if it refuses. */
    const ssize_t n = recv(fd, buffer, sizeof(buffer), MSG_DONTWAIT | MSG_PEEK);
    if (n < (ssize_t)NLMSG_LENGTH(sizeof(struct nlmsgerr)) || msg->nlmsg_type != NLMSG_ERROR)
        return 0;
    const struct nlmsgerr *answer = mnl_nlmsg_get_payload(msg);
    return err_errno(err, -answer->error, "subscribe to nfnetlink_log");
}

static void build_rule(struct nft_batch *b, const struct held_port *port)
{
    const uint8_t mask = TH_SYN | TH_ACK, syn = TH_SYN;
    struct nftnl_rule *rule = nft_rule(b, CHAIN);
    match_device(rule, NFT_META_IIFNAME, NFT_CMP_NEQ, "lo");
    match_protocol(rule, port->protocol);
    match_destination_port(rule, port->port);
    if (port->protocol == IPPROTO_TCP) {
        nft_payload(rule, NFT_PAYLOAD_TRANSPORT_HEADER, 13, sizeof(mask), NFT_REG_1);
        nft_and(rule, NFT_REG_1, &mask, sizeof(mask));
        nft_compare(rule, NFT_CMP_EQ, NFT_REG_1, &syn, sizeof(syn));
    }
    nft_copy_to_group(rule, LOG_GROUP);
    rule_end_verdict(b, rule, NF_DROP);
}

/* The calling thread is in the namespace. */
static int begin(struct packet_hold *hold, const struct held_ports *ports, struct err *err)
{
    cleanup_netlink struct netlink *nl = NULL;
    cleanup_nft_batch struct nft_batch b;
    nft_batch_init(&b, TABLE);
    nft_base_chain(&b, CHAIN, "filter", NF_INET_LOCAL_IN, PRIORITY_FILTER);
    for (size_t i = 0; i < ports->n; i++)
        build_rule(&b, &ports->list[i]);
    nft_batch_end(&b);
    hold->fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_NETFILTER);
    if (hold->fd < 0)
        return err_errno(err, errno, "open a netfilter socket");
    int rv = subscribe(hold->fd, err);
    if (rv == 0)
        rv = netlink_open(NETLINK_NETFILTER, &nl, err);
    return rv < 0 ? rv : nft_install(nl, &b, err);
}

int packet_hold_begin(const char *netns, const struct held_ports *ports, struct packet_hold **ret,
                      struct err *err)
{
    int home, rv = netns_enter(netns, &home, err);
    if (rv < 0)
        return rv;
    struct packet_hold *hold = mem_alloc(1, sizeof(*hold));
    rv = begin(hold, ports, err);
    netns_leave(home);
    if (rv < 0)
        packet_hold_free(hold);
    else
        *ret = hold;
    return rv;
}

int packet_hold_fd(const struct packet_hold *hold)
{
    return hold->fd;
}

bool packet_hold_has_any(const struct packet_hold *hold)
{
    return poll(&(struct pollfd){.fd = hold->fd, .events = POLLIN}, 1, 0) > 0;
}

void packet_hold_free(struct packet_hold *hold)
{
    if (hold && hold->fd >= 0)
        close(hold->fd);
    free(hold);
}

/* --- delivering ------------------------------------------------------------------------------- */

/* Sent to its own destination, it arrives over the loopback device with its source unchanged. */
static void deliver(uint8_t *packet, size_t len)
{
    struct sockaddr_in four = {.sin_family = AF_INET};
    struct sockaddr_in6 six = {.sin6_family = AF_INET6};
    if (!packet_checksum_fill(packet, len))
        return;
    const bool is_six = packet[0] >> 4 == 6;
    cleanup_close int fd =
        socket(is_six ? AF_INET6 : AF_INET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_RAW);
    if (fd < 0)
        return;
    if (is_six) {
        memcpy(&six.sin6_addr, packet + 24, sizeof(six.sin6_addr));
        sendto(fd, packet, len, 0, (const struct sockaddr *)&six, sizeof(six));
    } else {
        memcpy(&four.sin_addr, packet + 16, sizeof(four.sin_addr));
        sendto(fd, packet, len, 0, (const struct sockaddr *)&four, sizeof(four));
    }
}

static void deliver_all(const struct packet_hold *hold)
{
    cleanup_free struct nlmsghdr *buffer = mem_alloc(1, MESSAGE_MAX);
    for (ssize_t n; (n = recv(hold->fd, buffer, MESSAGE_MAX, MSG_DONTWAIT)) > 0;) {
        int rest = (int)n;
        for (const struct nlmsghdr *msg = buffer; mnl_nlmsg_ok(msg, rest);
             msg = mnl_nlmsg_next(msg, &rest)) {
            const struct nlattr *attrs[NFULA_PAYLOAD + 1];
            if (msg->nlmsg_type != (NFNL_SUBSYS_ULOG << 8 | NFULNL_MSG_PACKET))
                continue;
            netlink_attributes(msg, sizeof(struct nfgenmsg), attrs, NFULA_PAYLOAD);
            if (attrs[NFULA_PAYLOAD])
                deliver(mnl_attr_get_payload(attrs[NFULA_PAYLOAD]),
                        mnl_attr_get_payload_len(attrs[NFULA_PAYLOAD]));
        }
    }
}

int packet_hold_release(const char *netns, struct packet_hold *hold, struct err *err)
{
    cleanup_netlink struct netlink *nl = NULL;
    int home, rv = netns_enter(netns, &home, err);
    if (rv < 0)
        return rv;
    if (hold) /* so that new datagrams do not overtake these */
        deliver_all(hold);
    rv = netlink_open(NETLINK_NETFILTER, &nl, err);
    if (rv == 0)
        rv = nft_remove(nl, TABLE, err);
    if (hold) {
        deliver_all(hold);
        usleep(STRAGGLERS_US); /* another processor may still be in the old rules */
        netlink_close(steal(&nl));
        deliver_all(hold);
    }
    netns_leave(home);
    return rv;
}
