/* SPDX-License-Identifier: Apache-2.0 */
/* The help texts of the program and of its commands. */
#include "base/base.h"
#include "cli/common/cli.h"
#include "cli/topics.h"

static void list_commands(const struct command *const *commands, struct buf *out)
{
    for (; *commands; commands++)
        if ((*commands)->summary)
            buf_printf(out, "  %-14s%s\n", (*commands)->name, (*commands)->summary);
}

void command_describe(const struct command *command, const char *path, const char *successor,
                      struct buf *out)
{
    const struct arg_option *tables[COMMAND_TABLES];
    const bool is_old = *str_or_empty(successor);
    const bool runs = command->run && (is_old || !command->bare_is_old);
    const bool lists = command->subcommands && !(is_old && command->bare_is_old);
    if (runs)
        buf_printf(out, "Usage: wherry %s%s%s\n", path, *command->usage ? " " : "", command->usage);
    if (lists)
        buf_printf(out, "%swherry %s COMMAND\n", runs ? "       " : "Usage: ", path);
    if (is_old)
        buf_printf(out, "\nThis spelling keeps working, but the current one is 'wherry %s'.\n",
                   successor);
    if (command->details)
        buf_printf(out, "\n%s\n", command->details);
    else if (command->summary)
        buf_printf(out, "\n%c%s.\n", command->summary[0] - 'a' + 'A', command->summary + 1);
    if (lists) {
        buf_puts(out, "\nCommands:\n");
        list_commands(command->subcommands, out);
    }
    buf_puts(out, "\nOptions:\n");
    command_tables(command, tables);
    for (size_t i = runs ? 0 : COMMAND_TABLES - 1; i < COMMAND_TABLES; i++)
        args_describe(tables[i], i > 0 && runs ? command->options : NULL, out);
    if (command->examples)
        buf_printf(out, "\nExamples:\n%s", command->examples);
}

void program_describe(const struct program *program, struct buf *out)
{
    buf_puts(out, "Usage: wherry [OPTIONS] COMMAND\n\n");
    for (const struct help_line *line = program->help; line->commands; line++)
        buf_printf(out, "  %-22s%s\n", line->commands, line->text);
    buf_puts(out,
             "\n"
             "To get started, run 'wherry machine add root@HOST', and then 'wherry deploy'.\n"
             "For more, see 'wherry help COMMAND', 'wherry help topics' or 'wherry help all'.\n");
}

static void list_below(const struct command *const *commands, const char *path, struct buf *out)
{
    for (; commands && *commands; commands++) {
        const struct command *command = *commands;
        if (!command->summary)
            continue;
        cleanup_free char *words = str_printf("%s%s%s", path, *path ? " " : "", command->name);
        if (command->run && !command->bare_is_old)
            buf_printf(out, "  %-26s%s\n", words, command->summary);
        list_below(command->subcommands, words, out);
    }
}

void program_list_all(const struct program *program, struct buf *out)
{
    buf_puts(out, "Commands:\n");
    list_below(program->commands, "", out);
    buf_puts(out, "\nOptions:\n");
    args_describe(global_options, NULL, out);
    buf_puts(out, "\nTopics:\n");
    topics_list(out);
}
