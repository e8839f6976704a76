/* SPDX-License-Identifier: Apache-2.0 */
/* cluster usage: what each stack uses on all nodes, beside its quota. */
#include "base/base.h"
#include "base/time/clock.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/service/usage_history.h"
#include "cli/text/table.h"
#include "cli/text/units.h"
#include "cluster/api/api_stack_usage.h"

typedef const char *(*units_cb)(int64_t value, char out[UNITS_TEXT]);

static const char *units_count(int64_t value, char out[UNITS_TEXT])
{
    snprintf(out, UNITS_TEXT, "%" PRId64, value);
    return out;
}

static void add_amount(struct table *table, units_cb units, int64_t used, const char *mark,
                       int64_t quota)
{
    char a[UNITS_TEXT], b[UNITS_TEXT];
    table_addf(table, "%s%s%s%s", units(used, a), mark, quota ? " / " : "",
               quota ? units(quota, b) : "");
}

static void add_row(struct table *table, const char *kind, const struct stack_usage *u)
{
    char text[UNITS_TEXT];
    table_addf(table, "%s%s", kind, str_or_empty(u->name));
    add_amount(table, units_count, u->tasks, "", u->quota.tasks);
    add_amount(table, units_cpu, (u->cpu_milli + 5) / 10 * 10, "", u->quota.cpu_milli);
    add_amount(table, units_memory, u->memory_bytes, "", u->quota.memory_bytes);
    table_add(table, units_memory(u->swap_bytes, text));
    add_amount(table, units_memory, u->disk_bytes, u->disk_incomplete ? "+" : "",
               u->quota.disk_bytes);
    table_add(table, units_size(u->received_bytes, text));
    table_add(table, units_size(u->sent_bytes, text));
    table_add(table, units_ago(u->traffic_since_ms, clock_wall_ms(), text));
}

static void print_table(const struct stack_usage_reply *reply)
{
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    table_init(&table, (const char *[]){"STACK", "TASKS", "CPUS", "MEMORY", "SWAP", "DISK",
                                        "RECEIVED", "SENT", "TRAFFIC SINCE", NULL});
    for (size_t i = 0; i < reply->stacks_n; i++)
        add_row(&table, "", &reply->stacks[i]);
    for (size_t i = 0; i < reply->tokens_n; i++)
        add_row(&table, "token ", &reply->tokens[i]);
    table_print(&table, &out);
    table_release(&table);
    fputs(out.data, stdout);
}

static void warn_of_gaps(const struct stack_usage_reply *reply)
{
    bool incomplete = false;
    for (size_t i = 0; i < reply->nodes_n; i++)
        if (*str_or_empty(reply->nodes[i].error))
            cli_warn("node %s is missing from these figures: %s", reply->nodes[i].name,
                     reply->nodes[i].error);
    for (size_t i = 0; i < reply->stacks_n; i++)
        incomplete |= reply->stacks[i].disk_incomplete;
    if (incomplete)
        cli_warn("some files are still being counted; run the command again for all disk usage");
}

static int run_usage(struct cli *cli, const void *options, int words_n, char **words,
                     struct err *err)
{
    cleanup_of(stack_usage_reply) struct stack_usage_reply reply = {0};
    struct name_request request = {.name = words_n > 0 ? words[0] : NULL};
    const struct usage_history_options *o = options;
    if (o->since || o->until || o->node)
        return usage_history_print(cli, o, request.name, err);
    if (cli_call(cli, "stack.usage", &request, &reply, err) < 0)
        return err->code;
    if (cli->json)
        cli_print_json_one(cli, &stack_usage_reply_type, &reply);
    else
        print_table(&reply);
    warn_of_gaps(&reply);
    return 0;
}

const struct command command_usage = {
    .name = "usage",
    .usage = "[--since TIME] [--until TIME] [--node NODE] [--json] [--stale] [NAME]",
    .summary = "show the CPU, memory, disk and traffic of each stack, now or in the past",
    .details = "Show what each stack uses on all nodes together, and its quota after a slash.\n"
               "CPU is measured while the command runs. Traffic is that of the current tasks,\n"
               "each since it was created. Nodes that do not answer are named in a warning.\n\n"
               "With --since, --until or --node, show the history of the last 30 days instead:\n"
               "the use of nodes and services, the requests to sites, and the deploys,\n"
               "failovers, backups and kills for lack of memory. NAME may then be a service.",
    .examples = "  wherry cluster usage\n"
                "  wherry cluster usage --json shop\n"
                "  wherry cluster usage --since 12h --until 6h shop\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct usage_history_options, ARG_TEXT, since, 0, "since", "TIME",
                       "where the history begins (default: an hour before its end)"),
            ARG_OPTION(struct usage_history_options, ARG_TEXT, until, 0, "until", "TIME",
                       "where it ends (default: now)"),
            ARG_OPTION(struct usage_history_options, ARG_TEXT, node, 0, "node", "NODE",
                       "only what this node has recorded"),
            ARG_END},
    .options_size = sizeof(struct usage_history_options),
    .words_max = 1,
    .json = true,
    .stale = true,
    .run = run_usage,
};
