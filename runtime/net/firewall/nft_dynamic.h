/* SPDX-License-Identifier: Apache-2.0 */
/*
 * nft_dynamic - parts of an nftables table (nft.h) whose content the kernel changes as packets
 * pass.
 *
 * A "dynamic set" is a set to which rules add elements, each with a timeout. Its elements are not
 * part of the digest that identifies the table's version, and are lost when the table is replaced
 * as a whole.
 */
#ifndef WHERRY_RUNTIME_NET_FIREWALL_NFT_DYNAMIC_H
#define WHERRY_RUNTIME_NET_FIREWALL_NFT_DYNAMIC_H

#include "runtime/net/firewall/nft.h"

struct err;
struct netlink;

struct nft_dynamic_set {
    const char *name;
    uint32_t key_type, key_len;
    uint32_t size;       /* the maximum number of elements */
    uint64_t timeout_ms; /* how long each element stays in the set */
};

/* Add an empty dynamic set. */
void nft_dynamic_set(struct nft_batch *b, const struct nft_dynamic_set *set);

/* Add a regular chain, without a hook, as a fixed part of the table. The chains that come and go
 * with services (called "loose" in nft.h) can then jump to it. */
void nft_fixed_chain(struct nft_batch *b, const char *name);

/*
 * Append an expression to @rule that adds the key in register @reg to @set, or restarts its
 * timeout. The rule stops matching if the set is full.
 */
void nft_dynamic_refresh(struct nftnl_rule *rule, const char *set, uint32_t reg);

/*
 * Append an expression to @rule that adds the key in register @reg to @set with a counter. The
 * counter counts this packet, and every later packet for which nft_find() finds the key. The rule
 * stops matching if the set is full.
 */
void nft_dynamic_count(struct nftnl_rule *rule, const char *set, uint32_t reg);

/* Append a rate limit to @rule: it matches @burst packets, and then @per_minute a minute. */
void nft_dynamic_limit(struct nftnl_rule *rule, uint32_t per_minute, uint32_t burst);

/* Called for each element of a set. It is also called with a NULL @key before the first element,
 * and again whenever the listing starts over. */
typedef void (*nft_counted_cb)(void *arg, const unsigned char *key, size_t len, uint64_t packets);

/* Read the elements of @set in @table, with their counters. */
int nft_dynamic_read(struct netlink *nl, const char *table, const char *set, nft_counted_cb cb,
                     void *arg, struct err *err);

#endif
