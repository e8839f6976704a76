/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/firewall/ruleset_backends.h"

#include "base/base.h"
#include "runtime/net/firewall/nft.h"
#include "runtime/net/firewall/ruleset_match.h"
#include "runtime/net/netplan.h"

#include <arpa/inet.h>
#include <linux/netfilter/nf_tables.h>

enum {
    PORT_KEY = 8, /* bytes of protocol and port, each of which begins a register */
    PORT = 4,     /* of a port alone */
};

/* What of a packet its backends are found by. */
enum lookup {
    BY_ADDRESS, /* of a service */
    BY_PORT,
    BY_BOTH,  /* a port on one address */
    BY_SPLIT, /* a port on the address of a service */
};

/* The two maps of a lookup: from a key to a chain, and from a key and a number to a backend. */
struct maps {
    const char *chains, *backends;
    uint32_t key_len;
};

static struct maps maps_of(const struct match_family *family, enum lookup by)
{
    if (by == BY_ADDRESS)
        return (struct maps){family->services, family->backends, family->len};
    if (by == BY_PORT)
        return (struct maps){family->ports, family->port_backends, PORT_KEY};
    if (by == BY_SPLIT)
        return (struct maps){family->splits, family->split_backends, PORT_KEY + family->len};
    return (struct maps){family->bound, family->bound_backends, PORT_KEY + family->len};
}

/* Which numbers of backends there are: a chain for each. */
struct counts {
    bool *seen; /* by the number */
    size_t most;
};

static void counts_add(struct counts *counts, size_t n)
{
    if (n == 0)
        return;
    if (n > counts->most) {
        counts->seen = mem_resize(counts->seen, n + 1, sizeof(*counts->seen));
        memset(counts->seen + counts->most + 1, 0, (n - counts->most) * sizeof(*counts->seen));
        counts->most = n;
    }
    counts->seen[n] = true;
}

static void chain_name(const char *map, size_t n, char out[NFT_KEY_MAX])
{
    snprintf(out, NFT_KEY_MAX, "%s_%zu", map, n);
}

/* Lead @key to the chain for @n backends, if there are any. */
static void add_goto(struct nft_set *set, const void *key, const char *map, size_t n)
{
    char name[NFT_KEY_MAX];
    chain_name(map, n, name);
    if (n)
        nft_set_add_goto(set, key, name);
}

/* A key of @key_len bytes and the number of a backend, which is in the machine's byte order, as the
 * kernel draws it. */
static void numbered(const void *key, size_t key_len, size_t number, unsigned char out[NFT_KEY_MAX])
{
    const uint32_t n = (uint32_t)number;
    memcpy(out, key, key_len);
    memcpy(out + key_len, &n, sizeof(n));
}

/* A rule that goes on to one of the first @n backends of the packet's address, or of its port. With
 * @to_target, it is only for the ports that a service's address translates. */
static void add_choice_rule(struct nft_batch *b, const struct match_family *family, enum lookup by,
                            const char *chain, size_t n, bool to_target)
{
    const struct maps maps = maps_of(family, by);
    struct nftnl_rule *rule = nft_rule(b, chain);
    uint32_t port_register = by != BY_ADDRESS ? NFT_REG32_00 + family->len / 4 : 0;
    match_family(rule, family);
    if (to_target) {
        port_register = NFT_REG_4; /* beyond the longest key */
        match_load_bound(rule, family);
        nft_map(rule, family->targets, NFT_REG_1, port_register);
    }
    if (by == BY_PORT)
        match_load_port(rule);
    else if (by != BY_ADDRESS)
        match_load_bound(rule, family);
    else
        nft_payload(rule, NFT_PAYLOAD_NETWORK_HEADER, family->destination, family->len, NFT_REG_1);
    nft_random(rule, (uint32_t)n, NFT_REG32_00 + maps.key_len / 4);
    nft_map(rule, maps.backends, NFT_REG_1, NFT_REG_1);
    nft_nat(rule, family->number, NFT_NAT_DNAT, NFT_REG_1, port_register);
    nft_rule_end(b, rule);
}

static void add_choice(struct nft_batch *b, const struct match_family *family, enum lookup by,
                       const char *chain, size_t n)
{
    if (by == BY_ADDRESS)
        add_choice_rule(b, family, by, chain, n, true);
    add_choice_rule(b, family, by, chain, n, false);
}

/* A chain for each number of backends. */
static void build_chains(struct nft_batch *b, const struct match_family *family, enum lookup by,
                         const struct counts *counts)
{
    for (size_t n = 1; n <= counts->most; n++) {
        char name[NFT_KEY_MAX];
        chain_name(maps_of(family, by).chains, n, name);
        if (!counts->seen[n] || !nft_chain(b, name))
            continue;
        add_choice(b, family, by, name, n);
        /* A packet that is here while the last backend goes may have drawn its number. */
        if (n > 1)
            add_choice(b, family, by, name, 1);
        nft_chain_end(b);
    }
}

/* The address of a service leads to so many backends of its family; 0 if that is not @family. */
static size_t service_backends(const struct network_service *service,
                               const struct match_family *family)
{
    size_t len;
    netip_bytes(&service->address, &len);
    return len == family->len ? service->backends_n : 0;
}

static void build_service_chains(struct nft_batch *b, const struct netplan *plan,
                                 const struct match_family *family)
{
    struct counts counts = {0};
    for (size_t i = 0; i < plan->services_n; i++)
        counts_add(&counts, service_backends(plan->services[i], family));
    build_chains(b, family, BY_ADDRESS, &counts);
    free(counts.seen);
}

static void build_services(struct nft_batch *b, const struct netplan *plan,
                           const struct match_family *family)
{
    const uint32_t type = nft_type_pair(family->type, NFT_TYPE_MARK);
    struct nft_set *services = nft_set(b, family->services, family->type, family->len);
    struct nft_set *backends =
        nft_set(b, family->backends, type, family->len + (uint32_t)sizeof(uint32_t));
    nft_set_data(services, NFT_DATA_VERDICT, 0);
    nft_set_data(backends, family->type, family->len);
    nft_set_loose(services);
    nft_set_loose(backends);
    for (size_t i = 0; i < plan->services_n; i++) {
        const struct network_service *service = plan->services[i];
        const size_t n = service_backends(service, family);
        unsigned char key[NFT_KEY_MAX];
        size_t len;
        const void *address = netip_bytes(&service->address, &len);
        add_goto(services, address, family->services, n);
        for (size_t k = 0; k < n; k++) {
            numbered(address, len, k, key);
            nft_set_add(backends, key, NULL, netip_bytes(&service->backends[k], &len));
        }
    }
    nft_set_end(b, services);
    nft_set_end(b, backends);
}

/* The key of BY_BOTH, which begins with that of BY_PORT. */
static void port_key(const struct network_publish *publish, unsigned char key[NFT_KEY_MAX])
{
    const uint16_t network = htons(publish->port);
    size_t len;
    const void *address = netip_bytes(&publish->address, &len);
    memset(key, 0, NFT_KEY_MAX);
    key[0] = publish->protocol;
    memcpy(key + 4, &network, sizeof(network));
    memcpy(key + PORT_KEY, address, len);
}

static void build_targets(struct nft_batch *b, const struct netplan *plan,
                          const struct match_family *family)
{
    const uint32_t port = nft_type_pair(NFT_TYPE_PROTOCOL, NFT_TYPE_SERVICE);
    struct nft_set *targets =
        nft_set(b, family->targets, nft_type_pair(port, family->type), PORT_KEY + family->len);
    nft_set_data(targets, NFT_TYPE_SERVICE, sizeof(uint16_t));
    nft_set_loose(targets);
    for (size_t i = 0; i < plan->services_n; i++) {
        const struct network_service *service = plan->services[i];
        if (netip_is4(&service->address) != (family == &match_ip4))
            continue;
        for (size_t k = 0; k < service->ports_n; k++) {
            const struct network_service_port *p = &service->ports[k];
            const uint16_t target = htons(p->target);
            unsigned char key[NFT_KEY_MAX];
            port_key(&(struct network_publish){.protocol = p->protocol,
                                               .port = p->port,
                                               .address = service->address},
                     key);
            nft_set_add(targets, key, NULL, &target);
        }
    }
    nft_set_end(b, targets);
}

static bool is_found_by(const struct network_publish *publish, const struct match_family *family,
                        enum lookup by)
{
    if (netip_is_none(&publish->address))
        return by == BY_PORT;
    return by != BY_PORT && netip_is4(&publish->address) == (family == &match_ip4);
}

/* Number @i of the ports that may be found @by that, or NULL after the last. */
static const struct network_publish *port_at(const struct netplan *plan, enum lookup by, size_t i)
{
    if (by == BY_SPLIT)
        return i < plan->splits_n ? plan->splits[i] : NULL;
    return i < plan->publishes_n ? plan->publishes[i] : NULL;
}

/* The next backend of @publish that is of @family, from number *@i on, which is moved behind it.
 * NULL: there is no other. */
static const struct network_backend *next_backend(const struct network_publish *publish,
                                                  const struct match_family *family, size_t *i)
{
    while (*i < publish->backends_n) {
        const struct network_backend *backend = &publish->backends[(*i)++];
        size_t len;
        netip_bytes(&backend->address, &len);
        if (len == family->len)
            return backend;
    }
    return NULL;
}

static size_t port_backends(const struct network_publish *publish,
                            const struct match_family *family)
{
    size_t n = 0;
    for (size_t i = 0; next_backend(publish, family, &i);)
        n++;
    return n;
}

static void build_port_chains(struct nft_batch *b, const struct netplan *plan,
                              const struct match_family *family, enum lookup by)
{
    struct counts counts = {0};
    const struct network_publish *publish;
    for (size_t i = 0; (publish = port_at(plan, by, i)); i++)
        if (is_found_by(publish, family, by))
            counts_add(&counts, port_backends(publish, family));
    build_chains(b, family, by, &counts);
    free(counts.seen);
}

static void add_port_backends(struct nft_set *set, const struct match_family *family,
                              const struct network_publish *publish, const unsigned char *key,
                              size_t key_len)
{
    const struct network_backend *backend;
    for (size_t i = 0, n = 0; (backend = next_backend(publish, family, &i)); n++) {
        const uint16_t network = htons(backend->port);
        unsigned char number[NFT_KEY_MAX], data[NFT_DATA_MAX] = {0};
        size_t len;
        const void *address = netip_bytes(&backend->address, &len);
        memcpy(data, address, len);
        memcpy(data + len, &network, sizeof(network));
        numbered(key, key_len, n, number);
        nft_set_add(set, number, NULL, data);
    }
}

static void build_ports(struct nft_batch *b, const struct netplan *plan,
                        const struct match_family *family, enum lookup by)
{
    const struct maps maps = maps_of(family, by);
    const uint32_t port = nft_type_pair(NFT_TYPE_PROTOCOL, NFT_TYPE_SERVICE);
    const uint32_t type = by == BY_PORT ? port : nft_type_pair(port, family->type);
    struct nft_set *ports = nft_set(b, maps.chains, type, maps.key_len);
    struct nft_set *backends = nft_set(b, maps.backends, nft_type_pair(type, NFT_TYPE_MARK),
                                       maps.key_len + (uint32_t)sizeof(uint32_t));
    nft_set_data(ports, NFT_DATA_VERDICT, 0);
    nft_set_data(backends, nft_type_pair(family->type, NFT_TYPE_SERVICE), family->len + PORT);
    nft_set_loose(ports);
    nft_set_loose(backends);
    const struct network_publish *publish;
    for (size_t i = 0; (publish = port_at(plan, by, i)); i++) {
        const size_t n = port_backends(publish, family);
        unsigned char key[NFT_KEY_MAX];
        if (!is_found_by(publish, family, by) || (family == &match_ip6 && !publish->has6))
            continue;
        port_key(publish, key);
        add_goto(ports, key, maps.chains, n);
        add_port_backends(backends, family, publish, key, maps.key_len);
    }
    nft_set_end(b, ports);
    nft_set_end(b, backends);
}

/* Ports on all addresses that have no backend. */
static void build_closed(struct nft_batch *b, const struct netplan *plan,
                         const struct match_family *family)
{
    struct nft_set *closed =
        nft_set(b, family->closed, nft_type_pair(NFT_TYPE_PROTOCOL, NFT_TYPE_SERVICE), PORT_KEY);
    nft_set_loose(closed);
    for (size_t i = 0; i < plan->publishes_n; i++) {
        const struct network_publish *publish = plan->publishes[i];
        unsigned char key[NFT_KEY_MAX];
        port_key(publish, key);
        if (is_found_by(publish, family, BY_PORT) && (family == &match_ip4 || publish->has6) &&
            port_backends(publish, family) == 0)
            nft_set_add(closed, key, NULL, NULL);
    }
    nft_set_end(b, closed);
}

void ruleset_build_chains(struct nft_batch *b, const struct netplan *plan,
                          const struct match_family *family)
{
    build_port_chains(b, plan, family, BY_PORT);
    build_port_chains(b, plan, family, BY_BOTH);
    build_port_chains(b, plan, family, BY_SPLIT);
    build_service_chains(b, plan, family);
}

void ruleset_build_backends(struct nft_batch *b, const struct netplan *plan,
                            const struct match_family *family)
{
    build_ports(b, plan, family, BY_PORT);
    build_closed(b, plan, family);
    if (plan->bound)
        build_ports(b, plan, family, BY_BOTH);
    if (plan->splits_n > 0)
        build_ports(b, plan, family, BY_SPLIT);
    build_services(b, plan, family);
    build_targets(b, plan, family);
}
