/* SPDX-License-Identifier: Apache-2.0 */
/* history: the recorded deploys of a stack. */
#include "base/base.h"
#include "base/time/clock.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/common/resolve.h"
#include "cli/compose/compose_reader.h"
#include "cli/service/plan.h"
#include "cli/text/table.h"
#include "cli/text/units.h"

enum {
    CHANGES_SHOWN = 3,
};

static void add_kind(struct table *table, const struct deploy_info *d)
{
    const char *automatic = d->kind == KIND_AUTOMATIC_ROLLBACK ? "automatic " : "";
    if (d->restores != 0)
        table_addf(table, "%srollback to %" PRId64 "%s", automatic, d->restores,
                   d->with_data ? " with data" : "");
    else if (d->kind == KIND_ROLLBACK || d->kind == KIND_AUTOMATIC_ROLLBACK)
        table_addf(table, "partial %srollback", automatic);
    else if (*str_or_empty(d->commit))
        table_addf(table, "commit %.7s", d->commit);
    else
        table_add(table, d->kind == KIND_EDIT               ? "edit in the web UI"
                         : d->kind == KIND_AUTOMATIC_UPDATE ? "automatic update"
                                                            : "deploy");
}

static void add_deploy(struct table *table, const struct deploy_info *d)
{
    cleanup_buf struct buf changes = BUF_INIT;
    char age[UNITS_TEXT];
    for (size_t i = 0; i < d->changes_n && i < CHANGES_SHOWN; i++) {
        const struct plan_item *item = &d->changes[i];
        const char *dot = strchr(item->object, '.');
        const bool has_detail = !str_equal(item->action, "create") && *str_or_empty(item->detail);
        buf_printf(&changes, "%s%s: %s", i > 0 ? "; " : "", dot ? dot + 1 : item->object,
                   has_detail                          ? item->detail
                   : str_equal(item->action, "create") ? "added"
                                                       : "removed");
    }
    if (d->changes_n == 0)
        buf_putc(&changes, '-');
    if (d->changes_n > CHANGES_SHOWN)
        buf_printf(&changes, "; %zu more", d->changes_n - CHANGES_SHOWN);
    table_addf(table, "%" PRId64 "%s", d->number, d->current ? " *" : "");
    table_add(table, d->made_ms ? units_ago(d->made_ms, clock_wall_ms(), age) : "-");
    add_kind(table, d);
    table_add(table, *str_or_empty(d->by) ? d->by : "-");
    table_addf(table, "%s%s%s", str_or_empty(d->outcome), d->undone ? ", undone" : "",
               d->backup.volumes_n > 0 ? ", backed up first" : "");
    table_add(table, str_or_empty(changes.data));
}

static int list_deploys(struct cli *cli, char *stack, struct err *err)
{
    cleanup_of(stack_history_reply) struct stack_history_reply reply = {0};
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    if (cli_call(cli, "stack.history", &(struct name_request){stack}, &reply, err) < 0)
        return err->code;
    if (cli->json)
        cli_print_json(cli, &deploy_info_type, reply.deploys, reply.deploys_n);
    for (size_t i = 0; i < reply.deploys_n && cli->quiet && !cli->json; i++)
        printf("%" PRId64 "\n", reply.deploys[i].number);
    if (cli->json || cli->quiet)
        return 0;
    table_init(&table,
               (const char *[]){"DEPLOY", "MADE", "CAUSE", "BY", "RESULT", "CHANGED", NULL});
    for (size_t i = 0; i < reply.deploys_n; i++)
        add_deploy(&table, &reply.deploys[i]);
    table_print(&table, &out);
    table_release(&table);
    fputs(out.data, stdout);
    return 0;
}

static int run_deploy_history(struct cli *cli, const void *options, int words_n, char **words,
                              struct err *err)
{
    cleanup_of(stack_diff_request) struct stack_diff_request request = {0};
    cleanup_of(plan_reply) struct plan_reply diff = {0};
    int used = 0;
    if (resolve_subject(cli, words_n, words, &request.name, &used, err) < 0)
        return err->code;
    if (words_n - used > (strchr(request.name, '.') ? 1 : 2))
        return err_set(err, ERR_INVALID, "too many numbers; see 'wherry help history'");
    if (strchr(request.name, '.'))
        return command_history.run(cli, options, words_n, words, err);
    if (used == words_n)
        return list_deploys(cli, request.name, err);
    for (int i = used; i < words_n; i++) {
        request.from = request.to;
        if (!compose_number(words[i], 1, INT64_MAX, &request.to))
            return err_set(err, ERR_INVALID, "invalid deploy number '%.40s'", words[i]);
    }
    if (cli_call(cli, "stack.diff", &request, &diff, err) < 0)
        return err->code;
    if (cli->json)
        cli_print_json(cli, &plan_item_type, diff.items, diff.items_n);
    else if (diff.changes)
        plan_print_changes(&diff);
    else
        puts("No differences.");
    return 0;
}

const struct command command_deploy_history = {
    .name = "history",
    .usage = "[--json] [-q] [STACK [DEPLOY [DEPLOY]] | SERVICE [REVISION]]",
    .summary = "list the deploys of a stack, or compare two",
    .details = "List the last ten deploys and rollbacks of STACK, which defaults to that of the\n"
               "Compose file here. The current one is marked with *. With one DEPLOY, show all\n"
               "that it changed, and with two, how they differ. The values of variables are\n"
               "hidden. For a SERVICE, this is 'wherry service history', which does show them.",
    .examples = "  wherry history\n"
                "  wherry history app 4\n"
                "  wherry history app 2 5\n",
    .words_max = 3,
    .json = true,
    .quiet = true,
    .run = run_deploy_history,
};
