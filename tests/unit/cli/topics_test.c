/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/topics.h"

#include "base/buf.h"
#include "base/err.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/text/table.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static void each_is_a_screen(void **state)
{
    (void)state;
    for (const struct topic *t = topics; t->name; t++) {
        cleanup_buf struct buf text = BUF_INIT;
        size_t lines = 0;
        topic_describe(t, &text);
        char *rest = text.data;
        for (char *line = strsep(&rest, "\n"); rest; line = strsep(&rest, "\n"), lines++)
            if (text_width(line) > 80)
                fail_msg("%s: '%s' has %zu columns", t->name, line, text_width(line));
        if (lines > 24)
            fail_msg("%s has %zu lines", t->name, lines);
    }
}

/* 'wherry help NAME' shows one thing. */
static void none_is_a_command(void **state)
{
    (void)state;
    for (const struct topic *t = topics; t->name; t++)
        if (command_find(all_commands, t->name))
            fail_msg("%s is a command", t->name);
}

static void each_exit_status_is_there(void **state)
{
    static const int codes[] = {
#define X(name, number, status, text) name,
        ERR_CODES(X)
#undef X
    };
    const char *text = topic_find("exit-codes")->text;
    (void)state;
    for (size_t i = 0; i < sizeof(codes) / sizeof(codes[0]); i++) {
        char line[16];
        snprintf(line, sizeof(line), "\n  %-4d", err_exit_status(codes[i]));
        if (!strstr(text, line))
            fail_msg("status %d of %s is missing", err_exit_status(codes[i]), err_name(codes[i]));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_is_a_screen),
        cmocka_unit_test(none_is_a_command),
        cmocka_unit_test(each_exit_status_is_there),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
