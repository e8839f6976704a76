/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which mappings count as replaced code. tests/e2e/ingress/updates.sh replaces real programs.
 */
#include "base/base.h"
#include "runtime/common/stale_code.h"

#include <setjmp.h>
#include <stdarg.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cmocka.h>

static void *map_file(int fd, int protection, int sharing)
{
    void *at = mmap(NULL, 1, PROT_READ | protection, sharing, fd, 0);
    assert_ptr_not_equal(at, MAP_FAILED);
    return at;
}

static void only_code_from_a_deleted_file_is_stale(void **state)
{
    char path[] = "build/a library.XXXXXX"; /* /tmp may be mounted with noexec */
    cleanup_close int file = mkstemp(path);
    cleanup_close int memory = memfd_create("jit", 0);
    cleanup_free char *real = realpath(path, NULL);
    (void)state;
    void *code = map_file(file, PROT_EXEC, MAP_PRIVATE);
    map_file(file, 0, MAP_PRIVATE);
    map_file(file, PROT_EXEC, MAP_SHARED);
    map_file(memory, PROT_EXEC, MAP_PRIVATE);
    assert_null(stale_code_find(getpid()));

    assert_int_equal(unlink(path), 0);
    cleanup_free char *found = stale_code_find(getpid());
    assert_string_equal(str_or_empty(found), real);

    assert_int_equal(munmap(code, 1), 0);
    assert_null(stale_code_find(getpid()));
}

static void programs_are_compared_where_both_exist(void **state)
{
    cleanup_free char *own = realpath("/proc/self/exe", NULL);
    (void)state;
    assert_false(stale_code_differs(getpid(), own));
    assert_true(stale_code_differs(getpid(), "/bin/sh"));
    assert_false(stale_code_differs(getpid(), "/no/such/program"));
    assert_false(stale_code_differs(0, "/bin/sh"));
    assert_null(stale_code_find(0));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_code_from_a_deleted_file_is_stale),
        cmocka_unit_test(programs_are_compared_where_both_exist),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
