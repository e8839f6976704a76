/* SPDX-License-Identifier: Apache-2.0 */
/* network egress: the rules that admins set for where containers may connect. */
#include "base/base.h"
#include "base/net/egress_rule.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/text/table.h"

struct egress_options {
    const char *role;
};

static const struct arg_option egress_options[] = {
    ARG_OPTION(struct egress_options, ARG_TEXT, role, 0, "role", "ROLE",
               "the rule of this role (deployer), instead of a stack's"),
    ARG_END,
};

static char *join_words(char *const *words, size_t n)
{
    struct buf text = BUF_INIT;
    for (size_t i = 0; i < n; i++)
        buf_printf(&text, "%s%s", i ? ", " : "", words[i]);
    return n > 0 ? buf_take(&text) : str_copy("-");
}

static char *subject_of(const char *stack, const char *role)
{
    return *str_or_empty(role) ? str_printf("role %s", role) : str_printf("stack %s", stack);
}

static void add_row(struct table *table, const struct egress_info *rule)
{
    const bool own = *str_or_empty(rule->service);
    cleanup_free char *subject =
        own ? str_printf("service %s", rule->service) : subject_of(rule->stack, rule->role);
    cleanup_free char *allow = join_words(rule->allow, rule->allow_n);
    cleanup_free char *stacks = join_words(rule->stacks, rule->stacks_n);
    table_add(table, subject);
    table_add(table, own ? "Compose file" : "admin");
    table_add(table, allow);
    table_add(table, own ? rule->service : stacks);
}

static int run_ls(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    cleanup_of(egress_list_reply) struct egress_list_reply reply = {0};
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    (void)options;
    if (cli_call(cli, "egress.list", &(struct name_request){words_n ? words[0] : NULL}, &reply,
                 err) < 0)
        return err->code;
    if (cli->json) {
        cli_print_json(cli, &egress_info_type, reply.rules, reply.rules_n);
        return 0;
    }
    table_init(&table, (const char *[]){"FOR", "SET BY", "ALLOWS", "APPLIES TO", NULL});
    for (size_t i = 0; i < reply.rules_n; i++)
        add_row(&table, &reply.rules[i]);
    table_print(&table, &out);
    table_release(&table);
    fputs(out.data, stdout);
    return 0;
}

static const struct command egress_ls = {
    .name = "ls",
    .usage = "[--json] [--stale] [STACK]",
    .summary = "list the egress rules of admins and of Compose files",
    .examples = "  wherry network egress ls\n"
                "  wherry network egress ls shop --json\n",
    .words_max = 1,
    .json = true,
    .stale = true,
    .run = run_ls,
};

/* Say which stacks the rule reaches: a misspelled name would otherwise go unnoticed. */
static int print_result(struct cli *cli, const struct egress_request *request, struct err *err)
{
    cleanup_of(egress_list_reply) struct egress_list_reply reply = {0};
    if (cli_call(cli, "egress.list", &(struct name_request){0}, &reply, err) < 0)
        return err->code;
    for (size_t i = 0; i < reply.rules_n; i++) {
        const struct egress_info *rule = &reply.rules[i];
        if (!str_equal(str_or_empty(rule->stack), str_or_empty(request->stack)) ||
            !str_equal(str_or_empty(rule->role), str_or_empty(request->role)))
            continue;
        cleanup_free char *subject = subject_of(rule->stack, rule->role);
        cleanup_free char *allow = join_words(rule->allow, rule->allow_n);
        cleanup_free char *stacks = join_words(rule->stacks, rule->stacks_n);
        if (cli->json)
            cli_print_json(cli, &egress_info_type, rule, 1);
        else
            printf("Egress for %s is set to: %s\nIt applies to: %s\n", subject, allow,
                   rule->stacks_n > 0 ? stacks : "no stack yet");
    }
    return 0;
}

static int run_set(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    const char *role = ((const struct egress_options *)options)->role;
    cleanup_of(egress_request) struct egress_request request = {
        .role = str_copy(role), .stack = role ? NULL : str_copy(words[0])};
    struct empty reply;
    for (int i = role ? 0 : 1; i < words_n; i++)
        for (char *rest = words[i], *entry; (entry = strsep(&rest, ", "));)
            if (*entry)
                LIST_ADD(request.allow) = str_copy(entry);
    if (request.allow_n == 0)
        return err_set(err, ERR_INVALID,
                       "specify what to allow: hosts, subnets, internet, any or none");
    if (egress_rule_check(request.allow, request.allow_n, err) < 0 ||
        cli_call(cli, "egress.set", &request, &reply, err) < 0)
        return err->code;
    return print_result(cli, &request, err);
}

static const struct command egress_set = {
    .name = "set",
    .usage = "[--json] (STACK | --role deployer) ENTRY...",
    .summary = "limit where a stack's containers may connect",
    .details = "Replace the rule of a stack, which need not exist yet, or of all stacks that a\n"
               "deployer token has deployed. A stack's rule takes the place of the role's. It\n"
               "applies at once, and a Compose file can only narrow it.\n\n"
               "An ENTRY is a host name, *.DOMAIN, an address, a subnet, internet or any, with\n"
               "an optional :PORT or :FIRST-LAST, and /udp. The entry none allows nothing.",
    .examples = "  wherry network egress set --role deployer internet\n"
                "  wherry network egress set shop api.example.com:443 10.0.5.0/24\n",
    .options = egress_options,
    .options_size = sizeof(struct egress_options),
    .words_min = 1,
    .words_max = -1,
    .json = true,
    .run = run_set,
};

static int run_rm(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    cleanup_of(egress_request) struct egress_request request = {
        .role = str_copy(((const struct egress_options *)options)->role),
        .stack = words_n > 0 ? str_copy(words[0]) : NULL};
    struct empty reply;
    if (cli_call(cli, "egress.remove", &request, &reply, err) < 0)
        return err->code;
    cleanup_free char *subject = subject_of(request.stack, request.role);
    printf("Removed the egress rule for %s\n", subject);
    return 0;
}

static const struct command egress_rm = {
    .name = "rm",
    .usage = "(STACK | --role deployer)",
    .summary = "remove an admin's egress rule",
    .examples = "  wherry network egress rm shop\n",
    .options = egress_options,
    .options_size = sizeof(struct egress_options),
    .words_max = 1,
    .run = run_rm,
};

const struct command command_egress = {
    .name = "egress",
    .usage = "",
    .summary = "manage where containers may connect",
    .details = "A connection must pass both the rule that an admin has set here and the one in\n"
               "the service's Compose file:\n\n"
               "  x-wherry: {egress: [api.example.com:443, 10.0.5.0/24]}\n\n"
               "'wherry why' shows what was blocked.",
    .examples = "  wherry network egress set shop internet\n"
                "  wherry network egress ls\n",
    .subcommands = (const struct command *const[]){&egress_ls, &egress_set, &egress_rm, NULL},
};
