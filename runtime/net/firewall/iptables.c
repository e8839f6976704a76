/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/firewall/iptables.h"

#include "base/base.h"
#include "base/process.h"
#include "runtime/net/firewall/ruleset.h"
#include "runtime/net/netname.h"
#include "runtime/net/network.h"

#include <unistd.h>

enum {
    TIMEOUT_MS = 10000,
    OUTPUT_MAX = 4 << 20, /* of all rules */
    REMOVE_MAX = 16,      /* of one rule, that somebody may have doubled */
    WORDS_MAX = 6,
};

#define COMMENT "--comment " RULESET_TABLE " "

struct rule {
    bool forward; /* else of INPUT, which IPv6 needs none in */
    const char *words[WORDS_MAX + 1];
};

static const struct rule rules[] = {
    {true, {"-i", NETNAME_PORT_PREFIX "+"}},
    {true, {"-o", NETNAME_PORT_PREFIX "+"}},
    {true, {"-i", NETNAME_TUNNEL}},
    {true, {"-o", NETNAME_TUNNEL}},
    {false, {"-i", NETNAME_PORT_PREFIX "+", "-d", NETWORK_GATEWAY}},
    {false, {"-i", NETNAME_TUNNEL}},
    {false, {"-p", "udp", "--dport", "4789"}},
};

/* A chain as it is. */
struct chain {
    const char *name;
    bool drops;      /* what it does not know */
    bool misplaced;  /* rules of ours stand before those of ufw */
    unsigned others; /* rules, without ours … */
    unsigned last;   /* … and how many of them stand before the first that is for all the rest */
    unsigned ours;
};

/* The path of the program as a new string; NULL: it is not installed. */
static char *find_program(struct iptables_kind kind)
{
    static const char *const folders[] = {"/usr/sbin", "/sbin", "/usr/local/sbin", "/usr/bin"};
    const char *const kinds[] = {kind.legacy ? "-legacy" : "-nft", ""};
    for (size_t k = 0; k < ARRAY_SIZE(kinds); k++)
        for (size_t i = 0; i < ARRAY_SIZE(folders); i++) {
            cleanup_free char *path =
                str_printf("%s/%s%s", folders[i], kind.six ? "ip6tables" : "iptables", kinds[k]);
            if (access(path, X_OK) == 0)
                return steal(&path);
        }
    return NULL;
}

/* Do @action with @rule in @chain, @at the place it is to have (NULL: any). */
static int run(const char *program, const char *action, const char *chain, const char *at,
               const struct rule *rule, int *ret_code, struct err *err)
{
    const char *argv[20] = {program, "-w", "5", action, chain};
    size_t n = 5;
    if (at)
        argv[n++] = at;
    for (size_t i = 0; rule->words[i]; i++)
        argv[n++] = rule->words[i];
    const char *const end[] = {"-m", "comment", "--comment", RULESET_TABLE, "-j", "ACCEPT"};
    for (size_t i = 0; i < ARRAY_SIZE(end); i++)
        argv[n++] = end[i];
    cleanup_buf struct buf said = BUF_INIT;
    int rc = process_run(argv, NULL, TIMEOUT_MS, 300, &said, ret_code, err);
    if (rc == 0 && *ret_code != 0 && at)
        rc = err_set(err, ERR_IO, "iptables: %s", said.len ? said.data : "failed");
    return rc;
}

/* Whether @rule, as -S prints it behind the chain's name, is for all packets that came so far. */
static bool is_for_the_rest(const char *rule)
{
    return str_starts(rule, "-j DROP") || str_starts(rule, "-j REJECT") ||
           str_starts(rule, "-j ufw-after-") || str_starts(rule, "-j ufw-reject-");
}

static void read_rule(struct chain *chain, const char *rule)
{
    if (strstr(rule, COMMENT)) {
        chain->ours++;
        return;
    }
    chain->others++;
    chain->misplaced |= chain->ours > 0 && str_starts(rule, "-j ufw-before-");
    chain->drops |= str_starts(rule, "-j DROP") || str_starts(rule, "-j REJECT");
    if (!is_for_the_rest(rule) && chain->last + 1 == chain->others)
        chain->last++;
}

/* Read what -S printed of the chain @name. */
static struct chain read_chain(const char *text, const char *name)
{
    struct chain chain = {.name = name};
    cleanup_free char *policy = str_printf("-P %s DROP", name);
    cleanup_free char *append = str_printf("-A %s ", name);
    cleanup_free char *copy = str_copy(text);
    char *save = NULL;
    for (char *line = strtok_r(copy, "\n", &save); line; line = strtok_r(NULL, "\n", &save)) {
        chain.drops |= strcmp(line, policy) == 0;
        if (str_starts(line, append))
            read_rule(&chain, line + strlen(append));
    }
    return chain;
}

static int remove_rule(const char *program, const char *chain, const struct rule *rule,
                       struct err *err)
{
    int rc = 0;
    for (int i = 0, code = 0; rc == 0 && code == 0 && i < REMOVE_MAX; i++)
        rc = run(program, "-D", chain, NULL, rule, &code, err);
    return rc;
}

/* Have all of ours in @chain, once, in their place. */
static int open_chain(const char *program, const struct chain *chain, bool forward, struct err *err)
{
    unsigned wanted = 0;
    char at[16];
    int rc = 0, code;
    for (size_t i = 0; i < ARRAY_SIZE(rules); i++)
        wanted += rules[i].forward == forward;
    if (!chain->drops || (chain->ours == wanted && !chain->misplaced))
        return 0;
    for (size_t i = 0; rc == 0 && chain->ours && i < ARRAY_SIZE(rules); i++)
        if (rules[i].forward == forward)
            rc = remove_rule(program, chain->name, &rules[i], err);
    snprintf(at, sizeof(at), "%u", chain->last + 1);
    for (size_t i = 0; rc == 0 && i < ARRAY_SIZE(rules); i++)
        if (rules[i].forward == forward)
            rc = run(program, "-I", chain->name, at, &rules[i], &code, err);
    return rc < 0 ? err_wrap(err, "allow container traffic in chain %s", chain->name) : 0;
}

static int list(const char *program, struct buf *out, struct err *err)
{
    const char *const argv[] = {program, "-w", "5", "-S", NULL};
    int code, rc = process_run(argv, NULL, TIMEOUT_MS, OUTPUT_MAX, out, &code, err);
    buf_putc(out, '\0');
    if (rc == 0 && code != 0)
        rc = err_set(err, ERR_IO, "%s -S: %.150s", program, out->data);
    return rc;
}

int iptables_open(struct iptables_kind kind, struct err *err)
{
    cleanup_free char *program = find_program(kind);
    cleanup_buf struct buf text = BUF_INIT;
    if (!program)
        return err_set(err, ERR_UNSUPPORTED, "%s is not installed",
                       kind.six ? "ip6tables" : "iptables");
    int rc = list(program, &text, err);
    if (rc < 0)
        return rc;
    struct chain forward = read_chain(text.data, "FORWARD");
    if (strstr(text.data, "-N DOCKER-USER\n")) {
        bool drops = forward.drops;
        forward = read_chain(text.data, "DOCKER-USER");
        forward.drops = drops;
        forward.last = 0;
    }
    const struct chain input = read_chain(text.data, "INPUT");
    rc = open_chain(program, &forward, true, err);
    return rc < 0 || kind.six ? rc : open_chain(program, &input, false, err);
}

int iptables_close(struct iptables_kind kind, struct err *err)
{
    static const char *const chains[] = {"INPUT", "FORWARD", "DOCKER-USER"};
    cleanup_free char *program = find_program(kind);
    cleanup_buf struct buf text = BUF_INIT;
    int rc = program ? list(program, &text, err) : 0;
    for (size_t k = 0; program && k < ARRAY_SIZE(chains); k++) {
        const struct chain chain = rc == 0 ? read_chain(text.data, chains[k]) : (struct chain){0};
        for (size_t i = 0; rc == 0 && chain.ours && i < ARRAY_SIZE(rules); i++)
            if (rules[i].forward == (k > 0))
                rc = remove_rule(program, chains[k], &rules[i], err);
    }
    return rc < 0 ? err_wrap(err, "remove Wherry's iptables rules") : 0;
}
