/* SPDX-License-Identifier: Apache-2.0 */
#include "base/base.h"
#include "base/fs/path_normalize.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void assert_resolves(const char *given, const char *expected)
{
    cleanup_free char *path = str_copy(given);
    assert_string_equal(path_normalize(path), expected);
}

static void test_dots_are_resolved_and_stop_at_the_root(void **state)
{
    (void)state;
    assert_resolves("/srv/app/../data", "/srv/data");
    assert_resolves("/srv//./data/.", "/srv/data");
    assert_resolves("/srv/a/b/../../..data/", "/srv/..data");
    assert_resolves("/../../etc", "/etc");
    assert_resolves("/srv/..", "/");
}

static void test_other_paths_stay_as_they_are(void **state)
{
    (void)state;
    assert_resolves("/srv//.data/.../", "/srv//.data/.../");
    assert_resolves("a/../b", "a/../b");
    assert_resolves("", "");
    assert_null(path_normalize(NULL));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_dots_are_resolved_and_stop_at_the_root),
        cmocka_unit_test(test_other_paths_stay_as_they_are),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
