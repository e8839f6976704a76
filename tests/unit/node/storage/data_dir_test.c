/* SPDX-License-Identifier: Apache-2.0 */
/* A data directory is taken only if none of a user's files would pass for Wherry's. */
#include "base/base.h"
#include "base/fs/file.h"
#include "node/storage/disk/data_dir.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static char root[64];
static struct err err;

static int setup(void **state)
{
    (void)state;
    snprintf(root, sizeof(root), "/tmp/wherry-data-dir-XXXXXX");
    return mkdtemp(root) ? 0 : -1;
}

static int teardown(void **state)
{
    (void)state;
    return file_remove_tree(root, &err);
}

/* "put FILE..." creates files with their directories. */
static void shell(const char *commands)
{
    cleanup_free char *line = str_printf("set -e; umask 022; cd %s; put() { for f; do mkdir -p "
                                         "$(dirname $f); echo x >$f; done; }; %s",
                                         root, commands);
    assert_int_equal(system(line), 0);
}

static int claim_after(const char *commands)
{
    shell("find . -mindepth 1 -delete");
    shell(commands);
    return data_dir_claim(root, &err);
}

static void test_a_users_data_is_named(void **state)
{
    (void)state;
    assert_int_equal(claim_after("put images/a files/a backups/a photos/a spare"), ERR_INVALID);
    assert_non_null(strstr(err.msg, "(backups, files, images, spare); move"));
    shell("test ! -e lock");
    static const char *const others[] = {
        "put volumes/a",
        "put vm/disk.img",
        "put identity/passport",
        "put lock images/a",
        "put images/a; touch lock",
        "put backups/a; chmod 700 backups",
        "put backups/a volumes/a; chmod 700 volumes",
        "put photos/a; ln -s photos trash",
        "put photos/a; ln -s photos files",
        "put disk/a files/a; ln -s disk volumes",
    };
    for (size_t i = 0; i < ARRAY_SIZE(others); i++)
        if (claim_after(others[i]) != ERR_INVALID)
            fail_msg("accepted: %s", others[i]);
}

static void test_what_is_not_in_the_way(void **state)
{
    (void)state;
    static const char *const cases[] = {
        "true",
        "put lost+found/1 photos/a x.tmp.1.2 .wherry-check/data",
        "mkdir -p images files/lost+found",
        "put disk/shop_data/a; ln -s disk volumes",
        "put disk/volumes/a/b disk/files/a; ln -s disk/* .",
        "put vm/kernel; touch vm.lock",
        "put identity/node.key raft/1 backups/a",
        "put images/index.db volumes/a/b",
        "put backups/a reserve; install -m 600 /dev/null lock",
        "put volumes/a/b files/a backups/a; chmod 700 *",
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        if (claim_after(cases[i]) < 0)
            fail_msg("%s: %s", cases[i], err.msg);
        shell("put storage/a");
        assert_int_equal(data_dir_check(root, &err), 0);
    }
}

static void test_temporary_files(void **state)
{
    (void)state;
    assert_true(data_dir_uses("http.crt.tmp.12.13"));
    assert_true(data_dir_uses("no-quorum-told.3.tmp.12.13"));
    assert_false(data_dir_uses("x.tmp.1.2"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_users_data_is_named),
        cmocka_unit_test(test_what_is_not_in_the_way),
        cmocka_unit_test(test_temporary_files),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
