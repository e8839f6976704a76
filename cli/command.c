/* SPDX-License-Identifier: Apache-2.0 */
/* From the arguments to the command. */
#include "base/base.h"
#include "base/os/system.h"
#include "base/reason.h"
#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/cli_print_error.h"
#include "cli/habit.h"
#include "cli/settings.h"
#include "cluster/rpc/client.h"

#include <errno.h>

const struct arg_option global_options[] = {
    ARG_OPTION(struct cli, ARG_TEXT, host, 'H', "host", "TARGET",
               "node to connect to: ADDRESS[:PORT] or unix:///PATH (env: WHERRY_HOST)"),
    ARG_OPTION(struct cli, ARG_TEXT, token, 0, "token", "TOKEN",
               "token for connecting to a remote node (env: WHERRY_TOKEN)"),
    ARG_OPTION(struct cli, ARG_TEXT, context, 0, "context", "NAME",
               "use this context from 'wherry login' (env: WHERRY_CONTEXT)"),
    ARG_OPTION(struct cli, ARG_FLAG, help, 'h', "help", NULL, "show help and exit"),
    ARG_END,
};

/* Of commands that call no member. */
static const struct arg_option help_options[] = {
    ARG_OPTION(struct cli, ARG_FLAG, help, 'h', "help", NULL, "show help and exit"),
    ARG_END,
};

/* Only before any command. */
static const struct arg_option program_options[] = {
    ARG_OPTION(struct cli, ARG_FLAG, version, 'V', "version", NULL, NULL),
    ARG_OPTION(struct cli, ARG_FLAG, version, 'v', "version", NULL, NULL),
    ARG_END,
};

static const struct arg_option json_options[] = {
    ARG_OPTION(struct cli, ARG_FLAG, json, 0, "json", NULL, "print a JSON array of objects"),
    ARG_OPTION(struct cli, ARG_TEXT, format, 0, "format", "TEXT",
               "format output with a template of --json fields, such as '{name} {node}'"),
    ARG_END,
};

static const struct arg_option quiet_options[] = {
    ARG_OPTION(struct cli, ARG_FLAG, quiet, 'q', "quiet", NULL,
               "only print names, IDs, the token or problems"),
    ARG_END,
};

static const struct arg_option stale_options[] = {
    ARG_OPTION(struct cli, ARG_FLAG, stale, 0, "stale", NULL,
               "read this node's possibly outdated state instead of asking the leader"),
    ARG_END,
};

static const struct arg_option filter_options[] = {
    ARG_OPTION(struct cli, ARG_TEXTS, filters, 'f', "filter", "KEY=VALUE",
               "filter by a --json field, or by label=KEY[=VALUE]"),
    ARG_END,
};

void command_tables(const struct command *command, const struct arg_option *ret[COMMAND_TABLES])
{
    ret[0] = command->options;
    ret[1] = command->json ? json_options : NULL;
    ret[2] = command->quiet ? quiet_options : NULL;
    ret[3] = command->stale ? stale_options : NULL;
    ret[4] = command->filter ? filter_options : NULL;
    ret[5] = command->local ? help_options : global_options;
}

/* --- from the arguments to the command ---------------------------------------------------------
 */

static void remove_word(int *argc, char **argv, int at)
{
    memmove(argv + at, argv + at + 1, (size_t)(*argc - at) * sizeof(*argv));
    (*argc)--;
}

/* Release 0.9.0 took 'backup --force now' for a file. That stays so where no subcommand fits. */
static bool is_backup_file(const struct command *parent, const struct command *found,
                           const struct arg_set sets[2], int argc, char **argv, int at)
{
    int rest = argc - at - 1;
    bool has_file_option = false;
    if (!parent || !str_equal(parent->name, "backup") || str_equal(found->name, "ls") ||
        str_equal(found->name, "inspect") || str_equal(found->name, "schedule"))
        return false;
    for (int i = 0; i < argc; i++)
        has_file_option |= str_equal(argv[i], "--force") || str_equal(argv[i], "-f") ||
                           str_equal(argv[i], "--verify") || (i < at && str_equal(argv[i], "--"));
    return has_file_option && args_first_word(sets, 2, rest, argv + at + 1) == rest;
}

/* Take the words of the command out of the arguments. */
static int choose(const struct program *program, int *argc, char **argv, struct command_path *ret,
                  struct err *err)
{
    struct arg_set sets[] = {{global_options, NULL}, {NULL, NULL}};
    *ret = (struct command_path){0};
    while (command_path_next(program, ret)) {
        int at = args_first_word(sets, 2, *argc, argv);
        if (at == *argc)
            return 0;
        struct command_path next = *ret;
        const struct command *found =
            command_path_enter(program, &next, argv[at]) ? next.command : NULL;
        /* "wherry docker ps" is a habit, and gets its advice. */
        if (found && !ret->command && found->subcommands && habit_tool(*argc - at, argv + at) &&
            *argv[at + 1] != '-' && !command_find(found->subcommands, argv[at + 1]))
            found = NULL;
        if (found && is_backup_file(ret->command, found, sets, *argc, argv, at))
            found = NULL;
        if (!found && ret->command && ret->command->run && (ret->command->words_max != 0 || at > 0))
            return 0; /* a word for the command itself, or behind an option to complain of */
        if (!found)
            return command_unknown(program, ret, *argc - at, argv + at, err);
        remove_word(argc, argv, at);
        *ret = next;
        sets[1].options = found->options;
    }
    return 0;
}

static int check_words(const struct program *program, const struct command_path *chosen, int n,
                       char **words, struct err *err)
{
    const struct command *command = chosen->command;
    const char *path = chosen->words;
    if (!command->run || (command->bare_is_old && n < command->words_min))
        return err_set(err, ERR_INVALID, "'%s' requires a subcommand; see 'wherry help %s'", path,
                       path);
    if (n < command->words_min)
        return err_set(err, ERR_INVALID, "too few arguments; usage: wherry %s %s", path,
                       command->usage);
    if (command->words_max >= 0 && n > command->words_max) {
        if (command->subcommands)
            return command_unknown(program, chosen, n, words, err);
        return err_set(err, ERR_INVALID, "unexpected argument '%.60s'; usage: wherry %s %s",
                       words[command->words_max], path, command->usage);
    }
    return 0;
}

static void print_help(const struct cli *cli, const struct command_path *chosen)
{
    cleanup_buf struct buf out = BUF_INIT;
    if (chosen->command)
        command_describe(chosen->command, chosen->words, chosen->successor, &out);
    else
        program_describe(cli->program, &out);
    fputs(out.data, stdout);
}

/* Add the hints that depend on the command. */
static void amend(const struct command_path *chosen, struct err *err)
{
    struct err was = *err;
    if (was.reason == REASON_STATE_NOT_CURRENT && chosen->command->stale)
        err_set_from(err, &was, was.code, "%.180s; use --stale to read this node's local state",
                     was.msg);
    if (was.reason == REASON_UNKNOWN_OPTION)
        err_set_from(err, &was, was.code, "%.200s (see 'wherry help %s')", was.msg, chosen->words);
}

/* How many of the arguments are the command's own, and not of the program that it runs. */
static int own_arguments(const struct command *command, const struct arg_set *sets, size_t sets_n,
                         int argc, char **argv)
{
    int at = command->own_words > 0 ? 0 : argc;
    for (int i = 0; i <= command->own_words && at < argc; i++) {
        int word = at + args_first_word(sets, sets_n, argc - at, argv + at);
        if (i == command->own_words)
            return word;
        at = word + 1;
    }
    return at < argc ? at : argc;
}

/* Parsing stops at the first mistake, which may come before --json. */
static bool mentions_json(int argc, char *const *argv)
{
    for (int i = 0; i < argc && !str_equal(argv[i], "--"); i++)
        if (str_equal(argv[i], "--json"))
            return true;
    return false;
}

static int run_command(struct cli *cli, const struct command_path *chosen, int argc, char **argv,
                       struct err *err)
{
    const struct command *command = chosen->command;
    cleanup_free void *options = mem_alloc(1, command->options_size + 1);
    struct arg_set sets[] = {{command->options, options},
                             {global_options, cli},
                             {command->json ? json_options : NULL, cli},
                             {command->quiet ? quiet_options : NULL, cli},
                             {command->stale ? stale_options : NULL, cli},
                             {command->filter ? filter_options : NULL, cli},
                             {habit_options, NULL}};
    struct settings settings = {0};
    struct cli defaults = {0};
    struct err unset = {0};
    if (!command->local)
        settings_read(cli, command, options, &defaults, &settings, &unset);
    settings_begin(cli, &defaults);
    int own = own_arguments(command, sets, ARRAY_SIZE(sets), argc, argv);
    bool json = mentions_json(own, argv);
    int words = args_parse(sets, ARRAY_SIZE(sets), own, argv, err);
    if (words >= 0) {
        memmove(argv + words, argv + own, (size_t)(argc - own) * sizeof(*argv));
        words += argc - own;
    }
    int rv = words;
    settings_end(cli, &defaults);
    cli->json |= cli->format != NULL || (words < 0 && json);
    if (str_equal(cli->format, "json")) /* as Docker has it */
        cli->format = NULL;
    if (rv >= 0 && cli->help)
        print_help(cli, chosen);
    else if (rv >= 0)
        rv = check_words(cli->program, chosen, words, argv, err);
    if (rv >= 0 && !cli->help && unset.code < 0)
        rv = err_set_from(err, &unset, unset.code, "%s", unset.msg);
    if (rv >= 0 && !cli->help && command->linux_only && !system_is_linux())
        rv = err_set(err, ERR_UNSUPPORTED, "'wherry %s' requires Linux: run it on a node",
                     chosen->words);
    cli->command = command;
    if (rv >= 0 && !cli->help)
        rv = command->run(cli, options, words, argv, err);
    if (rv < 0) {
        advice_add(cli, err);
        amend(chosen, err);
    }
    if (cli->filters.items != defaults.filters.items)
        free(cli->filters.items);
    free(defaults.filters.items);
    args_release(&sets[0]);
    settings_release(&settings);
    return rv < 0 ? rv : 0;
}

/* No command: help or the version was asked for, or nothing was. */
static int run_program(struct cli *cli, int argc, char **argv, struct err *err)
{
    struct arg_set sets[] = {{global_options, cli}, {program_options, cli}};
    int words = args_parse(sets, ARRAY_SIZE(sets), argc, argv, err);
    if (words < 0)
        return words;
    if (words > 0)
        return command_unknown(cli->program, &(struct command_path){0}, words, argv, err);
    if (cli->version) {
        printf("wherry %s\n", cli->program->version);
        return 0;
    }
    print_help(cli, &(struct command_path){0});
    cli->exit_status = cli->help ? 0 : 2;
    return 0;
}

int cli_main(const struct program *program, int argc, char **argv)
{
    struct cli cli = {.program = program};
    struct command_path chosen;
    struct err err = {0};
    argc = argc > 0 ? argc - 1 : 0;
    argv++;
    int rv = choose(program, &argc, argv, &chosen, &err);
    if (rv < 0 || !chosen.command)
        cli.json = mentions_json(argc, argv);
    if (rv == 0 && chosen.command)
        rv = run_command(&cli, &chosen, argc, argv, &err);
    else if (rv == 0)
        rv = run_program(&cli, argc, argv, &err);
    client_close(cli.client);
    if (rv == 0 && (fflush(stdout) != 0 || ferror(stdout)))
        rv = err_errno(&err, errno, "write to standard output");
    if (rv == 0)
        return cli.exit_status;
    cli_print_error(&cli, &err);
    return err_exit_status(err.code);
}
