/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/mesh/hints.h"

#include "base/base.h"
#include "base/net/netip.h"

bool endpoint_is_outside(const struct wireguard_endpoint *endpoint)
{
    const struct in6_addr *address = &endpoint->address;
    if (endpoint->port == 0)
        return false;
    if (!netip_is4(address))
        return !netip_is_none(address) && !IN6_IS_ADDR_LOOPBACK(address) &&
               !IN6_IS_ADDR_MULTICAST(address) && !IN6_IS_ADDR_LINKLOCAL(address);
    const uint8_t *ip = &address->s6_addr[12];
    return ip[0] != 0 && ip[0] != 127 && ip[0] < 224 && !(ip[0] == 169 && ip[1] == 254);
}

bool endpoint_equal(const struct wireguard_endpoint *a, const struct wireguard_endpoint *b)
{
    return a->port == b->port && netip_equal(&a->address, &b->address);
}

struct wireguard_endpoint hints_endpoint(const struct hint *hint)
{
    struct wireguard_endpoint endpoint = {0};
    if (!hint || hint->port < 1 || hint->port > UINT16_MAX ||
        !netip_parse(str_or_empty(hint->address), &endpoint.address))
        return (struct wireguard_endpoint){0};
    endpoint.port = (uint16_t)hint->port;
    return endpoint_is_outside(&endpoint) ? endpoint : (struct wireguard_endpoint){0};
}

const struct hint *hints_find(const struct hints *hints, int64_t id)
{
    for (size_t i = 0; i < hints->nodes_n; i++)
        if (hints->nodes[i].node_id == id)
            return &hints->nodes[i];
    return NULL;
}

static bool is_valid(const struct hint *hint)
{
    struct in6_addr source;
    if (hint->node_id < 1 || hint->node_id > UINT16_MAX)
        return false;
    if (*str_or_empty(hint->bus_source) && !netip_parse(hint->bus_source, &source))
        return false;
    return !*str_or_empty(hint->address) || hints_endpoint(hint).port != 0;
}

int hints_decode(const void *data, size_t len, struct hints *ret, struct err *err)
{
    struct hints all;
    if (len > HINTS_BYTES_MAX)
        return err_set(err, ERR_TOOBIG,
                       "the list of other nodes' addresses is too large (limit %d bytes)",
                       HINTS_BYTES_MAX);
    int rv = record_decode(&hints_type, data, len, false, &all, err);
    if (rv < 0)
        return rv;
    if (all.nodes_n > HINTS_MAX)
        rv = err_set(err, ERR_TOOBIG, "the endpoint list names too many nodes (limit %d)",
                     HINTS_MAX);
    for (size_t i = 0; i < all.nodes_n && rv == 0; i++)
        if (!is_valid(&all.nodes[i]))
            rv = err_set(err, ERR_CORRUPT, "the endpoint list has an invalid entry");
    if (rv < 0)
        record_release(&hints_type, &all);
    else
        *ret = all;
    return rv;
}
