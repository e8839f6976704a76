/* SPDX-License-Identifier: Apache-2.0 */
#include "base/os/process.h"

#include "base/base.h"

#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <unistd.h>

#include <cmocka.h>

#define SHELL(script) ((const char *const[]){"sh", "-c", (script), NULL})

enum {
    LARGE_BYTES = 4 << 20, /* more than any pipe or socket buffers */
};

static const struct process_limits no_limits;

static int run(struct process p, struct process_io io)
{
    io.max_bytes = io.max_bytes ? io.max_bytes : LARGE_BYTES;
    return process_communicate(&p, &io, &no_limits, NULL);
}

static void the_exit_status_is_reported_as_a_shell_does(void **state)
{
    (void)state;
    assert_int_equal(run((struct process){.argv = SHELL("exit 7")}, (struct process_io){0}), 7);
    assert_int_equal(run((struct process){.argv = SHELL("kill $$")}, (struct process_io){0}),
                     128 + SIGTERM);
}

static void a_missing_program_is_not_found(void **state)
{
    (void)state;
    struct process p = {.argv = (const char *[]){"wherry-no-such-program", NULL}};
    assert_int_equal(process_start(&p, 0, NULL), ERR_NOTFOUND);
    p.program = "/nonexistent/program";
    assert_int_equal(process_start(&p, 0, NULL), ERR_NOTFOUND);
    assert_int_equal(process_start(&p, 1, NULL), ERR_NOTFOUND);
}

static void stdout_and_stderr_are_separate_unless_merged(void **state)
{
    (void)state;
    struct process p = {.argv = SHELL("echo a >&2; echo b; echo c >&2")};
    cleanup_buf struct buf out = BUF_INIT;
    cleanup_buf struct buf errors = BUF_INIT;
    assert_int_equal(run(p, (struct process_io){.out = &out, .errors = &errors}), 0);
    assert_string_equal(out.data, "b\n");
    assert_string_equal(errors.data, "a\nc\n");
    buf_reset(&out);
    assert_int_equal(run(p, (struct process_io){.out = &out, .errors = &out}), 0);
    assert_string_equal(out.data, "a\nb\nc\n");
}

static void large_input_is_sent_while_output_is_read(void **state)
{
    (void)state;
    cleanup_buf struct buf input = BUF_INIT;
    cleanup_buf struct buf out = BUF_INIT;
    struct process_io io = {.input = &input, .out = &out};
    assert_int_equal(run((struct process){.argv = SHELL("cat")}, io), 0); /* empty input ends too */
    for (unsigned i = 0; input.len < LARGE_BYTES; i++)
        buf_put_u32(&input, i);
    assert_int_equal(run((struct process){.argv = SHELL("cat")}, io), 0);
    assert_int_equal(out.len, input.len);
    assert_memory_equal(out.data, input.data, input.len);
    /* A child that does not read it must not kill us with SIGPIPE. */
    assert_int_equal(run((struct process){.argv = SHELL("exec <&-; sleep 0.05")}, io), 0);
}

static void output_beyond_the_cap_is_dropped_or_refused(void **state)
{
    (void)state;
    struct process p = {.argv = SHELL("exec head -c 4000000 /dev/zero")};
    cleanup_buf struct buf out = BUF_INIT;
    struct process_io io = {.out = &out, .max_bytes = 10};
    assert_int_equal(run(p, io), 0);
    assert_int_equal(out.len, 10);
    io.close_when_full = true;
    assert_int_equal(run(p, io), 128 + SIGPIPE);
    assert_int_equal(out.len, 20);
}

static void a_grandchild_that_keeps_the_output_open_is_not_waited_for(void **state)
{
    (void)state;
    int ends[2];
    assert_int_equal(pipe2(ends, O_CLOEXEC), 0);
    cleanup_close int read_fd = ends[0];
    cleanup_buf struct buf out = BUF_INIT;
    struct process p = {.argv = SHELL("cat <&3 & echo done"), .keep_fds = &read_fd, .keep_n = 1};
    assert_int_equal(run(p, (struct process_io){.out = &out}), 0);
    assert_string_equal(out.data, "done\n");
    close(ends[1]);
}

/* Start @script and wait until it has printed a byte. *@ret_fd reads the rest of its output. */
static pid_t start_ready(const char *script, bool foreground, int *ret_fd)
{
    int ends[2];
    char byte;
    assert_int_equal(pipe2(ends, O_CLOEXEC), 0);
    struct process p = {.argv = SHELL(script),
                        .stdio = (int[]){PROCESS_NULL, ends[1], PROCESS_NULL},
                        .foreground = foreground};
    pid_t pid = process_start(&p, 0, NULL);
    close(ends[1]);
    assert_int_equal(read(ends[0], &byte, 1), 1);
    *ret_fd = ends[0];
    return pid;
}

static void a_timeout_can_kill_the_whole_group(void **state)
{
    (void)state;
    cleanup_close int fd = -1;
    char byte;
    pid_t pid = start_ready("(echo; sleep 60; echo survived) & wait", false, &fd);
    struct process_limits limits = {.timeout_ms = 1, .kill_group = true};
    assert_int_equal(process_wait(&(struct process){.argv = SHELL("")}, pid, &limits, NULL),
                     ERR_TIMEOUT);
    assert_int_equal(read(fd, &byte, 1), 0);
}

static void a_canceled_foreground_child_can_clean_up(void **state)
{
    (void)state;
    cleanup_close int fd = -1;
    char byte;
    atomic_bool cancel = true;
    pid_t pid = start_ready("trap 'printf x; exit' TERM; echo; while :; do :; done", true, &fd);
    struct process p = {.argv = SHELL(""), .foreground = true};
    assert_int_equal(process_wait(&p, pid, &(struct process_limits){.cancel = &cancel}, NULL),
                     ERR_CANCELED);
    assert_int_equal(read(fd, &byte, 1), 1);
}

static void only_a_foreground_child_inherits_session_descriptors_and_ignored_signals(void **state)
{
    (void)state;
    cleanup_close int fd = open("/dev/null", O_RDONLY);
    cleanup_free char *has_fd = str_printf("test -e /proc/$$/fd/%d", fd);
    cleanup_free char *same_session =
        str_printf("test $(cut -d' ' -f6 /proc/$$/stat) = %d", getsid(0));
    const char *const scripts[] = {has_fd, same_session, "kill -USR1 $$"};
    signal(SIGUSR1, SIG_IGN);
    for (size_t i = 0; i < ARRAY_SIZE(scripts); i++) {
        struct process p = {.argv = SHELL(scripts[i])};
        assert_true(run(p, (struct process_io){0}) > 0);
        p.foreground = true;
        assert_int_equal(run(p, (struct process_io){0}), 0);
    }
    signal(SIGUSR1, SIG_DFL);
}

static void count_errors(void *arg, struct buf *errors)
{
    *(size_t *)arg += errors->len;
    buf_reset(errors);
}

static void errors_that_are_passed_on_have_no_cap(void **state)
{
    (void)state;
    cleanup_buf struct buf errors = BUF_INIT;
    size_t n = 0;
    assert_int_equal(
        run((struct process){.argv = SHELL("head -c 300000 /dev/zero >&2")},
            (struct process_io){
                .errors = &errors, .max_bytes = 10, .on_errors = count_errors, .arg = &n}),
        0);
    assert_int_equal(n, 300000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_exit_status_is_reported_as_a_shell_does),
        cmocka_unit_test(a_missing_program_is_not_found),
        cmocka_unit_test(stdout_and_stderr_are_separate_unless_merged),
        cmocka_unit_test(large_input_is_sent_while_output_is_read),
        cmocka_unit_test(output_beyond_the_cap_is_dropped_or_refused),
        cmocka_unit_test(a_grandchild_that_keeps_the_output_open_is_not_waited_for),
        cmocka_unit_test(errors_that_are_passed_on_have_no_cap),
        cmocka_unit_test(a_timeout_can_kill_the_whole_group),
        cmocka_unit_test(a_canceled_foreground_child_can_clean_up),
        cmocka_unit_test(only_a_foreground_child_inherits_session_descriptors_and_ignored_signals),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
