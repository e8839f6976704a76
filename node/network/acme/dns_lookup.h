/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dns_lookup - looks up DNS records as a certificate authority would: by the full name, without
 * /etc/hosts or a search list.
 *
 * A lookup can block for seconds, so make it in a background job.
 */
#ifndef WHERRY_NODE_NETWORK_ACME_DNS_LOOKUP_H
#define WHERRY_NODE_NETWORK_ACME_DNS_LOOKUP_H

#include <stddef.h>

struct err;
struct ldns_struct_resolver;
struct ldns_struct_rr;

enum {
    LOOKUP_MAX = 32,
};

/* The values of DNS records as text. Names are in lower case without the final dot, and TXT values
 * have no quotes. */
struct lookup {
    char values[LOOKUP_MAX][256];
    size_t n;
};

/* Ask the DNS server at the IP address @server for the records of @type ("A", "TXT") of @name, and
 * append their values to @out. If @server is NULL or "", ask the machine's resolvers. A name that
 * does not exist is not an error. Returns ERR_UNAVAILABLE if the server fails or does not respond.
 */
int dns_lookup_records(const char *server, const char *name, const char *type, struct lookup *out,
                       struct err *err);

/* Append to @out the IPv4 addresses of @name, or its IPv6 addresses if it has no IPv4 address. */
void dns_lookup_addresses(const char *server, const char *name, struct lookup *out);

/* Append to @out the addresses of the authoritative name servers for @name. */
void dns_lookup_authorities(const char *server, const char *name, struct lookup *out);

/* Create an ldns resolver that asks the IP address @server, or the machine's resolvers if @server
 * is "". Returns NULL if the address or the machine's configuration is invalid. The caller frees
 * the resolver. */
struct ldns_struct_resolver *dns_lookup_resolver(const char *server);

/* Append the value of @record to @out. This also changes the names in @record to lower case. */
void dns_lookup_take(struct ldns_struct_rr *record, struct lookup *out);

/* Return true if @value is one of the values in @lookup. */
bool dns_lookup_has(const struct lookup *lookup, const char *value);

#endif
