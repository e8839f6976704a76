/* SPDX-License-Identifier: Apache-2.0 */
/* What the client for macOS has in place of Linux's calls and numbers, compared with the originals.
 */
#define COMPAT_KEEP_NAMES
#include "deploy/macos/compat.h"

#include "base/base.h"
#include "base/container/container_signal.h"
#include "base/container/option_syntax.h"
#include "base/fs/file.h"
#include "base/fs/open_inside.h"

#include <errno.h>
#include <linux/capability.h>
#include <linux/openat2.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <sys/syscall.h>

#include <cmocka.h>

static char root[64];
static int top;

static int begin(void **state)
{
    static const char *const links[][2] = {
        {"d", "down"},    {"..", "d/up"},     {"../..", "d/out"},  {"/d", "absolute"},
        {"loop", "loop"}, {"d/../f", "file"}, {"gone", "dangling"}};
    (void)state;
    str_fill(root, sizeof(root), "/tmp/wherry-macos-XXXXXX");
    assert_non_null(mkdtemp(root));
    top = open(root, O_RDONLY | O_DIRECTORY);
    assert_return_code(mkdirat(top, "d", 0755), errno);
    assert_return_code(mknodat(top, "f", S_IFREG | 0644, 0), errno);
    assert_return_code(mknodat(top, "d/f", S_IFREG | 0644, 0), errno);
    for (size_t i = 0; i < ARRAY_SIZE(links); i++)
        assert_return_code(symlinkat(links[i][0], top, links[i][1]), errno);
    return 0;
}

static int end(void **state)
{
    (void)state;
    close(top);
    return file_remove_tree(root, NULL);
}

/* The inode of @fd, which is closed, or -errno. */
static long outcome(int fd)
{
    struct stat st;
    if (fd < 0)
        return -errno;
    assert_return_code(fstat(fd, &st), errno);
    close(fd);
    return (long)st.st_ino;
}

static void compare_with_the_kernel(const char *path)
{
    static const struct open_how ways[] = {
        {.flags = O_PATH, .resolve = RESOLVE_BENEATH},
        {.flags = O_RDONLY, .resolve = RESOLVE_IN_ROOT},
        {.flags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW,
         .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS},
    };
    for (size_t i = 0; i < ARRAY_SIZE(ways); i++) {
        long theirs;
        do /* a rename anywhere on the machine */
            theirs = outcome((int)syscall(SYS_openat2, top, path, &ways[i], sizeof(ways[i])));
        while (theirs == -EAGAIN);
        const long ours = outcome(open_resolved(top, path, &ways[i]));
        if (ours != theirs)
            fail_msg("'%s', way %zu: %ld, but the kernel says %ld", path, i, ours, theirs);
    }
}

static void test_paths_resolve_as_by_openat2(void **state)
{
    static const char *const names[] = {"",   ".",   "..",       "d",    "f",    "down",
                                        "up", "out", "absolute", "loop", "file", "dangling"};
    (void)state;
    for (size_t a = 0; a < ARRAY_SIZE(names); a++) {
        compare_with_the_kernel(names[a]);
        for (size_t b = 0; b < ARRAY_SIZE(names); b++)
            for (size_t c = 0; c < ARRAY_SIZE(names); c++) {
                cleanup_free char *path = str_printf("%s/%s/%s", names[a], names[b], names[c]);
                compare_with_the_kernel(path);
            }
    }
}

static void test_a_rename_replaces_only_if_it_may(void **state)
{
    (void)state;
    assert_int_equal(compat_renameat2(top, "f", top, "dangling", RENAME_NOREPLACE), -1);
    assert_int_equal(errno, EEXIST);
    assert_int_equal(compat_renameat2(top, "f", top, "g", RENAME_NOREPLACE), 0);
    assert_int_equal(faccessat(top, "f", F_OK, 0), -1);
    assert_int_equal(compat_renameat2(top, "g", top, "d/f", 0), 0);
}

static void assert_flags(int fd, int descriptor, int status)
{
    assert_int_equal(fcntl(fd, F_GETFD), descriptor);
    assert_int_equal(fcntl(fd, F_GETFL) & O_NONBLOCK, status);
    close(fd);
}

static void test_descriptors_get_their_flags(void **state)
{
    int ends[2];
    (void)state;
    assert_int_equal(compat_pipe2(ends, O_NONBLOCK), 0);
    assert_flags(ends[0], 0, O_NONBLOCK);
    assert_flags(ends[1], 0, O_NONBLOCK);
    assert_int_equal(compat_socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends), 0);
    assert_flags(ends[0], FD_CLOEXEC, 0);
    assert_flags(ends[1], FD_CLOEXEC, 0);
    assert_flags(compat_socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0), FD_CLOEXEC,
                 O_NONBLOCK);
    assert_int_equal(compat_accept4(-1, NULL, NULL, SOCK_CLOEXEC), -1);
    assert_int_equal(errno, EBADF);
    assert_int_equal(pthread_rwlock_trywrlock(&compat_descriptors), 0);
}

static int sign(int n)
{
    return (n > 0) - (n < 0);
}

static void test_versions_sort_as_by_glibc(void **state)
{
    static const char *const versions[] = {
        "",      "0.9.0", "0.10.0", "0.10", "0.10.0-deb12", "0.10.0-deb9",
        "1.0.0", "web.2", "web.10", "web"};
    (void)state;
    for (size_t a = 0; a < ARRAY_SIZE(versions); a++)
        for (size_t b = 0; b < ARRAY_SIZE(versions); b++)
            assert_int_equal(sign(compat_strverscmp(versions[a], versions[b])),
                             sign(strverscmp(versions[a], versions[b])));
}

static void test_signals_and_capabilities_have_the_numbers_of_linux(void **state)
{
    static const int defaults[] = {
        CAP_AUDIT_WRITE, CAP_CHOWN,   CAP_DAC_OVERRIDE,     CAP_FOWNER,    CAP_FSETID,
        CAP_KILL,        CAP_MKNOD,   CAP_NET_BIND_SERVICE, CAP_NET_RAW,   CAP_SETFCAP,
        CAP_SETGID,      CAP_SETPCAP, CAP_SETUID,           CAP_SYS_CHROOT};
    uint64_t set = 0;
    (void)state;
    for (int number = 1; number <= SIGSYS; number++)
        assert_int_equal(container_signal_number(sigabbrev_np(number)), number);
    assert_int_equal(container_signal_number("RTMIN"), SIGRTMIN);
    assert_int_equal(container_signal_number("RTMAX"), SIGRTMAX);
    for (size_t i = 0; i < ARRAY_SIZE(defaults); i++)
        set |= UINT64_C(1) << defaults[i];
    assert_int_equal(capability_default, set);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_paths_resolve_as_by_openat2, begin, end),
        cmocka_unit_test_setup_teardown(test_a_rename_replaces_only_if_it_may, begin, end),
        cmocka_unit_test(test_descriptors_get_their_flags),
        cmocka_unit_test(test_versions_sort_as_by_glibc),
        cmocka_unit_test(test_signals_and_capabilities_have_the_numbers_of_linux),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
