/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/settings.h"

#include "base/cleanup.h"
#include "base/err.h"
#include "base/fs/file.h"
#include "base/mem.h"
#include "cli/common/cli.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

struct lift_options {
    bool slowly;
    int64_t timeout_ms;
    struct arg_texts floors;
};

static int run(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    (void)cli;
    (void)options;
    (void)words_n;
    (void)words;
    (void)err;
    return 0;
}

static const struct command lift = {
    .name = "lift",
    .usage = "",
    .summary = "go up",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct lift_options, ARG_FLAG, slowly, 0, "slowly", NULL, "with care"),
            ARG_OPTION(struct lift_options, ARG_DURATION, timeout_ms, 0, "timeout", "T", "at most"),
            ARG_OPTION(struct lift_options, ARG_TEXTS, floors, 0, "floor", "N", "several"),
            ARG_END,
        },
    .options_size = sizeof(struct lift_options),
    .json = true,
    .quiet = true,
    .run = run,
};
static const struct command ls = {.name = "ls", .usage = "", .summary = "list", .run = run};
static const struct command *const below[] = {&ls, NULL};
static const struct command house = {.name = "house", .summary = "houses", .subcommands = below};
static const struct command daemon_ = {
    .name = "daemon", .usage = "", .summary = "run", .local = true, .run = run};
static const struct command *const commands[] = {&lift, &house, &daemon_, NULL};
static const struct program program = {.commands = commands};
static const struct cli cli = {.program = &program};

static int read_bytes(const char *text, size_t len, struct lift_options *options, struct cli *ret,
                      struct settings *settings, struct err *err)
{
    char path[] = "/tmp/wherry-settings-XXXXXX";
    int fd = mkstemp(path);
    assert_true(fd >= 0);
    assert_int_equal(fd_write_all(fd, text, len), 0);
    close(fd);
    setenv("WHERRY_CONFIG", path, 1);
    int rv = settings_read(&cli, &lift, options, ret, settings, err);
    unlink(path);
    return rv;
}

static int read_text(const char *text, struct lift_options *options, struct cli *ret,
                     struct settings *settings, struct err *err)
{
    return read_bytes(text, strlen(text), options, ret, settings, err);
}

static void a_section_is_of_its_command(void **state)
{
    struct lift_options options = {0};
    struct cli defaults = {0};
    struct settings settings = {0};
    struct err err;
    (void)state;
    assert_int_equal(read_text("# up\n  host = a\ncontext = home \n\n[ lift ]\n slowly=TRUE\n"
                               "timeout = 5m\nfloor = 1 and 2\nfloor = 3\nformat = {name} {x}\n"
                               "[house ls]\n",
                               &options, &defaults, &settings, &err),
                     0);
    assert_null(defaults.host); /* the context came later */
    assert_string_equal(defaults.context, "home");
    assert_string_equal(defaults.format, "{name} {x}");
    assert_true(options.slowly);
    assert_int_equal(options.timeout_ms, 300000);
    assert_int_equal(options.floors.n, 2);
    assert_string_equal(options.floors.items[0], "1 and 2");
    free(options.floors.items);
    settings_release(&settings);
}

static void mistakes_have_a_place(void **state)
{
    static const struct {
        const char *text;
        const char *want;
    } mistakes[] = {
        {"\n[lift]\n  timeot = 5m", ":3:3: unknown key 'timeot' (did you mean 'timeout'?)"},
        {"[lift]\ntimeout = 5 min", ":2:11: option --timeout requires a duration"},
        {"[lift]\nslowly = yes", ":2:10: option --slowly accepts only true or false"},
        {"[lift]\nslowly =", ":2:9: missing value"},
        {"slowly = true", ":1:1: unknown key 'slowly': only host and context are global"},
        {"token = secret", ":1:1: unknown key 'token'"},
        {"host", ":1:1: expected KEY = VALUE"},
        {"[lfit]", ":1:1: unknown command 'lfit' (did you mean 'wherry lift'?)"},
        {"[house sl]", ":1:1: unknown command 'house sl'"},
        {"[house]", ":1:1: unknown command"},
        {"[house ls more]", ":1:1: unknown command"},
        {"[]", ":1:1: unknown command"},
        {"[lift", ":1:1: invalid section header: expected [COMMAND]"},
        {"[daemon]", ":1:1: this command runs locally"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(mistakes) / sizeof(mistakes[0]); i++) {
        struct lift_options options = {0};
        struct cli defaults = {0};
        struct settings settings = {0};
        struct err err;
        assert_int_equal(read_text(mistakes[i].text, &options, &defaults, &settings, &err),
                         ERR_INVALID);
        if (!strstr(err.msg, mistakes[i].want))
            fail_msg("%s\ngives %s\nnot %s", mistakes[i].text, err.msg, mistakes[i].want);
        settings_release(&settings);
    }
}

static void who_answers_answers_all(void **state)
{
    struct cli now = {0};
    const struct cli from = {.host = "a", .quiet = true};
    (void)state;
    unsetenv("WHERRY_HOST");
    unsetenv("WHERRY_CONTEXT");
    settings_begin(&now, &from);
    settings_end(&now, &from);
    assert_true(now.quiet);
    assert_string_equal(now.host, "a");

    now = (struct cli){.context = "home"};
    settings_begin(&now, &from);
    now.json = true; /* as the command line has it */
    settings_end(&now, &from);
    assert_true(now.json);
    assert_false(now.quiet);
    assert_null(now.host);

    now = (struct cli){0};
    setenv("WHERRY_CONTEXT", "home", 1);
    settings_begin(&now, &from);
    now.quiet = false;
    settings_end(&now, &from);
    assert_false(now.quiet);
    assert_null(now.host);
}

static void comments_marks_and_line_ends_are_no_part_of_a_value(void **state)
{
    struct lift_options options = {0};
    struct cli defaults = {0};
    struct settings settings = {0};
    struct err err;
    (void)state;
    assert_int_equal(read_text("\xef\xbb\xbf# first\rhost = unix:///a#b  # note\r[lift] # up\r\n"
                               "timeout = '5m'\t#long\nformat = {name} #{slot}\n",
                               &options, &defaults, &settings, &err),
                     0);
    assert_string_equal(defaults.host, "unix:///a#b");
    assert_int_equal(options.timeout_ms, 300000);
    assert_string_equal(defaults.format, "{name} #{slot}");
    settings_release(&settings);
}

static void a_file_in_utf16_is_read(void **state)
{
    static const char wide[] = "\xff\xfeh\0o\0s\0t\0=\0x\0\r\0\n";
    struct lift_options options = {0};
    struct cli defaults = {0};
    struct settings settings = {0};
    struct err err;
    (void)state;
    assert_int_equal(read_bytes(wide, sizeof(wide), &options, &defaults, &settings, &err), 0);
    assert_string_equal(defaults.host, "x");
    settings_release(&settings);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_section_is_of_its_command),
        cmocka_unit_test(mistakes_have_a_place),
        cmocka_unit_test(who_answers_answers_all),
        cmocka_unit_test(comments_marks_and_line_ends_are_no_part_of_a_value),
        cmocka_unit_test(a_file_in_utf16_is_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
