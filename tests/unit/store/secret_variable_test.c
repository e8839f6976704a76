/* SPDX-License-Identifier: Apache-2.0 */
/* A secret with a line for each of several variables. */
#include "store/secret/secret_variable.h"

#include "base/base.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* The variables with '|' between them, or the error. The secret gets no 0 byte at its end. */
static char *render(char *variable, const char *secret)
{
    cleanup_free char *bytes = mem_copy(secret, strlen(secret));
    cleanup_buf struct buf out = BUF_INIT;
    struct err err;
    if (secret_variable_render(&(struct content_ref){.variable = variable}, bytes, strlen(secret),
                               &out, &err) < 0)
        return str_copy(err.msg);
    for (size_t i = 0; i < out.len; i++)
        if (!out.data[i])
            out.data[i] = '|';
    return buf_take(&out);
}

static void each_line_is_a_variable(void **state)
{
    (void)state;
    static const char *const rows[][2] = {
        {"A=1\nB=x=y \"z\"\n", "A=1|B=x=y \"z\""},
        {"\xef\xbb\xbf# note\r\n\r\n  A=1\r\nB=", "A=1|B="},
        {"A=1\nhunter2", "line 2 of the secret for the variables * is not NAME=VALUE"},
        {"export A=1", "line 1 of the secret for the variables * is not NAME=VALUE"},
        {"=1", "line 1 of the secret for the variables * is not NAME=VALUE"},
        {"A=\xff", "the secret for the variables * is not UTF-8 text"},
        {"# none\n", "the secret for the variables * must contain at least one line NAME=VALUE, "
                     "and be smaller than 128 KiB"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        cleanup_free char *got = render("*", rows[i][0]);
        assert_string_equal(got, rows[i][1]);
    }
    cleanup_free char *prefixed = render("DB_*", "A=1\nB=2");
    assert_string_equal(prefixed, "DB_A=1|DB_B=2");
}

static void a_list_is_limited_and_has_no_format(void **state)
{
    (void)state;
    cleanup_free char *large = str_printf("A=%200000d", 1), *got = render("*", large);
    const struct content_ref ref = {.variable = "*", .format = "{secret}"};
    assert_non_null(strstr(got, "smaller than 128 KiB"));
    assert_int_equal(secret_variable_check(&ref, &(struct err){0}), ERR_INVALID);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_line_is_a_variable),
        cmocka_unit_test(a_list_is_limited_and_has_no_format),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
