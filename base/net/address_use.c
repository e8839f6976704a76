/* SPDX-License-Identifier: Apache-2.0 */
#include "base/net/address_use.h"

#include "base/base.h"

bool use_kind_is_connection(enum use_kind kind)
{
    return kind >= USE_CALLER;
}

bool use_kind_is_vital(enum use_kind kind)
{
    return kind != USE_ROUTE && kind != USE_BRIDGE;
}

const char *use_kind_noun(enum use_kind kind)
{
    static const char *const nouns[] = {
        [USE_LAN] = "LAN",
        [USE_ADDRESS] = "address",
        [USE_ROUTER] = "router",
        [USE_NAME_SERVER] = "name server",
        [USE_ROUTE] = "route",
        [USE_BRIDGE] = "container bridge",
        [USE_CALLER] = "API client",
        [USE_SSH_CLIENT] = "ssh client",
        [USE_PEER] = "connected host",
    };
    return nouns[kind];
}

bool address_use_is_cut(const struct address_use *use, const struct network_prefix *subnet,
                        const struct network_prefix *pool)
{
    /* Many hosts give the rest of their own /64 to containers. */
    if (!netprefix_is4(&use->range) && use->kind <= USE_ROUTER)
        return false;
    if (use->range.length >= subnet->length)
        return netprefix_contains(subnet, &use->range.address);
    return pool && use->range.length > pool->length &&
           netprefix_contains(&use->range, &subnet->address);
}

char *address_use_range(const struct address_use *use)
{
    char text[INET6_ADDRSTRLEN];
    return str_printf("%s/%u", netip_text(&use->range.address, text), netprefix_bits(&use->range));
}

char *address_use_text(const struct address_use *use)
{
    cleanup_free char *range = address_use_range(use);
    if (use->range.length == NETIP_BITS)
        range[strcspn(range, "/")] = '\0';
    return str_printf("%s %s", use_kind_noun(use->kind), range);
}
