/* SPDX-License-Identifier: Apache-2.0 */
/* A dump's script in real shells. */
#include "node/backup/offsite/dump.h"

#include "base/base.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

static int exit_code(char *shell, char *script, char *path)
{
    cleanup_free const char **argv = dump_arguments((char *[]){shell, "-c", script}, 3);
    int status;
    pid_t pid = fork();
    if (pid == 0) {
        int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
        dup2(null, STDOUT_FILENO);
        dup2(null, STDERR_FILENO);
        execve(argv[0], (char *const *)(uintptr_t)argv, (char *[]){path, NULL});
        _exit(126);
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    return WEXITSTATUS(status);
}

static void a_script_fails_with_any_of_its_commands(void **state)
{
    static char *shells[] = {"/bin/sh", "/bin/bash"};
    static char path[] = "PATH=/usr/bin:/bin";
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(shells); i++) {
        assert_int_equal(exit_code(shells[i], "echo 'a b' | cat", path), 0);
        assert_int_equal(exit_code(shells[i], "(exit 3) | cat", path), 3);
        assert_int_equal(exit_code(shells[i], "(exit 4); echo more", path), 4);
        assert_int_equal(exit_code(shells[i], "false || echo fine", path), 0);
    }
}

static void without_bash_a_failure_in_a_pipe_still_does_not_pass(void **state)
{
    (void)state;
    assert_int_not_equal(exit_code("/bin/sh", "false | true", "PATH=/none"), 0);
    assert_int_equal(exit_code("/bin/sh", "false || echo 'a|b' \"c|d\" e\\|f", "PATH=/none"), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_script_fails_with_any_of_its_commands),
        cmocka_unit_test(without_bash_a_failure_in_a_pipe_still_does_not_pass),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
