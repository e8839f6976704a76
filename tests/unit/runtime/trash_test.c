/* SPDX-License-Identifier: Apache-2.0 */
/* Large trees are deleted in the background. */
#include "runtime/common/trash.h"

#include "base/base.h"
#include "base/fs/file.h"

#include <errno.h>
#include <setjmp.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

static char root[32];

static int enter_root(void **state)
{
    (void)state;
    str_fill(root, sizeof(root), "/tmp/wherry-trash-XXXXXX");
    return mkdtemp(root) ? chdir(root) : -1;
}

static int remove_root(void **state)
{
    (void)state;
    return chdir("/") < 0 ? -1 : file_remove_tree(root, NULL);
}

/* Its entries are links to ./outside. */
static void make_tree(const char *path, int entries)
{
    cleanup_free char *inner = str_printf("%s/a/b", path);
    cleanup_free char *outside = str_printf("%s/outside", root);
    assert_int_equal(file_mkdirs(inner, 0700, NULL), 0);
    assert_int_equal(file_mkdirs("outside/kept", 0700, NULL), 0);
    for (int i = 0; i < entries; i++) {
        cleanup_free char *link = str_printf("%s/%d", inner, i);
        assert_int_equal(symlink(outside, link), 0);
    }
}

static void await_empty_trash(void)
{
    for (int tries = 0; rmdir("trash") < 0; tries++) {
        assert_int_equal(errno, ENOTEMPTY);
        assert_true(tries < 6000);
        usleep(10000);
    }
    assert_true(file_exists("outside/kept"));
}

static void test_a_small_tree_is_deleted_at_once(void **state)
{
    struct trash *trash = trash_open(root);
    (void)state;
    make_tree("tree", 3);
    assert_int_equal(trash_remove(trash, "tree", NULL), 0);
    assert_int_equal(trash_remove(trash, "tree", NULL), 0);
    assert_false(file_exists("tree") || file_exists("trash"));
    trash_close(trash);
}

static void test_a_large_tree_goes_through_the_trash(void **state)
{
    struct trash *trash = trash_open(root);
    (void)state;
    make_tree("tree", 300);
    assert_int_equal(trash_remove(trash, "./tree", NULL), 0);
    assert_false(file_exists("tree"));
    await_empty_trash();
    trash_close(trash);
}

static void test_deleting_continues_after_a_restart(void **state)
{
    (void)state;
    make_tree("trash/left", 3);
    struct trash *trash = trash_open(root);
    await_empty_trash();
    trash_close(trash);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_small_tree_is_deleted_at_once, enter_root,
                                        remove_root),
        cmocka_unit_test_setup_teardown(test_a_large_tree_goes_through_the_trash, enter_root,
                                        remove_root),
        cmocka_unit_test_setup_teardown(test_deleting_continues_after_a_restart, enter_root,
                                        remove_root),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
