/* SPDX-License-Identifier: Apache-2.0 */
#include "store/network/outside_use.h"

#include "base/base.h"

#include <arpa/inet.h>
#include <sys/param.h>

enum {
    POOL_BLOCK_LENGTH = NETIP_4_BITS + POOL_BLOCK_BITS,
    CONNECTIONS_SHARE = 4, /* they get one in so many blocks */
};

struct outside_use outside_use_of(const struct address_use *use)
{
    return (struct outside_use){.kind = use->kind, .range = address_use_range(use)};
}

bool outside_use_parse(const struct outside_use *use, struct address_use *ret)
{
    *ret = (struct address_use){.kind = use->kind};
    return netprefix_parse(str_or_empty(use->range), &ret->range) && netprefix_valid(&ret->range);
}

/* --- blocks ----------------------------------------------------------------------------------- */

struct block_map {
    struct network_prefix pool;
    bool *avoided;
    size_t n;
};

static size_t count_blocks(const struct network_prefix *range)
{
    return (size_t)1 << (POOL_BLOCK_LENGTH - range->length);
}

static struct block_map block_map_of(const struct cluster *cluster)
{
    struct block_map map;
    check(netprefix_parse(cluster->pool, &map.pool) && map.pool.length < POOL_BLOCK_LENGTH);
    map.n = count_blocks(&map.pool);
    map.avoided = mem_alloc(map.n, sizeof(*map.avoided));
    map.avoided[0] = true;
    return map;
}

/* Mark the blocks of @use, and set @ret to all of them. Returns false if none of them is new. */
static bool mark_blocks(struct block_map *map, const struct outside_use *use,
                        struct address_use *ret)
{
    if (!outside_use_parse(use, ret) || ret->range.length <= map->pool.length ||
        !netprefix_contains(&map->pool, &ret->range.address))
        return false;
    if (ret->range.length > POOL_BLOCK_LENGTH || use_kind_is_connection(use->kind))
        ret->range = netprefix_around(&ret->range.address, POOL_BLOCK_LENGTH);
    const uint32_t offset =
        ntohl(netip_to4(&ret->range.address).s_addr) - ntohl(netip_to4(&map->pool.address).s_addr);
    bool *first = &map->avoided[offset >> (NETIP_BITS - POOL_BLOCK_LENGTH)];
    bool is_new = false;
    for (size_t i = 0; i < count_blocks(&ret->range); i++) {
        is_new |= !first[i];
        first[i] = true;
    }
    return is_new;
}

bool *outside_uses_blocks(const struct cluster *cluster, size_t *ret_n)
{
    struct block_map map = block_map_of(cluster);
    struct address_use blocks;
    for (size_t i = 0; i < cluster->outside_n; i++)
        mark_blocks(&map, &cluster->outside[i], &blocks);
    *ret_n = map.n;
    return map.avoided;
}

/* --- reports ---------------------------------------------------------------------------------- */

struct use_merge {
    struct block_map map;
    struct outside_use *list;
    size_t list_n, max;
};

static void merge_use(struct use_merge *merge, const struct outside_use *use, const char *node)
{
    struct address_use blocks;
    if (merge->list_n < merge->max && mark_blocks(&merge->map, use, &blocks))
        LIST_ADD(merge->list) =
            (struct outside_use){use->kind, address_use_range(&blocks), str_copy(node)};
}

/* No two entries have the same range. Narrower ones come first, so that a merge does not drop one
 * node's range for another node's wider one. */
static int compare_outside_uses(const void *a, const void *b)
{
    struct address_use x, y;
    check(outside_use_parse(a, &x) && outside_use_parse(b, &y));
    if (x.range.length != y.range.length)
        return y.range.length - x.range.length;
    return netip_compare(&x.range.address, &y.range.address);
}

bool outside_uses_merge(struct cluster *cluster, const char *node, const struct outside_use *uses,
                        size_t n)
{
    struct use_merge merge = {.map = block_map_of(cluster), .max = OUTSIDE_RANGES_MAX};
    const struct outside_use *old = cluster->outside;
    for (size_t i = 0; i < cluster->outside_n; i++)
        if (!use_kind_is_connection(old[i].kind) && !str_equal(old[i].node, node))
            merge_use(&merge, &old[i], old[i].node);
    for (size_t i = 0; i < n; i++)
        if (!use_kind_is_connection(uses[i].kind))
            merge_use(&merge, &uses[i], node);
    merge.max = merge.list_n + MIN(OUTSIDE_CONNECTIONS_MAX, merge.map.n / CONNECTIONS_SHARE);
    for (enum use_kind kind = USE_CALLER; kind <= USE_PEER; kind++) {
        for (size_t i = 0; i < n; i++)
            if (uses[i].kind == kind)
                merge_use(&merge, &uses[i], node);
        for (size_t i = 0; i < cluster->outside_n; i++)
            if (old[i].kind == kind)
                merge_use(&merge, &old[i], old[i].node);
    }
    free(merge.map.avoided);
    if (merge.list_n > 0)
        qsort(merge.list, merge.list_n, sizeof(*merge.list), compare_outside_uses);
    bool changed = merge.list_n != cluster->outside_n;
    for (size_t i = 0; i < merge.list_n && !changed; i++)
        changed = !record_equal(&outside_use_type, &merge.list[i], &old[i]);
    record_free_list(&outside_use_type, cluster->outside, cluster->outside_n);
    cluster->outside = merge.list;
    cluster->outside_n = merge.list_n;
    return changed;
}

const struct address_use *outside_uses_find_cut(const struct cluster *cluster,
                                                const struct network *network,
                                                const struct address_use *uses, size_t n)
{
    struct network_prefix pool, four, six;
    if (network->lan.on || !netprefix_parse(str_or_empty(network->prefix), &four))
        return NULL;
    const bool is_pooled = !network->own_range && netprefix_parse(cluster->pool, &pool);
    const bool has_six = netprefix_parse(str_or_empty(network->prefix6), &six);
    for (size_t i = 0; i < n; i++)
        if (address_use_is_cut(&uses[i], &four, is_pooled ? &pool : NULL) ||
            (has_six && address_use_is_cut(&uses[i], &six, NULL)))
            return &uses[i];
    return NULL;
}
