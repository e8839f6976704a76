/* SPDX-License-Identifier: Apache-2.0 */
/*
 * egress_filter - keeps the kernel's egress table (firewall/ruleset_egress.h) up to date.
 *
 *     egress_filter_sync(filter, ...);      first, whenever the network is configured
 *     egress_filter_learn(filter, ...);     for the addresses of a DNS answer, and then
 *     egress_filter_commit(filter, ...);    before the answer is sent
 *
 * The table exists only while a container on this node has an egress rule, which limits its
 * outgoing connections. The table stays when the process ends. Call these functions only on the
 * thread that configures the network, in the node's network namespace.
 */
#ifndef WHERRY_RUNTIME_NET_EGRESS_EGRESS_FILTER_H
#define WHERRY_RUNTIME_NET_EGRESS_EGRESS_FILTER_H

#include "runtime/net/egress/egress_answers.h"

struct egress_filter;
struct err;
struct netaddresses;
struct netplan;
struct ruleset_memory;

/* Packets to one destination that a rule has refused within the last hour. */
struct egress_block {
    enum egress_layer layer; /* whose rule it was: the administrator's or the service's own */
    int64_t service_id;
    struct in6_addr address;
    char name[EGRESS_NAME_SIZE]; /* the DNS name that resolved to the address, or "" */
    uint8_t protocol;
    uint16_t port;
    uint64_t packets;
};

/*
 * Return a new filter, never NULL. @main is what this process remembers of the node's main nftables
 * table, and must outlive the filter.
 */
struct egress_filter *egress_filter_new(struct ruleset_memory *main);

/* Free @filter, which must not be NULL. Its rules stay in the kernel. */
void egress_filter_free(struct egress_filter *filter);

/* Enforce the egress rules in @plan, the desired network configuration of this node. @addresses are
 * this node's own addresses. On failure, the containers that have an egress rule are removed from
 * @plan, so that they are disconnected. */
int egress_filter_sync(struct egress_filter *filter, struct netplan *plan,
                       const struct netaddresses *addresses, struct err *err);

/*
 * Remember a copy of the DNS @answer for the service; egress_filter_commit() then tells the kernel.
 * Returns false if the service has had too many new addresses lately.
 */
bool egress_filter_learn(struct egress_filter *filter, int64_t service_id,
                         const struct egress_answer *answer);

/* Write the addresses from egress_filter_learn() to the kernel's table. */
int egress_filter_commit(struct egress_filter *filter, struct err *err);

/* List the destinations that the rules of the @services have blocked since the rules last changed.
 * The caller frees *@ret_blocks. The services need not have a container here any more. */
int egress_filter_blocked(struct egress_filter *filter, const struct egress_state *services,
                          struct egress_block **ret_blocks, size_t *ret_n, struct err *err);

#endif
