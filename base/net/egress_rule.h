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
    EGRESS_ENTRIES_MAX = 128, /* entries per rule */
    EGRESS_NAME_SIZE = 254,   /* bytes of a host name, including the terminating NUL */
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

/* Parse the @n @entries. The rule restricts nothing if there are no entries, or if one of them is a
 * plain "any". After an error *@ret allows nothing, and must still be released. */
int egress_rule_parse(char *const *entries, size_t n, struct egress_rule *ret, struct err *err);

/* Fill *@to with a copy of @from. */
void egress_rule_copy(const struct egress_rule *from, struct egress_rule *to);

/* Free what @rule holds, and leave it empty. */
void egress_rule_release(struct egress_rule *rule);
#define cleanup_egress_rule __attribute__((cleanup(egress_rule_release)))

/* Fail with ERR_INVALID or ERR_TOOBIG unless the @n @entries form a valid rule. */
int egress_rule_check(char *const *entries, size_t n, struct err *err);

/* True if @entry is a name that matches @name, which is in lower case and has no final dot.
 * "*.example.com" matches names at any depth below example.com, but not example.com. */
bool egress_entry_matches(const struct egress_entry *entry, const char *name);

/* True if an entry of @rule matches @name. */
bool egress_rule_lists(const struct egress_rule *rule, const char *name);

/* True if a DNS lookup of @name may leave the node: @rule restricts nothing, lists @name, or has an
 * entry for "any", "internet" or a /0 subnet. */
bool egress_rule_resolves(const struct egress_rule *rule, const char *name);

/* True if one entry of @rule allows everything that @entry allows. No DNS lookup is made, so
 * "internet" is assumed to cover every name. */
bool egress_rule_covers(const struct egress_rule *rule, const struct egress_entry *entry);

/* Return the address ranges that are never part of the public internet: the IPv6 ranges if @six is
 * set, otherwise the IPv4 ranges. *@ret_n gets their number. The caller frees the array. */
struct network_prefix *egress_private_ranges(bool six, size_t *ret_n);

/* True if @address is in one of the egress_private_ranges(). */
bool egress_is_private(const struct in6_addr *address);

/* True if @address is link-local, or is another address of a cloud's metadata service. An entry
 * with a host name never allows these addresses, because a domain's owner can point its names
 * anywhere. */
bool egress_is_metadata(const struct in6_addr *address);

/* Return the text of an entry that allows @host, a name or an address, at @port of @protocol. The
 * caller frees it. */
char *egress_entry_format(const char *host, uint8_t protocol, uint16_t port);

#endif
