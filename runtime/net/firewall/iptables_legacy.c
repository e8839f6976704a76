/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/firewall/iptables_legacy.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "runtime/net/firewall/iptables.h"
#include "runtime/net/netname.h"
#include "runtime/net/netplan.h"
#include "runtime/net/network.h"

#include <linux/netfilter.h>
#include <linux/netfilter_ipv4/ip_tables.h>
#include <linux/netfilter_ipv6/ip6_tables.h>
#include <netinet/in.h>
#include <sys/socket.h>

enum {
    NAMES_MAX = 4096,
    RULES_MAX = 16 << 20, /* bytes of a table */
};

/* Both families have the same structures, but for the head of a rule. */
static_assert(sizeof(struct ipt_getinfo) == sizeof(struct ip6t_getinfo), "");
static_assert(offsetof(struct ipt_get_entries, entrytable) ==
                  offsetof(struct ip6t_get_entries, entrytable),
              "");

/* The table "filter" is in use. */
static bool has_filter(bool six)
{
    cleanup_buf struct buf names = BUF_INIT;
    struct err ignored;
    if (file_read(six ? "/proc/thread-self/net/ip6_tables_names"
                      : "/proc/thread-self/net/ip_tables_names",
                  NAMES_MAX, &names, &ignored) < 0)
        return false;
    buf_putc(&names, '\0');
    for (const char *line = names.data; *line;) {
        size_t len = strcspn(line, "\n");
        if (len == strlen("filter") && strncmp(line, "filter", len) == 0)
            return true;
        line += len + (line[len] == '\n');
    }
    return false;
}

/* The rule at @offset, which is the policy of a chain, drops. */
static bool policy_drops(const char *rules, size_t size, size_t offset, bool six)
{
    struct ipt_entry four;
    struct ip6t_entry entry;
    struct xt_standard_target target;
    if (offset > size || size - offset < sizeof(entry))
        return false;
    memcpy(&four, rules + offset, sizeof(four));
    memcpy(&entry, rules + offset, sizeof(entry));
    size_t at = six ? entry.target_offset : four.target_offset;
    if (at > size - offset || size - offset - at < sizeof(target))
        return false;
    memcpy(&target, rules + offset + at, sizeof(target));
    return target.target.u.user.name[0] == '\0' && target.verdict == -NF_DROP - 1;
}

/* A rule that has moved changes neither the table's size nor its number of rules. */
static void digest_rules(const char *rules, size_t size, bool six, unsigned char out[DIGEST_BYTES])
{
    const size_t head = six ? sizeof(struct ip6t_entry) : sizeof(struct ipt_entry);
    const size_t next_at =
        six ? offsetof(struct ip6t_entry, next_offset) : offsetof(struct ipt_entry, next_offset);
    struct digest *digest = digest_new();
    uint16_t len = 0;
    for (size_t at = 0; size - at >= head; at += len) {
        memcpy(&len, rules + at + next_at, sizeof(len));
        if (len < head || len > size - at)
            break;
        digest_update(digest, rules + at, next_at); /* the counters follow */
        digest_update(digest, rules + at + head, len - head);
    }
    digest_final(digest, out);
}

/* One call serves both tables: the level says which. */
static_assert((int)IPT_SO_GET_INFO == IP6T_SO_GET_INFO &&
                  (int)IPT_SO_GET_ENTRIES == IP6T_SO_GET_ENTRIES,
              "IPv4 and IPv6 socket options must match");

/* Read the table as it is; all zero when there is none. *@input: INPUT drops. */
static struct legacy_table read_table(bool six, bool *input)
{
    const uint16_t ports[2] = {7400, 7400}; /* from, to: as the matches tcp and udp have them */
    const int level = six ? IPPROTO_IPV6 : IPPROTO_IP;
    struct ipt_getinfo info = {.name = "filter"};
    struct legacy_table found = {0};
    socklen_t len = sizeof(info);
    *input = false;
    if (!has_filter(six))
        return found;
    cleanup_close int fd = socket(six ? AF_INET6 : AF_INET, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_RAW);
    if (fd < 0 || getsockopt(fd, level, IPT_SO_GET_INFO, &info, &len) < 0 || info.size > RULES_MAX)
        return found;
    len = (socklen_t)(sizeof(struct ipt_get_entries) + info.size);
    struct ipt_get_entries *table = mem_alloc(1, len);
    const char *rules = (const char *)table->entrytable;
    str_fill(table->name, sizeof(table->name), "filter");
    table->size = info.size;
    if (getsockopt(fd, level, IPT_SO_GET_ENTRIES, table, &len) == 0) {
        *input = policy_drops(rules, info.size, info.underflow[NF_INET_LOCAL_IN], six);
        found = (struct legacy_table){
            .size = info.size,
            .drops = *input || policy_drops(rules, info.size, info.underflow[NF_INET_FORWARD], six),
            .port = memmem(rules, info.size, ports, sizeof(ports)) != NULL,
            .mesh = memmem(rules, info.size, NETNAME_MESH, strlen(NETNAME_MESH)) != NULL,
            .known = memmem(rules, info.size, NETNAME_TUNNEL, strlen(NETNAME_TUNNEL)) != NULL};
        digest_rules(rules, info.size, six, found.digest);
    }
    free(table);
    return found;
}

static int open_table(struct legacy_table *last, bool six, const struct netplan *plan,
                      struct iptables_report *report, struct err *err)
{
    const bool containers = !six || plan->six;
    const uint16_t mesh_port = plan->state->mesh_port;
    const size_t plan_size = plan->peers_n + plan->ranges_n;
    const struct iptables_kind kind = {.legacy = true, .six = six};
    bool input;
    struct legacy_table now = read_table(six, &input);
    if (memcmp(now.digest, last->digest, sizeof(now.digest)) == 0 && !report->unfinished &&
        plan_size == last->plan_size && containers == last->containers &&
        mesh_port == last->mesh_port)
        return 0;
    int rc = now.size && containers ? iptables_open(kind, plan, report, err) : 0;
    if (rc == 0 && now.size && (mesh_port || now.mesh))
        rc = iptables_set_mesh(kind, mesh_port, err);
    /* What we remember is the table from before, so a change that others made meanwhile is seen. */
    const struct legacy_table after = read_table(six, &input);
    if (containers && after.drops &&
        !after.known) /* the program may be missing, or of the other kind */
        return err_set(err, ERR_UNSUPPORTED,
                       "legacy %s rules drop container traffic, and %s-legacy is not installed to "
                       "allow it; install iptables or remove the rules",
                       six ? "ip6tables" : "iptables", six ? "ip6tables" : "iptables");
    if (!containers) /* only WireGuard's port: a missing handshake is reported by itself */
        rc = 0;
    now.plan_size = plan_size;
    now.containers = containers;
    now.mesh_port = mesh_port;
    if (rc == 0)
        *last = now;
    return rc;
}

int iptables_legacy_open(struct legacy_table tables[2], const struct netplan *plan,
                         struct iptables_report reports[2], struct err *err)
{
    int rc = open_table(&tables[0], false, plan, &reports[0], err);
    if (!plan->six)
        reports[1] = (struct iptables_report){0};
    if (rc == 0 && (plan->six || plan->state->mesh_port || tables[1].mesh_port))
        rc = open_table(&tables[1], true, plan, &reports[1], err);
    return rc;
}

int iptables_legacy_close(struct err *err)
{
    int rc = 0;
    for (int six = 0; rc == 0 && six < 2; six++)
        if (has_filter(six))
            rc = iptables_close((struct iptables_kind){.legacy = true, .six = six}, err);
    return rc;
}

bool iptables_legacy_is_used(bool six)
{
    return has_filter(six);
}

bool iptables_legacy_guards_port(void)
{
    bool input;
    const struct legacy_table table = read_table(false, &input);
    return input && !table.port;
}
