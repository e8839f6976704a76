/* SPDX-License-Identifier: Apache-2.0 */
/* The forms in which a secret is found, and what a cut leaves of it. */
#include "node/task/secret_mask.h"

#include "base/base.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void assert_masked(const char *secret, const char *given, bool is_cut, const char *expected)
{
    struct secret_mask *mask = secret_mask_of(secret, strlen(secret));
    cleanup_free char *text = str_copy(given);
    secret_mask_text(mask, text, is_cut);
    secret_mask_free(mask);
    assert_string_equal(text, expected);
}

static void each_form_of_a_secret_is_masked(void **state)
{
    static const char *const cases[][3] = {
        {"hunter2\n", "pw hunter2, hunter2", "pw *******, *******"},
        {"first\r\n  second\nabc", "second first abc", "****** ***** abc"},
        {"abcd\ncdef\nabcdx", "abcdef abcdx", "****** *****"},
        {"p@ss w/rd", "<p%40ss+w%2frd> <p@ss%20w%2Frd>", "<*************> <*************>"},
        {"100%25x", "100%25x 100%2525x", "******* *********"},
        {"a\"b\\c$d", "<a\\\"b\\\\c\\$d>", "<**********>"},
        {"tab\there", "tab?here", "********"},
        {"export PW='hunter2'", "no hunter2", "no *******"},
        {"db://app:hun%40ter@db/app", "app hun@ter hun%40ter", "app ******* *********"},
        {"hunter2", "hunt 100% \\", "hunt 100% \\"},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_masked(cases[i][0], cases[i][1], false, cases[i][2]);
}

static void a_cut_leaves_no_part_of_a_secret(void **state)
{
    (void)state;
    assert_masked("hunter@2", "hunt, hunte", true, "hunt, *****");
    assert_masked("hunter@2", "pw hunter%4", true, "pw ********");
    assert_masked("hunter@2", "pw hunte", false, "pw hunte");
    struct secret_mask *mask = secret_mask_of("hunter@2", 8);
    struct err err;
    err_set(&err, ERR_FAILED, "%070d %0200d %0140d pw hunte", 1, 2, 3);
    secret_mask_error(mask, &err);
    secret_mask_free(mask);
    assert_true(str_ends(err.msg, " pw *****"));
}

static bool take(struct secret_line *line, const char *text)
{
    const unsigned char *piece = (const unsigned char *)text;
    size_t len = strlen(text);
    return secret_line_take(line, &piece, &len);
}

static void a_stream_is_masked_across_its_pieces(void **state)
{
    struct secret_mask *mask = secret_mask_of("hunter2", 7);
    struct secret_line line = {0};
    (void)state;
    assert_false(take(&line, "pw\thun"));
    assert_true(take(&line, "ter2\a\n"));
    assert_false(take(&line, " \n\n"));
    cleanup_free char *whole = secret_mask_line(mask, &line);
    assert_string_equal(whole, "pw *******?");

    for (int i = 0; i < SECRET_LINE_MAX - 5; i++)
        take(&line, "x");
    assert_true(take(&line, "hunter2\n"));
    cleanup_free char *cut = secret_mask_line(mask, &line);
    assert_true(str_ends(cut, "x*****"));
    secret_mask_free(mask);
}

static void nothing_is_shown_of_a_container_whose_secrets_are_unknown(void **state)
{
    struct secret_mask *mask = secret_mask_new(NULL, NULL);
    char text[] = "anything";
    (void)state;
    secret_mask_text(mask, text, false);
    assert_string_equal(text, "");
    secret_mask_free(mask);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_form_of_a_secret_is_masked),
        cmocka_unit_test(a_cut_leaves_no_part_of_a_secret),
        cmocka_unit_test(a_stream_is_masked_across_its_pieces),
        cmocka_unit_test(nothing_is_shown_of_a_container_whose_secrets_are_unknown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
