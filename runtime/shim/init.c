/* SPDX-License-Identifier: Apache-2.0 */
/*
 * init - process 1 of a container: starts the program, passes signals on to it, reaps whatever
 * ends, and ends as the program did. Without it the program is process 1 itself, to which the
 * kernel delivers no signal it has no handler for, and which would have to reap.
 */
#include "runtime/shim/shim.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

/* Signals that are about this process itself. */
static const int own[] = {SIGFPE, SIGILL, SIGSEGV, SIGBUS, SIGABRT, SIGTRAP, SIGSYS};

_Noreturn static void start(char **argv, const sigset_t *before)
{
    /* A process group of its own, in front of the terminal if there is one: ctrl-c is for it. */
    setpgid(0, 0);
    signal(SIGTTOU, SIG_IGN);
    tcsetpgrp(STDIN_FILENO, getpid());
    signal(SIGTTOU, SIG_DFL);
    signal(SIGTTIN, SIG_DFL);
    sigprocmask(SIG_SETMASK, before, NULL);
    execvp(argv[0], argv);
    int code = errno == ENOENT ? 127 : 126;
    const char *why = strerror(errno);
    const char *parts[] = {SHIM_INIT_FAILURE, argv[0], ": ", why, "\n"};
    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
        ssize_t n = write(STDERR_FILENO, parts[i], strlen(parts[i]));
        (void)n;
    }
    _exit(code);
}

/* Reap all that ended. The exit code once @child did, else -1. */
static int reap(pid_t child)
{
    int status, code = -1;
    for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;)
        if (pid == child)
            code = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
    return code;
}

int shim_init_main(char **argv)
{
    sigset_t all, before;
    sigfillset(&all);
    for (size_t i = 0; i < sizeof(own) / sizeof(own[0]); i++)
        sigdelset(&all, own[i]);
    sigprocmask(SIG_SETMASK, &all, &before);
    signal(SIGTTIN, SIG_IGN);
    pid_t child = fork();
    if (child < 0)
        return 126;
    if (child == 0)
        start(argv, &before);
    for (;;) {
        siginfo_t info;
        int number = sigwaitinfo(&all, &info);
        int code = number == SIGCHLD ? reap(child) : -1;
        if (code >= 0)
            return code;
        if (number > 0 && number != SIGCHLD)
            kill(child, number);
    }
}

/* --- a command that is waited for ----------------------------------------------------------------
 */

enum {
    END_MS = 10000, /* a killed process may first have to finish a read from a slow disk */
};

/* SIGKILL to our children, among them those whose parents have ended (proc(5), "children"). */
static void kill_children(void)
{
    char text[4096];
    int fd = open("/proc/thread-self/children", O_RDONLY | O_CLOEXEC);
    ssize_t n = fd < 0 ? 0 : read(fd, text, sizeof(text) - 1);
    if (fd >= 0)
        close(fd);
    text[n > 0 ? n : 0] = '\0';
    char *at = text, *end;
    for (long pid; (pid = strtol(at, &end, 10)) > 0 && end != at; at = end)
        kill((pid_t)pid, SIGKILL);
}

/* End all that @child started, and reap it. */
static void end_all(pid_t child)
{
    const struct timespec pause = {.tv_nsec = 1000000};
    kill(-child, SIGKILL);
    for (const int64_t end = shim_boot_ms() + END_MS; shim_boot_ms() < end;) {
        pid_t pid = waitpid(-1, NULL, WNOHANG);
        if (pid < 0 && errno == ECHILD)
            return;
        if (pid > 0)
            continue;
        kill_children();
        nanosleep(&pause, NULL);
    }
}

int shim_check_main(char **argv)
{
    int64_t deadline = shim_boot_ms() + strtoll(argv[0], NULL, 10);
    sigset_t ends, before;
    sigemptyset(&ends);
    sigaddset(&ends, SIGCHLD);
    sigaddset(&ends, SIGHUP);
    sigprocmask(SIG_BLOCK, &ends, &before);
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    pid_t child = fork();
    if (child < 0)
        return 126;
    if (child == 0)
        start(argv + 1, &before);
    for (int64_t left; (left = deadline - shim_boot_ms()) > 0;) {
        const struct timespec wait = {.tv_sec = left / 1000, .tv_nsec = left % 1000 * 1000000};
        int number = sigtimedwait(&ends, NULL, &wait);
        if (number == SIGHUP)
            break;
        int code = number == SIGCHLD ? reap(child) : -1;
        if (code >= 0) /* what it left runs on */
            return code;
    }
    end_all(child);
    return 128 + SIGKILL;
}
