/* SPDX-License-Identifier: Apache-2.0 */
/* backup target: ls, key and rm. */
#include "base/base.h"
#include "base/time/clock.h"
#include "cli/backup/backup_commands.h"
#include "cli/backup/target_list.h"
#include "cli/backup/target_set.h"
#include "cli/common/cli.h"
#include "cli/text/confirm.h"
#include "cli/text/table.h"
#include "cli/text/units.h"

/* --- ls --------------------------------------------------------------------------------------- */

static const char *status_of(const struct offsite_target_info *t)
{
    if (!t->has_credentials)
        return "no credentials";
    if (t->damaged)
        return "damaged";
    if (t->summary.failed > 0)
        return "failing";
    if (t->summary.overdue > 0)
        return "overdue";
    if (t->summary.items == 0)
        return "nothing to back up";
    return t->summary.missing > 0 ? "incomplete" : "ok";
}

static void add_age(struct table *table, const struct offsite_target_info *t, int64_t then_ms)
{
    char text[UNITS_TEXT];
    const char *none = t->summary.items > 0 ? "never" : "-";
    table_add(table, then_ms ? units_ago(then_ms, clock_wall_ms(), text) : none);
}

static void print_targets(const struct offsite_list_reply *list)
{
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    table_init(&table, (const char *[]){"NAME", "STATUS", "LAST BACKUP", "LAST DRILL", "SCHEDULE",
                                        "KEEPS", "URL", NULL});
    for (size_t i = 0; i < list->targets_n; i++) {
        const struct offsite_target_info *t = &list->targets[i];
        cleanup_free char *keep = target_list_retention(&t->settings.keep);
        table_add(&table, t->name);
        table_add(&table, status_of(t));
        add_age(&table, t, t->summary.oldest_ms);
        add_age(&table, t, t->summary.drill_ms);
        table_add(&table, t->settings.schedule);
        table_add(&table, keep);
        table_add(&table, t->url);
    }
    table_print(&table, &out);
    table_release(&table);
    fputs(out.data, stdout);
}

static int run_ls(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    cleanup_of(offsite_list_reply) struct offsite_list_reply list = {0};
    (void)options;
    (void)words_n;
    (void)words;
    if (target_list_fetch(cli, &list, err) < 0)
        return err->code;
    if (cli->json)
        cli_print_json(cli, &offsite_target_info_type, list.targets, list.targets_n);
    else if (!cli->quiet)
        print_targets(&list);
    for (size_t i = 0; cli->quiet && !cli->json && i < list.targets_n; i++)
        puts(list.targets[i].name);
    return 0;
}

static const struct command target_ls = {
    .name = "ls",
    .usage = "[--json] [-q]",
    .summary = "list backup targets",
    .details = "List the targets. LAST BACKUP is that of the item which was backed up longest\n"
               "ago; 'wherry backup ls' shows each one. Only admins see the URL.",
    .examples = "  wherry backup target ls\n",
    .json = true,
    .quiet = true,
    .stale = true,
    .run = run_ls,
};

/* --- key -------------------------------------------------------------------------------------- */

struct key_options {
    const char *key_out;
};

static int run_key(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    const struct key_options *o = options;
    cleanup_of(offsite_key_reply) struct offsite_key_reply reply = {0};
    struct offsite_key_request request = {.name = words_n > 0 ? words[0] : NULL};
    int rv = cli_call(cli, "offsite.key", &request, &reply, err);
    if (rv < 0)
        return rv == ERR_UNSUPPORTED ? target_list_too_old(err) : rv;
    if (o->key_out)
        return target_set_write_key(o->key_out, reply.recovery_key, err);
    if (cli->json)
        cli_print_json_one(cli, &offsite_key_reply_type, &reply);
    else
        puts(reply.recovery_key);
    return 0;
}

static const struct command target_key = {
    .name = "key",
    .usage = "[--key-out FILE] [NAME]",
    .summary = "print the recovery key",
    .details = "Print the key that encrypts the backups. It is also the password for plain\n"
               "restic. NAME is needed only if the targets have different keys.",
    .examples = "  wherry backup target key --key-out recovery.key\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct key_options, ARG_TEXT, key_out, 0, "key-out", "FILE",
                       "write the key to FILE, which only you can read"),
            ARG_END,
        },
    .options_size = sizeof(struct key_options),
    .words_max = 1,
    .json = true,
    .run = run_key,
};

/* --- rm --------------------------------------------------------------------------------------- */

struct rm_options {
    bool yes;
};

static int confirm_removal(const char *name, struct err *err)
{
    cleanup_free char *what = str_printf("remove target %s", name);
    return confirm("This is the only target: nothing will be backed up off site any more.\n"
                   "You need the recovery key to read its backups: save it first, with\n"
                   "'wherry backup target key'.\n",
                   what, err);
}

static int run_rm(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    const struct rm_options *o = options;
    cleanup_of(offsite_list_reply) struct offsite_list_reply list = {0};
    struct empty reply;
    size_t at = 0;
    (void)words_n;
    if (target_list_require(cli, NULL, &list, err) < 0)
        return err->code;
    while (at < list.targets_n && !str_equal(list.targets[at].name, words[0]))
        at++;
    if (at == list.targets_n)
        return target_list_no_such(words[0], err);
    const struct offsite_target_info *t = &list.targets[at];
    if ((!o->yes && list.targets_n == 1 && confirm_removal(t->name, err) < 0) ||
        cli_call(cli, "offsite.remove", &(struct name_request){.name = t->name}, &reply, err) < 0)
        return err->code;
    if (cli->json)
        cli_print_json_one(cli, &offsite_target_info_type, t);
    else
        printf("Removed target %s. Nothing was deleted: its backups are still at %s.\n", t->name,
               t->url);
    return 0;
}

static const struct command target_rm = {
    .name = "rm",
    .usage = "[--yes] NAME",
    .summary = "stop backing up to a target",
    .details = "Forget a target and its credentials. Nothing is deleted at the target. To use its\n"
               "backups again, run 'wherry backup target set --key-file KEY URL'.",
    .examples = "  wherry backup target rm default\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct rm_options, ARG_FLAG, yes, 'y', "yes", NULL,
                       "do not ask before removing the only target"),
            ARG_END,
        },
    .options_size = sizeof(struct rm_options),
    .words_min = 1,
    .words_max = 1,
    .json = true,
    .run = run_rm,
};

const struct command command_backup_target = {
    .name = "target",
    .usage = "COMMAND",
    .summary = "manage the targets of off-site backups",
    .examples = "  wherry backup target set s3:https://s3.example.com/backups\n"
                "  wherry backup target ls\n",
    .subcommands = (const struct command *const[]){&command_backup_target_set, &target_ls,
                                                   &target_key, &target_rm, NULL},
};
