/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/builder/sandbox_egress.h"

#include "base/base.h"
#include "runtime/net/firewall/nft_dynamic.h"
#include "runtime/net/firewall/nft_table.h"
#include "runtime/net/firewall/ruleset_egress.h"
#include "runtime/net/firewall/ruleset_match.h"
#include "runtime/net/netlink.h"
#include "runtime/net/netns.h"

#include <arpa/nameser.h>
#include <ctype.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netlink.h>

/* The offsets and bits of a DNS message (RFC 1035, section 4.1). */
enum {
    AT_FLAGS = 2,
    AT_CODE = 3,
    AT_QUESTIONS = 4,
    AT_ANSWERS = 6,
    FLAG_RESPONSE = 0x80,
    FLAG_RECURSION_AVAILABLE = 0x80,
};

/* An address that DNS has given for the name of an entry. */
struct opened {
    const struct egress_entry *entry;
    struct network_prefix address;
};

struct sandbox_egress {
    const struct egress_rule *rule;
    const struct network_prefix *nodes;
    size_t nodes_n;
    struct netlink *tables; /* of the router */
    struct opened *opened;
    size_t opened_n;
};

/* --- the table -------------------------------------------------------------------------------- */

/* A build has no IPv6. Without @subnet, the rule is for all destinations. */
static void add_rule(struct nft_batch *b, const char *chain, const struct egress_entry *entry,
                     const struct network_prefix *subnet, int verdict)
{
    if (subnet && !netprefix_is4(subnet))
        return;
    struct nftnl_rule *rule = nft_rule(b, chain);
    match_ipv4(rule);
    if (entry)
        ruleset_egress_match_ports(rule, entry);
    if (subnet) {
        const struct network_prefix whole = netprefix_around(&subnet->address, subnet->length);
        ruleset_egress_match_subnet(rule, &whole);
    }
    nft_verdict(rule, verdict, verdict == NFT_JUMP ? "internet" : NULL);
    nft_rule_end(b, rule);
}

static void build_internet(struct nft_batch *b, const struct sandbox_egress *e)
{
    size_t n;
    cleanup_free struct network_prefix *private = egress_private_ranges(false, &n);
    nft_fixed_chain(b, "internet");
    for (size_t i = 0; i < n + e->nodes_n; i++)
        add_rule(b, "internet", NULL, i < n ? &private[i] : &e->nodes[i - n], NFT_RETURN);
    add_rule(b, "internet", NULL, NULL, NF_ACCEPT);
}

static int install(const struct sandbox_egress *e, struct err *err)
{
    cleanup_nft_batch struct nft_batch b;
    nft_batch_init(&b, "egress");
    build_internet(&b, e);
    nft_base_chain(&b, "forward", "filter", NF_INET_FORWARD, PRIORITY_FILTER);
    struct nftnl_rule *rule = nft_rule(&b, "forward");
    match_direction(rule, DIRECTION_REPLY);
    rule_end_verdict(&b, rule, NF_ACCEPT);
    for (size_t i = 0; i < e->rule->entries_n; i++) {
        const struct egress_entry *entry = &e->rule->entries[i];
        if (entry->kind != EGRESS_NAME)
            add_rule(&b, "forward", entry, entry->kind == EGRESS_SUBNET ? &entry->subnet : NULL,
                     entry->kind == EGRESS_INTERNET ? NFT_JUMP : NF_ACCEPT);
    }
    for (size_t i = 0; i < e->opened_n; i++)
        add_rule(&b, "forward", e->opened[i].entry, &e->opened[i].address, NF_ACCEPT);
    rule_end_refuse(&b, nft_rule(&b, "forward"));
    nft_batch_end(&b);
    return nft_install(e->tables, &b, err);
}

int sandbox_egress_new(const char *netns, const struct egress_rule *rule,
                       const struct network_prefix *nodes, size_t nodes_n,
                       struct sandbox_egress **ret, struct err *err)
{
    int home;
    if (netns_enter(netns, &home, err) < 0)
        return err->code;
    struct sandbox_egress *e = mem_alloc(1, sizeof(*e));
    *e = (struct sandbox_egress){.rule = rule, .nodes = nodes, .nodes_n = nodes_n};
    const int rv = netlink_open(NETLINK_NETFILTER, &e->tables, err);
    netns_leave(home);
    if (rv < 0 || install(e, err) < 0) {
        sandbox_egress_free(e);
        return err_wrap(err, "set up the build's egress rule");
    }
    *ret = e;
    return 0;
}

void sandbox_egress_free(struct sandbox_egress *egress)
{
    if (!egress)
        return;
    netlink_close(egress->tables);
    free(egress->opened);
    free(egress);
}

/* --- names ------------------------------------------------------------------------------------ */

static unsigned read_u16(const unsigned char *at)
{
    return (unsigned)at[0] << 8 | at[1];
}

/* Read the name of the only question, in lower case, and return where the question ends, or 0. A
 * dot or a NUL inside a label must not pass for the end of one. */
static size_t read_question(const unsigned char *message, size_t len, char name[EGRESS_NAME_SIZE])
{
    size_t at = NS_HFIXEDSZ, n = 0;
    if (len <= at || read_u16(message + AT_QUESTIONS) != 1)
        return 0;
    for (size_t label; (label = message[at++]) > 0;) {
        if (label > NS_MAXLABEL || at + label >= len || n + (n > 0) + label >= EGRESS_NAME_SIZE)
            return 0;
        if (n > 0)
            name[n++] = '.';
        for (; label > 0; label--, at++)
            name[n++] = (char)(message[at] == '.' || !message[at] ? '_' : tolower(message[at]));
    }
    name[n] = '\0';
    return at + NS_QFIXEDSZ <= len ? at + NS_QFIXEDSZ : 0;
}

bool sandbox_egress_admit(const struct sandbox_egress *egress, const unsigned char *query,
                          size_t len, struct buf *refusal)
{
    char name[EGRESS_NAME_SIZE];
    unsigned char header[NS_HFIXEDSZ] = {0};
    const size_t end = read_question(query, len, name);
    if (end == 0)
        return false;
    if (egress_rule_resolves(egress->rule, name))
        return true;
    memcpy(header, query, AT_ANSWERS);
    header[AT_FLAGS] |= FLAG_RESPONSE;
    header[AT_CODE] = FLAG_RECURSION_AVAILABLE | ns_r_nxdomain;
    buf_append(refusal, header, sizeof(header));
    buf_append(refusal, query + sizeof(header), end - sizeof(header));
    return false;
}

static void open_address(struct sandbox_egress *e, const struct egress_entry *entry,
                         const struct in6_addr *address)
{
    for (size_t i = 0; i < e->opened_n; i++)
        if (e->opened[i].entry == entry && netip_equal(&e->opened[i].address.address, address))
            return;
    if (e->opened_n < EGRESS_ANSWERS_MAX && !egress_is_metadata(address))
        LIST_ADD(e->opened) = (struct opened){entry, netprefix_of(address)};
}

/* Return where the name at @at ends, which may be beyond @len. */
static size_t skip_name(const unsigned char *message, size_t len, size_t at)
{
    while (at < len && message[at] > 0 && message[at] <= NS_MAXLABEL)
        at += 1 + (size_t)message[at];
    return at + (at < len && message[at] > 0 ? 2 : 1); /* a pointer, or the root */
}

void sandbox_egress_learn(struct sandbox_egress *egress, const unsigned char *answer, size_t len)
{
    char name[EGRESS_NAME_SIZE];
    const size_t before = egress->opened_n;
    size_t at = read_question(answer, len, name);
    struct err ignored;
    for (unsigned left = at ? read_u16(answer + AT_ANSWERS) : 0; left > 0; left--) {
        struct in_addr four;
        const size_t record = skip_name(answer, len, at), data = record + NS_RRFIXEDSZ;
        if (data > len || (at = data + read_u16(answer + data - NS_INT16SZ)) > len)
            break;
        if (read_u16(answer + record) != ns_t_a || at - data != sizeof(four))
            continue;
        memcpy(&four, answer + data, sizeof(four));
        const struct in6_addr address = netip_from4(four);
        for (size_t i = 0; i < egress->rule->entries_n; i++)
            if (egress_entry_matches(&egress->rule->entries[i], name))
                open_address(egress, &egress->rule->entries[i], &address);
    }
    if (egress->opened_n > before && install(egress, &ignored) < 0)
        egress->opened_n = before;
}
