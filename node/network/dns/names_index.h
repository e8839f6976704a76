/* SPDX-License-Identifier: Apache-2.0 */
/*
 * names_index - what names.c finds things by. Inside node/names*.c only.
 */
#ifndef WHERRY_NODE_NETWORK_DNS_NAMES_INDEX_H
#define WHERRY_NODE_NETWORK_DNS_NAMES_INDEX_H

#include "node/network/dns/extra_names.h"
#include "node/network/dns/names.h"
#include "node/network/dns/tenant_names.h"
#include "node/task/network/own_site.h"
#include "node/task/network/task_specs.h"
#include "store/task/task_serving.h"

struct named_address {
    int64_t network_id;
    struct in_addr address;
    struct in6_addr address6; /* "::": none */
};

/* The address of a name that has its own. */
struct named_own_address {
    const struct service_name *name; /* in the service's extras */
    struct named_address address;
};

struct named_service {
    int64_t id, revision;
    /* It is removed and its tasks are stopping, so another service may have its name as an alias.
     */
    bool is_leaving;
    char *stack, *name;
    char *hostname;   /* of its spec; may be NULL */
    char *container;  /* the name of a standalone container; else NULL */
    bool one_replica; /* and no port is translated, which would take the service's address */
    bool one_host;    /* see task_network_is_one_host() */
    bool prefer_site;
    bool has_routes;
    bool of_tenant;
    struct named_address *statics; /* its static addresses; zeros for a family without one */
    size_t statics_n;
    struct named_address *addresses; /* that stand for its tasks */
    size_t addresses_n;
    struct named_own_address *own_addresses;
    size_t own_addresses_n;
    struct port_spec *ports;
    size_t ports_n;
    struct pair *links;
    size_t links_n;
    struct service_extras extras;
    bool requires_readiness;
    size_t first_task, tasks_n; /* in names.tasks */
};

struct named_task {
    int64_t id, service_id, slot, node_id;
    bool runs;   /* and is meant to, on a member that is reached */
    bool placed; /* the same, but it may not have started yet, or be stopping */
    bool healthy;
    enum traffic_rank rank;
    bool serves;    /* it gets the traffic of its service */
    size_t service; /* SIZE_MAX: its service is gone */
    char *stack;
    const struct spec *earlier;      /* its spec, unless that is its service's newest */
    char *hostname;                  /* if that is made from a template; else NULL */
    struct named_address *addresses; /* in the order of its networks */
    size_t addresses_n;
};

/* One more name of a service in a network. */
struct named_alias {
    char *alias;
    int64_t network_id;
    size_t service;
};

/* Whose an address is. */
struct named_owner {
    struct in6_addr address; /* of either family */
    int64_t network_id;
    size_t task, service; /* one of them is SIZE_MAX */
};

struct named_node {
    int64_t id;
    char *name;
    struct in_addr address;   /* 0.0.0.0: it has none */
    struct in6_addr address6; /* "::": it has none */
    enum reachability reachability;
};

struct named_network {
    int64_t id;
    char *name;                  /* in lower case */
    struct network_prefix range; /* one of IPv6 has a row of its own */
    bool internal;
};

struct names {
    struct store *store;
    names_reaches_cb reaches;
    void *arg; /* of reaches */
    int64_t self;
    bool fresh;
    struct own_site site;
    struct task_specs specs;
    struct named_service *services; /* by name, then stack */
    size_t services_n;
    struct named_task *tasks; /* by service, then id */
    size_t tasks_n;
    struct named_alias *aliases; /* by alias */
    size_t aliases_n;
    struct extra_name *extras;
    size_t extras_n;
    struct named_owner *owners; /* by address */
    size_t owners_n;
    struct named_node *nodes; /* by name */
    size_t nodes_n;
    struct named_network *networks; /* by id */
    size_t networks_n;
    int64_t cluster_network;    /* its id (store/network/cluster_network.h); 0: there is none */
    struct dns_record *records; /* by name */
    size_t records_n;
    struct tenant_names tenants;
    enum name_round round; /* of the lookup in progress; else ROUND_TRUSTED */
};

/* Make the index what the store is. */
void names_refresh(struct names *names);

/* The first of @list that is in a network of @asker, in the order of its networks; or NULL. A NULL
 * @asker is in all networks. */
const struct named_address *names_shared_address(const struct named_task *asker,
                                                 const struct named_address *list, size_t n);

/* True if @s or one of its tasks has such an address. */
bool names_share_network(const struct names *names, const struct named_task *asker,
                         const struct named_service *s);

/* Member @id, or NULL. */
const struct named_node *names_node(const struct names *names, int64_t id);

/* Return the name of the network @id in lower case, or "". */
const char *names_network(const struct names *names, int64_t id);

/* Whose @address is, or NULL. */
const struct named_owner *names_owner(const struct names *names, const struct in6_addr *address);

#endif
