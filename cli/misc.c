/* SPDX-License-Identifier: Apache-2.0 */
/* version, help, completion, manual, debug. */
#include "base/base.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/completion.h"
#include "cli/manual.h"
#include "cli/topics.h"

static int run_version(struct cli *cli, const void *options, int words_n, char **words,
                       struct err *err)
{
    (void)options;
    (void)words_n;
    (void)words;
    (void)err;
    printf("wherry %s\n", cli->program->version);
    return 0;
}

const struct command command_version = {
    .name = "version",
    .usage = "",
    .summary = "print the Wherry version",
    .local = true,
    .run = run_version,
};

static int describe_command(const struct program *program, int words_n, char **words,
                            struct buf *out, struct err *err)
{
    struct command_path path = {0};
    for (int i = 0; i < words_n; i++) {
        if (!command_path_next(program, &path))
            return err_set(err, ERR_INVALID, "'%s' has no subcommands", path.words);
        if (!command_path_enter(program, &path, words[i]))
            return command_unknown(program, &path, words_n - i, words + i, err);
    }
    if (path.command)
        command_describe(path.command, path.words, path.successor, out);
    else
        program_describe(program, out);
    return 0;
}

static int run_help(struct cli *cli, const void *options, int words_n, char **words,
                    struct err *err)
{
    cleanup_buf struct buf out = BUF_INIT;
    const struct topic *topic = words_n == 1 ? topic_find(words[0]) : NULL;
    int rv = 0;
    (void)options;
    if (topic)
        topic_describe(topic, &out);
    else if (words_n == 1 && strcmp(words[0], "topics") == 0)
        topics_list(&out);
    else if (words_n == 1 && strcmp(words[0], "all") == 0)
        program_list_all(cli->program, &out);
    else
        rv = describe_command(cli->program, words_n, words, &out, err);
    if (rv == 0)
        fputs(out.data, stdout);
    return rv;
}

const struct command command_help = {
    .name = "help",
    .usage = "[COMMAND | TOPIC | topics | all]",
    .summary = "show help on a command or a topic",
    .examples = "  wherry help all\n"
                "  wherry help topics\n"
                "  wherry help networking\n"
                "  wherry help deploy\n"
                "  wherry help volume snapshot create\n",
    .words_max = 3,
    .local = true,
    .run = run_help,
};

static int run_completion(struct cli *cli, const void *options, int words_n, char **words,
                          struct err *err)
{
    cleanup_buf struct buf out = BUF_INIT;
    (void)options;
    (void)words_n;
    if (!completion_write(cli->program->commands, words[0], &out))
        return err_set(err, ERR_INVALID, "unsupported shell '%.40s': expected bash, zsh or fish",
                       words[0]);
    fputs(out.data, stdout);
    return 0;
}

const struct command command_completion = {
    .name = "completion",
    .usage = "bash|zsh|fish",
    .summary = "print a shell completion script",
    .examples = "  wherry completion bash > /etc/bash_completion.d/wherry\n"
                "  wherry completion zsh > /usr/local/share/zsh/site-functions/_wherry\n"
                "  wherry completion fish > ~/.config/fish/completions/wherry.fish\n",
    .words_min = 1,
    .words_max = 1,
    .local = true,
    .run = run_completion,
};

static int run_manual(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    cleanup_buf struct buf out = BUF_INIT;
    (void)options;
    (void)words_n;
    (void)words;
    (void)err;
    manual_write(cli->program, &out);
    fputs(out.data, stdout);
    return 0;
}

const struct command command_manual = {
    .name = "manual",
    .usage = "",
    .summary = "print the manual page wherry(1)",
    .details = "Print the manual page wherry(1), which contains the help for every command.",
    .examples = "  wherry manual | man -l -\n"
                "  wherry manual > /usr/local/share/man/man1/wherry.1\n",
    .local = true,
    .run = run_manual,
};

static int run_stalls(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    struct stalls_reply reply;
    (void)options;
    (void)words_n;
    (void)words;
    if (cli_call(cli, "debug.stalls", &(struct empty){0}, &reply, err) < 0)
        return err->code;
    if (cli->json)
        cli_print_json_one(cli, &stalls_reply_type, &reply);
    else
        printf("longest %" PRId64 ".%03d ms; %" PRId64 " over 20 ms, %" PRId64
               " over 100 ms, out of %" PRId64 " iterations since the last query\n"
               "startup took %" PRId64 " ms\n",
               reply.longest_us / 1000, (int)(reply.longest_us % 1000), reply.over_20ms,
               reply.over_100ms, reply.turns, reply.start_us / 1000);
    return 0;
}

static const struct command debug_stalls = {
    .name = "stalls",
    .usage = "[--json]",
    .summary = "show and reset the node's event loop stall statistics",
    .json = true,
    .run = run_stalls,
};

const struct command command_debug = {
    .name = "debug",
    .usage = "",
    .details = "Commands for Wherry developers.",
    .subcommands = (const struct command *const[]){&debug_stalls, NULL},
};
