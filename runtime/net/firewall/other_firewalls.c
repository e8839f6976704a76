/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/firewall/other_firewalls.h"

#include "base/base.h"
#include "base/os/process.h"
#include "runtime/net/firewall/iptables.h"
#include "runtime/net/firewall/ruleset.h"
#include "runtime/net/netlink.h"
#include "runtime/net/netname.h"

#include <arpa/inet.h>
#include <libmnl/libmnl.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nf_tables_compat.h>
#include <linux/netfilter/nfnetlink.h>
#include <unistd.h>

#define FIREWALLD "firewalld" /* its table of nftables */

enum {
    TIMEOUT_MS = 20000,
    OUTPUT_MAX = 300,
    CHAINS_MAX = 16, /* on our hooks: the rest is not looked at */
    SETS_MAX = 64,
    NAME_BYTES = 64,
};

/* A chain on the hook input or forward, of another table than ours. */
struct chain {
    uint8_t family;
    uint32_t hook;
    char table[NAME_BYTES], name[NAME_BYTES];
    bool drops; /* what it does not know */
    bool known; /* our devices are named in its table */
    bool mesh;  /* … and the WireGuard device is */
    bool port;  /* … and the cluster port is */
};

struct looking {
    bool six;
    struct foreign found;
    struct chain chains[CHAINS_MAX];
    size_t n;
    struct chain *at; /* whose table's rules and sets are read */
    char sets[SETS_MAX][NAME_BYTES];
    size_t sets_n;
};

static const char *text_of(const struct nlattr *attr)
{
    return attr && mnl_attr_validate(attr, MNL_TYPE_NUL_STRING) == 0 ? mnl_attr_get_str(attr) : "";
}

static const char *family_name(uint8_t family)
{
    return family == NFPROTO_IPV4   ? "ip"
           : family == NFPROTO_IPV6 ? "ip6"
           : family == NFPROTO_INET ? "inet"
                                    : "";
}

/* --- chains ----------------------------------------------------------------------------------- */

static bool is_iptables(const struct chain *chain)
{
    return chain->family != NFPROTO_INET && strcmp(chain->table, "filter") == 0 &&
           strcmp(chain->name, chain->hook == NF_INET_FORWARD ? "FORWARD" : "INPUT") == 0;
}

static void on_chain(const struct nlmsghdr *msg, void *arg)
{
    struct looking *looking = arg;
    struct foreign *foreign = &looking->found;
    if (!msg) {
        *looking = (struct looking){.six = looking->six};
        return;
    }
    const struct nfgenmsg *info = mnl_nlmsg_get_payload(msg);
    const struct nlattr *attrs[NFTA_CHAIN_TYPE + 1], *hook[NFTA_HOOK_HOOKNUM + 1];
    if (mnl_nlmsg_get_payload_len(msg) < sizeof(*info))
        return;
    netlink_attributes(msg, sizeof(*info), attrs, NFTA_CHAIN_TYPE);
    netlink_nested(attrs[NFTA_CHAIN_HOOK], hook, NFTA_HOOK_HOOKNUM);
    struct chain chain = {.family = info->nfgen_family,
                          .hook = ntohl(netlink_u32(hook[NFTA_HOOK_HOOKNUM]))};
    str_fill(chain.table, sizeof(chain.table), text_of(attrs[NFTA_CHAIN_TABLE]));
    str_fill(chain.name, sizeof(chain.name), text_of(attrs[NFTA_CHAIN_NAME]));
    if (!*family_name(chain.family) || strcmp(chain.table, RULESET_TABLE) == 0)
        return;
    /* WireGuard's packets may use IPv6 even if no container does. */
    if (chain.family == NFPROTO_IPV6 && !looking->six && strcmp(chain.name, "INPUT") != 0)
        return;
    foreign->docker |= strcmp(chain.name, "DOCKER-USER") == 0;
    foreign->ufw |= strcmp(chain.name, "ufw-user-input") == 0;
    foreign->firewalld |= strcmp(chain.table, FIREWALLD) == 0;
    if (!hook[NFTA_HOOK_HOOKNUM] || strcmp(text_of(attrs[NFTA_CHAIN_TYPE]), "filter") != 0 ||
        (chain.hook != NF_INET_FORWARD && chain.hook != NF_INET_LOCAL_IN) ||
        looking->n == CHAINS_MAX)
        return;
    chain.drops = attrs[NFTA_CHAIN_POLICY] && ntohl(netlink_u32(attrs[NFTA_CHAIN_POLICY])) == 0;
    looking->chains[looking->n++] = chain;
}

/* --- what is in their tables ------------------------------------------------------------------ */

/* Whether an expression of a rule leaves it for all packets; *@drops when it drops or refuses. */
static bool is_for_all(const struct nlattr *expression, bool *drops)
{
    const struct nlattr *attrs[NFTA_EXPR_DATA + 1], *data[NFTA_IMMEDIATE_DATA + 1];
    const struct nlattr *value[NFTA_DATA_VERDICT + 1], *verdict[NFTA_VERDICT_CODE + 1];
    netlink_nested(expression, attrs, NFTA_EXPR_DATA);
    const char *name = text_of(attrs[NFTA_EXPR_NAME]);
    if (strcmp(name, "counter") == 0 || strcmp(name, "log") == 0)
        return true;
    netlink_nested(attrs[NFTA_EXPR_DATA], data, NFTA_IMMEDIATE_DATA);
    if (strcmp(name, "immediate") == 0) {
        netlink_nested(data[NFTA_IMMEDIATE_DATA], value, NFTA_DATA_VERDICT);
        netlink_nested(value[NFTA_DATA_VERDICT], verdict, NFTA_VERDICT_CODE);
        *drops = verdict[NFTA_VERDICT_CODE] && ntohl(netlink_u32(verdict[NFTA_VERDICT_CODE])) == 0;
    } else {
        *drops =
            strcmp(name, "reject") == 0 ||
            (strcmp(name, "target") == 0 && strcmp(text_of(data[NFTA_TARGET_NAME]), "REJECT") == 0);
    }
    return *drops;
}

/* Until one that is a condition. */
static int on_expression(const struct nlattr *expression, void *arg)
{
    bool *drops = arg;
    if (is_for_all(expression, drops))
        return MNL_CB_OK;
    *drops = false;
    return MNL_CB_STOP;
}

static bool drops_all(const struct nlattr *expressions)
{
    bool drops = false;
    if (expressions)
        mnl_attr_parse_nested(expressions, on_expression, &drops);
    return drops;
}

/* Note what a rule or an element of a set names. */
static void note_names(const struct nlmsghdr *msg, struct chain *chain)
{
    /* A port as nftables compares with it: an attribute of 2 bytes. */
    static const char port[] = {6, 0, NFTA_DATA_VALUE, 0, 0x1c, (char)0xe8};
    const char *bytes = mnl_nlmsg_get_payload(msg);
    size_t len = mnl_nlmsg_get_payload_len(msg);
    chain->known |= memmem(bytes, len, NETNAME_TUNNEL, strlen(NETNAME_TUNNEL)) != NULL;
    chain->mesh |= memmem(bytes, len, NETNAME_MESH, strlen(NETNAME_MESH)) != NULL;
    chain->port |= memmem(bytes, len, port, sizeof(port)) != NULL;
}

static void on_rule(const struct nlmsghdr *msg, void *arg)
{
    struct looking *looking = arg;
    const struct nlattr *attrs[NFTA_RULE_EXPRESSIONS + 1];
    if (!msg)
        return; /* what was noted before is as good */
    netlink_attributes(msg, sizeof(struct nfgenmsg), attrs, NFTA_RULE_EXPRESSIONS);
    const char *name = text_of(attrs[NFTA_RULE_CHAIN]);
    if (strcmp(name, looking->at->name) == 0)
        looking->at->drops |= drops_all(attrs[NFTA_RULE_EXPRESSIONS]);
    /* That of another hook says nothing of this one. */
    for (size_t i = 0; i < looking->n; i++)
        if (&looking->chains[i] != looking->at &&
            looking->chains[i].family == looking->at->family &&
            strcmp(looking->chains[i].table, looking->at->table) == 0 &&
            strcmp(looking->chains[i].name, name) == 0)
            return;
    note_names(msg, looking->at);
}

static void on_set(const struct nlmsghdr *msg, void *arg)
{
    struct looking *looking = arg;
    const struct nlattr *attrs[NFTA_SET_NAME + 1];
    if (!msg) {
        looking->sets_n = 0;
        return;
    }
    netlink_attributes(msg, sizeof(struct nfgenmsg), attrs, NFTA_SET_NAME);
    if (looking->sets_n < SETS_MAX)
        str_fill(looking->sets[looking->sets_n++], NAME_BYTES, text_of(attrs[NFTA_SET_NAME]));
}

static void on_elements(const struct nlmsghdr *msg, void *arg)
{
    struct looking *looking = arg;
    if (msg)
        note_names(msg, looking->at);
}

/* Begin to read something of the table of looking->at. */
static struct nlmsghdr *ask(struct netlink *nl, const struct looking *looking, int what)
{
    const struct nfgenmsg info = {.nfgen_family = looking->at->family, .version = NFNETLINK_V0};
    return netlink_dump(nl, (uint16_t)(NFNL_SUBSYS_NFTABLES << 8 | what), &info, sizeof(info));
}

/* Names may stand in the rules or, as in { "eth0", "wherry0" }, in a set. */
static int read_table(struct netlink *nl, struct looking *looking, struct err *err)
{
    struct chain *at = looking->at;
    mnl_attr_put_strz(ask(nl, looking, NFT_MSG_GETRULE), NFTA_RULE_TABLE, at->table);
    int rc = netlink_dump_run(nl, on_rule, looking, err);
    if (rc < 0 || !at->drops || is_iptables(at) || (at->known && at->mesh && at->port))
        return rc;
    mnl_attr_put_strz(ask(nl, looking, NFT_MSG_GETSET), NFTA_SET_TABLE, at->table);
    rc = netlink_dump_run(nl, on_set, looking, err);
    for (size_t i = 0; rc == 0 && i < looking->sets_n; i++) {
        struct nlmsghdr *msg = ask(nl, looking, NFT_MSG_GETSETELEM);
        mnl_attr_put_strz(msg, NFTA_SET_ELEM_LIST_TABLE, at->table);
        mnl_attr_put_strz(msg, NFTA_SET_ELEM_LIST_SET, looking->sets[i]);
        rc = netlink_dump_run(nl, on_elements, looking, err);
    }
    return rc;
}

/* --- what follows ----------------------------------------------------------------------------- */

/* The rules that have @chain accept what our own table guards. */
static void add_rules(const struct chain *chain, struct foreign *foreign)
{
    cleanup_free char *insert = str_printf("%sinsert rule %s %s %s", *foreign->command ? "; " : "",
                                           family_name(chain->family), chain->table, chain->name);
    size_t len = strlen(foreign->command);
    const char *to = chain->hook == NF_INET_FORWARD ? "oifname { " NETNAME_TUNNEL ", \"wv*\" }"
                                                    : "th dport { 4789, 7400 }";
    snprintf(foreign->command + len, sizeof(foreign->command) - len,
             "%s iifname { " NETNAME_TUNNEL ", " NETNAME_MESH ", \"wv*\" } accept; %s %s accept",
             insert, insert + (*foreign->command ? 2 : 0), to);
}

/* Only input decides whether a pair can talk. A forward chain matters on a relay alone. */
static void judge_mesh(const struct chain *chain, struct foreign *foreign)
{
    const bool six = chain->family == NFPROTO_IPV6;
    char *command = foreign->mesh_command;
    const size_t len = strlen(command);
    if (is_iptables(chain)) {
        foreign->mesh_drops[six] |= chain->drops && (!six || chain->hook == NF_INET_LOCAL_IN);
        foreign->mesh_rules[six] |= chain->mesh;
    } else if (!chain->drops || chain->mesh || six) {
        return;
    } else if (strcmp(chain->table, FIREWALLD) == 0) {
        foreign->mesh_zoneless = true;
    } else if (chain->hook == NF_INET_LOCAL_IN) {
        snprintf(command + len, sizeof(foreign->mesh_command) - len,
                 "%sinsert rule %s %s %s iifname " NETNAME_MESH " accept", len ? "; " : "",
                 family_name(chain->family), chain->table, chain->name);
    }
}

static void judge(const struct chain *chain, struct foreign *foreign)
{
    bool six = chain->family == NFPROTO_IPV6;
    if (is_iptables(chain)) {
        foreign->iptables[six] = true;
        foreign->opened[six] |= chain->known;
    }
    if (!chain->drops)
        return;
    if (chain->hook == NF_INET_LOCAL_IN && !six) {
        foreign->guards = true;
        foreign->port |= !chain->port;
    }
    if (is_iptables(chain)) {
        foreign->drops[six] = true;
    } else if (strcmp(chain->table, FIREWALLD) == 0) {
        foreign->zoneless |= !chain->known;
    } else if (!chain->known && !(six && chain->hook == NF_INET_LOCAL_IN)) {
        snprintf(foreign->chain, sizeof(foreign->chain), "%s in table %s %s", chain->name,
                 family_name(chain->family), chain->table);
        add_rules(chain, foreign);
    }
}

int other_firewalls_scan(struct netlink *nl, bool six, struct foreign *ret, struct err *err)
{
    const struct nfgenmsg info = {.nfgen_family = NFPROTO_UNSPEC, .version = NFNETLINK_V0};
    struct looking *looking = mem_alloc(1, sizeof(*looking));
    looking->six = six;
    netlink_dump(nl, NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_GETCHAIN, &info, sizeof(info));
    int rc = netlink_dump_run(nl, on_chain, looking, err);
    for (size_t i = 0; rc == 0 && i < looking->n; i++) {
        looking->at = &looking->chains[i];
        rc = read_table(nl, looking, err);
    }
    for (size_t i = 0; rc == 0 && i < looking->n; i++) {
        judge_mesh(&looking->chains[i], &looking->found);
        if (six || looking->chains[i].family != NFPROTO_IPV6)
            judge(&looking->chains[i], &looking->found);
    }
    *ret = looking->found;
    free(looking);
    return rc;
}

#define FIREWALL_CMD "/usr/bin/firewall-cmd"
#define DEVICES      "--add-interface=" NETNAME_TUNNEL, "--add-interface=" NETNAME_PORT_PREFIX "+"

/* Our devices are in a zone that accepts all, as Docker's are in one of its own. */
static int open_zone(struct err *err)
{
    const char *const argv[] = {FIREWALL_CMD, "--zone=trusted", DEVICES, NULL};
    cleanup_buf struct buf said = BUF_INIT;
    int code, rc = process_run(argv, NULL, TIMEOUT_MS, OUTPUT_MAX, &said, &code, err);
    if (rc == 0 && code != 0)
        rc = err_set(err, ERR_IO, "%.80s", said.len ? said.data : "no output");
    return rc < 0 ? err_wrap(err, "firewalld drops container traffic, and 'firewall-cmd "
                                  "--zone=trusted --add-interface=" NETNAME_TUNNEL
                                  " --add-interface=" NETNAME_PORT_PREFIX "+' failed")
                  : 0;
}

/* firewalld also forgets our devices when it is reloaded. */
static void close_zone(void)
{
    const char *const argv[] = {FIREWALL_CMD,
                                "--zone=trusted",
                                "--remove-interface=" NETNAME_TUNNEL,
                                "--remove-interface=" NETNAME_MESH,
                                "--remove-interface=" NETNAME_PORT_PREFIX "+",
                                NULL};
    cleanup_buf struct buf said = BUF_INIT;
    struct err ignored;
    int code;
    process_run(argv, NULL, TIMEOUT_MS, OUTPUT_MAX, &said, &code, &ignored);
}

int other_firewalls_open(const struct foreign *foreign, const struct netplan *plan,
                         struct iptables_report reports[2], struct err *err)
{
    int rc = 0;
    for (int six = 0; rc == 0 && six < 2; six++) {
        /* Even a chain that needs none of our rules may have one that drops our packets. */
        if (foreign->iptables[six])
            rc = iptables_open((struct iptables_kind){.six = six}, plan, &reports[six], err);
        else
            reports[six] = (struct iptables_report){0};
        const bool only_read = !foreign->opened[six] && !foreign->docker;
        if (!foreign->drops[six] && (rc == ERR_UNSUPPORTED || only_read))
            rc = 0;
    }
    return rc == 0 && foreign->zoneless ? open_zone(err) : rc;
}

static bool trust_mesh(void)
{
    const char *const argv[] = {FIREWALL_CMD, "--zone=trusted", "--add-interface=" NETNAME_MESH,
                                NULL};
    cleanup_buf struct buf said = BUF_INIT;
    struct err ignored;
    int code;
    return process_run(argv, NULL, TIMEOUT_MS, OUTPUT_MAX, &said, &code, &ignored) == 0 &&
           code == 0;
}

void other_firewalls_set_mesh(const struct foreign *foreign, uint16_t port, char out[FOREIGN_TEXT])
{
    struct err ignored;
    out[0] = '\0';
    for (int six = 0; six < 2; six++)
        if ((foreign->mesh_rules[six] || (port && foreign->mesh_drops[six])) &&
            iptables_set_mesh((struct iptables_kind){.six = six}, port, &ignored) < 0 && port &&
            !six && foreign->guards && !foreign->mesh_rules[0])
            str_fill(out, FOREIGN_TEXT, "iptables -I INPUT -i " NETNAME_MESH " -j ACCEPT");
    if (port && foreign->mesh_zoneless && !trust_mesh())
        str_fill(out, FOREIGN_TEXT, "firewall-cmd --zone=trusted --add-interface=" NETNAME_MESH);
    if (port && *foreign->mesh_command)
        snprintf(out, FOREIGN_TEXT, "nft '%s'", foreign->mesh_command);
}

int other_firewalls_close(const struct foreign *foreign, struct err *err)
{
    int rc = 0;
    for (int six = 0; rc == 0 && six < 2; six++)
        if (foreign->iptables[six])
            rc = iptables_close((struct iptables_kind){.six = six}, err);
    if (rc == 0 && foreign->firewalld)
        close_zone();
    return rc;
}

void other_firewalls_advice(const struct foreign *foreign, char out[FOREIGN_TEXT])
{
    out[0] = '\0';
    if (*foreign->chain)
        snprintf(out, FOREIGN_TEXT,
                 "chain %s drops container traffic; run this and add it to your nftables config: "
                 "nft '%s'",
                 foreign->chain, foreign->command);
}

void other_firewalls_port_advice(const struct foreign *foreign, char out[FOREIGN_TEXT])
{
    const char *how = "iptables -I INPUT -p tcp --dport 7400 -j ACCEPT";
    out[0] = '\0';
    if (!foreign->guards || !foreign->port)
        return;
    if (foreign->ufw)
        how = "ufw allow 7400/tcp";
    else if (foreign->firewalld)
        how = "firewall-cmd --permanent --add-port=7400/tcp --add-port=7400/udp "
              "--add-port=4789/udp && firewall-cmd --reload";
    else if (*foreign->command)
        how = foreign->command;
    snprintf(out, FOREIGN_TEXT, *foreign->command && how == foreign->command ? "nft '%s'" : "%s",
             how);
}
