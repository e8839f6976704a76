/* SPDX-License-Identifier: Apache-2.0 */
/* Which restore command a dump gets. tests/e2e/backups runs them against real databases. */
#include "store/offsite/dump_loader.h"

#include "base/base.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static bool infer(const char *script, struct dump_loader *ret)
{
    cleanup_free char *copy = str_copy(script);
    char *dump[] = {"/bin/sh", "-c", copy};
    return dump_loader_of(&(struct backup_spec){.dump = dump, .dump_n = 3}, ret);
}

static void test_the_loader_logs_in_as_the_dump_command_does(void **state)
{
    static const char *const cases[][2] = {
        {"pg_dumpall -U postgres\n", "ON_ERROR_STOP=1 -U postgres -d postgres"},
        {"exec /opt/bin/pg_dumpall --username=\"$A B\" -c", "/opt/bin/psql"},
        {"PGPASSWORD=$(cat /run/secrets/p) pg_dump -h localhost shop",
         "export PGPASSWORD=$(cat /run/secrets/p)\n"},
        {"pg_dump -U a \\\n -d shop", "name=shop\n"},
        {"pg_dump -Fc -O -U a shop", "pg_restore --exit-on-error -U a -O -d \"$name\""},
        {"pg_dump -C shop", "ON_ERROR_STOP=1 -d template1"},
        {"mysqldump -u root -p'a b;' -A", "| mysql -u root -p'a b;'"},
        {"mariadb-dump --password=\"$P\" --quick blog", "exec mariadb --password=\"$P\" \"$name\""},
        {"mongodump --archive --gzip -u a -p \"$P\"",
         "mongorestore -u a -p \"$P\" --archive --drop --stopOnError --gzip"},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        cleanup_of(dump_loader) struct dump_loader loader = {0};
        if (!infer(cases[i][0], &loader) || !strstr(loader.load[2], cases[i][1]))
            fail_msg("%s: %s", cases[i][0], loader.load_n ? loader.load[2] : "no command");
    }
}

static void test_nothing_is_inferred_when_unsure(void **state)
{
    static const char *const cases[] = {
        "",
        "PGUSER=a",
        "backup.sh",
        "pg_dumpall | gzip",
        "pg_dumpall; echo",
        "pg_dumpall\npg_dumpall",
        "pg_dumpall >/dev/stdout",
        "pg_dumpall -U",
        "pg_dumpall -U \"a",
        "pg_dumpall -U $(a $(b))",
        "pg_dumpall -U $(",
        "pg_dumpall -U a\\",
        "pg_dumpall $OPTIONS",
        "pg_dumpall --globals-only",
        "pg_dumpall -h db.example.com",
        "PGHOST=other pg_dumpall",
        "pg_dump -t orders shop",
        "pg_dump \"--schema-only\"",
        "pg_dump -c shop",
        "pg_dump -Fd shop",
        "pg_dump postgres://other/shop",
        "mysqldump",
        "mysqldump blog posts",
        "mysqldump --no-data -A",
        "mongodump",
        "mongodump --archive=/tmp/x",
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        if (infer(cases[i], NULL))
            fail_msg("a command was inferred for: %s", cases[i]);
}

static void test_the_words_of_a_list_are_quoted(void **state)
{
    char *dump[] = {"mysqldump", "-p$a b", "-A"};
    cleanup_of(dump_loader) struct dump_loader loader = {0};
    (void)state;
    assert_true(dump_loader_of(&(struct backup_spec){.dump = dump, .dump_n = 3}, &loader));
    assert_true(str_ends(loader.load[2], "| mysql -p\\$a\\ b"));
}

static void test_a_dump_of_named_databases_is_partial(void **state)
{
    static const char *const commands[] = {"pg_dump", "mysqldump a", "mysqldump -B a b",
                                           "pg_dumpall", "mysqldump -A"};
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(commands); i++) {
        cleanup_of(dump_loader) struct dump_loader loader = {0};
        assert_true(infer(commands[i], &loader));
        assert_int_equal(loader.is_partial, i < 3);
    }
}

static void test_a_given_command_wins_but_needs_a_dump(void **state)
{
    char *dump[] = {"pg_dumpall"}, *restore[] = {"load"};
    struct backup_spec backup = {.dump = dump, .restore = restore, .restore_n = 1};
    cleanup_of(dump_loader) struct dump_loader loader = {0};
    (void)state;
    assert_false(dump_loader_of(&backup, &loader));
    backup.dump_n = 1;
    assert_true(dump_loader_of(&backup, &loader));
    assert_string_equal(loader.load[0], "load");
    assert_non_null(strstr(loader.ready[2], "SELECT 1"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_loader_logs_in_as_the_dump_command_does),
        cmocka_unit_test(test_nothing_is_inferred_when_unsure),
        cmocka_unit_test(test_the_words_of_a_list_are_quoted),
        cmocka_unit_test(test_a_dump_of_named_databases_is_partial),
        cmocka_unit_test(test_a_given_command_wins_but_needs_a_dump),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
