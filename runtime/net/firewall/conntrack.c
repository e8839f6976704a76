/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/firewall/conntrack.h"

#include "base/base.h"
#include "runtime/net/firewall/ruleset_match.h"
#include "runtime/net/netdev.h"
#include "runtime/net/netlink.h"
#include "runtime/net/netplan.h"

#include <arpa/inet.h>
#include <libmnl/libmnl.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>

enum {
    TUPLE_MAX = 256,        /* bytes of one direction's description; the kernel's are below 60 */
    HASH_FACTOR = 16777619, /* FNV's prime */
    WAY_IDENTITY = 256, /* in place of a protocol: from a task to the address that it appears as */
};

/* One direction of a connection. */
struct tuple {
    uint8_t protocol;
    struct in6_addr source, destination;
    uint16_t source_port, destination_port; /* host byte order */
};

/* What names an entry to the kernel: its zone and its reply direction, which has the old backend in
 * it. By the time we delete it, the client may have used its port again for a new connection. */
struct stale {
    char tuple[TUPLE_MAX];
    size_t tuple_len;
    uint8_t family;
    uint16_t zone; /* network byte order */
    bool zoned;
};

/* From a port or a service address to one backend. Compared as bytes, so it has no padding. */
struct conntrack_way {
    struct in6_addr from, to;
    uint32_t protocol; /* 0: a service address */
    uint32_t ports;    /* from and to; of a service address, hash_ports() */
};

struct prune {
    const struct netplan *plan;
    const struct netaddresses *own; /* only for conntrack_prune_untranslated() */
    uint32_t status; /* that the entries in question have: IPS_DST_NAT, IPS_SRC_NAT or 0 */
    struct stale *list;
    size_t n;
    bool finishing; /* a connection was kept only so that it can finish */
};

static int compare_ways(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct conntrack_way));
}

/* Stands for the ports of @service in its ways, so that any change of them makes other ways. */
static uint32_t hash_ports(const struct network_service *service)
{
    uint32_t hash = 0;
    for (size_t i = 0; i < service->ports_n; i++) {
        const struct network_service_port *p = &service->ports[i];
        hash = (hash * HASH_FACTOR + p->protocol) * HASH_FACTOR +
               ((uint32_t)p->port << 16 | p->target);
    }
    return hash;
}

static struct conntrack_ways ways_of(const struct netplan *plan)
{
    size_t n = plan->state->identities_n;
    for (size_t i = 0; i < plan->services_n; i++)
        n += plan->services[i]->backends_n;
    for (size_t i = 0; i < plan->publishes_n; i++)
        n += plan->publishes[i]->backends_n;
    for (size_t i = 0; i < plan->splits_n; i++)
        n += plan->splits[i]->backends_n;
    struct conntrack_ways ways = {.list = mem_alloc(n, sizeof(*ways.list))};
    for (size_t i = 0; i < plan->services_n; i++) {
        const struct network_service *s = plan->services[i];
        const uint32_t ports = hash_ports(s);
        for (size_t k = 0; k < s->backends_n; k++)
            ways.list[ways.n++] =
                (struct conntrack_way){.from = s->address, .to = s->backends[k], .ports = ports};
    }
    for (size_t i = 0; i < plan->publishes_n + plan->splits_n; i++) {
        const struct network_publish *p =
            i < plan->publishes_n ? plan->publishes[i] : plan->splits[i - plan->publishes_n];
        for (size_t k = 0; k < p->backends_n; k++)
            ways.list[ways.n++] =
                (struct conntrack_way){.from = p->address,
                                       .to = p->backends[k].address,
                                       .protocol = p->protocol,
                                       .ports = (uint32_t)p->port << 16 | p->backends[k].port};
    }
    for (size_t i = 0; i < plan->state->identities_n; i++)
        ways.list[ways.n++] = (struct conntrack_way){.from = plan->state->identities[i].task,
                                                     .to = plan->state->identities[i].service,
                                                     .protocol = WAY_IDENTITY};
    qsort(ways.list, ways.n, sizeof(*ways.list), compare_ways);
    return ways;
}

static bool has_way(const struct conntrack_ways *ways, const struct conntrack_way *way)
{
    return ways->n > 0 && bsearch(way, ways->list, ways->n, sizeof(*way), compare_ways);
}

struct conntrack_change conntrack_ways_update(struct conntrack_ways *ways,
                                              const struct netplan *plan)
{
    struct conntrack_ways now = ways_of(plan);
    struct conntrack_change change = {0};
    for (size_t i = 0; i < ways->n; i++) {
        bool *gone = ways->list[i].protocol == WAY_IDENTITY ? &change.identity_gone : &change.gone;
        *gone = *gone || !has_way(&now, &ways->list[i]);
    }
    for (size_t i = 0; i < now.n && !change.new_udp; i++)
        change.new_udp = now.list[i].protocol == IPPROTO_UDP && !has_way(ways, &now.list[i]);
    free(ways->list);
    *ways = now;
    return change;
}

static bool read_port(const struct nlattr *attr, uint16_t *out)
{
    uint16_t network;
    if (!netlink_bytes(attr, &network, sizeof(network)))
        return false;
    *out = ntohs(network);
    return true;
}

static bool read_tuple(const struct nlattr *nest, struct tuple *out)
{
    const struct nlattr *parts[CTA_TUPLE_MAX + 1], *ip[CTA_IP_MAX + 1], *proto[CTA_PROTO_MAX + 1];
    netlink_nested(nest, parts, CTA_TUPLE_MAX);
    netlink_nested(parts[CTA_TUPLE_IP], ip, CTA_IP_MAX);
    netlink_nested(parts[CTA_TUPLE_PROTO], proto, CTA_PROTO_MAX);
    return netlink_bytes(proto[CTA_PROTO_NUM], &out->protocol, sizeof(out->protocol)) &&
           netlink_address(ip[ip[CTA_IP_V4_SRC] ? CTA_IP_V4_SRC : CTA_IP_V6_SRC], &out->source) &&
           netlink_address(ip[ip[CTA_IP_V4_DST] ? CTA_IP_V4_DST : CTA_IP_V6_DST],
                           &out->destination) &&
           read_port(proto[CTA_PROTO_SRC_PORT], &out->source_port) &&
           read_port(proto[CTA_PROTO_DST_PORT], &out->destination_port);
}

static uint16_t target_of(const struct network_service *service, const struct tuple *original)
{
    for (size_t i = 0; i < service->ports_n; i++)
        if (service->ports[i].protocol == original->protocol &&
            service->ports[i].port == original->destination_port)
            return service->ports[i].target;
    return original->destination_port;
}

static bool leads_to(const struct network_publish *publish, const struct tuple *reply)
{
    for (size_t i = 0; i < publish->backends_n; i++)
        if (netip_equal(&publish->backends[i].address, &reply->source) &&
            publish->backends[i].port == reply->source_port)
            return true;
    return false;
}

/* True when a service address or a published port still leads from @original to the source of
 * @reply. */
static bool is_current(const struct netplan *plan, const struct tuple *original,
                       const struct tuple *reply)
{
    const struct network_service *service = netplan_find_service(plan, &original->destination);
    for (size_t i = 0; service && i < service->splits_n; i++)
        if (service->splits[i].protocol == original->protocol &&
            service->splits[i].port == original->destination_port)
            return leads_to(&service->splits[i], reply);
    for (size_t i = 0; service && i < service->backends_n; i++)
        if (netip_equal(&service->backends[i], &reply->source))
            return target_of(service, original) == reply->source_port;
    if (netplan_is_ours(plan, &original->destination))
        return false;
    const struct network_publish *publish = netplan_find_publish(
        plan, original->protocol, &original->destination, original->destination_port);
    return publish && leads_to(publish, reply);
}

static bool is_own(const struct netaddresses *own, const struct in6_addr *address)
{
    for (size_t i = 0; i < own->n; i++)
        if (netip_equal(&own->list[i].address, address))
            return true;
    return false;
}

/* True when a new connection like this one would be translated, and this one is not. */
static bool is_untranslated(const struct prune *prune, uint32_t status,
                            const struct tuple *original, const struct tuple *reply)
{
    const struct in6_addr gateway = netip_from4(netname_gateway());
    if (netip_equal(&reply->source, &gateway))
        return reply->source_port == PORT_DNS;
    /* A backend may have gone together with its network. */
    const bool orphaned = netprefix_contains(&prune->plan->state->pool, &reply->source) &&
                          !netplan_is_ours(prune->plan, &reply->source);
    if ((status & IPS_DST_NAT && !orphaned) || original->protocol != IPPROTO_UDP)
        return false;
    const struct network_publish *publish = netplan_find_publish(
        prune->plan, IPPROTO_UDP, &original->destination, original->destination_port);
    return publish && publish->backends_n > 0 && is_own(prune->own, &original->destination);
}

static bool has_lost_identity(const struct netplan *plan, const struct tuple *original,
                              const struct tuple *reply)
{
    if (!netplan_find_service(plan, &reply->destination))
        return false;
    if (original->protocol == IPPROTO_TCP)
        return !netplan_has_address(plan, &original->source);
    for (size_t i = 0; i < plan->state->identities_n; i++)
        if (netip_equal(&plan->state->identities[i].task, &original->source))
            return false;
    return true;
}

/* While two tasks have one identity, the flow of the second gets another source port. */
static bool has_lost_port(const struct netplan *plan, const struct tuple *original,
                          const struct tuple *reply)
{
    return original->protocol == IPPROTO_UDP && original->source_port != reply->destination_port &&
           netplan_is_ours(plan, &original->source) && netplan_is_ours(plan, &reply->source);
}

static bool is_stale(struct prune *prune, uint32_t status, const struct tuple *original,
                     const struct tuple *reply)
{
    const struct netplan *plan = prune->plan;
    if (prune->own)
        return is_untranslated(prune, status, original, reply);
    if (prune->status == IPS_SRC_NAT)
        return status & IPS_SRC_NAT &&
               (has_lost_identity(plan, original, reply) || has_lost_port(plan, original, reply));
    if (!(status & IPS_DST_NAT) || !netplan_is_ours(plan, &reply->source) ||
        is_current(plan, original, reply))
        return false;
    const bool may_finish =
        original->protocol == IPPROTO_TCP && netplan_has_address(plan, &reply->source);
    prune->finishing |= may_finish;
    return !may_finish;
}

static void on_entry(const struct nlmsghdr *msg, void *arg)
{
    struct prune *prune = arg;
    if (!msg) {
        prune->n = 0;
        return;
    }
    const struct nlattr *attrs[CTA_ZONE + 1];
    netlink_attributes(msg, sizeof(struct nfgenmsg), attrs, CTA_ZONE);
    struct tuple original, reply;
    if (!read_tuple(attrs[CTA_TUPLE_ORIG], &original) ||
        !read_tuple(attrs[CTA_TUPLE_REPLY], &reply) ||
        !is_stale(prune, ntohl(netlink_u32(attrs[CTA_STATUS])), &original, &reply))
        return;
    struct stale stale = {.family = netip_is4(&original.source) ? AF_INET : AF_INET6,
                          .tuple_len = mnl_attr_get_payload_len(attrs[CTA_TUPLE_REPLY])};
    if (stale.tuple_len > sizeof(stale.tuple))
        return;
    memcpy(stale.tuple, mnl_attr_get_payload(attrs[CTA_TUPLE_REPLY]), stale.tuple_len);
    stale.zoned = netlink_bytes(attrs[CTA_ZONE], &stale.zone, sizeof(stale.zone));
    if ((prune->n & (prune->n - 1)) == 0)
        prune->list = mem_resize(prune->list, prune->n ? prune->n * 2 : 1, sizeof(stale));
    prune->list[prune->n++] = stale;
}

static int delete_stale(struct netlink *nl, struct prune *prune, struct err *err)
{
    struct nfgenmsg info = {.nfgen_family = AF_UNSPEC, .version = NFNETLINK_V0};
    struct nlmsghdr *msg =
        netlink_dump(nl, NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_GET, &info, sizeof(info));
    if (prune->status) { /* newer kernels give only these */
        mnl_attr_put_u32(msg, CTA_STATUS, htonl(prune->status));
        mnl_attr_put_u32(msg, CTA_STATUS_MASK, htonl(prune->status));
    }
    int rc = netlink_dump_run(nl, on_entry, prune, err);
    for (size_t i = 0; rc == 0 && i < prune->n; i++) {
        const struct stale *stale = &prune->list[i];
        info.nfgen_family = stale->family;
        msg = netlink_request(nl, NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_DELETE, 0, &info,
                              sizeof(info), "delete conntrack entry");
        mnl_attr_put(msg, CTA_TUPLE_REPLY | NLA_F_NESTED, stale->tuple_len, stale->tuple);
        if (stale->zoned)
            mnl_attr_put(msg, CTA_ZONE, sizeof(stale->zone), &stale->zone);
        netlink_optional(nl); /* it may have ended by itself */
    }
    if (rc == 0)
        rc = netlink_flush(nl, err);
    free(prune->list);
    return rc < 0 ? rc : (int)prune->n;
}

int conntrack_prune(struct netlink *nl, const struct netplan *plan, bool *ret_finishing,
                    struct err *err)
{
    struct prune prune = {.plan = plan, .status = IPS_DST_NAT};
    int rc = delete_stale(nl, &prune, err);
    if (rc >= 0)
        *ret_finishing = prune.finishing;
    return rc;
}

int conntrack_prune_identities(struct netlink *nl, const struct netplan *plan, struct err *err)
{
    return delete_stale(nl, &(struct prune){.plan = plan, .status = IPS_SRC_NAT}, err);
}

int conntrack_prune_untranslated(struct netlink *nl, const struct netplan *plan,
                                 const struct netaddresses *own, struct err *err)
{
    return delete_stale(nl, &(struct prune){.plan = plan, .own = own}, err);
}
