/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/import/commands.h"

#include "base/base.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    OUTPUT_MAX = 64 << 20,
};

static volatile sig_atomic_t interrupted;

static void on_signal(int number)
{
    interrupted = number;
}

void import_command_on_interrupt(bool cancel)
{
    static const int signals[] = {SIGINT, SIGTERM, SIGHUP, SIGPIPE};
    struct sigaction action = {.sa_handler = cancel ? on_signal : SIG_IGN};
    for (size_t i = 0; i < ARRAY_SIZE(signals); i++)
        sigaction(signals[i], &action, NULL);
    interrupted = 0;
}

void import_command_add(struct step *step, const char *const *words)
{
    for (; *words; words++) {
        step->words = mem_resize(step->words, step->n + 2, sizeof(*step->words));
        step->words[step->n++] = *words;
        step->words[step->n] = NULL;
    }
}

/* @in and @out are -1 for ours. */
static int start(const char *const *command, int in, int out, pid_t *ret, struct err *err)
{
    posix_spawn_file_actions_t actions;
    if (interrupted)
        return err_set(err, ERR_CANCELED, "interrupted");
    fflush(stdout);
    posix_spawn_file_actions_init(&actions);
    if (in >= 0)
        posix_spawn_file_actions_adddup2(&actions, in, STDIN_FILENO);
    if (out >= 0)
        posix_spawn_file_actions_adddup2(&actions, out, STDOUT_FILENO);
    int rv = posix_spawnp(ret, str_equal(command[0], "wherry") ? "/proc/self/exe" : command[0],
                          &actions, NULL, (char *const *)command, environ);
    posix_spawn_file_actions_destroy(&actions);
    if (rv == ENOENT)
        return err_set(err, ERR_NOTFOUND, "this needs the program '%s', which is not in PATH",
                       command[0]);
    return rv ? err_errno(err, rv, "run %s", command[0]) : 0;
}

static int finish(const char *const *command, pid_t pid, struct err *err)
{
    int status = -1;
    do
        if (interrupted)
            kill(pid, SIGTERM);
    while (waitpid(pid, &status, 0) < 0 && errno == EINTR);
    if (interrupted)
        return err_set(err, ERR_CANCELED, "interrupted");
    return status ? err_set(err, ERR_FAILED, "'%s %s' failed", command[0], command[1]) : 0;
}

/* Start @command with its output in a pipe, which *@ret_fd reads. */
static int start_source(const char *const *command, pid_t *ret, int *ret_fd, struct err *err)
{
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) < 0)
        return err_errno(err, errno, "make a pipe");
    int rv = start(command, -1, ends[1], ret, err);
    close(ends[1]);
    if (rv < 0)
        close(ends[0]);
    else
        *ret_fd = ends[0];
    return rv;
}

static int run(const char *const *command, int in, int out, struct err *err)
{
    pid_t pid = 0;
    int rv = start(command, in, out, &pid, err);
    return rv < 0 ? rv : finish(command, pid, err);
}

int import_command_run(const char *const *command, struct buf *out, struct err *err)
{
    char piece[4096];
    pid_t pid = 0;
    int fd = -1;
    if (!out)
        return run(command, -1, -1, err);
    int rv = start_source(command, &pid, &fd, err);
    if (rv < 0)
        return rv;
    for (ssize_t n; out->len <= OUTPUT_MAX && (n = read(fd, piece, sizeof(piece))) > 0;)
        buf_append(out, piece, (size_t)n);
    close(fd);
    rv = finish(command, pid, err);
    if (out->len > OUTPUT_MAX)
        return err_set(err, ERR_TOOBIG, "'%s %s' prints more than 64 MiB", command[0], command[1]);
    return rv;
}

int import_command_filter(const char *const *command, int in, int out, struct err *err)
{
    return run(command, in, out, err);
}

int import_command_run_quietly(const char *const *command, struct err *err)
{
    cleanup_close int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
    return run(command, -1, null, err);
}

int import_command_pipe(const char *const *from, const char *const *to, struct err *err)
{
    cleanup_close int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
    struct err later;
    pid_t source = 0;
    int fd = -1;
    int rv = start_source(from, &source, &fd, err);
    if (rv < 0)
        return rv;
    rv = run(to, fd, null, err);
    close(fd);
    int source_rv = finish(from, source, rv < 0 ? &later : err);
    return rv < 0 ? rv : source_rv;
}
