/* SPDX-License-Identifier: Apache-2.0 */
/*
 * nft_table - a table of nftables in the kernel: what is there, and how it becomes what was built
 * (nft.h), in one step or not at all.
 */
#ifndef WHERRY_RUNTIME_NET_FIREWALL_NFT_TABLE_H
#define WHERRY_RUNTIME_NET_FIREWALL_NFT_TABLE_H

#include "runtime/net/firewall/nft.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct err;
struct netlink;

/* What the kernel has of a table. */
struct nft_found {
    bool exists;
    char version[NFT_KEY_MAX]; /* its chain of that name; "" without */
    size_t chains, rules, elements;
};

/* What an update has sent to the kernel. */
struct nft_sent {
    size_t bytes;
    uint32_t commits; /* each of which counts as one generation */
};

/* Read what the kernel has of the table of @b. A table without one of its sets counts as one
 * without elements. Takes as long as there is much. */
int nft_probe(struct netlink *nl, const struct nft_batch *b, struct nft_found *ret,
              struct err *err);

/* Return true if @chain of the table "ip @table" has a rule, and false if that cannot be read. */
bool nft_chain_has_rules(const char *table, const char *chain);

/* The number of the last change that anybody made to any table of this namespace. */
int nft_generation(struct netlink *nl, uint32_t *ret, struct err *err);

/* Replace the table by what was built, with nothing known to be there. */
int nft_install(struct netlink *nl, const struct nft_batch *b, struct err *err);

/* True when only loose chains and elements differ. */
bool nft_can_update(const struct nft_batch *from, const struct nft_batch *to);

/* Bring the table from @from to @to, of which nft_can_update() is true. If the kernel does not have
 * @from, this fails, and may leave new chains that nothing leads to. */
int nft_update(struct netlink *nl, const struct nft_batch *from, const struct nft_batch *to,
               struct nft_sent *ret, struct err *err);

/* Delete the table; fine when there is none. */
int nft_remove(struct netlink *nl, const char *table, struct err *err);

#endif
