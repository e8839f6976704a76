/* SPDX-License-Identifier: Apache-2.0 */
/* user: the people who log in to the web UI. */
#include "base/base.h"
#include "base/time/clock.h"
#include "cli/cluster/token.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/text/table.h"
#include "cli/text/units.h"

/* --- invite ----------------------------------------------------------------------------------- */

struct invite_options {
    const char *role, *identity;
    struct arg_texts stacks, domains;
    int64_t ttl_ms;
};

static int run_invite(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    const struct invite_options *o = options;
    cleanup_of(invite_request) struct invite_request request = {.name = str_copy(words[0]),
                                                                .role = str_copy(o->role),
                                                                .identity = str_copy(o->identity),
                                                                .ttl_ms = o->ttl_ms};
    cleanup_of(invite_reply) struct invite_reply reply = {0};
    char left[UNITS_TEXT];
    (void)words_n;
    /* An unset variable must not give a link without a second factor. */
    if (o->identity && !*o->identity)
        return err_set(err, ERR_INVALID, "--identity must not be empty");
    for (size_t i = 0; i < o->stacks.n; i++)
        LIST_ADD(request.stacks) = str_copy(o->stacks.items[i]);
    for (size_t i = 0; i < o->domains.n; i++)
        LIST_ADD(request.domains) = token_plain_domain(o->domains.items[i]);
    if (cli_call(cli, "user.invite", &request, &reply, err) < 0)
        return err->code;
    if (cli->json)
        cli_print_json_one(cli, &invite_reply_type, &reply);
    else if (cli->quiet)
        puts(str_or_empty(reply.link ?: reply.url));
    else if (!reply.link)
        printf("User %s can now sign in as %s at %s\n", words[0], str_or_empty(o->identity),
               str_or_empty(reply.url));
    else
        printf("Send this link to %s. It works once, within %s:\n\n  %s\n", words[0],
               units_duration(reply.expires_ms - clock_wall_ms() + 5000, left), reply.link);
    if (reply.replaces && !cli->json)
        cli_warn("this link replaces the earlier one, which works no more");
    return 0;
}

static const struct command user_invite = {
    .name = "invite",
    .usage =
        "[--role ROLE [--stack STACK]... [--domain DOMAIN]... [--identity ID] [--ttl DURATION]] "
        "NAME",
    .summary = "create a user, and print a link that logs it in",
    .details = "Create a user with a role, and print a link that works once, for a week. The\n"
               "browser that opens it stays logged in until you revoke that. A viewer reads, a\n"
               "deployer also changes stacks, and an admin may do everything. For another browser\n"
               "of the same user, give only its name. A new link replaces an unused one.\n\n"
               "With --identity, the user gets no link, and logs in by single sign-on.",
    .examples = "  wherry user invite --role deployer --stack blog ann\n"
                "  wherry user invite ann\n"
                "  wherry user invite --role admin --identity bob@example.com bob\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct invite_options, ARG_TEXT, role, 0, "role", "ROLE",
                       "admin, deployer or viewer"),
            ARG_OPTION(struct invite_options, ARG_TEXTS, stacks, 0, "stack", "STACK",
                       "limit the user to this stack (repeatable)"),
            ARG_OPTION(struct invite_options, ARG_TEXTS, domains, 0, "domain", "DOMAIN",
                       "allow sites only in this domain, and reserve it for them (repeatable)"),
            ARG_OPTION(struct invite_options, ARG_TEXT, identity, 0, "identity", "ID",
                       "its email address or user name in single sign-on"),
            ARG_OPTION(struct invite_options, ARG_DURATION, ttl_ms, 0, "ttl", "DURATION",
                       "how long the user has access (default: forever)"),
            ARG_END,
        },
    .options_size = sizeof(struct invite_options),
    .words_min = 1,
    .words_max = 1,
    .json = true,
    .quiet = true,
    .run = run_invite,
};

/* --- set -------------------------------------------------------------------------------------- */

struct set_options {
    const char *role, *identity;
    struct arg_texts stacks, domains;
    bool all_stacks, no_domains, no_identity;
};

static void print_warnings(const struct user_change_reply *reply)
{
    for (size_t i = 0; i < reply->warnings_n; i++)
        cli_warn("%s", reply->warnings[i]);
}

static int run_user_set(struct cli *cli, const void *options, int words_n, char **words,
                        struct err *err)
{
    const struct set_options *o = options;
    cleanup_of(user_set_request) struct user_set_request request = {
        .name = str_copy(words[0]),
        .role = str_copy(o->role),
        .set_stacks = o->stacks.n > 0 || o->all_stacks,
        .set_domains = o->domains.n > 0 || o->no_domains,
        .set_identity = o->identity || o->no_identity,
        .identity = str_copy(o->identity)};
    cleanup_of(user_change_reply) struct user_change_reply reply = {0};
    (void)words_n;
    if ((o->role && !*o->role) || (o->identity && !*o->identity))
        return err_set(err, ERR_INVALID, "%s must not be empty",
                       o->role && !*o->role ? "--role" : "--identity");
    if ((o->stacks.n > 0 && o->all_stacks) || (o->domains.n > 0 && o->no_domains) ||
        (o->identity && o->no_identity))
        return err_set(err, ERR_INVALID,
                       "cannot both set and clear the stacks, domains or identity");
    if (!o->role && !request.set_stacks && !request.set_domains && !request.set_identity)
        return err_set(err, ERR_INVALID,
                       "nothing to change: add --role, --stack, --domain or --identity");
    for (size_t i = 0; i < o->stacks.n; i++)
        LIST_ADD(request.stacks) = str_copy(o->stacks.items[i]);
    for (size_t i = 0; i < o->domains.n; i++)
        LIST_ADD(request.domains) = token_plain_domain(o->domains.items[i]);
    if (cli_call(cli, "user.set", &request, &reply, err) < 0)
        return err->code;
    if (cli->json) {
        cli_print_json_one(cli, &user_change_reply_type, &reply);
        return 0;
    }
    printf("User %s has %s.\n", words[0], str_or_empty(reply.rights));
    print_warnings(&reply);
    return 0;
}

static const struct command user_set = {
    .name = "set",
    .usage = "[OPTION]... NAME",
    .summary = "change a user's role, stacks, domains or identity",
    .details = "Change what is given, and keep the rest. --stack and --domain replace the whole\n"
               "list. The user stays logged in, and its git sources go on with the new rights.\n"
               "Its open logs and shells end.",
    .examples = "  wherry user set --stack blog --stack shop ann\n"
                "  wherry user set --role viewer ann\n"
                "  wherry user set --identity ann@example.com ann\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct set_options, ARG_TEXT, role, 0, "role", "ROLE",
                       "admin, deployer or viewer"),
            ARG_OPTION(struct set_options, ARG_TEXTS, stacks, 0, "stack", "STACK",
                       "limit the user to this stack (repeatable)"),
            ARG_OPTION(struct set_options, ARG_FLAG, all_stacks, 0, "all-stacks", NULL,
                       "do not limit the user to stacks"),
            ARG_OPTION(struct set_options, ARG_TEXTS, domains, 0, "domain", "DOMAIN",
                       "allow sites only in this domain, and reserve it for them (repeatable)"),
            ARG_OPTION(struct set_options, ARG_FLAG, no_domains, 0, "no-domains", NULL,
                       "allow sites at any free name"),
            ARG_OPTION(struct set_options, ARG_TEXT, identity, 0, "identity", "ID",
                       "its email address or user name in single sign-on"),
            ARG_OPTION(struct set_options, ARG_FLAG, no_identity, 0, "no-identity", NULL,
                       "let the user log in with links instead"),
            ARG_END,
        },
    .options_size = sizeof(struct set_options),
    .words_min = 1,
    .words_max = 1,
    .json = true,
    .run = run_user_set,
};

/* --- ls --------------------------------------------------------------------------------------- */

static void add_end(struct table *table, int64_t expires_ms)
{
    char text[UNITS_TEXT];
    if (expires_ms == 0)
        table_add(table, "never");
    else
        table_addf(table, "in %s", units_duration(expires_ms - clock_wall_ms(), text));
}

static void list_users(const struct user_list_reply *reply, struct table *table)
{
    table_init(table,
               (const char *[]){"NAME", "ROLE", "STACKS", "IDENTITY", "LOGINS", "EXPIRES", NULL});
    for (size_t i = 0; i < reply->users_n; i++) {
        const struct user_info *user = &reply->users[i];
        cleanup_buf struct buf stacks = BUF_INIT;
        for (size_t k = 0; k < user->stacks_n; k++)
            buf_printf(&stacks, "%s%s", k ? ", " : "", user->stacks[k]);
        for (size_t k = 0; k < user->domains_n; k++)
            buf_printf(&stacks, "%s%s", k ? ", " : " at ", user->domains[k]);
        table_add(table, str_or_empty(user->name));
        table_add(table, str_or_empty(user->role));
        table_add(table, stacks.data ?: "all");
        table_add(table, user->identity ?: "-");
        table_addf(table, "%zu%s", user->logins_n, user->invited_until_ms ? ", invited" : "");
        add_end(table, user->expires_ms);
    }
}

static void list_logins(const struct user_info *user, struct table *table)
{
    char text[UNITS_TEXT];
    table_init(table, (const char *[]){"LOGIN", "FROM", "SINCE", "EXPIRES", NULL});
    for (size_t i = 0; i < user->logins_n; i++) {
        const struct login_info *login = &user->logins[i];
        table_addf(table, "%" PRId64, login->id);
        table_add(table, str_or_empty(login->client));
        table_add(table, units_ago(login->created_ms, clock_wall_ms(), text));
        add_end(table, login->expires_ms);
    }
}

static int run_user_ls(struct cli *cli, const void *options, int words_n, char **words,
                       struct err *err)
{
    const struct name_request request = {words_n > 0 ? words[0] : NULL};
    cleanup_of(user_list_reply) struct user_list_reply reply = {0};
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    (void)options;
    if (cli_call(cli, "user.list", &request, &reply, err) < 0)
        return err->code;
    if (cli->json) {
        cli_print_json(cli, &user_info_type, reply.users, reply.users_n);
        return 0;
    }
    if (words_n > 0 && reply.users_n == 1)
        list_logins(reply.users, &table);
    else
        list_users(&reply, &table);
    table_print(&table, &out);
    table_release(&table);
    fputs(str_or_empty(out.data), stdout);
    return 0;
}

static const struct command user_ls = {
    .name = "ls",
    .usage = "[--json] [NAME]",
    .summary = "list users, or the logins of one",
    .examples = "  wherry user ls\n"
                "  wherry user ls ann\n",
    .words_max = 1,
    .json = true,
    .run = run_user_ls,
};

/* --- logout and rm ---------------------------------------------------------------------------- */

static int run_user_logout(struct cli *cli, const void *options, int words_n, char **words,
                           struct err *err)
{
    struct logout_request request = {.name = words[0]};
    char *end = NULL;
    (void)options;
    if (words_n > 1)
        request.login_id = strtoll(words[1], &end, 10);
    if (end && (*end || request.login_id <= 0))
        return err_set(err, ERR_INVALID,
                       "invalid login '%.40s': expected a number from 'wherry user ls %.63s'",
                       words[1], words[0]);
    return cli_call(cli, "user.logout", &request, &(struct empty){0}, err);
}

static const struct command user_logout = {
    .name = "logout",
    .usage = "NAME [LOGIN]",
    .summary = "revoke one login of a user, or all",
    .details = "Revoke a login, which also ends its open logs and shells. Without LOGIN, revoke\n"
               "all logins of the user and its invitation. A user with an identity can log in\n"
               "again by itself, so remove that user instead.",
    .examples = "  wherry user logout ann 31\n"
                "  wherry user logout ann\n",
    .words_min = 1,
    .words_max = 2,
    .run = run_user_logout,
};

static int run_user_rm(struct cli *cli, const void *options, int words_n, char **words,
                       struct err *err)
{
    (void)options;
    for (int i = 0; i < words_n; i++) {
        cleanup_of(user_change_reply) struct user_change_reply reply = {0};
        if (cli_call(cli, "user.remove", &(struct name_request){words[i]}, &reply, err) < 0 &&
            cli_next(cli, words_n, err) < 0)
            return err->code;
        print_warnings(&reply);
    }
    return 0;
}

static const struct command user_rm = {
    .name = "rm",
    .usage = "NAME...",
    .summary = "remove users, and revoke their logins",
    .details = "Remove users and revoke their logins. Their stacks keep running, but git sources\n"
               "that deploy as one of them stop deploying. The command lists those, and the\n"
               "users and tokens that they have created, which keep working.",
    .examples = "  wherry user rm ann\n",
    .words_min = 1,
    .words_max = -1,
    .run = run_user_rm,
};

const struct command command_user = {
    .name = "user",
    .usage = "COMMAND",
    .summary = "invite people to the web UI, and revoke their logins",
    .examples = "  wherry user invite --role deployer --stack blog ann\n"
                "  wherry user ls\n",
    .subcommands = (const struct command *const[]){&user_invite, &user_ls, &user_set, &user_logout,
                                                   &user_rm, NULL},
};
