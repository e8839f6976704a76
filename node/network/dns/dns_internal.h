/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dns_internal - what the files of the name server share: who asks, and how he is answered.
 *
 *     dns.c          sockets: UDP and TCP
 *     dns_answer.c   what the cluster knows
 *     dns_forward.c  what it does not: others are asked, and their answers remembered
 *     dns_egress.c   what egress rules allow, and what they learn from answers
 */
#ifndef WHERRY_NODE_NETWORK_DNS_DNS_INTERNAL_H
#define WHERRY_NODE_NETWORK_DNS_DNS_INTERNAL_H

#include "cluster/acceptor.h"
#include "node/common/daemon.h"
#include "node/network/dns/dns.h"
#include "node/network/dns/names.h"

#include <ldns/ldns.h>

struct dns_forwards;
struct dns_connection;

enum {
    DNS_HEADER_BYTES = 12,
    DNS_OPT_BYTES = 11,    /* of EDNS, at the end of an answer */
    DNS_PLAIN_BYTES = 512, /* of an answer by UDP, without EDNS (RFC 1035, section 4.2.1) */
    DNS_EDNS_BYTES = 1232, /* … at most: what is not fragmented anywhere */
    DNS_MESSAGE_MAX = 65535,
    DNS_TTL_S = 2,
};

struct dns {
    struct daemon *daemon;
    struct names *names;
    struct dns_forwards *forwards;
    uv_udp_t udp;
    struct acceptor tcp;
    int handles; /* of these two, that are not closed */
    bool open, listening, freeing;
    int listen_error; /* of libuv, at the last attempt */
    struct dns_connection *connections;
    struct dns_held *held; /* answers that wait for the next job of dns_egress.c */
    bool learning;         /* such a job runs */
    struct dns_refusal *refusals;
    size_t refusals_n;
    char in[4096];
};

/* Who asked, by UDP or on a connection. */
struct dns_asker {
    struct dns *dns;
    struct sockaddr_in from;
    struct dns_connection *connection; /* NULL: by UDP */
    uint16_t id;
    size_t limit; /* bytes of an answer */
    /* Set by dns_egress_admit(). */
    int64_t egress_service; /* its service, if that is under an egress rule */
    bool is_listed;         /* a rule lists the name */
    bool by_target;         /* a service's alias led to the name that was judged */
    bool node_resolvers;    /* the servers that its service names are not asked */
};

/* Open the sockets, which must not be open. Fails with an error of libuv, and has them closed. */
int dns_listen_at(struct dns *dns, const struct sockaddr_in *address);

/* Free @dns if dns_free() was called and nothing uses it any more. */
void dns_free_if_done(struct dns *dns);

/* Send @answer, with the asker's id. Of what is larger than the asker takes as many records as fit,
 * and TC set. */
void dns_send_packet(const struct dns_asker *asker, ldns_pkt *answer);

/* Keep the asker's connection, and let it go: while an answer is still to come. */
void dns_hold(const struct dns_asker *asker);
void dns_release(const struct dns_asker *asker);

/* A packet that answers @query with @code: question, flags and EDNS as they must be. The caller
 * frees it. */
ldns_pkt *dns_answer_new(const ldns_pkt *query, ldns_pkt_rcode code);

/* Answer @query from what the cluster knows. True: it was, or is refused; false: others must be
 * asked, *@ret_aliases are then the CNAMEs that come before their answer, perhaps none; the caller
 * frees them. */
bool dns_answer(const struct dns_asker *asker, const ldns_pkt *query, ldns_rr_list **ret_aliases);

/* Ask others, in the asker's place. @aliases (owned here) are told before what they say of the name
 * that the last one stands for. A name of one label is asked for in each of the node's search
 * domains, then as it is. */
void dns_forward(const struct dns_asker *asker, const ldns_pkt *query, ldns_rr_list *aliases);

/* True if one of @aliases is a name of a service (spec.names), and not an admin's record. */
bool dns_is_service_alias(const struct dns_asker *asker, const ldns_rr_list *aliases);

/* True if dns_forward() would use the search domains. */
bool dns_is_search(const ldns_pkt *query, const ldns_rr_list *aliases);

struct dns_forwards *dns_forwards_new(struct dns *dns);

/* End them; the memory goes when their handles are closed, then @on_freed is called. */
void dns_forwards_free(struct dns_forwards *forwards, void (*on_freed)(struct dns *dns));

#endif
