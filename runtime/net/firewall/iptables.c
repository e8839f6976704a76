/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/firewall/iptables.h"

#include "base/base.h"
#include "base/os/process.h"
#include "base/time/clock.h"
#include "runtime/net/firewall/filter_table.h"
#include "runtime/net/firewall/ruleset.h"
#include "runtime/net/netname.h"
#include "runtime/net/netplan.h"
#include "runtime/net/network.h"

#include <unistd.h>

#define PORTS NETNAME_PORT_PREFIX "+"

/* In this chain, Docker drops all that goes to one of its bridges. */
#define DOCKER_BRIDGES "DOCKER-ISOLATION-STAGE-2"

enum {
    TIMEOUT_MS = 10000,
    OUTPUT_MAX = 4 << 20, /* of all rules */
    ATTEMPTS_MAX = 3,
    HANDOVER_MS = 8000, /* other nodes give up a plain route within this time */
};

/* Rules that are added and removed together, known by their comment. With neither @plan nor
 * @mesh_port, no rules are wanted. */
struct group {
    const char *comment;
    const struct netplan *plan;
    struct iptables_report *report; /* with @plan */
    uint16_t mesh_port;
};

char *iptables_program(struct iptables_kind kind)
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

static int list(const char *program, struct filter_table *table, struct err *err)
{
    const char *const argv[] = {program, "-w", "5", "-S", NULL};
    cleanup_buf struct buf out = BUF_INIT;
    int code, rc = process_run(argv, NULL, TIMEOUT_MS, OUTPUT_MAX, &out, &code, err);
    if (rc == 0 && code != 0)
        rc = err_set(err, ERR_IO, "%s -S: %.150s", program, str_or_empty(out.data));
    if (rc == 0)
        filter_table_init(table, str_or_empty(out.data));
    return rc;
}

/* One transaction, so that no packet finds a rule missing while it moves. */
static int commit_changes(const char *program, const char *changes, struct err *err)
{
    cleanup_free char *restore = str_printf("%s-restore", program);
    const char *const argv[] = {restore, "-w", "5", "--noflush", NULL};
    cleanup_buf struct buf input = BUF_INIT;
    cleanup_buf struct buf said = BUF_INIT;
    buf_printf(&input, "*filter\n%sCOMMIT\n", changes);
    const struct process_io io = {.input = &input, .out = &said, .errors = &said, .max_bytes = 300};
    int rc = process_communicate(&(struct process){.argv = argv}, &io,
                                 &(struct process_limits){.timeout_ms = TIMEOUT_MS}, err);
    return rc > 0 ? err_set(err, ERR_IO, "iptables: %s", said.len ? said.data : "failed") : rc;
}

/* --- the rules that we want ------------------------------------------------------------------- */

static void put_accept(const struct group *group, const char *rule, struct buf *out)
{
    buf_printf(out, "-A %s -m comment --comment %s -j ACCEPT\n", rule, group->comment);
}

/* Before version 28, Docker accepts what it publishes and leaves the rest to the chain's policy. So
 * our containers get the treatment of those in another Docker network. */
static void put_docker_isolation(const struct filter_table *table, const struct group *group,
                                 struct buf *out)
{
    const char *link = group->plan->link.dev;
    bool has_link = false; /* Docker was given the bridge that is this node's way out */
    for (size_t i = 0; i < table->rules_n; i++)
        has_link |= *link && str_equal(table->rules[i].chain, DOCKER_BRIDGES) &&
                    str_equal(table->rules[i].out.value, link);
    buf_puts(out, "-A FORWARD -i " PORTS);
    if (has_link)
        buf_printf(out, " ! -o %s", link);
    buf_printf(out, " -m comment --comment %s -j " DOCKER_BRIDGES "\n", group->comment);
}

static void put_container_rules(const struct filter_table *table, const struct group *group,
                                bool six, struct buf *out)
{
    if (filter_table_has_chain(table, DOCKER_BRIDGES))
        put_docker_isolation(table, group, out);
    put_accept(group, "FORWARD -i " PORTS, out);
    put_accept(group, "FORWARD -o " PORTS, out);
    put_accept(group, "FORWARD -i " NETNAME_TUNNEL, out);
    put_accept(group, "FORWARD -o " NETNAME_TUNNEL, out);
    if (six)
        return;
    put_accept(group, "INPUT -i " PORTS " -d " NETWORK_GATEWAY, out);
    put_accept(group, "INPUT -i " NETNAME_TUNNEL, out);
    put_accept(group, "INPUT -p udp --dport 4789", out);
}

static void put_mesh_rules(const struct group *group, bool six, struct buf *out)
{
    cleanup_free char *port = str_printf("INPUT -p udp --dport %u", group->mesh_port);
    put_accept(group, port, out);
    if (six) /* inside the device there is only IPv4 */
        return;
    put_accept(group, "INPUT -i " NETNAME_MESH, out);
    put_accept(group, "FORWARD -i " NETNAME_MESH " -o " NETNAME_MESH, out);
}

/* --- the changes that lead there -------------------------------------------------------------- */

/* The first rule of @group in @chain from the index @i on, or the number of rules. */
static size_t next_of_group(const struct filter_table *table, const struct group *group,
                            const char *chain, size_t i)
{
    while (i < table->rules_n && !(str_equal(table->rules[i].chain, chain) &&
                                   str_equal(table->rules[i].comment, group->comment)))
        i++;
    return i;
}

/* iptables prints a rule in other words than it was given. */
static bool is_same_rule(const struct filter_rule *a, const struct filter_rule *b)
{
    return str_equal(a->in.value, b->in.value) && str_equal(a->out.value, b->out.value) &&
           str_equal(a->port.value, b->port.value) && str_equal(a->target, b->target);
}

/* Our rules are never moved ahead of one that the owner has put before them. */
static bool is_in_place(const struct filter_table *table, const struct filter_table *wanted,
                        const struct group *group, const char *chain)
{
    const size_t place = filter_table_place(table, chain);
    size_t others = 0, next = next_of_group(wanted, group, chain, 0);
    for (size_t i = 0; i < table->rules_n; i++) {
        const struct filter_rule *rule = &table->rules[i];
        if (!str_equal(rule->chain, chain))
            continue;
        others += !filter_rule_is_ours(rule);
        if (!str_equal(rule->comment, group->comment))
            continue;
        if (others < place || next == wanted->rules_n || !is_same_rule(rule, &wanted->rules[next]))
            return false;
        next = next_of_group(wanted, group, chain, next + 1);
    }
    return next == wanted->rules_n;
}

/* The number that the group's first rule gets once its old ones are deleted; 0 to append it. */
static size_t find_number(const struct filter_table *table, const struct group *group,
                          const char *chain)
{
    size_t before = filter_table_place(table, chain), number = 0;
    for (size_t i = 0; i < table->rules_n; i++) {
        const struct filter_rule *rule = &table->rules[i];
        if (!str_equal(rule->chain, chain) || str_equal(rule->comment, group->comment))
            continue;
        number++;
        if (!filter_rule_is_ours(rule) && before-- == 0)
            return number;
    }
    return 0;
}

static void plan_chain(const struct filter_table *table, const struct filter_table *wanted,
                       const struct group *group, const char *chain, struct buf *changes)
{
    const bool needed =
        filter_table_drops(table, chain) ||
        next_of_group(table, group, chain, 0) < table->rules_n ||
        (str_equal(chain, "FORWARD") && filter_table_has_chain(table, DOCKER_BRIDGES));
    if (!needed || is_in_place(table, wanted, group, chain))
        return;
    size_t number = find_number(table, group, chain);
    for (size_t i = next_of_group(table, group, chain, 0); i < table->rules_n;
         i = next_of_group(table, group, chain, i + 1))
        buf_printf(changes, "-D %s\n", table->rules[i].text);
    for (size_t i = 0; i < wanted->rules_n; i++) {
        const struct filter_rule *rule = &wanted->rules[i];
        if (!str_equal(rule->chain, chain))
            continue;
        if (number)
            buf_printf(changes, "-I %s %zu%s\n", chain, number++, rule->text + strlen(chain));
        else
            buf_printf(changes, "-A %s\n", rule->text);
    }
}

static void plan_changes(const struct filter_table *table, const struct group *group, bool six,
                         struct buf *changes)
{
    cleanup_buf struct buf text = BUF_INIT;
    cleanup_filter_table struct filter_table wanted = {0};
    if (group->plan)
        put_container_rules(table, group, six, &text);
    else if (group->mesh_port)
        put_mesh_rules(group, six, &text);
    filter_table_init(&wanted, str_or_empty(text.data));
    plan_chain(table, &wanted, group, "INPUT", changes);
    plan_chain(table, &wanted, group, "FORWARD", changes);
    /* Releases up to 0.11.0 had their rules there. */
    if (!group->plan || !group->report->unfinished)
        plan_chain(table, &wanted, group, FILTER_DOCKER_USER, changes);
}

/* --- what the owner's rules do to us ---------------------------------------------------------- */

/* If the packets from @from to the containers in @range are dropped, say so in @report. */
static void judge_flow(const struct filter_table *table, const char *program, const char *device,
                       const struct network_prefix *from, const struct network_prefix *range,
                       struct iptables_report *report)
{
    const struct filter_packet packet = {device, PORTS, from->address, range->address};
    const struct filter_rule *rule =
        *report->advice ? NULL : filter_table_find_drop(table, &packet);
    char address[INET6_ADDRSTRLEN];
    cleanup_buf struct buf text = BUF_INIT;
    if (!rule)
        return;
    cleanup_free char *source =
        str_printf("%s/%u", netip_text(&from->address, address), netprefix_bits(from));
    buf_printf(&text, "the rule '%.120s' drops container traffic from %s; ", rule->text, source);
    if (str_equal(rule->chain, "FORWARD"))
        buf_printf(&text, "narrow or delete it with %s", program);
    else /* with the device, so that a stranger gains nothing by claiming that address */
        buf_printf(&text,
                   "run this and add it to your firewall's config: %s -I %s -i %s -s %s -j RETURN",
                   program, rule->chain, device, source);
    if (!str_equal(rule->chain, "FORWARD") && str_equal(device, PORTS))
        buf_printf(&text, " && %s -I %s -i " NETNAME_TUNNEL " -s %s -j RETURN", program,
                   rule->chain, source);
    str_fill(report->advice, sizeof(report->advice), text.data);
}

static void judge_flows(const struct filter_table *table, const char *program, bool six,
                        const struct netplan *plan, struct iptables_report *report)
{
    report->advice[0] = '\0';
    for (size_t i = 0; i < plan->ranges_n; i++) {
        const struct network_prefix *range = &plan->ranges[i];
        if (netprefix_is4(range) == six)
            continue;
        judge_flow(table, program, PORTS, range, range, report);
        if (plan->peers_n > 0)
            judge_flow(table, program, NETNAME_TUNNEL, range, range, report);
    }
    /* The ingress of another node connects from that node's address. */
    for (size_t i = 0; !six && i < plan->peers_n; i++) {
        const struct network_peer *peer = plan->peers[i];
        const bool by_hop = peer->twin || peer->underlay.s_addr == 0;
        const struct in6_addr address =
            netip_from4(by_hop ? netname_peer_hop(peer->id) : peer->underlay);
        const struct network_prefix from = netprefix_of(&address);
        judge_flow(table, program, NETNAME_TUNNEL, &from, &plan->state->pool, report);
    }
}

/* The rules of an older release let plain routes pass, so they stay until those are given up. */
static void judge_link(const struct filter_table *table, const struct group *group)
{
    struct iptables_report *report = group->report;
    const int64_t now_ms = clock_boot_ms();
    if (!report->guards_link)
        report->guarded_ms = now_ms;
    report->guards_link =
        group->plan->linked && filter_table_guards_link(table, group->plan->link.dev);
    report->unfinished = report->guards_link && now_ms - report->guarded_ms < HANDOVER_MS &&
                         next_of_group(table, group, FILTER_DOCKER_USER, 0) < table->rules_n;
}

/* --- applying --------------------------------------------------------------------------------- */

/* Others may change the table between our listing and our commit, so look until it is right. */
static int sync_group(struct iptables_kind kind, const struct group *group, struct err *err)
{
    cleanup_free char *program = iptables_program(kind);
    struct err failure;
    int rc = 0;
    if (!program && (group->plan || group->mesh_port))
        return err_set(err, ERR_UNSUPPORTED, "%s is not installed",
                       kind.six ? "ip6tables" : "iptables");
    for (int attempt = 0; program && attempt < ATTEMPTS_MAX; attempt++) {
        cleanup_filter_table struct filter_table table = {0};
        cleanup_buf struct buf changes = BUF_INIT;
        if ((rc = list(program, &table, err)) < 0)
            return rc;
        if (group->plan && !kind.six) /* plain routes carry only IPv4 */
            judge_link(&table, group);
        plan_changes(&table, group, kind.six, &changes);
        if (changes.len == 0) {
            if (group->plan)
                judge_flows(&table, strrchr(program, '/') + 1, kind.six, group->plan,
                            group->report);
            return 0;
        }
        rc = commit_changes(program, changes.data, &failure);
    }
    return rc < 0 ? err_set(err, rc, "change Wherry's firewall rules: %.200s", failure.msg) : 0;
}

int iptables_open(struct iptables_kind kind, const struct netplan *plan,
                  struct iptables_report *report, struct err *err)
{
    const struct group containers = {.comment = RULESET_TABLE, .plan = plan, .report = report};
    return sync_group(kind, &containers, err);
}

int iptables_set_mesh(struct iptables_kind kind, uint16_t port, struct err *err)
{
    return sync_group(kind, &(struct group){.comment = NETNAME_MESH, .mesh_port = port}, err);
}

int iptables_close(struct iptables_kind kind, struct err *err)
{
    int rc = sync_group(kind, &(struct group){.comment = RULESET_TABLE}, err);
    return rc < 0 ? rc : iptables_set_mesh(kind, 0, err);
}
