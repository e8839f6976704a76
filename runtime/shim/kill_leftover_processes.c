/* SPDX-License-Identifier: Apache-2.0 */
/*
 * kill_leftover_processes - kill what outlives a container's first process. The kernel does that
 * only for process 1 of a PID namespace.
 */
#include "runtime/shim/shim.h"

#include "runtime/shim/protocol.h"

#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum {
    KILL_MAX_MS = 5000, /* one may hang on a device; removing the container tries again */
};

/* Since Linux 5.14, on cgroup v2. It also reaches frozen processes and the groups below. */
static bool kill_at_once(int group_fd)
{
    int fd = openat(group_fd, "cgroup.kill", O_WRONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    bool done = write(fd, "1", 1) == 1;
    close(fd);
    return done;
}

/* True if the group has processes. Unless they are @dying, the first few hundred get SIGKILL. */
static bool kill_listed(int group_fd, bool dying)
{
    char text[4096];
    if (!shim_read_text(group_fd, "cgroup.procs", text, sizeof(text)))
        return false;
    /* A number without its newline was cut short, and would be another process's. */
    for (char *line = text, *end; !dying && (end = strchr(line, '\n')); line = end + 1) {
        long pid = strtol(line, NULL, 10);
        if (pid > 0)
            kill((pid_t)pid, SIGKILL);
    }
    return true;
}

void shim_kill_leftovers(const struct shim *shim)
{
    char path[SHIM_PATH_MAX];
    if (!shim_read_text(shim->state_fd, SHIM_FILE_CGROUP, path, sizeof(path)))
        return;
    int group_fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (group_fd < 0)
        return;
    int64_t deadline = shim_boot_ms() + KILL_MAX_MS;
    while (kill_listed(group_fd, kill_at_once(group_fd)) && shim_boot_ms() < deadline)
        nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
    close(group_fd);
}
