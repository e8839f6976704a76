/* SPDX-License-Identifier: Apache-2.0 */
/*
 * network - this machine's part of the routed network.
 *
 * Routed, not bridged. A container has a veth for each network (interfaces.h), or one for all of
 * them (netport.h). Every machine holds 169.254.1.1 on its loopback device, for the name server.
 * Neighbours are told, not asked for. Between machines there are /32
 * routes over one VXLAN device with static neighbours and forwarding entries; what containers of
 * one network send each other takes plain routes instead where both machines are on one link and
 * the caller found that such packets get through (network_peer.plain). To an encrypted peer all
 * goes by VXLAN inside the WireGuard device, which wireguard/wireguard.h makes. A container may
 * also be on a link of the machine itself (network_lan). One nftables table holds isolation,
 * published ports, service addresses and masquerading. All of it is a function of one struct
 * network_state: apply it as often as you like, what is already so is left alone, what is not in it
 * goes away, and what a stranger flushed comes back.
 *
 * Everything happens in the network namespace of the calling thread. Nothing is changed there
 * but what claims.h lists.
 *
 * A server at the gateway address (DNS) must bind to it: what answers from 0.0.0.0 would answer
 * with another source.
 *
 * Not thread-safe: one thread at a time per network namespace.
 */
#ifndef WHERRY_RUNTIME_NET_NETWORK_H
#define WHERRY_RUNTIME_NET_NETWORK_H

#include "base/net/mac_address.h"
#include "base/net/netip.h"
#include "runtime/net/claims.h"

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct err;
struct egress_filter;
struct egress_state;
struct fastpath;

enum {
    NETWORK_ENDPOINT_ADDRESSES = 32,
    NETWORK_ENDPOINT_LANS = 4,
    NETWORK_LINK_NAME = 16,      /* IFNAMSIZ */
    NETWORK_VXLAN_OVERHEAD = 50, /* outer Ethernet, IPv4, UDP and VXLAN headers */
    NETWORK_MTU6_MIN = 1280,     /* RFC 8200, section 5 */
    NETWORK_HOPS_LEVEL = 12,     /* the feature level from which nodes have the new hops */
};

#define NETWORK_GATEWAY         CLAIM_GATEWAY
#define NETWORK_DOCKER_RESOLVER "127.0.0.11"
/* Port 53 of the gateway is redirected to this one, which leaves port 53 to the machine's own DNS
 * server. */
#define NETWORK_DNS_PORT CLAIM_DNS_PORT

/* One address of a container in one network, of IPv4 or IPv6; each network is of one of them. */
struct network_address {
    struct in6_addr address;
    struct network_prefix network;
    uint8_t interface; /* its index in the endpoint's interfaces, if that has any */
};

/* A container's interface in one network, with at most one address of each family. */
struct network_interface {
    char name[NETWORK_LINK_NAME];   /* that it gets when it is created, if that is free */
    uint8_t mac[MAC_ADDRESS_BYTES]; /* zeros: derived from the container's id */
    struct in6_addr gateway;        /* of IPv4; "::": NETWORK_GATEWAY */
};

/* An IPv4 address of a container on a link of this machine, where it is as a machine of its own
 * (macvlan). That link and the container do not see each other there; by veth they do. */
struct network_lan {
    char parent[NETWORK_LINK_NAME]; /* the link; "": the one that has this machine's address */
    struct in6_addr address;
    struct network_prefix prefix;   /* who is on the link */
    struct in6_addr gateway;        /* its way to all else, before that by veth; "::": none */
    uint8_t mac[MAC_ADDRESS_BYTES]; /* zeros: derived from the address */
    char name[NETWORK_LINK_NAME];   /* as in struct network_interface */
};

/* A container on this machine. */
struct network_endpoint {
    const char *id;    /* the container's id */
    const char *netns; /* where its namespace is bind-mounted */
    struct network_address addresses[NETWORK_ENDPOINT_ADDRESSES];
    /* … the first of each family is what it is outside; one of IPv4 it has in any case */
    size_t addresses_n;
    struct network_lan lans[NETWORK_ENDPOINT_LANS]; /* of those with a gateway the first counts */
    size_t lans_n;
    /* Without any, one veth has all addresses. A container that has such a veth keeps it. */
    struct network_interface interfaces[NETWORK_ENDPOINT_ADDRESSES];
    size_t interfaces_n;
    uint8_t mac[MAC_ADDRESS_BYTES]; /* of its end of that one veth; zeros: derived from the id */
    bool has_net_admin;             /* it may change its routes and have a firewall */
};

/* Another member. */
struct network_peer {
    uint32_t id;             /* its node id, 1..65535: makes its MAC and its tunnel address */
    struct in_addr underlay; /* where its plain VXLAN packets go; may be 0 if @encrypted */
    bool encrypted;          /* its VXLAN packets go through the WireGuard device instead */
    bool sealed;             /* nothing is accepted from it outside that device */
    bool twin;               /* behind another router, it has the same address as this node */
    bool plain;              /* plain routes work: taken if it is on our link too */
    uint16_t mtu;            /* the largest packet that gets through the tunnel; 0: our device's */
};

/* A container address that lives on another member. Of several rows for one address the last
 * counts; a container here comes before all. */
struct network_remote {
    struct in6_addr address;
    uint32_t peer; /* node id */
};

struct network_backend {
    struct in6_addr address;
    uint16_t port; /* in the container */
};

/* A port that every member answers on. */
struct network_publish {
    uint8_t protocol;                       /* IPPROTO_TCP or IPPROTO_UDP */
    uint16_t port;                          /* on the member's own addresses, 127.0.0.1 included */
    bool has6;                              /* it is answered over IPv6 too */
    const struct network_backend *backends; /* healthy tasks anywhere, by each family's address;
                                             * none: the port is refused */
    size_t backends_n;
    struct in6_addr address; /* on this one alone, while the machine has it; "::": on all */
};

/* Connections to @port of a service's address go to @target of the backend. */
struct network_service_port {
    uint8_t protocol; /* IPPROTO_TCP or IPPROTO_UDP */
    uint16_t port, target;
};

/* An address that stands for several containers, in one network. Who reaches the address reaches
 * one of them by chance, and stays with it while the connection lasts. */
struct network_service {
    struct in6_addr address;
    const struct in6_addr *backends; /* of its healthy tasks anywhere; none: it is refused */
    size_t backends_n;
    const struct network_service_port *ports; /* each once; other ports are not translated */
    size_t ports_n;
    /* Ports that have backends and targets of their own, as during a rollout that changes a target.
     * They have the service's address, and come before @ports. */
    const struct network_publish *splits;
    size_t splits_n;
};

/* Containers here see the connections of the container at @task come from the address @service. */
struct network_identity {
    struct in6_addr task, service;
};

/* A new field, here or in what this points to, must also be compared in netstate_equal(). */
struct network_state {
    uint32_t node_id;           /* ours */
    struct in_addr underlay;    /* our address on the machines' network */
    struct network_prefix pool; /* range of all networks that have none of their own */
    uint16_t vxlan_port;        /* 4789 */
    uint16_t mesh_port;         /* of WireGuard and the bus; 0: there is no WireGuard device */
    uint32_t vxlan_id;          /* 7400 + something of the cluster's own */
    const struct network_prefix
        *networks; /* all networks; containers of one reach each other only */
    size_t networks_n;
    const struct network_endpoint *endpoints;
    size_t endpoints_n;
    const struct network_peer *peers;
    size_t peers_n;
    const struct network_remote *remotes;
    size_t remotes_n;
    const struct network_publish *publishes;
    size_t publishes_n;
    const struct network_service *services;
    size_t services_n;
    const struct network_identity *identities; /* each task address once */
    size_t identities_n;
    const struct network_prefix *internals; /* those networks that lead nowhere else */
    size_t internals_n;
    const struct egress_state *egress; /* NULL: no container is under a rule */
    /* Addresses in networks that stand for this machine, unless a container or service has them. */
    const struct in6_addr *gateways;
    size_t gateways_n;
    bool has_old_nodes; /* a node may run a release that knows only the old hops (netname.h) */
    bool has_router;    /* a container on the machine's own network may want it to forward */
};

/* Whether the kernel has IPv6. Where it has none no network of it may be in a state. */
bool network_has_ipv6(void);

/* Make the kernel agree with @state: VXLAN device, gateway address, sysctls, veths and addresses in
 * each endpoint's namespace, routes, neighbours, rules and the nftables table. Reply traffic of a
 * connection that came through another member's published port goes back through that member, so
 * that containers see the client's own address.
 *
 * On error the rest was still tried; *err has the first. A row of @state that makes no sense is
 * left out and is such an error. Containers are not newly connected while the nftables table, which
 * keeps networks apart, cannot be put in place. A few ms when there is nothing to do. */
int network_apply(const struct network_state *state, struct err *err);

/* What an application leaves for the next one: how the kernel's rules were, so that of a thousand
 * services only the one that changed is told to it. */
struct network_memory;
struct network_memory *network_memory_new(void);
void network_memory_free(struct network_memory *memory);

/* As network_apply; and set @ret_connected[i] to whether the container of state->endpoints[i] is
 * connected, with the table that guards it in place. So that one whose namespace is gone does not
 * hold up the others. */
int network_apply_each(struct network_memory *memory, const struct network_state *state,
                       bool *ret_connected, struct err *err);

/* The largest packet of a container, by the link that the last application found. */
uint32_t network_mtu(const struct network_memory *memory);

/* The fast path for busy connections (fastpath.h), which each application renews. Borrowed. */
struct fastpath *network_fastpath(struct network_memory *memory);

/* The filter for egress rules (egress_filter.h), which each application updates. Borrowed. */
struct egress_filter *network_egress(struct network_memory *memory);

/* What rules of others, which the last application found, do to containers, and what to do about
 * it; "": nothing. Borrowed. */
const char *network_warning(const struct network_memory *memory);

/* The command that has a firewall let other members connect to this one, when nobody seems to have
 * given it; "": none. Borrowed. */
const char *network_port_advice(const struct network_memory *memory);

/* The same for the packets that come out of the WireGuard device. */
const char *network_mesh_advice(const struct network_memory *memory);

/* Take everything of ours out of this namespace again. */
int network_clear(struct err *err);

/* Make a network namespace with its loopback up, bind-mounted at @path (made with its folder). Fine
 * when it exists. */
int network_netns_create(const char *path, struct err *err);

/* Like network_netns_create(), but use the new namespace at @source, and make none. */
int network_netns_adopt(const char *source, const char *path, struct err *err);

/* Unmount and delete @path; the veth goes with the namespace's last process. A missing one is
 * fine. */
int network_netns_remove(const char *path, struct err *err);

#endif
