/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/packet_hold.h"

#include "base/base.h"
#include "runtime/net/firewall/nflog.h"
#include "runtime/net/firewall/nft_table.h"
#include "runtime/net/firewall/ruleset_match.h"
#include "runtime/net/netlink.h"
#include "runtime/net/netns.h"
#include "runtime/net/packet_checksum.h"
#include "runtime/net/probe/trap.h"

#include <arpa/inet.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netlink.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <unistd.h>

#define TABLE "wherry_hold"
#define CHAIN "input"

enum {
    LOG_GROUP = 7000,
    STRAGGLERS_US = 2000,
};

struct packet_hold {
    int fd;
};

/* --- holding ---------------------------------------------------------------------------------- */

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
    struct nftnl_rule *rule = nft_rule(&b, CHAIN);
    trap_match_probe(rule); /* it must not wake the container, so the kernel refuses it */
    rule_end_verdict(&b, rule, NF_ACCEPT);
    for (size_t i = 0; i < ports->n; i++)
        build_rule(&b, &ports->list[i]);
    nft_batch_end(&b);
    hold->fd = nflog_open(LOG_GROUP, err);
    const int rv = hold->fd < 0 ? hold->fd : netlink_open(NETLINK_NETFILTER, &nl, err);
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
static void deliver(void *arg, const struct nflog_packet *held)
{
    uint8_t *packet = held->data;
    const size_t len = held->len;
    (void)arg;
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
    nflog_read(hold->fd, deliver, NULL);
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
