/* SPDX-License-Identifier: Apache-2.0 */
/* backup restore, backup restores and backup cancel. */
#include "cli/backup/restore_commands.h"
#include "base/base.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "cli/common/backup_time.h"
#include "cli/common/restore_follow.h"
#include "cli/container/container.h"
#include "cli/resource/volume_address.h"
#include "cli/text/table.h"
#include "cli/text/units.h"

/* --- a stack ---------------------------------------------------------------------------------- */

/* Restoring a volume replaces its files, so that is only suggested. Returns err->code. */
static int suggest_volume(struct cli *cli, const char *name, struct err *err)
{
    cleanup_volume_address struct volume_address volume = volume_address_resolve(cli, NULL, name);
    const struct err was = *err;
    if (!volume.known.name)
        return was.code;
    return err_set_from(
        err, &was, was.code,
        "cannot restore a volume as a stack: run 'wherry volume restore %.100s --at "
        "latest', and add --path for a single file",
        name);
}

static int run_stack(struct cli *cli, const void *options, int words_n, char **words,
                     struct err *err)
{
    const struct restore_options *o = options;
    cleanup_of(restore_list_reply) struct restore_list_reply reply = {0};
    struct stack_restore_request request = {.backup.target = TEXT(o->target),
                                            .stack = words[0],
                                            .as = TEXT(o->as),
                                            .replace_volumes = o->at != NULL,
                                            .with_jobs = o->with_jobs,
                                            .files_only = o->files_only,
                                            .dry_run = o->dry_run};
    const char *name = o->as ? o->as : words[0];
    (void)words_n;
    if (!name_is_valid(words[0])) {
        err_set(err, ERR_INVALID,
                "invalid stack name '%.60s'; to restore a cluster from a file, run 'wherry "
                "cluster restore FILE'",
                words[0]);
        return *words[0] == '_' ? suggest_volume(cli, words[0], err) : err->code;
    }
    if (backup_time_parse(o->at, clock_wall_ms(), &request.backup, err) < 0)
        return err->code;
    if (cli_call_within(cli, "offsite.restore_stack", &request, &reply, RESTORE_CALL_MS, err) < 0) {
        if (err->reason != REASON_NO_SUCH_STACK)
            return err->code;
        /* Otherwise the message would be replaced by a hint about the stacks that exist now. */
        *err->object = '\0';
        return suggest_volume(cli, words[0], err);
    }
    cleanup_free char *what =
        str_printf("stack %s%s%s", words[0], o->as ? " as " : "", str_or_empty(o->as));
    if (restore_follow(cli, o, what, &reply, true, err) < 0)
        return err->code;
    if (!cli->json && !o->detach && !o->dry_run)
        printf("Stack %s is restored, and its services are starting (see 'wherry ps %s').\n", name,
               name);
    return 0;
}

const struct command command_backup_restore = {
    .name = "restore",
    .usage = "[OPTIONS] STACK",
    .summary = "restore a stack from an off-site backup",
    .details =
        "Deploy a stack as it was backed up, with its secrets, configs, images and volumes.\n"
        "Its tasks wait until their data is there. The stack must not exist. Volumes that\n"
        "are left of it keep their data, unless you give --at.\n\n"
        "With --as, the stack runs beside the original under another name. The copy gets\n"
        "no published ports, sites, fixed addresses, host paths, devices, external volumes\n"
        "or external networks, and no scheduled jobs. The command lists what it left out.\n"
        "The copy has the same secrets, and can reach the same outside services.\n\n"
        "To restore only a volume, use 'wherry volume restore'.",
    .examples = "  wherry backup restore shop\n"
                "  wherry backup restore shop --as shop-old --at yesterday\n",
    .options = (const struct arg_option[]){RESTORE_OPTION(ARG_TEXT, as, 0, "as", "NAME",
                                                          "restore a copy under this name"),
                                           RESTORE_OPTIONS,
                                           RESTORE_OPTION(ARG_FLAG, with_jobs, 0, "with-jobs", NULL,
                                                          "give the copy the scheduled jobs"),
                                           ARG_END},
    .options_size = sizeof(struct restore_options),
    .words_min = 1,
    .words_max = 1,
    .json = true,
    .run = run_stack,
};

/* --- list and cancel -------------------------------------------------------------------------- */

static void add_line(struct table *table, const struct restore_info *r, int64_t now_ms)
{
    char text[UNITS_TEXT];
    cleanup_free char *title = restore_title(r);
    table_add(table, title);
    table_addf(table, "%.8s", str_or_empty(r->backup.snapshot));
    table_add(table, units_ago(r->created_ms, now_ms, text));
    table_add(table, r->node);
    table_add(table, r->status);
    /* The notes of a cluster's restore take many lines. */
    if (str_equal(r->kind, "state") && !*str_or_empty(r->error))
        table_add(table, "see 'wherry cluster restore --status'");
    else if (*str_or_empty(r->error) || *str_or_empty(r->note))
        table_add(table, *str_or_empty(r->error) ? r->error : r->note);
    else
        table_addf(table, "%s%s", *str_or_empty(r->kept) ? "old files in " : "",
                   str_or_empty(r->kept));
}

static int run_list(struct cli *cli, const void *options, int words_n, char **words,
                    struct err *err)
{
    cleanup_of(restore_list_reply) struct restore_list_reply reply = {0};
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    (void)options, (void)words_n, (void)words;
    if (cli_call(cli, "offsite.restores", &(struct empty){0}, &reply, err) < 0)
        return err->code;
    if (cli->json) {
        cli_print_json(cli, &restore_info_type, reply.restores, reply.restores_n);
        return 0;
    }
    table_init(&table,
               (const char *[]){"NAME", "BACKUP", "STARTED", "NODE", "STATUS", "MESSAGE", NULL});
    for (size_t i = 0; i < reply.restores_n; i++)
        add_line(&table, &reply.restores[i], clock_wall_ms());
    table_print(&table, &out);
    table_release(&table);
    fputs(str_or_empty(out.data), stdout);
    return 0;
}

const struct command command_backup_restores = {
    .name = "restores",
    .usage = "",
    .summary = "list running and recent restores from off-site backups",
    .examples = "  wherry backup restores\n",
    .json = true,
    .run = run_list,
};

static int run_cancel(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    (void)words_n;
    return restore_cancel(cli, options, words[0], true, err);
}

const struct command command_backup_cancel = {
    .name = "cancel",
    .usage = "VOLUME|STACK",
    .summary = "cancel a running backup or drill",
    .details = "Cancel the running backups and drills of a volume or stack. Such a backup counts\n"
               "as failed, and runs again at its next scheduled time.\n\n"
               "During a restore or a move, this is the old spelling of 'wherry volume cancel'.",
    .examples = "  wherry backup cancel shop_db\n",
    .options =
        (const struct arg_option[]){
            RESTORE_OPTION(ARG_FLAG, start_empty, 0, "start-empty", NULL,
                           "the old spelling of 'wherry volume abandon --force'"),
            ARG_END},
    .options_size = sizeof(struct restore_options),
    .words_min = 1,
    .words_max = 1,
    .run = run_cancel,
};
