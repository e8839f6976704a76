/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dns_lookup - ask DNS as a CA would: by the full name, without /etc/hosts or a search list.
 *
 * Blocking, for seconds: for jobs.
 */
#ifndef WHERRY_NODE_ACME_DNS_LOOKUP_H
#define WHERRY_NODE_ACME_DNS_LOOKUP_H

#include <stdbool.h>
#include <stddef.h>

struct err;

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

/* Append the addresses of the servers of the zone that @name is in. */
void dns_lookup_authorities(const char *server, const char *name, struct lookup *out);

/* True when @value is among them. */
bool dns_lookup_has(const struct lookup *lookup, const char *value);

#endif
