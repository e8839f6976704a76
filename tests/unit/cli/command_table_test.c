/* SPDX-License-Identifier: Apache-2.0 */
/* The overview, and the old spellings of commands. */
#include "base/base.h"
#include "cli/common/commands.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static const struct program program = {
    .commands = all_commands, .help = command_overview, .old_spellings = old_spellings};

static struct command_path path_of(const char *words)
{
    struct command_path path = {0};
    cleanup_free char *copy = str_copy(words);
    for (char *rest = copy; rest;)
        if (!command_path_enter(&program, &path, strsep(&rest, " ")))
            fail_msg("'%s' is not a command", words);
    return path;
}

static void the_overview_fits_one_screen(void **state)
{
    cleanup_buf struct buf text = BUF_INIT;
    size_t lines = 0;
    (void)state;
    program_describe(&program, &text);
    char *rest = text.data;
    for (char *line = strsep(&rest, "\n"); rest; line = strsep(&rest, "\n"), lines++)
        if (strlen(line) > 80)
            fail_msg("'%s' has %zu columns", line, strlen(line));
    assert_in_range(lines, 1, 24);
}

static void the_overview_names_only_current_commands(void **state)
{
    (void)state;
    for (const struct help_line *line = command_overview; line->commands; line++) {
        cleanup_free char *copy = str_copy(line->commands);
        for (char *word = strtok(copy, ", "); word; word = strtok(NULL, ", "))
            if (!command_find(all_commands, word))
                fail_msg("'%s' is not a command", word);
    }
}

static void an_old_spelling_names_a_current_successor(void **state)
{
    (void)state;
    for (const struct old_spelling *old = old_spellings; old->words; old++) {
        cleanup_buf struct buf help = BUF_INIT;
        const struct command_path path = path_of(old->words);
        assert_ptr_equal(path.command, old->command);
        assert_string_equal(path_of(old->successor).successor, "");
        command_describe(path.command, path.words, path.successor, &help);
        cleanup_free char *hint = str_printf("'wherry %s'", old->successor);
        if (!strstr(help.data, hint))
            fail_msg("the help of '%s' does not name %s", old->words, hint);
    }
}

static void an_old_noun_has_its_subcommands(void **state)
{
    (void)state;
    const struct command_path old = path_of("quota list");
    assert_ptr_equal(old.command, path_of("cluster quota ls").command);
    assert_string_equal(old.words, "quota ls");
    assert_string_equal(old.successor, "cluster quota ls");
}

static void the_full_list_has_no_old_spelling(void **state)
{
    cleanup_buf struct buf text = BUF_INIT;
    (void)state;
    program_list_all(&program, &text);
    assert_non_null(strstr(text.data, "\n  cluster quota ls  "));
    for (const struct old_spelling *old = old_spellings; old->words; old++) {
        cleanup_free char *line = str_printf("\n  %s  ", old->words);
        assert_null(strstr(text.data, line));
    }
}

static void suggestions_use_the_current_spelling(void **state)
{
    static const char *const cases[][3] = {
        {"upgrad", NULL, "'wherry machine upgrade'"},
        {"docker", "push", "'wherry image upload'"},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct err err;
        cleanup_free char *first = str_copy(cases[i][0]);
        cleanup_free char *second = str_copy(str_or_empty(cases[i][1]));
        command_unknown(&program, &(struct command_path){0}, cases[i][1] ? 2 : 1,
                        (char *[]){first, second}, &err);
        if (!strstr(err.msg, cases[i][2]))
            fail_msg("%s gives: %s", first, err.msg);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_overview_fits_one_screen),
        cmocka_unit_test(the_overview_names_only_current_commands),
        cmocka_unit_test(an_old_spelling_names_a_current_successor),
        cmocka_unit_test(an_old_noun_has_its_subcommands),
        cmocka_unit_test(the_full_list_has_no_old_spelling),
        cmocka_unit_test(suggestions_use_the_current_spelling),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
