/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/netname.h"

#include "base/base.h"
#include "base/digest.h"

#include <arpa/inet.h>

const uint8_t netname_gateway_mac[NETNAME_MAC] = {0xee, 0xee, 0xee, 0xee, 0xee, 0xee};

enum {
    GATEWAY = 0xa9fe0101,  /* 169.254.1.1 */
    HOP_BASE = 0xa9fe0000, /* 169.254.0.0 */
    NODE_ID_MAX = 65535,
};

struct in_addr netname_gateway(void)
{
    return (struct in_addr){htonl(GATEWAY)};
}

struct in_addr netname_docker_resolver(void)
{
    return (struct in_addr){htonl(127U << 24 | 11)};
}

struct in6_addr netname_gateway6(void)
{
    return (struct in6_addr){.s6_addr = {0xfe, 0x80, [15] = 1}};
}

void netname_port_name(const char *id, char out[NETNAME_NAME])
{
    unsigned char digest[DIGEST_BYTES];
    digest_of(id, strlen(id), digest);
    memset(out, 0, NETNAME_NAME);
    memcpy(out, NETNAME_PORT_PREFIX, 2);
    hex_encode(digest, 4, out + 2);
}

bool netname_is_port_name(const char *name)
{
    if (strlen(name) != 10 || !str_starts(name, NETNAME_PORT_PREFIX))
        return false;
    return strspn(name + 2, "0123456789abcdef") == 8;
}

void netname_inner_mac(const char *id, uint8_t out[NETNAME_MAC])
{
    unsigned char digest[DIGEST_BYTES];
    digest_of(id, strlen(id), digest);
    out[0] = 0x06; /* one machine's own, not a group's */
    memcpy(out + 1, digest, NETNAME_MAC - 1);
}

void netname_lan_mac(const struct in6_addr *address, uint8_t out[NETNAME_MAC])
{
    const struct in_addr four = netip_to4(address);
    out[0] = 0x02;
    out[1] = 0x57;
    memcpy(out + 2, &four, sizeof(four));
}

void netname_peer_mac(uint32_t id, uint8_t out[NETNAME_MAC])
{
    check(id <= NODE_ID_MAX);
    const uint8_t mac[NETNAME_MAC] = {0x02, 'W', 'H', 0, (uint8_t)(id >> 8), (uint8_t)id};
    memcpy(out, mac, NETNAME_MAC);
}

struct network_prefix netname_range(const char *claim)
{
    struct network_prefix range;
    check(netprefix_parse(claim, &range));
    return range;
}

struct in_addr netname_peer_hop(uint32_t id)
{
    check(id <= NODE_ID_MAX);
    return (struct in_addr){htonl(0xf0560000 | id)};
}

struct in_addr netname_old_hop(uint32_t id)
{
    check(id <= NODE_ID_MAX);
    /* Node 0 does not exist: its place is for the one that would fall on the gateway. */
    uint32_t hop = HOP_BASE + id;
    return (struct in_addr){htonl(hop == GATEWAY ? HOP_BASE : hop)};
}

struct in_addr netname_mesh_address(uint32_t id)
{
    return (struct in_addr){htonl(0xf0570000 | (id & 0xffff))};
}

struct in_addr netname_relay_address(uint32_t id)
{
    return (struct in_addr){htonl(0xf0580000 | (id & 0xffff))};
}

struct network_prefix netname_mesh_prefix(uint32_t id)
{
    uint16_t words[8] = {0xfd57, 0x6865, 0x7272, 0x7901, (uint16_t)id};
    struct network_prefix prefix = {.length = 96};
    uint32_t sum = 0;
    for (size_t i = 0; i < ARRAY_SIZE(words); i++)
        sum += words[i];
    words[5] = (uint16_t)(UINT16_MAX - sum % UINT16_MAX);
    for (size_t i = 0; i < ARRAY_SIZE(words); i++)
        prefix.address.s6_addr16[i] = htons(words[i]);
    return prefix;
}

struct in6_addr netname_peer_hop6(uint32_t id)
{
    check(id <= NODE_ID_MAX);
    return (struct in6_addr){.s6_addr = {0xfd, 'W', 'h', 'e', 'r', 'r',
                                         'y', [14] = (uint8_t)(id >> 8), [15] = (uint8_t)id}};
}
