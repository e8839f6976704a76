/* SPDX-License-Identifier: Apache-2.0 */
/*
 * extra_names - resolves the additional DNS names that a service's spec gives it (spec.names). Only
 * for use inside node/network/dns.
 *
 *     NAME                  the service's address, its tasks, or a CNAME, as the entry says
 *     HOSTNAME.NAME         one numbered replica
 *     10-1-2-3.NAME         the task with that address, if the service is a Kubernetes pod
 *     _PORT._PROTO.NAME     SRV records for a named service port
 *
 * The "asker" is the task that sent the query. A lookup tries the asker's search domains
 * (spec.domains) first, and then the name as it is. Services of one stack may share a name. If
 * several stacks have the name, the asker's own stack wins, or else the stack with the oldest such
 * service. Two applications that both have a "db" must never reach each other's database.
 */
#ifndef WHERRY_NODE_NETWORK_DNS_EXTRA_NAMES_H
#define WHERRY_NODE_NETWORK_DNS_EXTRA_NAMES_H

#include "node/network/dns/names.h"

struct named_owner;
struct named_task;

/* The parts of one service's spec that are needed to resolve its extra names. */
struct service_extras {
    struct service_name *names;
    size_t names_n;
    struct service_port *ports;
    size_t ports_n;
    char **domains;
    size_t domains_n;
    char *replica_prefix;  /* start of a stateful service's hostnames, such as "db-"; else NULL */
    int64_t first_replica; /* the number in the first replica's hostname */
    char *subdomain;       /* the first label of its domainname; may be "" */
    bool host_network;
    bool by_deployer; /* the service's stack was deployed with a token of the deployer role */
};

/* One name of one service, in an index that is sorted by name and then by the service's id. */
struct extra_name {
    const struct service_name *name;
    int64_t service_id;
    size_t service; /* index into names->services */
};

enum extra_question {
    EXTRA_ADDRESSES, /* the addresses that the name stands for */
    EXTRA_TASKS,     /* the addresses of the individual tasks, instead of the service's address */
    EXTRA_PORTS,     /* SRV records */
};

/* Fill @extras from @row. The lists of names, ports and domains are moved out of @row. */
void service_extras_init(struct service_extras *extras, struct store *store, struct service *row);

/* Free what @extras holds, but not @extras itself. */
void service_extras_release(struct service_extras *extras);

/* Return the slot (the replica's number, counted from 1) of the replica whose hostname is the
 * @host_len bytes at @host. The byte after them must not be a digit. Returns 0 if the service is
 * not stateful or has no such hostname. */
int64_t service_extras_slot(const struct service_extras *extras, const char *host, size_t host_len);

/* Build the index names->extras. Call this after names->services has been sorted. */
void extra_names_index(struct names *names);

/* Resolve @name for @asker, and add the results to @ret. @name is in lower case, without the final
 * dot. @asker is NULL if a node is asking. Returns false if @name is not an extra name that @asker
 * can see. */
bool extra_names_find(const struct names *names, const struct named_task *asker, const char *name,
                      enum extra_question question, struct name_answer *ret);

/* Write the name that Kubernetes' DNS gives to the address of @owner to @out. Returns false if that
 * is not the address of a pod, or if no extra name that @asker can see leads to the pod. */
bool extra_names_reverse(const struct names *names, const struct named_task *asker,
                         const struct named_owner *owner, char out[NAME_BYTES]);

#endif
