/* SPDX-License-Identifier: Apache-2.0 */
/*
 * gvisor_stand_in - the process that represents one container of a gVisor sandbox (protocol.h).
 *
 * A shim needs a child that takes the container's signals and ends with its exit code, but runsc
 * has only one process for the whole sandbox.
 *
 *     stand-in ─► "runsc kill" for each signal
 *         └─► keeper ─► "runsc wait", then "runsc delete"
 *
 * Only "runsc wait" is in the container's cgroup. So when that cgroup is killed, the keeper lives
 * to end the container in the sandbox, and the shim sees an exit only after that.
 */
#include "runtime/shim/shim.h"

#include "runtime/shim/protocol.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define EXIT_STATUS "\"exitStatus\":"

enum {
    KILLED = 128 + SIGKILL,
};

struct member {
    char *runsc, *root, *id, *procs;
};

[[noreturn]] static void become_runsc(const struct member *m, const char *command,
                                      const char *first, const char *second)
{
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    execl(m->runsc, m->runsc, "--root", m->root, command, first, second, NULL);
    _exit(1);
}

static bool succeeds(pid_t child)
{
    int status;
    return child > 0 && waitpid(child, &status, 0) == child && status == 0;
}

/* Returns the container's exit code, or KILLED if the sandbox did not tell it. */
static int await_exit(const struct member *m)
{
    int ends[2];
    char text[256] = "";
    if (pipe2(ends, O_CLOEXEC) < 0)
        return KILLED;
    pid_t waiter = fork();
    if (waiter == 0) {
        if (write(open(m->procs, O_WRONLY | O_CLOEXEC), "0", 1) < 0 ||
            dup2(ends[1], STDOUT_FILENO) < 0)
            _exit(1);
        become_runsc(m, "wait", m->id, NULL);
    }
    close(ends[1]);
    const bool told = succeeds(waiter) && read(ends[0], text, sizeof(text) - 1) > 0;
    const char *code = told ? strstr(text, EXIT_STATUS) : NULL;
    return code ? (int)(strtol(code + strlen(EXIT_STATUS), NULL, 10) & 0xff) : KILLED;
}

/* Deleting also kills what the first process left in a shared PID namespace. */
static int keep(const struct member *m)
{
    const int code = await_exit(m);
    pid_t child = fork();
    if (child == 0)
        become_runsc(m, "delete", "--force", m->id);
    succeeds(child);
    return code;
}

static int stand_in(const struct member *m, const sigset_t *all)
{
    /* What runsc says from now on does not belong in the container's log. */
    const int null = open("/dev/null", O_RDWR | O_CLOEXEC);
    for (int fd = 0; fd <= STDERR_FILENO; fd++)
        dup2(null, fd);
    const pid_t keeper = fork();
    if (keeper <= 0)
        return keep(m);
    for (;;) {
        char text[16];
        int status, number = sigwaitinfo(all, NULL);
        snprintf(text, sizeof(text), "%d", number);
        if (number > 0 && number != SIGCHLD && fork() == 0)
            become_runsc(m, "kill", m->id, text);
        for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;)
            if (pid == keeper)
                return WIFEXITED(status) ? WEXITSTATUS(status) : KILLED;
    }
}

int shim_gvisor_main(int argc, char **argv)
{
    const struct member m = {.runsc = argv[SHIM_GVISOR_RUNSC],
                             .root = argv[SHIM_GVISOR_ROOT],
                             .id = argv[argc - 1],
                             .procs = argv[SHIM_GVISOR_PROCS]};
    pid_t pid = fork();
    if (pid == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        execv(m.runsc, &argv[SHIM_GVISOR_RUNSC]);
        _exit(1);
    }
    if (!succeeds(pid))
        return 1;
    sigset_t all;
    sigfillset(&all);
    sigprocmask(SIG_SETMASK, &all, NULL);
    if ((pid = fork()) == 0)
        _exit(stand_in(&m, &all));
    /* runsc has written the pid of the sandbox there. */
    const int file = open(SHIM_FILE_PID, O_WRONLY | O_TRUNC | O_CLOEXEC);
    return pid < 0 || dprintf(file, "%d", (int)pid) < 0;
}
