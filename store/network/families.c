/* SPDX-License-Identifier: Apache-2.0 */
#include "store/network/families.h"

#include "base/base.h"
#include "base/net/hostport.h"
#include "base/net/netip.h"
#include "store/model.h"

enum {
    ONLY_IPV4 = 1,
    ONLY_IPV6 = 2,
    BOTH = ONLY_IPV4 | ONLY_IPV6,
};

static int families_of(const struct node *node)
{
    struct in6_addr ip;
    if (*str_or_empty(node->address6))
        return BOTH;
    return hostport_parse(str_or_empty(node->address), &ip, NULL) && !netip_is4(&ip) ? ONLY_IPV6
                                                                                     : ONLY_IPV4;
}

bool families_is_last_bridge(const struct node *nodes, size_t n, const struct node *node)
{
    int others = 0;
    for (size_t i = 0; i < n; i++) {
        if (nodes[i].id == node->id)
            continue;
        if (families_of(&nodes[i]) == BOTH)
            return false;
        others |= families_of(&nodes[i]);
    }
    return others == BOTH && families_of(node) == BOTH;
}

const char *families_stranded(const struct node *nodes, size_t n, const struct node *node)
{
    int up = 0;
    for (size_t i = 0; i < n; i++)
        if (nodes[i].id != node->id && nodes[i].status == NODE_UP)
            up |= families_of(&nodes[i]);
    if (up == 0 || (up & families_of(node)) != 0)
        return NULL;
    return families_of(node) == ONLY_IPV4 ? "IPv4" : "IPv6";
}
