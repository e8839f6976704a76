/* SPDX-License-Identifier: Apache-2.0 */
/* cluster quota: manage the limits on what a stack, or all stacks of a token together, may use. */
#include "base/base.h"
#include "cli/cluster/quota_disk.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/compose/compose_reader.h"
#include "cli/text/table.h"
#include "cli/text/units.h"
#include "cluster/api/api_quota.h"

#include <errno.h>
#include <strings.h>

struct quota_options {
    const char *token;
};

/* --- list --------------------------------------------------------------------------------------
 */

static const char *units_count(int64_t n, char out[UNITS_TEXT])
{
    snprintf(out, UNITS_TEXT, "%" PRId64, n);
    return out;
}

/* "1 GiB / 2 GiB", or without a @counted amount, which is then negative, only the limit. */
static void add_amount(struct table *table, int64_t counted, int64_t limit,
                       const char *(*units)(int64_t, char[UNITS_TEXT]))
{
    char first[UNITS_TEXT], second[UNITS_TEXT];
    if (limit <= 0)
        table_add(table, "-");
    else if (counted < 0)
        table_add(table, units(limit, second));
    else
        table_addf(table, "%s / %s", counted ? units(counted, first) : "0", units(limit, second));
}

static const char *kind_of(const struct quota_info *q)
{
    return q->is_user ? "user" : quota_kind_names[q->kind];
}

static void add_quota(struct table *table, const struct quota_info *q)
{
    cleanup_buf struct buf stacks = BUF_INIT;
    for (size_t i = 0; i < q->stacks_n; i++)
        buf_printf(&stacks, "%s%s", i ? ", " : "", q->stacks[i]);
    for (size_t i = 0; i < q->previews_n; i++)
        buf_printf(&stacks, "%s%s", i ? ", " : "; previews: ", q->previews[i]);
    table_addf(table, "%s %s", kind_of(q), q->name);
    add_amount(table, q->declared.memory_bytes, q->limits.memory_bytes, units_memory);
    add_amount(table, q->declared.cpu_milli, q->limits.cpu_milli, units_cpu);
    add_amount(table, q->declared.tasks, q->limits.tasks, units_count);
    add_amount(table, q->disk_used_bytes, q->limits.disk_bytes, units_memory);
    add_amount(table, -1, q->limits.processes, units_count);
    table_add(table, str_or_empty(stacks.data));
}

static void add_nodes(struct table *table, const struct quota_info *q)
{
    for (size_t i = 0; i < q->nodes_n; i++) {
        const struct quota_grant *grant = &q->nodes[i].grant;
        table_addf(table, "%s %s", kind_of(q), q->name);
        table_add(table, q->nodes[i].node);
        add_amount(table, grant->used_bytes, grant->memory_bytes, units_memory);
        table_add(table, *str_or_empty(grant->error) ? grant->error
                         : grant->forks_refused      ? "at the process limit"
                         : grant->throttled          ? "throttled"
                                                     : "ok");
    }
}

/* Few quotas name a share, so those have no columns. */
static void add_shares(const struct quota_info *q, struct buf *out)
{
    const struct quota_amounts *held = &q->declared, *most = &q->limits;
    const struct {
        const char *name;
        int64_t held, most;
        const char *(*units)(int64_t, char[UNITS_TEXT]);
    } shares[] = {{"networks", held->networks, most->networks, units_count},
                  {"volumes", held->volumes, most->volumes, units_count},
                  {"secrets", held->secrets_bytes, most->secrets_bytes, units_memory},
                  {"ports", held->ports, most->ports, units_count},
                  {"hosts", held->hosts, most->hosts, units_count},
                  {"services", held->services, most->services, units_count}};
    cleanup_buf struct buf line = BUF_INIT;
    char first[UNITS_TEXT], second[UNITS_TEXT];
    for (size_t i = 0; i < ARRAY_SIZE(shares); i++)
        if (shares[i].most > 0)
            buf_printf(&line, "%s%s %s / %s", line.len ? ", " : "", shares[i].name,
                       shares[i].units(shares[i].held, first),
                       shares[i].units(shares[i].most, second));
    if (line.len > 0)
        buf_printf(out, "Shares of %s %s: %s\n", kind_of(q), q->name, line.data);
}

static void print_quotas(const struct quota_info *quotas, size_t n, bool by_node)
{
    static const char *const totals[] = {"QUOTA", "MEMORY",    "CPUS",   "TASKS",
                                         "DISK",  "PROCESSES", "STACKS", NULL};
    static const char *const nodes[] = {"QUOTA", "NODE", "MEMORY USED", "STATE", NULL};
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    table_init(&table, by_node ? nodes : totals);
    for (size_t i = 0; i < n; i++)
        (by_node ? add_nodes : add_quota)(&table, &quotas[i]);
    table_print(&table, &out);
    table_release(&table);
    for (size_t i = 0; i < n && !by_node; i++)
        add_shares(&quotas[i], &out);
    fputs(out.data, stdout);
}

struct list_options {
    bool nodes;
};

static int run_ls(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    const struct list_options *o = options;
    cleanup_of(quota_list_reply) struct quota_list_reply reply = {0};
    (void)words_n;
    (void)words;
    if (cli_call(cli, "quota.list", &(struct empty){0}, &reply, err) < 0)
        return err->code;
    if (cli->json)
        cli_print_json(cli, &quota_info_type, reply.quotas, reply.quotas_n);
    else
        print_quotas(reply.quotas, reply.quotas_n, o->nodes);
    cleanup_buf struct buf shares = BUF_INIT;
    for (size_t i = 0; i < reply.default_shares_n && !cli->json && !o->nodes; i++)
        add_shares(&reply.default_shares[i], &shares);
    fputs(str_or_empty(shares.data), stdout);
    quota_disk_warn_listed(&reply);
    return 0;
}

static const struct command quota_ls = {
    .name = "ls",
    .usage = "[--nodes] [--json]",
    .summary = "list quotas and what counts against them",
    .details = "List quotas. Memory, CPUs and tasks are shown as what the services declare,\n"
               "and the limit. A token that is limited to stacks sees only their quotas, and\n"
               "also their shares of networks, volumes, secrets, ports, hosts and services.",
    .examples = "  wherry cluster quota ls\n"
                "  wherry cluster quota ls --nodes\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct list_options, ARG_FLAG, nodes, 0, "nodes", NULL,
                       "show each node's part of the memory, and what is used of it"),
            ARG_END,
        },
    .options_size = sizeof(struct list_options),
    .json = true,
    .run = run_ls,
};

/* --- set ---------------------------------------------------------------------------------------
 */

static bool read_count(const char *text, int64_t *ret)
{
    char *end;
    errno = 0;
    *ret = strtoll(text, &end, 10);
    return *text >= '0' && *text <= '9' && !*end && errno == 0;
}

static int read_limit(const char *word, struct quota_amounts *limits, struct err *err)
{
    const struct {
        const char *key, *example;
        int64_t *value;
        bool (*read)(const char *text, int64_t *ret);
    } keys[] = {
        {"memory=", "2g", &limits->memory_bytes, compose_size},
        {"cpus=", "1.5", &limits->cpu_milli, compose_milli},
        {"disk=", "10g", &limits->disk_bytes, compose_size},
        {"tasks=", "10", &limits->tasks, read_count},
        {"processes=", "500", &limits->processes, read_count},
        {"networks=", "50", &limits->networks, read_count},
        {"volumes=", "200", &limits->volumes, read_count},
        {"secrets=", "8m", &limits->secrets_bytes, compose_size},
        {"ports=", "500", &limits->ports, read_count},
        {"hosts=", "100", &limits->hosts, read_count},
        {"services=", "300", &limits->services, read_count},
    };
    for (size_t i = 0; i < ARRAY_SIZE(keys); i++) {
        if (strncasecmp(word, keys[i].key, strlen(keys[i].key)) != 0)
            continue;
        const char *text = word + strlen(keys[i].key);
        if (strcasecmp(text, "none") == 0)
            *keys[i].value = QUOTA_UNLIMITED;
        else if (!keys[i].read(text, keys[i].value) || *keys[i].value <= 0)
            return err_set(err, ERR_INVALID,
                           "invalid limit '%.60s': expected a value above 0, such as %s%s, or "
                           "%snone",
                           word, keys[i].key, keys[i].example, keys[i].key);
        return 0;
    }
    return err_set(
        err, ERR_INVALID,
        "invalid limit '%.60s': expected memory=, cpus=, disk=, tasks=, processes=, networks=, "
        "volumes=, secrets=, ports=, hosts= or services=",
        word);
}

static int show_result(struct cli *cli, const struct change_quota_set *set, struct err *err)
{
    cleanup_of(quota_list_reply) struct quota_list_reply reply = {0};
    if (cli_call(cli, "quota.list", &(struct empty){0}, &reply, err) < 0)
        return err_wrap(err, "the quota is set, but cannot be shown");
    for (size_t i = 0; i < reply.quotas_n; i++) {
        const struct quota_info *q = &reply.quotas[i];
        if (q->kind != set->kind || !str_equal(q->name, set->name))
            continue;
        if (cli->json)
            cli_print_json_one(cli, &quota_info_type, q);
        else
            print_quotas(q, 1, false);
        if (*str_or_empty(q->excess))
            cli_warn("its services already declare more: %s. They keep running, but cannot grow",
                     q->excess);
        if (set->limits.disk_bytes > 0)
            quota_disk_warn_set(cli, q);
    }
    return 0;
}

static int run_set(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    const struct quota_options *o = options;
    struct change_quota_set set = {.kind = o->token ? QUOTA_TOKEN : QUOTA_STACK,
                                   .name = o->token ? (char *)(uintptr_t)o->token : words[0]};
    const int first = o->token ? 0 : 1;
    struct empty reply;
    if (words_n == first || strchr(set.name, '='))
        return err_set(err, ERR_INVALID,
                       "expected a stack or --token, and limits, as in 'wherry cluster quota set "
                       "shop memory=2g'");
    if (o->token && words_n > 1 && !strchr(words[0], '='))
        return err_set(err, ERR_INVALID,
                       "expected either a stack or --token, which here names the token to limit; "
                       "to log in with a token, set WHERRY_TOKEN");
    for (int i = first; i < words_n; i++)
        if (read_limit(words[i], &set.limits, err) < 0)
            return err->code;
    if (cli_call(cli, "quota.set", &set, &reply, err) < 0)
        return err->code;
    return show_result(cli, &set, err);
}

static const struct command quota_set = {
    .name = "set",
    .usage = "STACK LIMIT=VALUE... | --token TOKEN LIMIT=VALUE...",
    .summary = "set the quota of a stack, or of a token's stacks together",
    .details = "The limits are memory, cpus, disk, tasks and processes. Those that you do not\n"
               "name stay as they are, and the value 'none' removes one. The stack need not\n"
               "exist yet, and its quota stays when it is removed.\n\n"
               "A deploy beyond the quota is refused, and the kernel enforces it for running\n"
               "tasks. Setting a quota stops no task, except those of previews.\n\n"
               "A stack that a limited token can deploy also has a share of networks (32),\n"
               "volumes (100), secrets (4m, with configs), ports (200), hosts (40) and services\n"
               "(200). Name one of these as a limit to change it.",
    .examples = "  wherry cluster quota set shop memory=2g cpus=1 disk=10g tasks=10\n"
                "  wherry cluster quota set --token alice memory=4g\n"
                "  wherry cluster quota set shop cpus=none\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct quota_options, ARG_TEXT, token, 0, "token", "TOKEN",
                       "limit all stacks of the token with this name together"),
            ARG_END,
        },
    .options_size = sizeof(struct quota_options),
    .words_min = 1,
    .words_max = -1,
    .json = true,
    .run = run_set,
};

/* --- rm ----------------------------------------------------------------------------------------
 */

static int run_rm(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    const struct quota_options *o = options;
    struct empty reply;
    if ((o->token != NULL) == (words_n > 0))
        return err_set(err, ERR_INVALID, "expected either stacks or --token");
    if (o->token)
        return cli_call(cli, "quota.remove",
                        &(struct change_quota_remove){QUOTA_TOKEN, (char *)(uintptr_t)o->token},
                        &reply, err);
    for (int i = 0; i < words_n; i++)
        if (cli_call(cli, "quota.remove", &(struct change_quota_remove){QUOTA_STACK, words[i]},
                     &reply, err) < 0 &&
            cli_next(cli, words_n, err) < 0)
            return err->code;
    return 0;
}

static const struct command quota_rm = {
    .name = "rm",
    .usage = "STACK... | --token TOKEN",
    .summary = "remove quotas",
    .details = "Remove quotas. Running tasks are freed from their limits without a restart.",
    .examples = "  wherry cluster quota rm shop\n"
                "  wherry cluster quota rm --token alice\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct quota_options, ARG_TEXT, token, 0, "token", "TOKEN",
                       "remove the quota of the token with this name"),
            ARG_END,
        },
    .options_size = sizeof(struct quota_options),
    .words_max = -1,
    .run = run_rm,
};

const struct command command_quota = {
    .name = "quota",
    .usage = "COMMAND",
    .summary = "limit what stacks may use",
    .examples = "  wherry cluster quota set shop memory=2g cpus=1 tasks=10\n"
                "  wherry cluster quota ls\n",
    .subcommands = (const struct command *const[]){&quota_set, &quota_ls, &quota_rm, NULL},
};
