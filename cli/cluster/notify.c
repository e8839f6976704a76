/* SPDX-License-Identifier: Apache-2.0 */
/* cluster notify: manage the notifiers to which the cluster sends alerts. */
#include "cli/cluster/notify.h"

#include "base/base.h"
#include "base/text/text_file.h"
#include "base/time/clock.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/text/secret_input.h"
#include "cli/text/table.h"
#include "cli/text/units.h"

#include <fnmatch.h>

enum {
    SECRET_MAX = 4096
};

struct add_options {
    const char *name, *kind, *user, *from, *ca, *quiet, *time_zone;
    struct arg_texts to, stacks;
    int64_t after_ms;
    bool secret_stdin, wake, replace;
};

enum notifier_kind notify_guess_kind(const char *url)
{
    static const struct {
        const char *pattern;
        enum notifier_kind kind;
    } known[] = {
        {"smtp*", NOTIFIER_MAIL},
        {"*://ntfy[.:/]*", NOTIFIER_NTFY},
        {"*://gotify[.:/]*", NOTIFIER_GOTIFY},
        {"*/message[?]token=*", NOTIFIER_GOTIFY},
        {"*://hooks.slack.com/*", NOTIFIER_SLACK},
        {"*discord*.com/api/webhooks/*", NOTIFIER_DISCORD},
        {"*://matrix[.:/]*", NOTIFIER_MATRIX},
        {"*://api.telegram.org*", NOTIFIER_TELEGRAM},
    };
    for (size_t i = 0; i < ARRAY_SIZE(known); i++)
        if (fnmatch(known[i].pattern, url, FNM_CASEFOLD) == 0)
            return known[i].kind;
    return NOTIFIER_WEBHOOK;
}

static int read_kind(const char *name, enum notifier_kind *ret, struct err *err)
{
    for (size_t i = 0; notifier_kind_names[i]; i++)
        if (strcasecmp(name, notifier_kind_names[i]) == 0) {
            *ret = (enum notifier_kind)i;
            return 0;
        }
    return err_set(err, ERR_INVALID,
                   "invalid --kind '%.40s': expected webhook, ntfy, gotify, slack, discord, "
                   "matrix, telegram or mail",
                   name);
}

/* Quiet hours are meant by the clock of whoever types them. */
static char *local_zone(void)
{
    static const char folder[] = "zoneinfo/";
    cleanup_free char *file = realpath("/etc/localtime", NULL);
    const char *name = *str_or_empty(getenv("TZ")) ? getenv("TZ") : file;
    const char *in = strstr(str_or_empty(name), folder);
    if (in)
        return str_copy(in + strlen(folder));
    return str_copy(!name || *name == '/' || *name == ':' ? "UTC" : name);
}

static char **copy_texts(const struct arg_texts *texts)
{
    char **copy = mem_alloc(texts->n, sizeof(*copy));
    for (size_t i = 0; i < texts->n; i++)
        copy[i] = str_copy(texts->items[i]);
    return copy;
}

static int read_address(const struct add_options *o, const char *url, struct notify_address *a,
                        struct err *err)
{
    char *ca = NULL;
    if (o->ca && text_file_read_trimmed(o->ca, NOTIFIER_ADDRESS_MAX, &ca, err) < 0)
        return err->code;
    *a = (struct notify_address){.username = str_copy(o->user),
                                 .to = copy_texts(&o->to),
                                 .to_n = o->to.n,
                                 .from = str_copy(o->from),
                                 .ca = ca};
    if (!str_equal(url, "-"))
        a->url = str_copy(url);
    else if (secret_read("URL", SECRET_MAX, &a->url, err) < 0)
        return err->code;
    if (!o->user && !o->secret_stdin)
        return 0;
    if (secret_read(o->user ? "Password" : "Token", SECRET_MAX, &a->secret, err) < 0)
        return err->code;
    if (!*a->secret)
        cli_warn("warning: the %s is empty", o->user ? "password" : "token");
    return 0;
}

static int run_add(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    const struct add_options *o = options;
    cleanup_of(notify_add_request) struct notify_add_request r = {
        .rules = {.stacks = copy_texts(&o->stacks),
                  .stacks_n = o->stacks.n,
                  .after_ms = o->after_ms,
                  .quiet = str_copy(o->quiet),
                  .time_zone = o->quiet && !o->time_zone ? local_zone() : str_copy(o->time_zone),
                  .wake = o->wake},
        .replace = o->replace};
    (void)words_n;
    if ((o->kind && read_kind(o->kind, &r.kind, err) < 0) ||
        read_address(o, words[0], &r.address, err) < 0)
        return err->code;
    if (!o->kind)
        r.kind = notify_guess_kind(str_or_empty(r.address.url));
    r.name = str_copy(o->name ? o->name : notifier_kind_names[r.kind]);
    if (cli_call(cli, "notify.add", &r, &(struct empty){0}, err) < 0)
        return err->code;
    printf("Added notifier %s (%s). Run 'wherry cluster notify test %s' to send a test message.\n",
           r.name, notifier_kind_names[r.kind], r.name);
    if (o->quiet)
        printf("Quiet hours: %s (%s).\n", o->quiet, r.rules.time_zone);
    return 0;
}

#define OPTION(...) ARG_OPTION(struct add_options, __VA_ARGS__)

static const struct command notify_add = {
    .name = "add",
    .usage = "[OPTIONS] URL",
    .summary = "send alerts to a webhook, chat or email address",
    .details = "Each problem that 'wherry status' shows as broken or needing attention is sent\n"
               "once, with a suggested fix, and again when it is resolved. The URL and secret\n"
               "are encrypted with the cluster key. If URL is -, it is read from standard input.\n"
               "Email with a password requires TLS. smtp:// uses STARTTLS; smtps:// and port 465\n"
               "use TLS from the start. A path, as in smtp://HOST/n1.example.com, is the name\n"
               "that a node greets the server with.",
    .examples =
        "  wherry cluster notify add https://ntfy.sh/TOPIC\n"
        "  wherry cluster notify add --kind gotify --secret-stdin https://push.example.com\n"
        "  wherry cluster notify add --stack shop https://hooks.slack.com/services/KEY\n"
        "  wherry cluster notify add --quiet-hours 22-7 https://discord.com/api/webhooks/ID/KEY\n"
        "  wherry cluster notify add --to '!ROOM' --secret-stdin https://matrix.example.com\n"
        "  wherry cluster notify add --to CHAT https://api.telegram.org/botTOKEN\n"
        "  wherry cluster notify add --to ops@example.com -u USER smtp://mail.example.com:587\n",
    .options =
        (const struct arg_option[]){
            OPTION(ARG_TEXT, name, 0, "name", "NAME", "name of the notifier (default: its kind)"),
            OPTION(ARG_TEXT, kind, 0, "kind", "KIND",
                   "webhook, ntfy, gotify, slack, discord, matrix, telegram or mail (default: "
                   "detected from the URL)"),
            OPTION(ARG_TEXTS, to, 0, "to", "WHOM",
                   "recipient: a Matrix room, Telegram chat or email address (repeat for more "
                   "addresses)"),
            OPTION(ARG_TEXT, from, 0, "from", "ADDRESS",
                   "email sender (default: the user, or the first recipient)"),
            OPTION(ARG_TEXT, user, 'u', "username", "USER",
                   "log in as this user; the password is read from standard input"),
            OPTION(ARG_FLAG, secret_stdin, 0, "secret-stdin", NULL,
                   "read an access token from standard input"),
            OPTION(ARG_TEXT, ca, 0, "ca", "FILE", "also trust this CA (PEM)"),
            OPTION(ARG_TEXTS, stacks, 0, "stack", "STACK",
                   "only report this stack's services and certificates (repeatable)"),
            OPTION(ARG_DURATION, after_ms, 0, "after", "DURATION",
                   "how long to wait before reporting a problem or its resolution (default 1m)"),
            OPTION(ARG_TEXT, quiet, 0, "quiet-hours", "FROM-TO",
                   "delay messages during these hours, such as 22:00-07:00"),
            OPTION(ARG_TEXT, time_zone, 0, "time-zone", "ZONE",
                   "time zone of the quiet hours (default: local)"),
            OPTION(ARG_FLAG, wake, 0, "wake", NULL,
                   "report anything broken even during quiet hours"),
            OPTION(ARG_FLAG, replace, 0, "replace", NULL,
                   "replace an existing notifier of the same name"),
            ARG_END,
        },
    .options_size = sizeof(struct add_options),
    .words_min = 1,
    .words_max = 1,
    .run = run_add,
};

static void add_row(struct table *table, const struct notifier_info *n)
{
    char ago[UNITS_TEXT];
    cleanup_buf struct buf stacks = BUF_INIT;
    for (size_t i = 0; i < n->rules.stacks_n; i++)
        buf_printf(&stacks, "%s%s", i ? "," : "", n->rules.stacks[i]);
    table_add(table, n->name);
    table_add(table, notifier_kind_names[n->kind]);
    table_add(table, n->host);
    table_add(table, stacks.len ? stacks.data : "everything");
    table_addf(table, "%s %s", *str_or_empty(n->rules.quiet) ? n->rules.quiet : "-",
               str_or_empty(n->rules.time_zone));
    table_addf(table, "%zu", n->alerts_n);
    if (*str_or_empty(n->problem))
        table_addf(table, "%s: %s", delivery_state_names[n->state], n->problem);
    else
        table_add(table, n->at_ms ? units_ago(n->at_ms, clock_wall_ms(), ago) : "-");
}

static int run_ls(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    cleanup_of(notify_list_reply) struct notify_list_reply reply = {0};
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    (void)options, (void)words_n, (void)words;
    if (cli_call(cli, "notify.list", &(struct empty){0}, &reply, err) < 0)
        return err->code;
    if (cli->json) {
        cli_print_json(cli, &notifier_info_type, reply.notifiers, reply.notifiers_n);
    } else if (cli->quiet) {
        for (size_t i = 0; i < reply.notifiers_n; i++)
            puts(reply.notifiers[i].name);
    } else {
        table_init(&table, (const char *[]){"NAME", "KIND", "HOST", "ABOUT", "QUIET", "OPEN",
                                            "LAST MESSAGE", NULL});
        for (size_t i = 0; i < reply.notifiers_n; i++)
            add_row(&table, &reply.notifiers[i]);
        table_print(&table, &out);
        table_release(&table);
        fputs(out.data, stdout);
    }
    return 0;
}

static const struct command notify_ls = {
    .name = "ls",
    .usage = "[--json] [-q] [--stale]",
    .summary = "list notifiers with their open problems and last delivery status",
    .examples = "  wherry cluster notify ls\n",
    .json = true,
    .quiet = true,
    .stale = true,
    .run = run_ls,
};

static int run_test(struct cli *cli, const void *options, int words_n, char **words,
                    struct err *err)
{
    cleanup_of(notify_list_reply) struct notify_list_reply all = {0};
    (void)options;
    if (words_n == 0 && cli_call(cli, "notify.list", &(struct empty){0}, &all, err) < 0)
        return err->code;
    int n = words_n ? words_n : (int)all.notifiers_n;
    if (n == 0)
        return err_set(err, ERR_NOTFOUND,
                       "no notifiers are configured; run 'wherry cluster notify add URL'");
    for (int i = 0; i < n; i++) {
        struct name_request request = {.name = words_n ? words[i] : all.notifiers[i].name};
        if (cli_call(cli, "notify.test", &request, &(struct empty){0}, err) == 0) {
            printf("%s: sent\n", request.name);
            continue;
        }
        err_wrap(err, "%.64s", request.name);
        if (cli_next(cli, n, err) < 0)
            return err->code;
    }
    return 0;
}

static const struct command notify_test = {
    .name = "test",
    .usage = "[NAME...]",
    .summary = "send a test message to some or all notifiers",
    .examples = "  wherry cluster notify test\n",
    .words_max = -1,
    .run = run_test,
};

static int run_rm(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    (void)options;
    for (int i = 0; i < words_n; i++) {
        struct name_request request = {.name = words[i]};
        if (cli_call(cli, "notify.remove", &request, &(struct empty){0}, err) < 0 &&
            cli_next(cli, words_n, err) < 0)
            return err->code;
    }
    return 0;
}

static const struct command notify_rm = {
    .name = "rm",
    .usage = "NAME...",
    .summary = "remove notifiers",
    .examples = "  wherry cluster notify rm ntfy\n",
    .words_min = 1,
    .words_max = -1,
    .run = run_rm,
};

const struct command command_notify = {
    .name = "notify",
    .usage = "COMMAND",
    .summary = "get notified when problems occur and are resolved",
    .examples = "  wherry cluster notify add https://ntfy.sh/TOPIC\n"
                "  wherry cluster notify test\n",
    .subcommands =
        (const struct command *const[]){&notify_add, &notify_ls, &notify_test, &notify_rm, NULL},
};
