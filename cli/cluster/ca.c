/* SPDX-License-Identifier: Apache-2.0 */
/* ca: the cluster's certificate authority. */
#include "base/base.h"
#include "base/text/plural.h"
#include "base/time/clock.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/text/confirm.h"
#include "cli/text/table.h"

#include <time.h>

enum {
    WAIT_MS = 60000, /* for the members that are up to have new certificates */
    POLL_MS = 200,
    DATE_TEXT = 40,
};

/* --- inspect ------------------------------------------------------------------------------------
 */

static const char *date(int64_t ms, char out[DATE_TEXT])
{
    if (ms == 0)
        return "unknown";
    clock_format(ms, out, DATE_TEXT);
    out[strcspn(out, "T")] = '\0';
    return out;
}

static void print_members(const struct ca_info *info)
{
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    char until[DATE_TEXT];
    table_init(&table, (const char *[]){"NODE", "STATUS", "CERTIFICATE OF", "UNTIL", NULL});
    for (size_t i = 0; i < info->members_n; i++) {
        const struct ca_member *m = &info->members[i];
        table_add(&table, m->name);
        table_add(&table, m->status);
        table_add(&table, m->current ? "this CA" : "another");
        table_add(&table, date(m->until_ms, until));
    }
    table_print(&table, &out);
    table_release(&table);
    fputs(out.data, stdout);
}

static int run_inspect(struct cli *cli, const void *options, int words_n, char **words,
                       struct err *err)
{
    struct ca_info info;
    char until[DATE_TEXT];
    (void)options;
    (void)words_n;
    (void)words;
    if (cli_call(cli, "ca.inspect", &(struct empty){0}, &info, err) < 0)
        return err->code;
    if (cli->json) {
        cli_print_json_one(cli, &ca_info_type, &info);
    } else {
        printf("CA %s, valid until %s\n", info.ca, date(info.until_ms, until));
        if (*str_or_empty(info.before))
            printf("It replaces CA %s, which is still used by %" PRId64 " token%s.\n"
                   "Run 'wherry cluster ca rotate --finish' to complete the rotation.\n",
                   info.before, info.tokens_before, plural(info.tokens_before));
        printf("\n");
        print_members(&info);
    }
    record_release(&ca_info_type, &info);
    return 0;
}

static const struct command ca_inspect = {
    .name = "inspect",
    .usage = "[--json]",
    .summary = "show the cluster CA and when node certificates expire",
    .examples = "  wherry cluster ca inspect\n",
    .json = true,
    .run = run_inspect,
};

/* --- rotate -------------------------------------------------------------------------------------
 */

struct rotate_options {
    bool finish;
    bool yes;
};

static void rest(void)
{
    nanosleep(&(struct timespec){.tv_nsec = (long)POLL_MS * 1000000}, NULL);
}

static bool all_current(const struct ca_info *info)
{
    for (size_t i = 0; i < info->members_n; i++)
        if (!info->members[i].current && str_equal(info->members[i].status, "up"))
            return false;
    return true;
}

/* Wait until all that are up have certificates of the new CA. */
static int wait_for_members(struct cli *cli, struct err *err)
{
    int64_t deadline = clock_boot_ms() + WAIT_MS;
    for (;;) {
        struct ca_info info;
        if (cli_call(cli, "ca.inspect", &(struct empty){0}, &info, err) < 0)
            return err->code;
        bool done = all_current(&info);
        record_release(&ca_info_type, &info);
        if (done)
            return 0;
        if (clock_boot_ms() >= deadline)
            return err_set(err, ERR_TIMEOUT,
                           "the new CA was created, but some running nodes have no certificate "
                           "from it yet; see 'wherry cluster ca inspect'");
        rest();
    }
}

static int begin(struct cli *cli, struct err *err)
{
    struct empty reply;
    if (cli_call(cli, "ca.rotate", &(struct empty){0}, &reply, err) < 0 ||
        wait_for_members(cli, err) < 0)
        return err->code;
    printf("Created a new CA and issued new certificates to all running nodes. Existing\n"
           "tokens keep working, and new tokens use the new CA.\n\n"
           "Once you have replaced all tokens in use, remove the old CA:\n\n"
           "  wherry cluster ca rotate --finish\n");
    return 0;
}

static int ask_finish(struct cli *cli, struct err *err)
{
    struct ca_info info;
    if (cli_call(cli, "ca.inspect", &(struct empty){0}, &info, err) < 0)
        return err->code;
    cleanup_buf struct buf text = BUF_INIT;
    if (info.tokens_before > 0)
        buf_printf(&text,
                   "%" PRId64
                   " tokens use the old CA and will stop working (see 'wherry token ls').\n",
                   info.tokens_before);
    if (info.members_before > 0)
        buf_printf(&text,
                   "%" PRId64 " %s no certificate from the new CA yet; nodes get one automatically "
                   "when they reconnect.\n",
                   info.members_before, info.members_before == 1 ? "node has" : "nodes have");
    bool changing = *str_or_empty(info.before) != '\0';
    record_release(&ca_info_type, &info);
    return changing && text.len > 0 ? confirm(text.data, "remove the old CA", err) : 0;
}

static int finish(struct cli *cli, bool yes, struct err *err)
{
    struct empty reply;
    if (!yes && ask_finish(cli, err) < 0)
        return err->code;
    if (cli_call(cli, "ca.finish", &(struct empty){0}, &reply, err) < 0)
        return err->code;
    printf("Removed the old CA.\n");
    return 0;
}

static int run_rotate(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    const struct rotate_options *o = options;
    (void)words_n;
    (void)words;
    return o->finish ? finish(cli, o->yes, err) : begin(cli, err);
}

static const struct command ca_rotate = {
    .name = "rotate",
    .usage = "[--finish [--yes]]",
    .summary = "rotate the cluster CA without downtime",
    .details = "Create a new CA. Nodes immediately get certificates from it, and also present a\n"
               "certificate in which the old CA cross-signs the new one, so tokens and contexts\n"
               "for either CA work. --finish removes the old CA and the tokens that use it.",
    .examples = "  wherry cluster ca rotate\n"
                "  wherry cluster ca inspect\n"
                "  wherry cluster ca rotate --finish\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct rotate_options, ARG_FLAG, finish, 0, "finish", NULL,
                       "remove the old CA"),
            ARG_OPTION(struct rotate_options, ARG_FLAG, yes, 'y', "yes", NULL,
                       "do not prompt, even if tokens will stop working"),
            ARG_END,
        },
    .options_size = sizeof(struct rotate_options),
    .run = run_rotate,
};

const struct command command_ca = {
    .name = "ca",
    .usage = "COMMAND",
    .summary = "show or rotate the cluster CA",
    .examples = "  wherry cluster ca inspect\n"
                "  wherry cluster ca rotate\n",
    .subcommands = (const struct command *const[]){&ca_inspect, &ca_rotate, NULL},
};
