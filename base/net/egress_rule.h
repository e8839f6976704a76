/* SPDX-License-Identifier: Apache-2.0 */
/*
 * egress_rule - a list of the destinations that a container may connect to.
 *
 *     entry   = "none" | host [":" port ["-" port]] ["/tcp" | "/udp"]
 *     host    = "any" | "internet" | name | "*." name | address | subnet
 *
 * An IPv6 host with a port stands in brackets. A port without a protocol is a TCP port; an entry
 * with neither allows all protocols. Rules are stored as text, and parsed where they are used.
 * Pure functions; any thread.
 */
#ifndef WHERRY_BASE_NET_EGRESS_RULE_H
#define WHERRY_BASE_NET_EGRESS_RULE_H

#include "base/net/netip.h"

struct err;

enum {
    EGRESS_ENTRIES_MAX = 128, /* of one rule */
    EGRESS_NAME_SIZE = 254,   /* of a host name, with the terminating NUL */
};

#define EGRESS_NONE "none" /* the only entry of a rule that allows nothing */

enum egress_kind {
    EGRESS_ANY,
    EGRESS_INTERNET,
    EGRESS_SUBNET,
    EGRESS_NAME,
};

struct egress_entry {
    enum egress_kind kind;
    struct network_prefix subnet;
    char *name;                     /* lower case; may begin with "*." */
    uint8_t protocol;               /* IPPROTO_TCP or IPPROTO_UDP; 0: all */
    uint16_t first_port, last_port; /* 0: all */
};

/* A zeroed rule restricts nothing. */
struct egress_rule {
    bool restricts;
    struct egress_entry *entries;
    size_t entries_n;
    char *text; /* the entries as they were written, joined by ", " */
};

/* Parse the @n @entries. No entries, or a plain "any" among them, restrict nothing. After an error
 * *@ret allows nothing, and must be released too. */
int egress_rule_parse(char *const *entries, size_t n, struct egress_rule *ret, struct err *err);

/* Fill *@to with a copy of @from. */
void egress_rule_copy(const struct egress_rule *from, struct egress_rule *to);

/* Free what @rule holds, and leave it empty. */
void egress_rule_release(struct egress_rule *rule);
#define cleanup_egress_rule __attribute__((cleanup(egress_rule_release)))

/* ERR_INVALID or ERR_TOOBIG unless the @n @entries are a rule. */
int egress_rule_check(char *const *entries, size_t n, struct err *err);

/* True if @entry is a name that matches @name, which is in lower case and has no final dot.
 * "*.example.com" matches names at any depth below example.com, but not example.com. */
bool egress_entry_matches(const struct egress_entry *entry, const char *name);

/* True if an entry of @rule matches @name. */
bool egress_rule_lists(const struct egress_rule *rule, const char *name);

/* True if a lookup of @name may leave the node: it is listed, or @rule allows hosts at large. */
bool egress_rule_resolves(const struct egress_rule *rule, const char *name);

/* True if one entry of @rule allows all that @entry does, as far as that shows without a lookup:
 * "internet" is taken to cover every name. */
bool egress_rule_covers(const struct egress_rule *rule, const struct egress_entry *entry);

/* The ranges of one family that are not the internet on any network; *@ret_n of them. The caller
 * frees the array. */
struct network_prefix *egress_private_ranges(bool six, size_t *ret_n);

/* True if @address is in one of those. */
bool egress_is_private(const struct in6_addr *address);

/* True if @address is link-local, or another of a cloud's metadata service. A rule that lists a
 * host name never allows those, because a domain's owner can point its names anywhere. */
bool egress_is_metadata(const struct in6_addr *address);

/* The entry that allows @host, a name or an address, at @port of @protocol. The caller frees it. */
char *egress_entry_format(const char *host, uint8_t protocol, uint16_t port);

#endif
