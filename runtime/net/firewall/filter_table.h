/* SPDX-License-Identifier: Apache-2.0 */
/*
 * filter_table - the rules of iptables' table "filter", read from what `iptables -S` prints.
 *
 * It tells where Wherry's rules belong in a chain, and what the other rules do to Wherry's traffic.
 * Pure.
 */
#ifndef WHERRY_RUNTIME_NET_FIREWALL_FILTER_TABLE_H
#define WHERRY_RUNTIME_NET_FIREWALL_FILTER_TABLE_H

#include "base/net/netip.h"

/* Docker calls this chain first, and leaves its content to the machine's owner. */
#define FILTER_DOCKER_USER "DOCKER-USER"

/* A condition of a rule. Its @value is NULL if the rule does not have it. */
struct filter_match {
    const char *value;
    bool negated;
};

/* A rule. Its strings belong to the table. */
struct filter_rule {
    const char *text; /* the whole line, without "-A " */
    const char *chain;
    const char *target;  /* "" if it has none */
    const char *comment; /* NULL if it has none */
    struct filter_match in, out, source, destination, protocol, states, port;
    bool is_conditional; /* it does not match all packets */
    bool is_opaque;      /* it has a condition that is not among the fields above */
};

struct filter_table {
    struct filter_rule *rules; /* in the order of the listing */
    size_t rules_n;
    char *listing, *lines, *words; /* private copies of the text */
};

/* The first packet of a forwarded TCP connection, to a port that no rule names. */
struct filter_packet {
    const char *in, *out; /* the names of its devices */
    struct in6_addr source, destination;
};

/* Fill @table from @listing. Lines that are not understood are skipped. */
void filter_table_init(struct filter_table *table, const char *listing);

/* Free what @table holds. A zeroed table is fine. */
void filter_table_release(struct filter_table *table);
#define cleanup_filter_table __attribute__((cleanup(filter_table_release)))

/* Return true if @rule has one of Wherry's comments. */
bool filter_rule_is_ours(const struct filter_rule *rule);

/* Return true if the user-defined chain @name exists. */
bool filter_table_has_chain(const struct filter_table *table, const char *name);

/* Return true if @chain drops the packets that none of its rules accepts. */
bool filter_table_drops(const struct filter_table *table, const char *chain);

/* Return how many of the other rules of @chain belong before Wherry's. These are all but its
 * default: a rule that drops everything, and the chains in which ufw logs and rejects the rest. */
size_t filter_table_place(const struct filter_table *table, const char *chain);

/* Return true if a rule may drop packets for containers because they come from the device @link. */
bool filter_table_guards_link(const struct filter_table *table, const char *link);

/* Return the rule that drops @packet, or NULL if none does. A chain's policy does not count. If the
 * rule is nested, the result is the jump to it in the chain that FORWARD calls. */
const struct filter_rule *filter_table_find_drop(const struct filter_table *table,
                                                 const struct filter_packet *packet);

#endif
