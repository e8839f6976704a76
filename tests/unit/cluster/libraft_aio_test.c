/* SPDX-License-Identifier: Apache-2.0 */
/* The program's own syscall(): libraft gets it, and it is the C library's but for io_destroy. */
#include "base/base.h"
#include "base/fs/file.h"

#include <dlfcn.h>
#include <errno.h>
#include <linux/aio_abi.h>
#include <raft.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cmocka.h>

enum {
    TRIES = 6000, /* of 10 ms */
};

static void libraries_find_ours(void **state)
{
    (void)state;
    raft_free(raft_malloc(1)); /* so that it is linked */
    assert_ptr_equal(dlsym(RTLD_DEFAULT, "syscall"), (void *)syscall);
    assert_ptr_not_equal(dlsym(RTLD_NEXT, "syscall"), (void *)syscall);
}

static void arguments_results_and_errors_pass(void **state)
{
    (void)state;
    const long page = getpagesize();
    cleanup_close int fd = memfd_create("two-pages", MFD_CLOEXEC);
    assert_int_equal(pwrite(fd, "second", 7, page), 7);
    long address = syscall(SYS_mmap, NULL, page, PROT_READ, MAP_SHARED, fd, page);
    assert_int_not_equal(address, -1);
    assert_string_equal((const char *)address, "second");
    assert_int_equal(syscall(SYS_munmap, address, page), 0);
    assert_int_equal(syscall(SYS_close, -1), -1);
    assert_int_equal(errno, EBADF);
}

static bool has_context(void)
{
    cleanup_buf struct buf maps = BUF_INIT;
    assert_int_equal(file_read("/proc/self/maps", 1 << 24, &maps, NULL), 0);
    return strstr(maps.data, "[aio]") != NULL;
}

static void a_context_is_ended_by_another_thread(void **state)
{
    (void)state;
    aio_context_t context = 0;
    assert_int_equal(syscall(SYS_io_destroy, context), 0); /* the kernel would have refused it */
    assert_int_equal(syscall(SYS_io_setup, 1, &context), 0);
    assert_true(has_context());
    assert_int_equal(syscall(SYS_io_destroy, context), 0);
    for (int i = 0; i < TRIES && has_context(); i++)
        usleep(10000);
    assert_false(has_context());
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(libraries_find_ours),
        cmocka_unit_test(arguments_results_and_errors_pass),
        cmocka_unit_test(a_context_is_ended_by_another_thread),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
