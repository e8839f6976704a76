/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/firewall/filter_table.h"

#include "base/base.h"
#include "runtime/net/firewall/ruleset.h"
#include "runtime/net/netname.h"

enum {
    JUMPS_MAX = 256, /* that one search follows */
};

/* --- reading ---------------------------------------------------------------------------------- */

/* Cut the next word off *@rest, or return "". A quoted text is one word, and keeps its quotes. */
static const char *take_word(char **rest)
{
    char *word = *rest + strspn(*rest, " "), *end = word;
    for (bool quoted = false; *end && (quoted || *end != ' '); end++) {
        if (*end == '"')
            quoted = !quoted;
        else if (*end == '\\' && end[1])
            end++;
    }
    *rest = *end ? end + 1 : end;
    *end = '\0';
    return word;
}

static struct filter_match *match_of_option(struct filter_rule *rule, const char *option)
{
    const struct {
        const char *option;
        struct filter_match *match;
    } known[] = {{"-i", &rule->in},          {"-o", &rule->out},          {"-s", &rule->source},
                 {"-d", &rule->destination}, {"-p", &rule->protocol},     {"--dport", &rule->port},
                 {"--state", &rule->states}, {"--ctstate", &rule->states}};
    for (size_t i = 0; i < ARRAY_SIZE(known); i++)
        if (str_equal(option, known[i].option))
            return known[i].match;
    return NULL;
}

static void read_condition(struct filter_rule *rule, const char *option, char **rest)
{
    const bool negated = str_equal(option, "!");
    if (negated)
        option = take_word(rest);
    struct filter_match *match = match_of_option(rule, option);
    rule->is_conditional = true;
    if (match) {
        *match = (struct filter_match){take_word(rest), negated};
    } else if (str_equal(option, "--tcp-flags")) {
        take_word(rest); /* the mask */
        rule->is_opaque |= !str_equal(take_word(rest), "SYN") || negated;
    } else {
        rule->is_opaque = true;
    }
}

static struct filter_rule read_filter_rule(const char *text, char *rest)
{
    struct filter_rule rule = {.text = text, .chain = take_word(&rest), .target = ""};
    while (*rest && !*rule.target) {
        const char *word = take_word(&rest);
        if (str_equal(word, "-j") || str_equal(word, "-g"))
            rule.target = take_word(&rest);
        else if (str_equal(word, "--comment"))
            rule.comment = take_word(&rest);
        else if (str_equal(word, "-m"))
            take_word(&rest);
        else
            read_condition(&rule, word, &rest);
    }
    return rule;
}

void filter_table_init(struct filter_table *table, const char *listing)
{
    *table = (struct filter_table){.listing = str_printf("\n%s", listing),
                                   .lines = str_copy(listing),
                                   .words = str_copy(listing)};
    for (char *rest = table->lines; rest;) {
        const char *line = strsep(&rest, "\n");
        if (!str_starts(line, "-A "))
            continue;
        line += strlen("-A ");
        char *words = table->words + (line - table->lines);
        words[strlen(line)] = '\0';
        LIST_ADD(table->rules) = read_filter_rule(line, words);
    }
}

void filter_table_release(struct filter_table *table)
{
    free(table->rules);
    free(table->listing);
    free(table->lines);
    free(table->words);
    *table = (struct filter_table){0};
}

bool filter_rule_is_ours(const struct filter_rule *rule)
{
    return str_equal(rule->comment, RULESET_TABLE) || str_equal(rule->comment, NETNAME_MESH);
}

bool filter_table_has_chain(const struct filter_table *table, const char *name)
{
    cleanup_free char *line = str_printf("\n-N %s\n", name);
    return strstr(table->listing, line) != NULL;
}

/* --- conditions ------------------------------------------------------------------------------- */

static bool fits_device(struct filter_match match, const char *device)
{
    if (!match.value)
        return true;
    const bool same = str_ends(match.value, "+")
                          ? strncmp(match.value, device, strlen(match.value) - 1) == 0
                          : str_equal(match.value, device);
    return same != match.negated;
}

static bool fits_our_devices(struct filter_match match)
{
    return fits_device(match, NETNAME_TUNNEL) || fits_device(match, NETNAME_MESH) ||
           fits_device(match, NETNAME_PORT_PREFIX) || str_starts(match.value, NETNAME_PORT_PREFIX);
}

static bool fits_address(struct filter_match match, const struct in6_addr *address)
{
    struct network_prefix prefix;
    return !match.value || (netprefix_parse(match.value, &prefix) &&
                            netprefix_contains(&prefix, address) != match.negated);
}

static bool fits_word(struct filter_match match, const char *word)
{
    return !match.value || (strstr(match.value, word) != NULL) != match.negated;
}

static bool fits_packet(const struct filter_rule *rule, const struct filter_packet *packet)
{
    return !rule->is_opaque && !rule->port.value && fits_device(rule->in, packet->in) &&
           fits_device(rule->out, packet->out) && fits_word(rule->protocol, "tcp") &&
           fits_word(rule->states, "NEW") && fits_address(rule->source, &packet->source) &&
           fits_address(rule->destination, &packet->destination);
}

static bool is_drop(const struct filter_rule *rule)
{
    return str_equal(rule->target, "DROP") || str_equal(rule->target, "REJECT");
}

static bool is_jump(const struct filter_table *table, const struct filter_rule *rule)
{
    return !is_drop(rule) && !str_equal(rule->target, "ACCEPT") &&
           filter_table_has_chain(table, rule->target);
}

/* --- the place of our rules ------------------------------------------------------------------- */

bool filter_table_drops(const struct filter_table *table, const char *chain)
{
    cleanup_free char *policy = str_printf("\n-P %s DROP\n", chain);
    for (size_t i = 0; i < table->rules_n; i++) {
        const struct filter_rule *rule = &table->rules[i];
        if (str_equal(rule->chain, chain) && !rule->is_conditional && is_drop(rule))
            return true;
    }
    return strstr(table->listing, policy) != NULL;
}

static bool is_ufw_default(const struct filter_rule *rule)
{
    const char *name = rule->target;
    return (str_starts(name, "ufw-") || str_starts(name, "ufw6-")) &&
           (strstr(name, "-after-") || strstr(name, "-reject-") || strstr(name, "-track-"));
}

size_t filter_table_place(const struct filter_table *table, const char *chain)
{
    size_t seen = 0, place = 0;
    bool ended = false;
    for (size_t i = 0; i < table->rules_n; i++) {
        const struct filter_rule *rule = &table->rules[i];
        if (!str_equal(rule->chain, chain) || filter_rule_is_ours(rule))
            continue;
        seen++;
        if (str_equal(rule->target, FILTER_DOCKER_USER))
            ended = false; /* nothing is a reason to go ahead of that chain */
        if (is_ufw_default(rule)) {
            ended |= filter_table_drops(table, rule->target);
            continue;
        }
        ended |= !rule->is_conditional && is_drop(rule);
        /* ufw logs whatever passes its default as blocked, so we go behind that only for a rule
         * that may drop our packets. */
        const bool may_drop = (is_drop(rule) || is_jump(table, rule)) &&
                              (fits_our_devices(rule->in) || fits_our_devices(rule->out));
        if (!ended && (place + 1 == seen || may_drop))
            place = seen;
    }
    return place;
}

/* --- what the rules do to our traffic --------------------------------------------------------- */

/* With @named, a jump on the way to @chain has already singled out the link. */
static bool guards_link(const struct filter_table *table, const char *chain, const char *link,
                        bool named, unsigned *jumps)
{
    for (size_t i = 0; i < table->rules_n; i++) {
        const struct filter_rule *rule = &table->rules[i];
        if (!str_equal(rule->chain, chain) || filter_rule_is_ours(rule) || is_ufw_default(rule) ||
            !fits_device(rule->out, NETNAME_PORT_PREFIX))
            continue;
        const bool tunnel = fits_device(rule->in, NETNAME_TUNNEL);
        if (!fits_device(rule->in, link)) {
            /* An exception that only the tunnel gets. In FORWARD, our rules give the link one too.
             */
            named |= tunnel && !is_drop(rule) && !str_equal(chain, "FORWARD");
            continue;
        }
        if (is_drop(rule) && (named || !tunnel))
            return true;
        if (is_jump(table, rule) && ++*jumps <= JUMPS_MAX &&
            guards_link(table, rule->target, link, named || !tunnel, jumps))
            return true;
    }
    return false;
}

bool filter_table_guards_link(const struct filter_table *table, const char *link)
{
    unsigned jumps = 0;
    return guards_link(table, "FORWARD", link, false, &jumps);
}

struct filter_trace {
    const struct filter_table *table;
    const struct filter_packet *packet;
    unsigned jumps;
    const struct filter_rule *drop;
};

/* Return true if @chain accepts or drops the packet. */
static bool decides(struct filter_trace *trace, const char *chain)
{
    for (size_t i = 0; i < trace->table->rules_n; i++) {
        const struct filter_rule *rule = &trace->table->rules[i];
        if (!str_equal(rule->chain, chain) || !fits_packet(rule, trace->packet))
            continue;
        if (str_equal(rule->target, "RETURN"))
            return false;
        if (is_drop(rule))
            trace->drop = rule;
        if (is_drop(rule) || str_equal(rule->target, "ACCEPT"))
            return true;
        if (is_jump(trace->table, rule) &&
            (++trace->jumps > JUMPS_MAX || decides(trace, rule->target))) {
            if (trace->drop && !str_equal(chain, "FORWARD"))
                trace->drop = rule;
            return true;
        }
    }
    return false;
}

const struct filter_rule *filter_table_find_drop(const struct filter_table *table,
                                                 const struct filter_packet *packet)
{
    struct filter_trace trace = {.table = table, .packet = packet};
    decides(&trace, "FORWARD");
    return trace.drop;
}
