/* SPDX-License-Identifier: Apache-2.0 */
/*
 * extra_names - the names that specs give their services (spec.names). Inside node/network/dns
 * only.
 *
 *     NAME                  the service's address, its tasks, or a CNAME, as the entry says
 *     HOSTNAME.NAME         one numbered replica
 *     _PORT._PROTO.NAME     SRV records for a named service port
 *
 * A lookup tries the asker's domains (spec.domains) first, and then the name as it is. Services of
 * one stack may share a name. If several stacks have the name, the asker's own stack wins, or else
 * the one that has had its service longest: two applications that both have a "db" must never get
 * each other's.
 */
#ifndef WHERRY_NODE_NETWORK_DNS_EXTRA_NAMES_H
#define WHERRY_NODE_NETWORK_DNS_EXTRA_NAMES_H

#include "node/network/dns/names.h"

struct named_task;

/* What the index keeps of one service. */
struct service_extras {
    struct service_name *names;
    size_t names_n;
    struct service_port *ports;
    size_t ports_n;
    char **domains;
    size_t domains_n;
    char *replica_prefix; /* "db-", of a stateful service; else NULL */
    int64_t first_replica;
    bool host_network;
    bool by_deployer; /* a deployer has deployed its stack */
};

/* One name of one service, in an index that is sorted by name and then by the service's id. */
struct extra_name {
    const struct service_name *name;
    int64_t service_id;
    size_t service;
};

enum extra_question {
    EXTRA_ADDRESSES,
    EXTRA_TASKS,
    EXTRA_PORTS,
};

/* Fill @extras, taking the lists out of @row. */
void service_extras_init(struct service_extras *extras, struct store *store, struct service *row);

/* Free what @extras holds, but not @extras itself. */
void service_extras_release(struct service_extras *extras);

/* The slot of the replica whose hostname is the @host_len bytes at @host, which no digit follows;
 * 0 if the service is not stateful, or has no such name. */
int64_t service_extras_slot(const struct service_extras *extras, const char *host, size_t host_len);

/* Build names->extras, once the services are in their order. */
void extra_names_index(struct names *names);

/* Add what @name (lower case, without the last dot) means to @asker, which is NULL for a node.
 * False if it is no such name. */
bool extra_names_find(const struct names *names, const struct named_task *asker, const char *name,
                      enum extra_question question, struct name_answer *ret);

#endif
