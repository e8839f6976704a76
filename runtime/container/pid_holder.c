/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/container/pid_holder.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/os/process.h"
#include "runtime/common/internal.h"
#include "runtime/container/lifecycle/shim_answer.h"
#include "runtime/shim/protocol.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

enum {
    STOP_WAIT_MS = 10000,
    STAT_MAX = 4096,
    FIELDS_BEFORE_START = 19, /* from the state to the start time (proc(5)) */
};

/* The process ID and start time together never name another process. */
struct identity {
    pid_t pid;
    unsigned long long started;
    char state;
};

static bool read_identity(const char *path, struct identity *ret)
{
    cleanup_buf struct buf text = BUF_INIT;
    if (file_read(path, STAT_MAX, &text, NULL) < 0)
        return false;
    const char *name_end = strrchr(str_or_empty(text.data), ')');
    const char *field = name_end ? strchr(name_end, ' ') : NULL;
    for (int i = 0; field && i < FIELDS_BEFORE_START; i++)
        field = strchr(field + 1, ' ');
    if (!field)
        return false;
    *ret = (struct identity){.pid = (pid_t)strtol(text.data, NULL, 10),
                             .started = strtoull(field, NULL, 10),
                             .state = name_end[2]};
    return true;
}

pid_t pid_holder_pid(const char *file)
{
    struct identity noted, now;
    if (!read_identity(file, &noted) || noted.pid <= 0)
        return 0;
    cleanup_free char *path = str_printf("/proc/%d/stat", (int)noted.pid);
    bool runs = read_identity(path, &now) && now.started == noted.started && now.state != 'Z' &&
                now.state != 'X';
    return runs ? noted.pid : 0;
}

/* Like the shims it is not in the caller's cgroup, so stopping the caller's unit spares it. */
static int launch(struct runtime *rt, const char *file,
                  const struct pid_holder_namespaces *namespaces, int status_fd, struct err *err)
{
    cleanup_free char *program = str_printf("%s/wherry-shim", rt->program_dir);
    cleanup_free char *shims = str_printf("%s/shim", rt->cgroup_parent);
    const char *argv[SHIM_HOLD_ARGS + 1] = {
        [SHIM_HOLD_PROGRAM] = program,
        [SHIM_HOLD_MODE] = SHIM_MODE_HOLD,
        [SHIM_HOLD_DASHES] = "--",
        [SHIM_HOLD_FILE] = file,
        [SHIM_HOLD_NETWORK] = str_or_empty(namespaces->network),
        [SHIM_HOLD_IPC] = str_or_empty(namespaces->ipc),
        [SHIM_HOLD_UTS] = str_or_empty(namespaces->uts),
        [SHIM_HOLD_USER] = str_or_empty(namespaces->user),
    };
    int rv = cgroup_make(rt, shims, err);
    if (rv < 0)
        return rv;
    int join_fds[CGROUP_MOUNTS_MAX];
    size_t join_n = cgroup_open_procs(rt, shims, join_fds);
    struct process p = {
        .argv = argv, .keep_fds = &status_fd, .keep_n = 1, .join_fds = join_fds, .join_n = join_n};
    rv = process_start(&p, 1, err);
    for (size_t i = 0; i < join_n; i++)
        close(join_fds[i]);
    return rv;
}

int pid_holder_start(struct runtime *rt, const char *file,
                     const struct pid_holder_namespaces *namespaces, struct err *err)
{
    int pipes[2];
    if (pid_holder_pid(file) > 0)
        return err_set(err, ERR_EXISTS,
                       "cannot create the pod's PID namespace: it already exists (recorded in %s)",
                       file);
    if (pipe2(pipes, O_CLOEXEC) < 0)
        return err_errno(err, errno, "create pipe");
    cleanup_close int answer = pipes[0];
    int rv = launch(rt, file, namespaces, pipes[1], err);
    close(pipes[1]);
    if (rv == 0)
        rv = shim_answer_read(answer, SHIM_START_MAX_MS, "", err);
    if (rv == 0)
        return 0;
    pid_holder_stop(file, NULL);
    return err_wrap(err, "create the pod's PID namespace");
}

int pid_holder_stop(const char *file, struct err *err)
{
    const pid_t pid = pid_holder_pid(file);
    cleanup_close int fd = pid > 0 ? (int)syscall(SYS_pidfd_open, pid, 0) : -1;
    if (pid > 0 && fd < 0 && errno != ESRCH)
        return err_errno(err, errno, "open process %d", (int)pid);
    /* The second look shows that the descriptor is the holder's. */
    if (fd >= 0 && pid_holder_pid(file) == pid) {
        struct pollfd end = {.fd = fd, .events = POLLIN};
        syscall(SYS_pidfd_send_signal, fd, SIGKILL, NULL, 0);
        if (TEMP_FAILURE_RETRY(poll(&end, 1, STOP_WAIT_MS)) <= 0)
            return err_set(err, ERR_TIMEOUT,
                           "processes in the pod's PID namespace did not exit after SIGKILL; they "
                           "may be frozen, or blocked on a device or network file system");
    }
    if (unlink(file) < 0 && errno != ENOENT)
        return err_errno(err, errno, "remove %s", file);
    return 0;
}
