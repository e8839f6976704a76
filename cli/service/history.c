/* SPDX-License-Identifier: Apache-2.0 */
/* history: the revisions of a service. */
#include "base/base.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/common/resolve.h"
#include "cli/compose/compose_reader.h"
#include "cli/text/table.h"
#include "cli/text/units.h"

static void add_revision(struct table *table, const struct revision_info *r, bool commits)
{
    char age[UNITS_TEXT];
    const char *changes = str_or_empty(r->changes);
    table_addf(table, "%" PRId64 "%s", r->revision, r->current ? " *" : "");
    table_add(table, r->made_ms ? units_ago(r->made_ms, clock_wall_ms(), age) : "-");
    table_add(table, *str_or_empty(r->cause) ? r->cause : "-");
    table_add(table, *str_or_empty(r->by) ? r->by : "-");
    if (commits)
        table_addf(table, "%.7s", *str_or_empty(r->commit) ? r->commit : "-");
    if (!r->current)
        table_add(table, r->unfinished ? "unfinished" : "");
    else
        table_add(table, str_equal(r->state, "none") ? "" : str_or_empty(r->state));
    table_add(table, r->image);
    table_add(table, changes);
}

static const char *const heads[] = {"REVISION", "MADE",  "CAUSE",   "BY",
                                    "ROLLOUT",  "IMAGE", "CHANGED", NULL};
static const char *const heads_with_commit[] = {"REVISION", "MADE",  "CAUSE",   "BY", "COMMIT",
                                                "ROLLOUT",  "IMAGE", "CHANGED", NULL};

static void print_history(const struct cli *cli, const struct history_reply *reply)
{
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    for (size_t i = 0; cli->quiet && i < reply->revisions_n; i++)
        printf("%" PRId64 "\n", reply->revisions[i].revision);
    if (cli->quiet)
        return;
    bool commits = false;
    for (size_t i = 0; i < reply->revisions_n; i++)
        commits |= *str_or_empty(reply->revisions[i].commit) != '\0';
    table_init(&table, commits ? heads_with_commit : heads);
    for (size_t i = 0; i < reply->revisions_n; i++)
        add_revision(&table, &reply->revisions[i], commits);
    table_print(&table, &out);
    table_release(&table);
    fputs(out.data, stdout);
}

/* One revision whole. */
static int print_one(struct cli *cli, const struct history_reply *reply, const char *word,
                     struct err *err)
{
    int64_t number;
    if (!compose_number(word, 1, INT64_MAX, &number))
        return err_set(err, ERR_INVALID, "invalid revision number '%.40s'", word);
    for (size_t i = 0; i < reply->revisions_n; i++)
        if (reply->revisions[i].revision == number) {
            cli_print_json(cli, &revision_info_type, &reply->revisions[i], 1);
            return 0;
        }
    return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_REVISION, reply->name,
                          "revision %" PRId64 " of %s is not in the history", number, reply->name);
}

static int run_history(struct cli *cli, const void *options, int words_n, char **words,
                       struct err *err)
{
    struct history_reply reply;
    cleanup_free char *name = NULL;
    const int resolved = resolve_name(cli, words[0], RESOLVE_SERVICE_TO_READ, &name, err);
    if (resolved == ERR_INVALID && resolve_is_stack(cli, words[0]))
        return command_deploy_history.run(cli, options, words_n, words, err);
    if (resolved < 0 ||
        cli_call(cli, "service.history", &(struct name_request){.name = name}, &reply, err) < 0)
        return err->code;
    int rv = 0;
    if (words_n > 1)
        rv = print_one(cli, &reply, words[1], err);
    else if (cli->json)
        cli_print_json(cli, &revision_info_type, reply.revisions, reply.revisions_n);
    else
        print_history(cli, &reply);
    record_release(&history_reply_type, &reply);
    return rv;
}

const struct command command_history = {
    .name = "history",
    .usage = "[--json] [-q] SERVICE [REVISION]",
    .summary = "show the revisions of a service",
    .details = "List the last ten revisions of a service, and any that tasks still run. The\n"
               "current one is marked with *. BY is who made it, and COMMIT the git commit that\n"
               "it was deployed from. An earlier revision is unfinished if its rollout had\n"
               "failed, or had not ended when it was replaced. With REVISION, print that\n"
               "revision as JSON.",
    .examples = "  wherry service history app.web\n"
                "  wherry service history app.web 3\n",
    .words_min = 1,
    .words_max = 2,
    .json = true,
    .quiet = true,
    .run = run_history,
};
