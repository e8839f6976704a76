/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_network - what is asked and answered about networks and records of DNS. Included by api.h.
 */
#ifndef WHERRY_CLUSTER_API_API_NETWORK_H
#define WHERRY_CLUSTER_API_API_NETWORK_H

#include "store/model.h"

/* A network of no stack. */
struct network_create_request {
    char *name;
    char *subnet;   /* "": one of the cluster's pool */
    char *ip_range; /* "": all of the subnet */
    bool ipv6;      /* it has IPv6 too */
    char *subnet6;  /* "": made by the cluster */
    bool internal;
    struct lan_spec lan;
    struct pair *labels; /* sorted by key */
    size_t labels_n;
} RECORD(network_create_request);

struct network_info {
    char *name FIELD(.scope = SCOPE_NETWORK);
    char *stack; /* "": made by hand */
    char *subnet;
    char *ip_range;
    char *subnet6; /* "": no IPv6 */
    bool internal;
    bool attachable;
    struct lan_spec lan;
    int64_t addresses; /* that can be given out */
    int64_t used;      /* … and are */
    struct network_member {
        char *name FIELD(.scope = SCOPE_STACK); /* "app.web" of a service's address, "app.web.2" of
                                                   a task's */
        char *address;
        char *address6; /* "": none */
        char *node;     /* of a task */
    } * members;        /* when one was asked for */
    size_t members_n;
    struct pair *labels;
    size_t labels_n;
} RECORD(network_info);

struct network_list_reply {
    struct network_info *networks;
    size_t networks_n;
} RECORD(network_list_reply);

struct network_status_request {
    char *node; /* whose ways to the others; "": of the member that is called */
} RECORD(network_status_request);

/* From one member to another. */
struct network_way {
    char *from; /* members' names */
    char *to;
    char *address; /* of the latter, as it is reached */
    bool up;       /* by the tunnel */
    int64_t lost_percent;
    int64_t rtt_us; /* of the last answer */
    bool plain;     /* plain routes are taken */
    int64_t plain_lost_percent;
    int64_t plain_rtt_us;
    int64_t mtu;          /* the largest packet of a container that gets there by the tunnel */
    int64_t since_ms;     /* that up and plain are so */
    bool encrypted;       /* @from sends container traffic to @to through WireGuard */
    bool required;        /* the cluster's setting says that it must */
    bool switching;       /* the pair is changing between plain and encrypted, or waits to */
    char *wireguard;      /* if encrypted, what @from runs: "kernel" or "userspace" */
    char *relay;          /* the node that relays the tunnel; "": it is direct */
    char *endpoint;       /* where WireGuard packets go; "": there is no tunnel */
    int64_t handshake_ms; /* time of the last one; 0: none */
    bool blocks_ipv6;     /* a network has IPv6, and the path loses packets of IPv6's minimum MTU */
    bool fast_path;       /* on @from, busy connections between containers take it */
} RECORD(network_way);

struct network_status_reply {
    char *problem; /* why its network is not as it should be; "": it is */
    struct network_way *ways;
    size_t ways_n;
    enum encryption encryption; /* the setting that the node follows */
    char *wireguard;            /* what it runs or would: "kernel", "userspace"; "": it has none */
    char *wireguard_error;      /* why its device does not work; "": it does, or is not needed */
    char *wireguard_firewall; /* the command that lets its packets into the node; "": none is needed
                               */
    char *fast_path_off;      /* why it has no fast path; "": it has, or needs none yet */
} RECORD(network_status_reply);

/* What `wherry network encrypt` shows. */
struct encryption_pair {
    char *from;
    char *to;
    bool encrypted; /* in both directions */
    bool switching; /* as in struct network_way */
} RECORD(encryption_pair);

struct encryption_info {
    enum encryption mode;
    struct encryption_pair *pairs; /* of nodes that are up, each once */
    size_t pairs_n;
    char **down; /* the other nodes */
    size_t down_n;
} RECORD(encryption_info);

/* Which of these ports do processes of the member hold? */
struct network_ports_request {
    struct network_port {
        int64_t port;
        bool udp;      /* else TCP */
        char *holder;  /* in a reply: "sshd (pid 812)" */
        char *address; /* on this one alone; "": on all */
    } * ports;
    size_t ports_n;
} RECORD(network_ports_request);

struct network_ports_reply {
    struct network_port *held;
    size_t held_n;
    char **addresses; /* those of the request that the machine has */
    size_t addresses_n;
} RECORD(network_ports_reply);

/* In which of these subnets does the node have a route or a name server? */
struct network_routes_request {
    char **subnets;
    size_t subnets_n;
} RECORD(network_routes_request);

struct network_routes_reply {
    char **routed; /* subnets of the request */
    size_t routed_n;
    char *cutting; /* one of them that would cut the node off from something vital, or "" */
    struct outside_use cut; /* what it would cut off */
} RECORD(network_routes_reply);

struct dns_request {
    char *name;
    char *type;  /* "A", "AAAA", "CNAME", "TXT", "SRV", "MX"; to remove: "" for all */
    char *value; /* as in a zone file; to remove: "" for all */
    int64_t ttl; /* seconds; 0: DNS_TTL_DEFAULT */
} RECORD(dns_request);

struct dns_info {
    char *name;
    char *type;
    char *value;
    int64_t ttl;
    int64_t created_ms;
} RECORD(dns_info);

struct dns_list_reply {
    struct dns_info *records;
    size_t records_n;
} RECORD(dns_list_reply);

#endif
