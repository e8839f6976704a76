/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rule_text - the rules of other firewalls, in the words of their own tools.
 *
 * These functions run iptables, nft and ipset, if they are installed. They block.
 */
#ifndef WHERRY_RUNTIME_NET_PROBE_RULE_TEXT_H
#define WHERRY_RUNTIME_NET_PROBE_RULE_TEXT_H

#include "base/net/netip.h"

#include <stddef.h>
#include <stdint.h>

struct buf;
struct netlink;

enum {
    RULE_TEXT_NAME = 64,
    RULE_TEXT_ADDRESSES_MAX = 48,
};

/* A rule of nftables, which may be one that iptables has made. */
struct rule_place {
    uint8_t family; /* NFPROTO_* */
    char table[RULE_TEXT_NAME], chain[RULE_TEXT_NAME];
    uint64_t handle; /* 0: the chain's policy */
};

struct rule_addresses {
    bool six; /* the caller sets this to collect IPv6 addresses, and no others */
    struct in6_addr list[RULE_TEXT_ADDRESSES_MAX];
    size_t n;
};

/* Append a phrase such as "the iptables rule '-A INPUT -j DROP'" to @out. @nl is a netfilter
 * socket.
 */
void rule_text_describe(struct netlink *nl, const struct rule_place *place, struct buf *out);

/* Add an address to @to for each host or subnet that the rules and sets in @text may admit. Rules
 * that only drop, and Wherry's tables, are left out. Pure. */
void rule_text_parse_addresses(const char *text, struct rule_addresses *to);

/* Do the same for all firewalls of this machine. */
void rule_text_find_addresses(struct rule_addresses *to);

#endif
