/* SPDX-License-Identifier: Apache-2.0 */
/* recover: a cluster that lost its quorum goes on from one member. */
#include "base/base.h"
#include "base/text/plural.h"
#include "base/time/clock.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/text/table.h"
#include "cli/text/units.h"

#include <unistd.h>

struct recover_options {
    const char *data_dir;
    bool show;
    bool yes;
};

static void add_facts(struct table *table, const struct recover_report *r)
{
    char heard[UNITS_TEXT];
    table_add(table, "cluster");
    table_add(table, r->cluster);
    table_add(table, "this node");
    table_addf(table, "%s (n%" PRId64 "), %s%s", *str_or_empty(r->node) ? r->node : "unnamed",
               r->node_id, r->role, r->witness ? ", a witness" : "");
    table_add(table, "log");
    table_addf(table, "ends at index %" PRId64 ", term %" PRId64 "; current term %" PRId64,
               r->index, r->index_term, r->term);
    table_add(table, "committed");
    table_addf(table, "at least up to index %" PRId64 "", r->committed);
    table_add(table, "last contact");
    table_add(table, r->heard_ms ? units_ago(r->heard_ms, clock_wall_ms(), heard) : "unknown");
    table_add(table, "state");
    table_addf(table, "%" PRId64 " service%s, %" PRId64 " task%s", r->services, plural(r->services),
               r->tasks, plural(r->tasks));
}

static void print_report(const struct recover_report *r)
{
    cleanup_buf struct buf out = BUF_INIT;
    struct table facts;
    struct table members;
    table_init(&facts, (const char *[]){"", "", NULL});
    add_facts(&facts, r);
    table_print(&facts, &out);
    table_release(&facts);
    buf_putc(&out, '\n');
    table_init(&members, (const char *[]){"ID", "NAME", "ROLE", "ADDRESS", NULL});
    for (size_t i = 0; i < r->members_n; i++) {
        table_addf(&members, "n%" PRId64, r->members[i].id);
        table_addf(&members, "%s%s", r->members[i].name, r->members[i].self ? " (this)" : "");
        table_add(&members, r->members[i].role);
        table_add(&members, r->members[i].address);
    }
    table_print(&members, &out);
    table_release(&members);
    fputs(out.data, stdout);
}

static void print_risk(const struct recover_report *r)
{
    printf("\n"
           "Log entries after %" PRId64 " that exist only on other nodes will be lost; ",
           r->index);
    if (r->index > r->committed)
        printf("entries %" PRId64 " to %" PRId64
               " may never have been acknowledged, but will be committed.\n",
               r->committed + 1, r->index);
    else
        printf("all entries on this node are committed.\n");
    printf("Run 'wherry cluster recover --show' on the other surviving nodes and compare.\n"
           "Recover the node whose last log entry has the highest term, then the highest\n"
           "index.\n");
}

static int check_sense(const struct recover_report *r, struct err *err)
{
    if (r->cut_off)
        return err_set(
            err, ERR_CONFLICT,
            "the cluster was already recovered on another node; this node must rejoin it");
    if (r->witness)
        return err_set(err, ERR_INVALID,
                       "cannot recover from a witness: it has no keys and cannot be the leader; "
                       "recover another node, or restore a backup");
    if (r->voters == 1 && str_equal(r->role, "voter"))
        return err_set(
            err, ERR_INVALID,
            "this node is the only voter, so the cluster has not lost quorum; start the daemon");
    return 0;
}

/* The name of the member, typed: there is no way back. */
static int confirm(const struct recover_report *r, struct err *err)
{
    char line[256];
    if (!isatty(STDIN_FILENO))
        return err_set(err, ERR_INVALID, "nothing was changed; add --yes to proceed");
    printf(
        "\n"
        "This cuts off the other nodes and cannot be undone. Type this node's name to continue: ");
    fflush(stdout);
    if (!fgets(line, sizeof(line), stdin))
        return err_set(err, ERR_CANCELED, "aborted; nothing was changed");
    line[strcspn(line, "\n")] = '\0';
    if (!*str_or_empty(r->node) || strcmp(line, r->node) != 0)
        return err_set(err, ERR_CANCELED, "the name does not match; nothing was changed");
    return 0;
}

static int act(struct cli *cli, const char *data_dir, struct err *err)
{
    struct recover_report after;
    if (cli->program->recover(data_dir, true, &after, err) < 0)
        return err->code;
    if (cli->json)
        cli_print_json_one(cli, &recover_report_type, &after);
    else
        printf("\n"
               "This node is now the only voter, at index %" PRId64 ". Start its daemon.\n"
               "Nodes that return with old logs stop participating as soon as they reach this\n"
               "node, set those logs aside and fetch new ones.\n",
               after.index);
    record_release(&recover_report_type, &after);
    return 0;
}

static int run_recover(struct cli *cli, const void *options, int words_n, char **words,
                       struct err *err)
{
    const struct recover_options *o = options;
    struct recover_report report;
    (void)words_n;
    (void)words;
    if (cli->host || cli->context || cli->token)
        return err_set(err, ERR_INVALID,
                       "recover does not work remotely: run it on the node itself with the daemon "
                       "stopped; --data sets the data directory");
    if (geteuid() != 0)
        return err_set(err, ERR_DENIED,
                       "this command requires root: run 'sudo wherry cluster recover'");
    if (cli->program->recover(o->data_dir, false, &report, err) < 0)
        return err->code;
    if (cli->json && o->show)
        cli_print_json_one(cli, &recover_report_type, &report);
    else if (!cli->json)
        print_report(&report);
    int rv = 0;
    if (!o->show) {
        rv = check_sense(&report, err);
        if (rv == 0 && !cli->json)
            print_risk(&report);
        if (rv == 0 && !o->yes)
            rv = confirm(&report, err);
        if (rv == 0)
            rv = act(cli, o->data_dir, err);
    }
    record_release(&recover_report_type, &report);
    return rv;
}

const struct command command_recover = {
    .name = "recover",
    .usage = "[--data DIR] [--show] [--yes]",
    .summary = "recover the cluster from this node after a permanent loss of quorum",
    .details = "Recover a cluster that has permanently lost quorum. Run this on a surviving node\n"
               "with its daemon stopped. It shows what the node has and what may be lost, then\n"
               "makes the node the only voter.\n\n"
               "The other nodes stay listed as cut off. If they return with their old logs, they\n"
               "can neither disrupt the cluster nor continue on their own, and they fetch new\n"
               "logs from this node. Recover only one node: the one with the longest log\n"
               "(compare them with --show).",
    .examples = "  wherry cluster recover --show\n"
                "  wherry cluster recover --data /var/lib/wherry --yes\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(
                struct recover_options, ARG_TEXT, data_dir, 0, "data", "DIR",
                "data directory (default: the one in /etc/default/wherry, or /var/lib/wherry)"),
            ARG_OPTION(struct recover_options, ARG_FLAG, show, 0, "show", NULL,
                       "only show this node's log and state"),
            ARG_OPTION(struct recover_options, ARG_FLAG, yes, 'y', "yes", NULL,
                       "do not prompt for confirmation"),
            ARG_END,
        },
    .options_size = sizeof(struct recover_options),
    .json = true,
    .local = true,
    .linux_only = true,
    .run = run_recover,
};
