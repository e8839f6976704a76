/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/firewall/iptables.h"

#include "base/base.h"
#include "base/os/process.h"
#include "runtime/net/firewall/ruleset.h"
#include "runtime/net/netname.h"
#include "runtime/net/network.h"

#include <unistd.h>

enum {
    TIMEOUT_MS = 10000,
    OUTPUT_MAX = 4 << 20, /* of all rules */
    WORDS_MAX = 6,
    ARGUMENTS_MAX = 24,
};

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

/* Rules that are added and removed together, known by their comment. */
struct group {
    const char *comment;
    const struct rule *rules;
    size_t n;
    const char *port; /* the only one that its rules name */
};

static const struct group containers = {RULESET_TABLE, rules, ARRAY_SIZE(rules), "4789"};

/* A chain as it is. */
struct chain {
    const char *name;
    const struct group *group; /* whose rules count as ours */
    bool drops;                /* what it does not know */
    bool misplaced;            /* rules of ours stand before those of ufw, or name an old port */
    unsigned others;           /* rules, without ours … */
    unsigned last; /* … and how many of them stand before the first that is for all the rest */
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

static int run(const char *const *argv, struct err *err)
{
    cleanup_buf struct buf said = BUF_INIT;
    int code, rc = process_run(argv, NULL, TIMEOUT_MS, 300, &said, &code, err);
    if (rc == 0 && code != 0)
        rc = err_set(err, ERR_IO, "iptables: %s", said.len ? said.data : "failed");
    return rc;
}

/* Insert @rule behind the chain's last one that is for certain packets. */
static int insert_rule(const char *program, const struct chain *chain, const struct rule *rule,
                       struct err *err)
{
    cleanup_free char *at = str_printf("%u", chain->last + 1);
    const char *argv[ARGUMENTS_MAX] = {program, "-w", "5", "-I", chain->name, at};
    const char *const end[] = {"-m", "comment", "--comment", chain->group->comment, "-j", "ACCEPT"};
    size_t n = 6;
    for (size_t i = 0; rule->words[i]; i++)
        argv[n++] = rule->words[i];
    for (size_t i = 0; i < ARRAY_SIZE(end); i++)
        argv[n++] = end[i];
    return run(argv, err);
}

/* True if @rule, as -S prints it, has @option with exactly @value. */
static bool has_option(const char *rule, const char *option, const char *value)
{
    cleanup_free char *text = str_printf("%s %s ", option, value);
    return strstr(rule, text) != NULL;
}

/* Whether @rule, as -S prints it behind the chain's name, is for all packets that came so far. */
static bool is_for_the_rest(const char *rule)
{
    return str_starts(rule, "-j DROP") || str_starts(rule, "-j REJECT") ||
           str_starts(rule, "-j ufw-after-") || str_starts(rule, "-j ufw-reject-");
}

static void read_rule(struct chain *chain, const char *rule)
{
    if (has_option(rule, "--comment", chain->group->comment)) {
        chain->ours++;
        chain->misplaced |=
            strstr(rule, "--dport ") && !has_option(rule, "--dport", chain->group->port);
        return;
    }
    chain->others++;
    chain->misplaced |= chain->ours > 0 && str_starts(rule, "-j ufw-before-");
    chain->drops |= str_starts(rule, "-j DROP") || str_starts(rule, "-j REJECT");
    if (!is_for_the_rest(rule) && chain->last + 1 == chain->others)
        chain->last++;
}

/* Read what -S printed of the chain @name. */
static struct chain read_chain(const char *text, const char *name, const struct group *group)
{
    struct chain chain = {.name = name, .group = group};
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

/* Delete the rules of the chain's group, with the words that -S printed for them in @text. One
 * that somebody else has deleted meanwhile is no error. */
static void remove_rules(const char *program, const char *text, const struct chain *chain)
{
    cleanup_free char *append = str_printf("-A %s ", chain->name);
    cleanup_free char *copy = str_copy(text);
    for (char *rest = copy, *line; (line = strsep(&rest, "\n"));) {
        if (!str_starts(line, append) || !has_option(line, "--comment", chain->group->comment))
            continue;
        const char *argv[ARGUMENTS_MAX] = {program, "-w", "5", "-D"};
        line += strlen("-A ");
        for (size_t n = 4; line && n + 1 < ARRAY_SIZE(argv); n++)
            argv[n] = strsep(&line, " ");
        run(argv, NULL);
    }
}

/* Have all of ours in @chain, once, in their place. */
static int open_chain(const char *program, const char *text, const struct chain *chain,
                      bool forward, struct err *err)
{
    const struct group *group = chain->group;
    unsigned wanted = 0;
    int rc = 0;
    for (size_t i = 0; i < group->n; i++)
        wanted += group->rules[i].forward == forward;
    if (!chain->drops || (chain->ours == wanted && !chain->misplaced))
        return 0;
    remove_rules(program, text, chain);
    for (size_t i = 0; rc == 0 && i < group->n; i++)
        if (group->rules[i].forward == forward)
            rc = insert_rule(program, chain, &group->rules[i], err);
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

static int open_group(struct iptables_kind kind, const struct group *group, bool with_input,
                      struct err *err)
{
    cleanup_free char *program = find_program(kind);
    cleanup_buf struct buf text = BUF_INIT;
    if (!program)
        return err_set(err, ERR_UNSUPPORTED, "%s is not installed",
                       kind.six ? "ip6tables" : "iptables");
    int rc = list(program, &text, err);
    if (rc < 0)
        return rc;
    struct chain forward = read_chain(text.data, "FORWARD", group);
    if (strstr(text.data, "-N DOCKER-USER\n")) {
        bool drops = forward.drops;
        forward = read_chain(text.data, "DOCKER-USER", group);
        forward.drops = drops;
        forward.last = 0;
    }
    const struct chain input = read_chain(text.data, "INPUT", group);
    rc = open_chain(program, text.data, &forward, true, err);
    return rc < 0 || !with_input ? rc : open_chain(program, text.data, &input, false, err);
}

static int close_group(struct iptables_kind kind, const struct group *group, struct err *err)
{
    static const char *const chains[] = {"INPUT", "FORWARD", "DOCKER-USER"};
    cleanup_free char *program = find_program(kind);
    cleanup_buf struct buf text = BUF_INIT;
    if (program && list(program, &text, err) < 0)
        return err_wrap(err, "remove Wherry's iptables rules");
    for (size_t i = 0; program && i < ARRAY_SIZE(chains); i++)
        remove_rules(program, text.data, &(struct chain){.name = chains[i], .group = group});
    return 0;
}

int iptables_open(struct iptables_kind kind, struct err *err)
{
    return open_group(kind, &containers, !kind.six, err);
}

int iptables_set_mesh(struct iptables_kind kind, uint16_t port, struct err *err)
{
    cleanup_free char *number = str_printf("%u", port);
    /* Inside the device there is only IPv4. */
    const struct rule mesh_rules[] = {{false, {"-p", "udp", "--dport", number}},
                                      {false, {"-i", NETNAME_MESH}},
                                      {true, {"-i", NETNAME_MESH, "-o", NETNAME_MESH}}};
    const struct group mesh = {NETNAME_MESH, mesh_rules, kind.six ? 1 : ARRAY_SIZE(mesh_rules),
                               number};
    return port ? open_group(kind, &mesh, true, err) : close_group(kind, &mesh, err);
}

int iptables_close(struct iptables_kind kind, struct err *err)
{
    int rc = close_group(kind, &containers, err);
    return rc < 0 ? rc : iptables_set_mesh(kind, 0, err);
}
