/* SPDX-License-Identifier: Apache-2.0 */
/*
 * mdns - reads and writes the packets with which daemons find each other: DNS-SD (RFC 6763)
 * over multicast DNS (RFC 6762).
 *
 *     _wherry._tcp.local                 PTR  wherry-ID._wherry._tcp.local
 *     wherry-ID._wherry._tcp.local       SRV  0 0 7400 wherry-ID.local
 *                                        TXT  "txtvers=1" "ca=HINT,HINT"
 *     wherry-ID.local                    A, AAAA
 *
 * A machine that waits to join uses _wherry-new._tcp, with "name", "version" and "arch" in its TXT
 * record. Nothing in a packet is secret, and nothing in it is authenticated. Pure; any thread.
 */
#ifndef WHERRY_NODE_CLUSTER_DISCOVERY_MDNS_H
#define WHERRY_NODE_CLUSTER_DISCOVERY_MDNS_H

#include "base/net/netip.h"

struct buf;

enum {
    MDNS_PACKET_MAX = 9000, /* RFC 6762, section 17 */
    MDNS_WORD = 64,      /* the buffer size for a DNS label or TXT value, including the final 0 */
    MDNS_HINT_BYTES = 8, /* a "hint" is this many leading bytes of the hash of a cluster's CA */
    MDNS_HINTS_MAX = 3,
};

enum mdns_kind {
    MDNS_NODE,    /* a node whose cluster has a valid join token */
    MDNS_WAITING, /* a daemon that is in no cluster */
};

/* What one daemon announces. Texts have only letters, digits, '.', '_' and '-'. */
struct mdns_service {
    enum mdns_kind kind;
    char instance[MDNS_WORD]; /* "wherry-ID" */
    uint16_t port;
    struct in6_addr four, six; /* the IPv4 and IPv6 addresses, as in base/net/netip.h; "::": none */
    /* Only for MDNS_NODE: the first bytes of the CA hashes in the cluster's join tokens. */
    unsigned char hints[MDNS_HINTS_MAX][MDNS_HINT_BYTES];
    size_t hints_n;
    /* Only for MDNS_WAITING. */
    char name[MDNS_WORD], version[MDNS_WORD], arch[MDNS_WORD];
};

/* Append a query for all services of @kind to @out. */
void mdns_write_query(enum mdns_kind kind, struct buf *out);

/* Append to @out a response to the untrusted @query that announces @own. If @legacy is true, the
 * response is for a plain DNS client (RFC 6762, section 6.7). Returns false, and appends nothing,
 * if the query needs no response. */
bool mdns_write_response(const struct mdns_service *own, const void *query, size_t len, bool legacy,
                         struct buf *out);

/* Read up to @max complete services of @kind from the untrusted response @packet into @ret. Returns
 * how many were read. */
size_t mdns_read_response(enum mdns_kind kind, const void *packet, size_t len,
                          struct mdns_service *ret, size_t max);

/* True if @service announces the CA whose hash starts with the bytes at @ca_hash. */
bool mdns_has_hint(const struct mdns_service *service, const unsigned char *ca_hash);

#endif
