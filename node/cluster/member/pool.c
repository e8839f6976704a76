/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/member/pool.h"

#include "base/base.h"
#include "base/net/hostport.h"
#include "base/reason.h"
#include "runtime/net/netname.h"
#include "store/level.h"
#include "store/network/outside_use.h"
#include "store/store.h"

#include <arpa/inet.h>

enum {
    ADDRESS_BITS = 32,
    LENGTH_MIN = 8, /* as apply has it: a network needs a /20 of it */
    LENGTH_MAX = 18,
    REPORTED_PER_KIND_MAX = 64,
};

/* The prefix as a number and its mask, in host order. */
static bool parse(const char *pool, uint32_t *ret_base, uint32_t *ret_mask)
{
    char text[16];
    struct in_addr base;
    const char *slash = strchr(pool, '/');
    size_t digits = slash ? strspn(slash + 1, "0123456789") : 0;
    if (!slash || (size_t)(slash - pool) >= sizeof(text) || digits == 0 || digits > 2 ||
        slash[1 + digits])
        return false;
    memcpy(text, pool, (size_t)(slash - pool));
    text[slash - pool] = '\0';
    unsigned length = (unsigned)atoi(slash + 1);
    if (length < LENGTH_MIN || length > LENGTH_MAX || inet_pton(AF_INET, text, &base) != 1)
        return false;
    *ret_mask = UINT32_MAX << (ADDRESS_BITS - length);
    *ret_base = ntohl(base.s_addr);
    return (*ret_base & ~*ret_mask) == 0;
}

bool pool_contains(const char *pool, struct in_addr address)
{
    uint32_t base;
    uint32_t mask;
    return parse(pool, &base, &mask) && (ntohl(address.s_addr) & mask) == base;
}

int pool_survey(const char *pool, struct host_survey *ret, struct err *err)
{
    const char *const texts[] = {"10.0.0.0/8",
                                 "172.16.0.0/12",
                                 "192.168.0.0/16",
                                 "100.64.0.0/10",
                                 "198.18.0.0/15",
                                 "fc00::/7",
                                 pool};
    struct network_prefix ranges[ARRAY_SIZE(texts)];
    size_t n = 0;
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
        n += netprefix_parse(texts[i], &ranges[n]);
    return host_survey_init(ret, ranges, n, err);
}

struct outside_use *pool_report(const struct host_survey *survey, const char *pool, size_t *ret_n)
{
    struct outside_use *uses = NULL;
    size_t uses_n = 0, counts[USE_PEER + 1] = {0};
    for (int inside = 1; inside >= 0; inside--)
        for (size_t i = 0; i < survey->uses_n; i++) {
            const struct address_use *use = &survey->uses[i];
            const struct in6_addr *address = &use->range.address;
            if (use->is_blocked && use_kind_is_connection(use->kind))
                continue; /* a container of the cluster that this machine was in */
            if ((netip_is4(address) && pool_contains(pool, netip_to4(address))) == inside &&
                counts[use->kind]++ < REPORTED_PER_KIND_MAX)
                LIST_ADD(uses) = outside_use_of(use);
        }
    *ret_n = uses_n;
    return uses;
}

/* --- a new cluster ---------------------------------------------------------------------------- */

/* Return true if a block of @pool is free, or with @needs_half, half of them. */
static bool has_room(const char *pool, const struct host_survey *survey, bool needs_half)
{
    const struct network_prefix range = netname_range(pool);
    cleanup_of(cluster) struct cluster cluster = {.pool = str_copy(pool)};
    size_t n, blocks, free_n = 0;
    for (size_t i = 0; i < survey->uses_n; i++) {
        const struct address_use *use = &survey->uses[i];
        const bool is_around =
            use->range.length <= range.length && netprefix_contains(&use->range, &range.address);
        if (is_around &&
            (use->kind != USE_ROUTE || (needs_half && use->range.length == range.length)))
            return false;
    }
    struct outside_use *uses = pool_report(survey, pool, &n);
    outside_uses_merge(&cluster, "", uses, n);
    record_free_list(&outside_use_type, uses, n);
    cleanup_free bool *avoided = outside_uses_blocks(&cluster, &blocks);
    for (size_t i = 0; i < blocks; i++)
        free_n += !avoided[i];
    return free_n >= (needs_half ? blocks / 2 : 1);
}

int pool_choose(const char *wanted, const struct host_survey *survey, const char **ret_pool,
                struct err *err)
{
    /* The last one is small, to leave room for Docker and for the subnets in Compose files. */
    static const char *const defaults[] = {CLAIM_POOL, "10.64.0.0/10", "172.24.0.0/14"};
    uint32_t base, mask;
    if (*wanted && !parse(wanted, &base, &mask))
        return err_set(err, ERR_INVALID,
                       "invalid address pool '%.40s': expected an IPv4 range from /8 to /18, such "
                       "as " CLAIM_POOL,
                       wanted);
    for (size_t i = 0; i < (*wanted ? 1 : ARRAY_SIZE(defaults)); i++) {
        const char *pool = *wanted ? wanted : defaults[i];
        if (has_room(pool, survey, !*wanted)) {
            *ret_pool = pool;
            return 0;
        }
    }
    return err_set(err, ERR_CONFLICT,
                   "this machine's own networks leave no room in the address pool %s (see 'ip "
                   "route'): choose another with --pool",
                   *wanted ? wanted : CLAIM_POOL);
}

/* --- a joining machine ------------------------------------------------------------------------ */

static int check_networks(struct store *store, const struct cluster *cluster,
                          const struct change_node_add *change, struct err *err)
{
    cleanup_free struct address_use *uses = mem_alloc(change->uses_n + 1, sizeof(*uses));
    struct network *networks;
    size_t n, uses_n = 0;
    int rv = 0;
    for (size_t i = 0; i < change->uses_n; i++)
        if (use_kind_is_vital(change->uses[i].kind))
            uses_n += outside_use_parse(&change->uses[i], &uses[uses_n]);
    store_list(store, TABLE_NETWORK, BY_NONE, 0, &networks, &n);
    for (size_t i = 0; i < n && rv == 0; i++) {
        const struct address_use *cut = outside_uses_find_cut(cluster, &networks[i], uses, uses_n);
        if (!cut)
            continue;
        cleanup_free char *text = address_use_text(cut);
        rv = err_set_reason(
            err, ERR_CONFLICT, REASON_SUBNET_OVERLAP, networks[i].name,
            "network %s (%s) would cut this machine off from its %s: %sremove that "
            "network or its stack, join, and create it again%s",
            networks[i].name, netprefix_is4(&cut->range) ? networks[i].prefix : networks[i].prefix6,
            text, use_kind_is_connection(cut->kind) ? "connect from elsewhere, or " : "",
            networks[i].own_range ? " with another subnet" : "");
    }
    record_free_list(&network_type, networks, n);
    return rv;
}

int pool_admit(struct store *store, struct change_node_add *change, struct err *err)
{
    cleanup_of(cluster) struct cluster cluster = {0};
    struct in6_addr ip;
    check(store_get(store, TABLE_CLUSTER, 1, &cluster) == 0);
    /* Behind NAT, it is on none of the machine's links. */
    if (hostport_parse(change->node.address, &ip, NULL))
        LIST_ADD(change->uses) =
            outside_use_of(&(struct address_use){.kind = USE_ADDRESS, .range = netprefix_of(&ip)});
    if (check_networks(store, &cluster, change, err) < 0)
        return err->code;
    if (store_level(store) < OUTSIDE_USE_LEVEL) {
        record_free_list(&outside_use_type, steal(&change->uses), change->uses_n);
        change->uses_n = 0;
    }
    return 0;
}
