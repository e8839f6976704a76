/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/probe/rule_text.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/os/process.h"
#include "runtime/net/claims.h"
#include "runtime/net/firewall/iptables.h"
#include "runtime/net/firewall/iptables_legacy.h"
#include "runtime/net/netlink.h"

#include <arpa/inet.h>
#include <libmnl/libmnl.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>

#define NFT_PROGRAM   "/usr/sbin/nft"
#define IPSET_PROGRAM "/usr/sbin/ipset"

enum {
    TOOL_MS = 3000,
    TOOL_BYTES = 1 << 20,
    ADDRESSES_PER_SET = 4, /* a list of bans may have thousands */
};

/* Returns "" if the tool is missing or fails. */
static char *tool_output(const char *const *argv)
{
    cleanup_buf struct buf out = BUF_INIT;
    struct err failed;
    int code = 1;
    if (argv[0] && file_exists(argv[0]))
        process_run(argv, NULL, TOOL_MS, TOOL_BYTES, &out, &code, &failed);
    return str_copy(code == 0 ? str_or_empty(out.data) : "");
}

/* --- one rule --------------------------------------------------------------------------------- */

struct rule_search {
    uint64_t handle;
    size_t seen, number;
};

static void on_listed_rule(const struct nlmsghdr *msg, void *arg)
{
    struct rule_search *search = arg;
    const struct nlattr *attrs[NFTA_RULE_HANDLE + 1];
    uint64_t handle = 0;
    search->seen = msg ? search->seen + 1 : 0;
    if (!msg)
        return;
    netlink_attributes(msg, sizeof(struct nfgenmsg), attrs, NFTA_RULE_HANDLE);
    netlink_bytes(attrs[NFTA_RULE_HANDLE], &handle, sizeof(handle));
    if (be64toh(handle) == search->handle)
        search->number = search->seen;
}

static bool describe_as_iptables(struct netlink *nl, const struct rule_place *place,
                                 struct buf *out)
{
    const struct nfgenmsg info = {.nfgen_family = place->family, .version = NFNETLINK_V0};
    struct rule_search search = {.handle = place->handle};
    struct err failed;
    struct nlmsghdr *msg =
        netlink_dump(nl, NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_GETRULE, &info, sizeof(info));
    mnl_attr_put_strz(msg, NFTA_RULE_TABLE, place->table);
    mnl_attr_put_strz(msg, NFTA_RULE_CHAIN, place->chain);
    if (netlink_dump_run(nl, on_listed_rule, &search, &failed) < 0 || search.number == 0)
        return false;
    const bool six = place->family == NFPROTO_IPV6;
    cleanup_free char *program = iptables_program((struct iptables_kind){.six = six});
    cleanup_free char *number = str_printf("%zu", search.number);
    cleanup_free char *text = tool_output(
        (const char *[]){program, "-t", place->table, "-S", place->chain, number, NULL});
    const char *rule = strstr(text, "-A ");
    if (!rule)
        return false;
    buf_printf(out, "the %s rule '", six ? "ip6tables" : "iptables");
    if (!str_equal(place->table, "filter"))
        buf_printf(out, "-t %s ", place->table);
    buf_printf(out, "%.*s'", (int)strcspn(rule, "\n"), rule);
    return true;
}

static void describe_as_nft(const char *family, const struct rule_place *place, struct buf *out)
{
    cleanup_free char *suffix = str_printf(" # handle %" PRIu64 "\n", place->handle);
    cleanup_free char *text = tool_output((const char *[]){
        NFT_PROGRAM, "-a", "list", "chain", family, place->table, place->chain, NULL});
    const char *chain = strstr(text, "\tchain "); /* the table's handle is counted apart */
    const char *end = chain ? strstr(chain, suffix) : NULL;
    const char *tab = end ? memrchr(text, '\t', (size_t)(end - text)) : NULL;
    if (tab)
        buf_printf(out, "the rule '%.*s'", (int)(end - tab - 1), tab + 1);
    else
        buf_printf(out, "the rule with handle %" PRIu64, place->handle);
}

void rule_text_describe(struct netlink *nl, const struct rule_place *place, struct buf *out)
{
    const char *family = place->family == NFPROTO_IPV4   ? "ip"
                         : place->family == NFPROTO_IPV6 ? "ip6"
                                                         : "inet";
    if (place->handle == 0)
        buf_puts(out, "the policy");
    else if (place->family != NFPROTO_INET && describe_as_iptables(nl, place, out))
        return;
    else
        describe_as_nft(family, place, out);
    buf_printf(out, " of chain %s in table %s %s", place->chain, family, place->table);
}

/* --- addresses -------------------------------------------------------------------------------- */

static bool add_rule_address(char *word, struct rule_addresses *to)
{
    struct in6_addr address;
    const char *first = strsep(&word, "/");
    if (!netip_parse(first, &address) || netip_is4(&address) == to->six ||
        IN6_IS_ADDR_LINKLOCAL(&address))
        return false;
    if (word && strtol(word, NULL, 10) < (to->six ? 127 : 31))
        address.s6_addr[15] |= 2; /* not the router */
    for (size_t i = 0; i < to->n; i++)
        if (netip_equal(&to->list[i], &address))
            return true;
    if (to->n < ARRAY_SIZE(to->list))
        to->list[to->n++] = address;
    return true;
}

static bool only_drops(const char *line)
{
    return !strchr(line, '!') && (strcasestr(line, " drop") || strcasestr(line, " reject"));
}

void rule_text_parse_addresses(const char *text, struct rule_addresses *to)
{
    cleanup_free char *copy = str_copy(text);
    bool is_ours = false;
    size_t in_set = 0;
    for (char *rest = copy, *line; (line = strsep(&rest, "\n"));) {
        if (str_starts(line, "table "))
            is_ours = str_starts(line, "table inet " CLAIM_TABLE);
        /* These lines continue a set of ipset or nft. */
        if (!str_starts(line, "add ") && !str_starts(line, "\t\t\t"))
            in_set = 0;
        if (is_ours || only_drops(line))
            continue;
        for (char *word; in_set < ADDRESSES_PER_SET && (word = strsep(&line, " \t,-"));)
            in_set += add_rule_address(word, to);
    }
}

void rule_text_find_addresses(struct rule_addresses *to)
{
    cleanup_free char *current = iptables_program((struct iptables_kind){.six = to->six});
    /* Asking for a legacy table would create it. */
    cleanup_free char *legacy =
        iptables_legacy_is_used(to->six)
            ? iptables_program((struct iptables_kind){.legacy = true, .six = to->six})
            : NULL;
    const char *const commands[][4] = {{current, "-S"},
                                       {legacy, "-w", "-S"},
                                       {IPSET_PROGRAM, "save"},
                                       {NFT_PROGRAM, "list", "ruleset"}};
    for (size_t i = 0; i < ARRAY_SIZE(commands); i++) {
        cleanup_free char *text = tool_output(commands[i]);
        rule_text_parse_addresses(text, to);
    }
}
