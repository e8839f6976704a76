/* SPDX-License-Identifier: Apache-2.0 */
/* The sandbox, with the machine's shell as its program. Needs root. */
#include "base/sandbox/sandbox.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "tests/unit/obstacle.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

enum {
    HOLD_MS = 300,
};

static char folder[] = "/tmp/wherry-sandbox.XXXXXX";

/* Run @script in @box, and return what it printed, followed by its exit status. */
static char *run(struct sandbox *box, struct sandbox_rights rights, const char *script)
{
    char shell[] = "/bin/sh", option[] = "-c", piece[512];
    cleanup_free char *copy = str_copy(script);
    struct buf said = BUF_INIT;
    struct err err;
    int ends[2], status = 0;
    check(pipe(ends) == 0);
    const pid_t pid =
        sandbox_start(box,
                      &(struct sandbox_program){.argv = (char *const[]){shell, option, copy, NULL},
                                                .stdio = {ends[0], ends[1], ends[1]},
                                                .rights = rights},
                      &err);
    close(ends[1]);
    for (ssize_t n; (n = read(ends[0], piece, sizeof(piece))) > 0;)
        buf_append(&said, piece, (size_t)n);
    close(ends[0]);
    if (pid > 0 && waitpid(pid, &status, 0) == pid)
        buf_printf(&said, "%d", WEXITSTATUS(status));
    else
        buf_puts(&said, err.msg);
    return buf_take(&said);
}

static void init_with_shell(struct sandbox *box)
{
    sandbox_init(box, "the shell");
    sandbox_add_programs(box);
    sandbox_add_devices(box, SANDBOX_DEVICE);
}

static void assert_prints(struct sandbox *box, struct sandbox_rights rights, const char *script,
                          const char *expected)
{
    cleanup_free char *said = run(box, rights, script);
    assert_string_equal(said, expected);
}

static void *find_writable(void *ret)
{
    cleanup_sandbox struct sandbox box;
    init_with_shell(&box);
    sandbox_mount(&box, folder, "/read", SANDBOX_READ);
    sandbox_mount(&box, folder, "/write", SANDBOX_WRITE);
    *(char **)ret = run(&box, (struct sandbox_rights){0},
                        "for d in / /usr /read /write; do test -w $d && echo $d; done; echo $$");
    return NULL;
}

/* A filter belongs to one thread. */
static void *find_writable_on_linux_5_10(void *ret)
{
    struct sock_filter filter[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_mount_setattr, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | ENOSYS),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    const struct sock_fprog program = {.len = ARRAY_SIZE(filter), .filter = filter};
    check(prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0);
    return find_writable(ret);
}

static void only_what_is_mounted_for_writing_is_writable_on_every_kernel(void **state)
{
    void *(*const kernels[])(void *) = {find_writable, find_writable_on_linux_5_10};
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(kernels); i++) {
        cleanup_free char *said = NULL;
        pthread_t thread;
        assert_int_equal(pthread_create(&thread, NULL, kernels[i], &said), 0);
        assert_int_equal(pthread_join(thread, NULL), 0);
        assert_string_equal(said, "/write\n1\n0");
    }
}

static void it_has_only_the_rights_that_it_was_given(void **state)
{
    cleanup_sandbox struct sandbox box;
    (void)state;
    init_with_shell(&box);
    sandbox_write(&box, "/secret", "x");
    assert_prints(&box, (struct sandbox_rights){.user = SANDBOX_NOBODY},
                  "exec 2>/dev/null; /usr/bin/id -u; test -r /secret || echo no file;"
                  "/usr/bin/unshare -U true || echo no namespace; kill -0 1 || echo no signal",
                  "65534\nno file\nno namespace\nno signal\n0");
}

static void every_spelling_of_the_proxies_is_passed_on(void **state)
{
    cleanup_sandbox struct sandbox box;
    (void)state;
    clearenv();
    setenv("ALL_PROXY", "http://all", 1);
    setenv("HTTPS_PROXY", "http://secure", 1);
    setenv("no_proxy", "lan", 1);
    init_with_shell(&box);
    sandbox_add_internet(&box, NULL);
    assert_prints(
        &box, (struct sandbox_rights){0},
        "echo $http_proxy $HTTP_PROXY $https_proxy $HTTPS_PROXY $NO_PROXY",
        "http://all http://all http://secure http://secure lan,localhost,127.0.0.1,::1\n0");
}

static void errors_name_the_program(void **state)
{
    cleanup_sandbox struct sandbox early, late;
    (void)state;
    init_with_shell(&early);
    sandbox_mount(&early, "/no/such", "/such", SANDBOX_READ);
    assert_prints(&early, (struct sandbox_rights){0}, "",
                  "mount /no/such for the shell: No such file or directory");
    init_with_shell(&late);
    late.directory = "/nowhere";
    assert_prints(&late, (struct sandbox_rights){0}, "",
                  "Error: cannot set up the sandbox of the shell: /nowhere: No such file or "
                  "directory\n125");
}

static void it_starts_although_another_child_has_inherited_a_file_of_its_root(void **state)
{
    cleanup_sandbox struct sandbox box;
    (void)state;
    init_with_shell(&box);
    sandbox_write(&box, "/file", "");
    int fd = openat(box.root_fd, "file", O_WRONLY);
    assert_true(fd >= 0);
    pid_t holder = fork();
    if (holder == 0)
        _exit(poll(NULL, 0, HOLD_MS));
    close(fd);
    assert_prints(&box, (struct sandbox_rights){0}, "", "0");
    assert_int_equal(waitpid(holder, NULL, 0), holder);
}

static int setup(void **state)
{
    (void)state;
    return mkdtemp(folder) ? 0 : -1;
}

static int teardown(void **state)
{
    (void)state;
    return file_remove_tree(folder, NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_what_is_mounted_for_writing_is_writable_on_every_kernel),
        cmocka_unit_test(it_has_only_the_rights_that_it_was_given),
        cmocka_unit_test(every_spelling_of_the_proxies_is_passed_on),
        cmocka_unit_test(errors_name_the_program),
        cmocka_unit_test(it_starts_although_another_child_has_inherited_a_file_of_its_root),
    };
    if (obstacle_reported())
        return 0;
    return cmocka_run_group_tests(tests, setup, teardown);
}
