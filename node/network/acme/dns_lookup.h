/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dns_lookup - ask DNS as a CA would: by the full name, without /etc/hosts or a search list.
 *
 * Blocking, for seconds: for jobs.
 */
#ifndef WHERRY_NODE_NETWORK_ACME_DNS_LOOKUP_H
#define WHERRY_NODE_NETWORK_ACME_DNS_LOOKUP_H

#include <stdbool.h>
#include <stddef.h>

struct err;
struct ldns_struct_resolver;
struct ldns_struct_rr;

enum {
    LOOKUP_MAX = 32,
};

/* Values of records as text: names in lower case without the last dot, TXT without quotes. */
struct lookup {
    char values[LOOKUP_MAX][256];
    size_t n;
};

/* Append the records of @type ("A", "TXT") that the IP address @server has for @name. NULL or ""
 * asks the machine's resolvers. A name that does not exist has none. ERR_UNAVAILABLE. */
int dns_lookup_records(const char *server, const char *name, const char *type, struct lookup *out,
                       struct err *err);

/* Append the IPv4 addresses of @name, or its IPv6 addresses if it has none. */
void dns_lookup_addresses(const char *server, const char *name, struct lookup *out);

/* Append the addresses of the servers of the zone that @name is in. */
void dns_lookup_authorities(const char *server, const char *name, struct lookup *out);

/* An ldns resolver for the IP address @server; "": the machine's. NULL if that is invalid. The
 * caller frees it. */
struct ldns_struct_resolver *dns_lookup_resolver(const char *server);

/* Append the value of @record. Names in it are changed to lower case. */
void dns_lookup_take(struct ldns_struct_rr *record, struct lookup *out);

/* True when @value is among them. */
bool dns_lookup_has(const struct lookup *lookup, const char *value);

#endif
