/* SPDX-License-Identifier: Apache-2.0 */
/* What is said to people who come from other tools names commands that there are. */
#include "cli/habit.h"

#include "base/base.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

/* The command of the words at @text, up to what is none of its subcommands; NULL: there is none. */
static const struct command *command_at(const char *text, bool whole)
{
    const struct command *const *among = all_commands;
    const struct command *found = NULL;
    while (among) {
        cleanup_free char *word = str_printf("%.*s", (int)strcspn(text, " '"), text);
        const struct command *next = command_find(among, word);
        if (!next)
            return whole ? NULL : found;
        found = next;
        text += strlen(word);
        if (*text != ' ')
            return found;
        text++;
        among = found->subcommands;
    }
    return whole ? NULL : found;
}

static char *advice_for(const char *typed)
{
    struct buf out = BUF_INIT;
    cleanup_free char *copy = str_copy(typed);
    char *words[2] = {copy, strchr(copy, ' ')};
    if (words[1])
        *words[1]++ = '\0';
    assert_true(habit_find("", words[1] ? 2 : 1, words, &out));
    return buf_take(&out);
}

static void every_advice_names_commands(void **state)
{
    (void)state;
    static const char ours[] = "'wherry ";
    for (size_t i = 0; habit_word(i); i++) {
        cleanup_free char *advice = advice_for(habit_word(i));
        if (command_at(habit_word(i), true))
            fail_msg("'%s' is a command itself", habit_word(i));
        for (const char *at = advice; (at = strstr(at, ours)); at++)
            if (!command_at(at + strlen(ours), false) && !str_starts(at, "'wherry help"))
                fail_msg("'%s': there is no such command: %s", habit_word(i), at);
    }
}

static void words_of_other_tools_are_known(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"leader", "'wherry node ls'"},
        {"discover", "'wherry node join ADDRESS"},
        {"migrate", "'wherry service move'"},
        {"label", "wherry node label"},
        {"node promote", "based on the number of nodes"},
        {"health", "'wherry status'"},
        {"snapshot", "'wherry backup now'"},
        {"gc", "'wherry image prune'"},
        {"top pods", "'wherry container stats'"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        cleanup_free char *advice = advice_for(cases[i][0]);
        if (!strstr(advice, cases[i][1]))
            fail_msg("'%s' gives: %s", cases[i][0], advice);
    }
}

struct run_options {
    const char *ipc, *cpus;
};

static void options_of_other_tools_are_not_taken_for_ours(void **state)
{
    (void)state;
    static const struct arg_option options[] = {
        ARG_OPTION(struct run_options, ARG_TEXT, ipc, 0, "ipc", "HOW", "x"),
        ARG_OPTION(struct run_options, ARG_TEXT, cpus, 0, "cpus", "N", "x"),
        ARG_END,
    };
    struct run_options o = {0};
    const struct arg_set sets[] = {{options, &o}, {habit_options, NULL}};
    static const char *const cases[][2] = {
        {"--ip=10.0.0.1", "option --ip is not supported: addresses are assigned automatically"},
        {"--gpu=all", "unknown option --gpu"},
    };
    struct err err;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        char *argv[] = {(char *)(uintptr_t)cases[i][0], NULL};
        assert_int_equal(args_parse(sets, 2, 1, argv, &err), ERR_INVALID);
        if (!str_starts(err.msg, cases[i][1]))
            fail_msg("%s gives: %s", cases[i][0], err.msg);
    }
    /* Ours may be shortened as before. */
    char *argv[] = {(char[]){"--cp=2"}, NULL};
    assert_int_equal(args_parse(sets, 2, 1, argv, &err), 0);
    assert_string_equal(o.cpus, "2");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_advice_names_commands),
        cmocka_unit_test(words_of_other_tools_are_known),
        cmocka_unit_test(options_of_other_tools_are_not_taken_for_ours),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
