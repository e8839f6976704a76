/* SPDX-License-Identifier: Apache-2.0 */
/* token: what lets machines join, and command lines elsewhere call. */
#include "cli/cluster/token.h"

#include "base/base.h"
#include "base/net/hostport.h"
#include "base/time/clock.h"
#include "cli/cluster/join_text.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/text/table.h"
#include "cli/text/units.h"

#include <ctype.h>

enum {
    CALL_PORT = 7401,
    CALL_PORT_STEP = 1, /* calls come in one port above the bus */
};

struct token_options {
    int64_t ttl_ms;
    bool join;
    bool witness;
    bool once;
    const char *role;
    struct arg_texts stacks;
    struct arg_texts domains;
};

/* --- printing ----------------------------------------------------------------------------------
 */

static const char *valid_for(const struct token_reply *reply, char out[UNITS_TEXT])
{
    /* Half a second of the way here is not worth a "23h59m". */
    return units_duration(reply->expires_ms - clock_wall_ms() + 500, out);
}

static void print_join(const struct token_reply *reply)
{
    char left[UNITS_TEXT];
    printf("To add a node, install Wherry on it and run this there within %s:\n\n",
           valid_for(reply, left));
    join_text_print(reply->address, reply->address6, reply->token);
}

/* Where a member takes calls, from where its bus is. */
static char *call_address(const char *bus)
{
    if (hostport_port(bus) <= 0)
        return str_copy(bus);
    cleanup_free char *address = hostport_with_port(bus, hostport_port(bus) + CALL_PORT_STEP);
    return join_text_address(address, CALL_PORT);
}

static const char *what_it_allows(enum token_role role)
{
    switch (role) {
    case TOKEN_ADMIN:
        return "has admin access to the cluster";
    case TOKEN_DEPLOYER:
        return "can deploy, scale and remove stacks";
    case TOKEN_VIEWER:
        return "can view everything except secrets";
    }
    return "can use the API";
}

static void print_call(const struct token_reply *reply)
{
    char left[UNITS_TEXT];
    cleanup_free char *address = call_address(str_or_empty(reply->address));
    printf("Anyone with this token %s%s%s", what_it_allows(reply->role),
           reply->expires_ms ? " for " : "", reply->expires_ms ? valid_for(reply, left) : "");
    for (size_t i = 0; i < reply->stacks_n; i++)
        printf("%s%s",
               i                     ? ", "
               : reply->stacks_n > 1 ? ", limited to stacks "
                                     : ", limited to stack ",
               reply->stacks[i]);
    printf(".\nTo use it on another machine:\n\n  wherry login %s --token %s\n", address,
           reply->token);
    if (*str_or_empty(reply->name))
        printf("\n"
               "The token will not be shown again. To revoke it, run 'wherry token rm %s'.\n",
               reply->name);
    else
        printf("\n"
               "The token will not be shown again. To revoke it, run 'wherry token rm %" PRId64
               "'.\n",
               reply->id);
}

static void print_token(struct cli *cli, const struct token_reply *reply)
{
    if (cli->json)
        cli_print_json_one(cli, &token_reply_type, reply);
    else if (cli->quiet)
        puts(reply->token);
    else if (reply->kind == TOKEN_JOIN)
        print_join(reply);
    else
        print_call(reply);
}

/* --- make --------------------------------------------------------------------------------------
 */

static int make_token(struct cli *cli, const struct token_request *request, struct err *err)
{
    struct token_reply reply;
    if (cli_call(cli, "token.create", request, &reply, err) < 0)
        return err->code;
    if (request->once && !reply.once)
        cli_warn("the token is not single-use, because that node is older than 0.10.0");
    print_token(cli, &reply);
    record_release(&token_reply_type, &reply);
    return 0;
}

/* A deployer may be about to create its stack, but for a viewer this is probably a typo. */
static void warn_missing_stacks(struct cli *cli, const struct token_request *request)
{
    for (size_t i = 0; request->role == TOKEN_VIEWER && i < request->stacks_n; i++) {
        cleanup_of(service_list_reply) struct service_list_reply list = {0};
        struct filter_request filter = {.name = request->stacks[i]};
        struct err err;
        if (cli_brief(cli, "service.list", &filter, &list, &err) == ERR_NOTFOUND)
            cli_warn("stack %s does not exist yet; see 'wherry ls'", request->stacks[i]);
    }
}

static int run_token(struct cli *cli, const void *options, int words_n, char **words,
                     struct err *err)
{
    const struct token_options *o = options;
    struct token_request request = {.kind = TOKEN_JOIN, .ttl_ms = o->ttl_ms};
    (void)words_n;
    (void)words;
    return make_token(cli, &request, err);
}

static int read_role(const char *text, enum token_role *ret, struct err *err)
{
    for (int i = 0; token_role_names[i]; i++)
        if (strcmp(token_role_names[i], text) == 0) {
            *ret = (enum token_role)i;
            return 0;
        }
    return err_set(err, ERR_INVALID, "invalid role '%.40s': expected admin, deployer or viewer",
                   text);
}

char *token_plain_domain(const char *text)
{
    text += str_starts(text, "*.") ? strlen("*.") : 0;
    char *domain = str_printf("%.*s", (int)strlen(text) - str_ends(text, "."), text);
    for (char *c = domain; *c; c++)
        *c = (char)tolower((unsigned char)*c);
    return domain;
}

static int run_create(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    const struct token_options *o = options;
    struct token_request request = {.kind = o->join ? TOKEN_JOIN : TOKEN_CALL,
                                    .ttl_ms = o->ttl_ms,
                                    .name = words_n > 0 ? words[0] : NULL,
                                    .stacks = (char **)(uintptr_t)o->stacks.items,
                                    .stacks_n = o->stacks.n,
                                    .witness = o->witness,
                                    .once = o->once};
    if (o->join && (o->role || o->stacks.n > 0))
        return err_set(err, ERR_INVALID, "--role and --stack cannot be used with --join");
    if ((o->witness || o->once) && !o->join)
        return err_set(err, ERR_INVALID, "--%s requires --join", o->witness ? "witness" : "once");
    if (o->role && read_role(o->role, &request.role, err) < 0)
        return err->code;
    if (o->stacks.n > 0 && request.role == TOKEN_ADMIN)
        return err_set(
            err, ERR_INVALID,
            "--stack requires --role deployer or --role viewer: admins have access to everything");
    cleanup_of(token_request) struct token_request owned = {0};
    for (size_t i = 0; i < o->domains.n; i++)
        LIST_ADD(owned.domains) = token_plain_domain(o->domains.items[i]);
    request.domains = owned.domains;
    request.domains_n = owned.domains_n;
    int rv = make_token(cli, &request, err);
    if (rv == 0 && !cli->quiet && !cli->json)
        warn_missing_stacks(cli, &request);
    return rv;
}

static const struct command token_create = {
    .name = "create",
    .usage = "[--role ROLE] [--stack STACK]... [--domain DOMAIN]... [--ttl DURATION] [NAME] | "
             "--join [--witness] [--once] [NAME]",
    .summary = "create an API token or a join token",
    .details = "Create a token for using this cluster from another machine. The token is printed\n"
               "only once; the cluster stores only its hash.\n\n"
               "A viewer has read-only access. A deployer can also deploy, scale and remove\n"
               "stacks and load images, but cannot use bind mounts. An admin has full access.\n"
               "With --join, create a join token for adding a node instead.",
    .examples = "  wherry token create laptop\n"
                "  wherry token create --role deployer --stack shop --ttl 30d ci\n"
                "  wherry token create --role deployer --stack blog --domain example.org ann\n"
                "  wherry token create --role viewer dashboard\n"
                "  wherry token create --join --ttl 1h\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct token_options, ARG_TEXT, role, 0, "role", "ROLE",
                       "admin (default), deployer or viewer"),
            ARG_OPTION(struct token_options, ARG_TEXTS, stacks, 0, "stack", "STACK",
                       "limit the token to this stack (repeatable)"),
            ARG_OPTION(struct token_options, ARG_TEXTS, domains, 0, "domain", "DOMAIN",
                       "allow sites only in this domain, and reserve it for them (repeatable)"),
            ARG_OPTION(struct token_options, ARG_DURATION, ttl_ms, 0, "ttl", "DURATION",
                       "how long the token is valid (default: forever; 24h with --join)"),
            ARG_OPTION(struct token_options, ARG_FLAG, join, 0, "join", NULL,
                       "create a join token instead of an API token"),
            ARG_OPTION(struct token_options, ARG_FLAG, witness, 0, "witness", NULL,
                       "with --join, create a token for a witness"),
            ARG_OPTION(struct token_options, ARG_FLAG, once, 0, "once", NULL,
                       "with --join, create a token that admits only one node"),
            ARG_END,
        },
    .options_size = sizeof(struct token_options),
    .words_max = 1,
    .json = true,
    .quiet = true,
    .run = run_create,
};

/* --- list --------------------------------------------------------------------------------------
 */

static void add_token(struct table *table, const struct token_info *t)
{
    char text[UNITS_TEXT];
    int64_t now = clock_wall_ms();
    cleanup_buf struct buf stacks = BUF_INIT;
    for (size_t i = 0; i < t->stacks_n; i++)
        buf_printf(&stacks, "%s%s", i ? ", " : "", t->stacks[i]);
    for (size_t i = 0; i < t->domains_n; i++)
        buf_printf(&stacks, "%s%s", i ? ", " : " at ", t->domains[i]);
    table_addf(table, "%" PRId64, t->id);
    table_add(table, *str_or_empty(t->name) ? t->name : "-");
    /* --json keeps the words of release 0.8.0, "call" and "member". */
    table_add(table, str_equal(t->kind, "call") ? "api" : t->kind);
    table_add(table, str_equal(t->role, "member") ? "node" : t->role);
    table_add(table, t->stacks_n > 0 ? stacks.data : str_equal(t->kind, "call") ? "all" : "-");
    if (t->used)
        table_add(table, "used");
    else if (t->expires_ms == 0)
        table_add(table, "never");
    else if (t->expires_ms <= now)
        table_add(table, "expired");
    else
        table_addf(table, "in %s", units_duration(t->expires_ms - now, text));
    table_add(table, units_ago(t->created_ms, now, text));
    table_add(table, *str_or_empty(t->created_by) ? t->created_by : "-");
}

static int run_ls(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    struct token_list_reply reply;
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    (void)options;
    (void)words_n;
    (void)words;
    if (cli_call(cli, "token.list", &(struct empty){0}, &reply, err) < 0 ||
        cli_filter(cli, "token.list", &reply, err) < 0)
        return err->code;
    if (cli->json) {
        cli_print_json(cli, &token_info_type, reply.tokens, reply.tokens_n);
    } else if (cli->quiet) {
        for (size_t i = 0; i < reply.tokens_n; i++)
            printf("%" PRId64 "\n", reply.tokens[i].id);
    } else {
        table_init(&table, (const char *[]){"ID", "NAME", "KIND", "ROLE", "STACKS", "EXPIRES",
                                            "MADE", "BY", NULL});
        for (size_t i = 0; i < reply.tokens_n; i++)
            add_token(&table, &reply.tokens[i]);
        table_print(&table, &out);
        table_release(&table);
        fputs(out.data, stdout);
    }
    record_release(&token_list_reply_type, &reply);
    return 0;
}

static const struct command token_ls = {
    .name = "ls",
    .usage = "[--filter KEY=VALUE] [--json] [-q]",
    .summary = "list tokens without their secrets",
    .examples = "  wherry token ls\n",
    .json = true,
    .filter = true,
    .quiet = true,
    .run = run_ls,
};

/* --- rm and rotate -----------------------------------------------------------------------------
 */

static int run_rm(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    struct empty reply;
    (void)options;
    for (int i = 0; i < words_n; i++)
        if (cli_call(cli, "token.remove", &(struct name_request){.name = words[i]}, &reply, err) <
                0 &&
            cli_next(cli, words_n, err) < 0)
            return err->code;
    return 0;
}

static const struct command token_rm = {
    .name = "rm",
    .usage = "TOKEN...",
    .summary = "revoke tokens",
    .details = "Revoke tokens by ID or name. Requests and connections that use them are closed\n"
               "immediately.",
    .examples = "  wherry token rm ci\n"
                "  wherry token rm 12\n",
    .words_min = 1,
    .words_max = -1,
    .run = run_rm,
};

static int run_rotate(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    struct token_reply reply;
    (void)options;
    (void)words_n;
    if (cli_call(cli, "token.rotate", &(struct name_request){.name = words[0]}, &reply, err) < 0)
        return err->code;
    print_token(cli, &reply);
    record_release(&token_reply_type, &reply);
    return 0;
}

static const struct command token_rotate = {
    .name = "rotate",
    .usage = "TOKEN",
    .summary = "replace a token's secret; the old one stops working",
    .details = "Generate and print a new secret for a token, given by ID or name. Its\n"
               "permissions and expiry do not change. The old secret stops working immediately.",
    .examples = "  wherry token rotate ci\n",
    .words_min = 1,
    .words_max = 1,
    .json = true,
    .quiet = true,
    .run = run_rotate,
};

const struct command command_token = {
    .name = "token",
    .usage = "[--ttl DURATION]",
    .summary = "manage tokens; without a command, print the join command",
    .examples = "  wherry token\n"
                "  wherry token --ttl 10m\n"
                "  wherry token create --role deployer ci\n"
                "  wherry token rm ci\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct token_options, ARG_DURATION, ttl_ms, 0, "ttl", "DURATION",
                       "how long the join token is valid (default 24h)"),
            ARG_END,
        },
    .options_size = sizeof(struct token_options),
    .json = true,
    .quiet = true,
    .run = run_token,
    .subcommands =
        (const struct command *const[]){&token_create, &token_ls, &token_rm, &token_rotate, NULL},
};
