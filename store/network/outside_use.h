/* SPDX-License-Identifier: Apache-2.0 */
/*
 * outside_use - the parts of the address pool that are in use outside the cluster.
 *
 * Nodes report what they need (base/net/address_use.h), and new networks avoid those blocks of the
 * pool. What a node's configuration needs lasts until its next report. Connections stay listed
 * after they end, since the same person will come back. Anybody can open one, so they get at most a
 * quarter of the pool, and never displace a better kind.
 *
 * Pure.
 */
#ifndef WHERRY_STORE_NETWORK_OUTSIDE_USE_H
#define WHERRY_STORE_NETWORK_OUTSIDE_USE_H

#include "store/model.h"

enum {
    OUTSIDE_USE_LEVEL = 12,
    POOL_BLOCK_BITS = 20,     /* the prefix length of a network from the pool */
    OUTSIDE_RANGES_MAX = 256, /* in a cluster, besides the connections */
    OUTSIDE_CONNECTIONS_MAX = 64,
};

/* Return @use as an entry of a report, which the caller releases. */
struct outside_use outside_use_of(const struct address_use *use);

/* Convert @use back. Returns false if its range is invalid. */
bool outside_use_parse(const struct outside_use *use, struct address_use *ret);

/* Update cluster->outside with the report of @node, which has @n @uses, and return true if it has
 * changed. Uses that are invalid or do not concern the pool are ignored. Merging the same report
 * again changes nothing. */
bool outside_uses_merge(struct cluster *cluster, const char *node, const struct outside_use *uses,
                        size_t n);

/* Return for each of the *@ret_n blocks of the pool whether networks avoid it. The first block is
 * never given out. The caller frees the array. */
bool *outside_uses_blocks(const struct cluster *cluster, size_t *ret_n);

/* Return the first of the @n @uses that @network cuts off, or NULL. */
const struct address_use *outside_uses_find_cut(const struct cluster *cluster,
                                                const struct network *network,
                                                const struct address_use *uses, size_t n);

#endif
