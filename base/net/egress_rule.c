/* SPDX-License-Identifier: Apache-2.0 */
#include "base/net/egress_rule.h"

#include "base/base.h"

#include <ctype.h>

enum {
    ENTRY_MAX = 300, /* bytes */
    LABEL_MAX = 63,
};

/* IANA's special-purpose ranges (RFC 6890) without those for documentation, and Azure's host agent.
 * Of IPv6 only 2000::/3 is global, and Teredo and 6to4 in it lead to any IPv4 address. */
static const char *const private4[] = {"0.0.0.0/8",     "10.0.0.0/8",       "100.64.0.0/10",
                                       "127.0.0.0/8",   "168.63.129.16/32", "169.254.0.0/16",
                                       "172.16.0.0/12", "192.0.0.0/24",     "192.168.0.0/16",
                                       "198.18.0.0/15", "224.0.0.0/3"};
static const char *const private6[] = {"2001::/32", "2002::/16", "4000::/2", "8000::/1"};

struct network_prefix *egress_private_ranges(bool six, size_t *ret_n)
{
    const size_t listed = six ? ARRAY_SIZE(private6) : ARRAY_SIZE(private4);
    struct network_prefix *ranges = mem_alloc(listed + 1, sizeof(*ranges));
    for (size_t i = 0; i < listed; i++)
        check(netprefix_parse(six ? private6[i] : private4[i], &ranges[i]));
    ranges[listed].length = 3; /* ::/3, which is no text that netprefix_parse() takes */
    *ret_n = listed + six;
    return ranges;
}

bool egress_is_private(const struct in6_addr *address)
{
    size_t n;
    cleanup_free struct network_prefix *ranges = egress_private_ranges(!netip_is4(address), &n);
    for (size_t i = 0; i < n; i++)
        if (netprefix_contains(&ranges[i], address))
            return true;
    return false;
}

bool egress_is_metadata(const struct in6_addr *address)
{
    static const char *const ranges[] = {"169.254.0.0/16", "100.100.100.200/32", "168.63.129.16/32",
                                         "fd00:ec2::/32", "fe80::/10"};
    struct network_prefix range;
    for (size_t i = 0; i < ARRAY_SIZE(ranges); i++)
        if (netprefix_parse(ranges[i], &range) && netprefix_contains(&range, address))
            return true;
    return false;
}

/* --- parsing ---------------------------------------------------------------------------------- */

static bool parse_port(const char *text, uint16_t *ret)
{
    const size_t len = strlen(text);
    if (len == 0 || len > 5 || strspn(text, "0123456789") != len)
        return false;
    const long port = strtol(text, NULL, 10);
    *ret = (uint16_t)port;
    return port >= 1 && port <= UINT16_MAX;
}

static bool parse_ports(char *text, struct egress_entry *entry)
{
    const char *first = strsep(&text, "-");
    return parse_port(first, &entry->first_port) &&
           parse_port(text ? text : first, &entry->last_port) &&
           entry->first_port <= entry->last_port;
}

/* A name has a dot, so that a misspelled keyword is an error, and does not end with a number. */
static bool is_name(const char *name)
{
    const bool wild = str_starts(name, "*.");
    const char *label = wild ? name + 2 : name;
    if (strlen(name) >= EGRESS_NAME_SIZE || (!wild && !strchr(name, '.')))
        return false;
    for (;;) {
        const size_t len = strspn(label, "abcdefghijklmnopqrstuvwxyz0123456789-_");
        if (len == 0 || len > LABEL_MAX || (label[len] && label[len] != '.'))
            return false;
        if (!label[len])
            return isalpha((unsigned char)*label);
        label += len + 1;
    }
}

/* NULL, or what is wrong with @host. */
static const char *parse_host(char *host, struct egress_entry *entry)
{
    struct in6_addr address;
    entry->kind = EGRESS_SUBNET;
    if (str_equal(host, "any") || str_equal(host, "internet")) {
        entry->kind = str_equal(host, "any") ? EGRESS_ANY : EGRESS_INTERNET;
    } else if (str_equal(host, "::/0") || str_equal(host, "0.0.0.0/0")) {
        entry->subnet = netprefix_all(*host == ':');
    } else if (netip_parse(host, &address)) {
        entry->subnet = netprefix_of(&address);
    } else if (netprefix_parse(host, &entry->subnet)) {
        if (!netprefix_valid(&entry->subnet))
            return "the subnet has host bits set";
    } else {
        if (str_ends(host, "."))
            host[strlen(host) - 1] = '\0';
        if (!is_name(host))
            return "expected a host name, an address, a subnet, internet, any or none";
        entry->kind = EGRESS_NAME;
        entry->name = str_copy(host);
    }
    return NULL;
}

/* NULL, or what is wrong with @text, which is changed. */
static const char *parse_entry(char *text, struct egress_entry *entry)
{
    char *host = text, *ports = NULL;
    for (char *c = text; *c; c++)
        *c = (char)tolower((unsigned char)*c);
    if (strstr(text, "://"))
        return "write HOST:PORT, not a URL";
    if (str_ends(text, "/tcp") || str_ends(text, "/udp")) {
        entry->protocol = str_ends(text, "/tcp") ? IPPROTO_TCP : IPPROTO_UDP;
        text[strlen(text) - strlen("/tcp")] = '\0';
    }
    if (*text == '[') {
        char *end = strchr(++host, ']');
        if (!end || (end[1] && end[1] != ':'))
            return "expected [ADDRESS]:PORT";
        ports = end[1] ? end + 2 : NULL;
        *end = '\0';
    } else if (strchr(text, ':') == strrchr(text, ':')) {
        ports = text;
        strsep(&ports, ":");
    }
    if (ports && !parse_ports(ports, entry))
        return "expected a port from 1 to 65535 or a range, perhaps followed by /tcp or /udp";
    if (ports && !entry->protocol)
        entry->protocol = IPPROTO_TCP;
    return parse_host(host, entry);
}

static int add_entry(struct egress_rule *rule, const char *given, size_t n, struct err *err)
{
    struct egress_entry entry = {0};
    if (strcasecmp(given, EGRESS_NONE) == 0)
        return n == 1 ? 0 : err_set(err, ERR_INVALID, "egress entry 'none' must be the only entry");
    cleanup_free char *text = str_copy(given);
    const char *fault = strlen(text) > ENTRY_MAX ? "it is too long" : parse_entry(text, &entry);
    if (fault)
        return err_set(err, ERR_INVALID, "invalid egress entry '%.60s': %s", given, fault);
    rule->entries[rule->entries_n++] = entry;
    if (entry.kind == EGRESS_ANY && !entry.protocol)
        rule->restricts = false;
    return 0;
}

int egress_rule_parse(char *const *entries, size_t n, struct egress_rule *ret, struct err *err)
{
    cleanup_buf struct buf text = BUF_INIT;
    int rv = n > EGRESS_ENTRIES_MAX ? err_set(err, ERR_TOOBIG, "too many egress entries (limit %d)",
                                              EGRESS_ENTRIES_MAX)
                                    : 0;
    *ret = (struct egress_rule){.restricts = n > 0};
    if (rv == 0 && n > 0)
        ret->entries = mem_alloc(n, sizeof(*ret->entries));
    for (size_t i = 0; i < n && rv == 0; i++) {
        rv = add_entry(ret, str_or_empty(entries[i]), n, err);
        buf_printf(&text, "%s%s", i ? ", " : "", str_or_empty(entries[i]));
    }
    if (rv < 0) {
        egress_rule_release(ret);
        *ret = (struct egress_rule){.restricts = true, .text = str_copy(EGRESS_NONE)};
    } else if (n > 0) {
        ret->text = buf_take(&text);
    }
    return rv;
}

void egress_rule_copy(const struct egress_rule *from, struct egress_rule *to)
{
    *to = (struct egress_rule){.restricts = from->restricts, .text = str_copy(from->text)};
    for (size_t i = 0; i < from->entries_n; i++) {
        struct egress_entry entry = from->entries[i];
        entry.name = str_copy(entry.name);
        LIST_ADD(to->entries) = entry;
    }
}

void egress_rule_release(struct egress_rule *rule)
{
    for (size_t i = 0; i < rule->entries_n; i++)
        free(rule->entries[i].name);
    free(rule->entries);
    free(rule->text);
    *rule = (struct egress_rule){0};
}

int egress_rule_check(char *const *entries, size_t n, struct err *err)
{
    cleanup_egress_rule struct egress_rule rule;
    return egress_rule_parse(entries, n, &rule, err);
}

char *egress_entry_format(const char *host, uint8_t protocol, uint16_t port)
{
    const bool six = strchr(host, ':');
    if ((protocol != IPPROTO_TCP && protocol != IPPROTO_UDP) || port == 0)
        return str_copy(host);
    return str_printf("%s%s%s:%u%s", six ? "[" : "", host, six ? "]" : "", port,
                      protocol == IPPROTO_UDP ? "/udp" : "");
}

/* --- what a rule allows ----------------------------------------------------------------------- */

bool egress_entry_matches(const struct egress_entry *entry, const char *name)
{
    if (entry->kind != EGRESS_NAME)
        return false;
    return *entry->name == '*' ? str_ends(name, entry->name + 1) : str_equal(name, entry->name);
}

bool egress_rule_lists(const struct egress_rule *rule, const char *name)
{
    for (size_t i = 0; i < rule->entries_n; i++)
        if (egress_entry_matches(&rule->entries[i], name))
            return true;
    return false;
}

static bool is_at_large(const struct egress_entry *entry)
{
    return entry->kind == EGRESS_SUBNET ? netprefix_bits(&entry->subnet) == 0
                                        : entry->kind != EGRESS_NAME;
}

bool egress_rule_resolves(const struct egress_rule *rule, const char *name)
{
    for (size_t i = 0; i < rule->entries_n; i++)
        if (is_at_large(&rule->entries[i]))
            return true;
    return !rule->restricts || egress_rule_lists(rule, name);
}

static bool is_public(const struct network_prefix *subnet)
{
    size_t n;
    cleanup_free struct network_prefix *ranges = egress_private_ranges(!netprefix_is4(subnet), &n);
    for (size_t i = 0; i < n; i++)
        if (netprefix_contains(&ranges[i], &subnet->address) ||
            netprefix_contains(subnet, &ranges[i].address))
            return false;
    return true;
}

static bool covers_host(const struct egress_entry *wide, const struct egress_entry *entry)
{
    switch (entry->kind) {
    case EGRESS_NAME:
        return is_at_large(wide) || egress_entry_matches(wide, entry->name);
    case EGRESS_SUBNET:
        if (wide->kind == EGRESS_SUBNET)
            return netprefix_is4(&wide->subnet) == netprefix_is4(&entry->subnet) &&
                   wide->subnet.length <= entry->subnet.length &&
                   netprefix_contains(&wide->subnet, &entry->subnet.address);
        return wide->kind == EGRESS_ANY ||
               (wide->kind == EGRESS_INTERNET && is_public(&entry->subnet));
    case EGRESS_INTERNET:
    case EGRESS_ANY:
        break;
    }
    return wide->kind == EGRESS_ANY || wide->kind == entry->kind;
}

static bool covers_ports(const struct egress_entry *wide, const struct egress_entry *entry)
{
    return !wide->protocol || (wide->protocol == entry->protocol &&
                               (!wide->first_port || (wide->first_port <= entry->first_port &&
                                                      entry->last_port <= wide->last_port)));
}

bool egress_rule_covers(const struct egress_rule *rule, const struct egress_entry *entry)
{
    for (size_t i = 0; i < rule->entries_n; i++)
        if (covers_host(&rule->entries[i], entry) && covers_ports(&rule->entries[i], entry))
            return true;
    return !rule->restricts;
}
