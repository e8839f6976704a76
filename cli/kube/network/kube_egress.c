/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/kube/network/kube_egress.h"

#include "base/base.h"
#include "base/net/egress_rule.h"

struct block {
    struct kube *k;
    struct kube_words *hosts;
    struct network_prefix *except;
    size_t except_n;
};

void kube_egress_add(struct kube *k, struct kube_words *words, const char *word)
{
    for (size_t i = 0; i < words->n; i++)
        if (str_equal(words->items[i], word))
            return;
    if (words->n <= EGRESS_ENTRIES_MAX)
        kube_words_add(k, words, word);
}

static bool read_range(struct kube *k, const struct yaml *at, struct network_prefix *ret)
{
    const char *text = kube_required(k, at, "");
    if (str_equal(text, "::/0")) {
        *ret = netprefix_all(true);
        return true;
    }
    if (text && netprefix_parse(text, ret)) {
        *ret = netprefix_around(&ret->address, ret->length);
        return true;
    }
    if (text)
        kube_error(k, at, "'%.64s' must be an address range such as 10.0.0.0/8", text);
    return false;
}

/* Add @range without the exceptions, by halving it until no part meets one. */
static void add_range(const struct block *b, struct network_prefix range)
{
    char text[INET6_ADDRSTRLEN];
    bool meets = false;
    for (size_t i = 0; i < b->except_n; i++) {
        if (netprefix_is4(&b->except[i]) != netprefix_is4(&range))
            continue;
        if (b->except[i].length <= range.length &&
            netprefix_contains(&b->except[i], &range.address))
            return;
        meets |= netprefix_contains(&range, &b->except[i].address);
    }
    if (!meets) {
        kube_egress_add(
            b->k, b->hosts,
            kube_printf(b->k, "%s/%u", netip_text(&range.address, text), netprefix_bits(&range)));
    } else if (b->hosts->n <= EGRESS_ENTRIES_MAX) {
        const struct in6_addr last = netprefix_last(&range);
        range.length++;
        add_range(b, range);
        add_range(b, netprefix_around(&last, range.length));
    }
}

/* Only "any" and "internet" let a container look up all names. */
static void add_block(struct kube *k, const struct yaml *at, struct kube_words *hosts)
{
    static const char *const lans[] = {"10.0.0.0/8", "100.64.0.0/10", "172.16.0.0/12",
                                       "192.168.0.0/16", "fc00::/7"};
    const struct yaml *except = kube_list(k, at, "except");
    cleanup_free struct network_prefix *ranges = mem_alloc(kube_count(except), sizeof(*ranges));
    struct block b = {.k = k, .hosts = hosts, .except = ranges};
    struct network_prefix range, lan;
    bool all_private = true;
    if (!kube_required(k, at, "cidr") || !read_range(k, kube_get(k, at, "cidr"), &range))
        return;
    if (kube_count(except) > EGRESS_ENTRIES_MAX)
        kube_error(k, except, "too many ranges (limit %d)", EGRESS_ENTRIES_MAX);
    for (size_t i = 0; i < kube_count(except) && i < EGRESS_ENTRIES_MAX; i++) {
        if (!read_range(k, except->items[i], &ranges[b.except_n]))
            continue;
        const struct in6_addr last = netprefix_last(&ranges[b.except_n]);
        all_private &= egress_is_private(&ranges[b.except_n++].address) && egress_is_private(&last);
    }
    if (netprefix_bits(&range) > 0 || b.except_n == 0 || !all_private) {
        add_range(&b, range);
        return;
    }
    kube_egress_add(k, hosts, "internet");
    for (size_t i = 0; i < ARRAY_SIZE(lans); i++)
        if (netprefix_parse(lans[i], &lan) && netprefix_is4(&lan) == netprefix_is4(&range))
            add_range(&b, lan);
}

/* ":80-90/udp" and the like. NULL: no address outside has such a port. */
static const char *port_suffix(struct kube *k, const struct yaml *at)
{
    static const char *const protocols[] = {"TCP", "UDP", "SCTP", NULL};
    const int protocol = kube_choice(k, at, "protocol", protocols, 0);
    const char *text = kube_text(k, at, "port");
    if (protocol == 2 || (text && text[strspn(text, "0123456789")]))
        return NULL;
    if (!text)
        return protocol ? ":1-65535/udp" : ":1-65535";
    const int64_t first = kube_int(k, at, "port", 1, UINT16_MAX, 1);
    const int64_t last = kube_int(k, at, "endPort", first, UINT16_MAX, first);
    return kube_printf(k, ":%" PRId64 "%s%s", first,
                       last > first ? kube_printf(k, "-%" PRId64, last) : "",
                       protocol ? "/udp" : "");
}

void kube_egress_entries(struct kube *k, const struct yaml *rule, struct kube_words *entries)
{
    const struct yaml *peers = kube_list(k, rule, "to"), *ports = kube_short_list(k, rule, "ports");
    struct kube_words hosts = {0};
    if (kube_count(peers) == 0)
        kube_words_add(k, &hosts, "any");
    for (size_t i = 0; i < kube_count(peers); i++)
        if (kube_map(k, peers->items[i], "ipBlock"))
            add_block(k, kube_map(k, peers->items[i], "ipBlock"), &hosts);
    for (size_t p = 0; p == 0 || p < kube_count(ports); p++) {
        const char *suffix = p < kube_count(ports) ? port_suffix(k, ports->items[p]) : "";
        for (size_t h = 0; h < hosts.n && suffix && entries->n <= EGRESS_ENTRIES_MAX; h++)
            kube_egress_add(k, entries,
                            *suffix && strchr(hosts.items[h], ':')
                                ? kube_printf(k, "[%s]%s", hosts.items[h], suffix)
                                : kube_printf(k, "%s%s", hosts.items[h], suffix));
    }
}

bool kube_egress_is_dns_rule(struct kube *k, const struct yaml *rule)
{
    const struct yaml *ports = kube_short_list(k, rule, "ports");
    for (size_t i = 0; i < kube_count(ports); i++)
        if (!kube_matches(kube_text(k, ports->items[i], "port"), "53 5353 dns dns-tcp") ||
            kube_get(k, ports->items[i], "endPort"))
            return false;
    /* With a podSelector alone it means a name server of the user's. */
    const struct yaml *peers = kube_list(k, rule, "to");
    for (size_t i = 0; i < kube_count(peers); i++)
        if (kube_get(k, peers->items[i], "podSelector") &&
            !kube_get(k, peers->items[i], "namespaceSelector"))
            return false;
    return kube_count(ports) > 0;
}
