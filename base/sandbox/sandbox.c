/* SPDX-License-Identifier: Apache-2.0 */
#include "base/sandbox/sandbox.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/sandbox/sandbox_steps.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

enum {
    FIRST_KEPT_FD = 3,
    KEPT_FDS_MAX = SANDBOX_GROUPS_MAX + 2,
    LOWEST_NICE = 19,
    IOPRIO_OF_PROCESS = 1,
    LOWEST_IOPRIO = 2 << 13 | 7, /* of the best-effort class; the idle class can starve */
};

/* --- steps, with the contract of sandbox_steps.h ---------------------------------------------- */

static int namespaces_of(const struct sandbox *box)
{
    return CLONE_NEWNS | CLONE_NEWIPC | CLONE_NEWUTS | (box->offline ? CLONE_NEWNET : 0);
}

static const char *move_in(const struct sandbox *box)
{
    if (box->host_name && sethostname(box->host_name, strlen(box->host_name)) < 0)
        return "set the host name";
    if (box->expendable) {
        const int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
        if (fd < 0 || write(fd, "1000", 4) < 0)
            return "oom_score_adj";
        close(fd);
    }
    return sandbox_steps_attach_root(box);
}

static const char *set_limits(const struct sandbox_limits *limits)
{
    const struct {
        int resource;
        int64_t value;
    } wanted[] = {{RLIMIT_CPU, limits->cpu_s},         {RLIMIT_FSIZE, limits->file_bytes},
                  {RLIMIT_DATA, limits->data_bytes},   {RLIMIT_AS, limits->address_bytes},
                  {RLIMIT_NOFILE, limits->open_files}, {RLIMIT_NPROC, limits->processes}};
    struct rlimit limit;
    for (size_t i = 0; i < ARRAY_SIZE(wanted); i++) {
        if (wanted[i].value <= 0)
            continue;
        if (getrlimit(wanted[i].resource, &limit) < 0)
            return "read a resource limit";
        if (limit.rlim_max > (rlim_t)wanted[i].value)
            limit.rlim_max = (rlim_t)wanted[i].value;
        limit.rlim_cur = limit.rlim_max;
        if (setrlimit(wanted[i].resource, &limit) < 0)
            return "set a resource limit";
    }
    if (getrlimit(RLIMIT_CORE, &limit) < 0 ||
        setrlimit(RLIMIT_CORE, &(struct rlimit){0, limit.rlim_max}) < 0)
        return "forbid core dumps";
    return NULL;
}

/* The C library's wrappers would try to tell the threads of the parent. */
static const char *change_user(uid_t id)
{
    if (syscall(SYS_setgroups, 0, NULL) < 0 || syscall(SYS_setresgid, id, id, id) < 0 ||
        syscall(SYS_setresuid, id, id, id) < 0)
        return "change the user";
    return NULL;
}

static const char *drop_rights(const struct sandbox_rights *rights)
{
    const uint64_t keep = rights->user ? 0 : rights->capabilities;
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct data[2];
    /* Root's capabilities after exec are those of the bounding and inheritable sets. */
    for (int cap = 0; prctl(PR_CAPBSET_READ, cap, 0, 0, 0) >= 0; cap++)
        if (!(keep >> cap & 1) && prctl(PR_CAPBSET_DROP, cap, 0, 0, 0) < 0)
            return "drop capabilities";
    /* Unsharing CLONE_THREAD does nothing, but fails if other threads would stay root. */
    if (rights->user && (unshare(CLONE_THREAD) < 0 || change_user(rights->user) ||
                         prctl(PR_SET_DUMPABLE, 0, 0, 0, 0) < 0))
        return "change the user";
    if (syscall(SYS_capget, &header, data) < 0)
        return "read capabilities";
    for (int i = 0; i < 2; i++) {
        const uint32_t kept = data[i].permitted & (uint32_t)(keep >> (32 * i));
        data[i] = (struct __user_cap_data_struct){.effective = kept, .permitted = kept};
    }
    if (syscall(SYS_capset, &header, data) < 0 || prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0)
        return "drop capabilities";
    return sandbox_steps_filter_calls(rights->calls);
}

/* --- confining the caller --------------------------------------------------------------------- */

int sandbox_enter(const struct sandbox *box, struct err *err)
{
    if (box->failure.code < 0)
        return err_set_from(err, &box->failure, box->failure.code, "%s", box->failure.msg);
    const char *failed = unshare(namespaces_of(box)) < 0 ? "create namespaces" : move_in(box);
    if (!failed)
        failed = sandbox_steps_change_root(box);
    return failed ? err_errno(err, errno, "cannot set up the sandbox of %s: %s", box->name, failed)
                  : 0;
}

int sandbox_set_limits(const struct sandbox_limits *limits, struct err *err)
{
    const char *failed = set_limits(limits);
    return failed ? err_errno(err, errno, "%s", failed) : 0;
}

int sandbox_drop_rights(const struct sandbox_rights *rights, struct err *err)
{
    const char *failed = drop_rights(rights);
    return failed ? err_errno(err, errno, "%s", failed) : 0;
}

/* --- starting a program ----------------------------------------------------------------------- */

static void end_if_failed(const struct sandbox *box, const char *failed)
{
    if (!failed)
        return;
    const char *parts[] = {"Error: cannot set up the sandbox of ",
                           box->name,
                           ": ",
                           failed,
                           ": ",
                           strerrordesc_np(errno),
                           "\n"};
    for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
        fd_write_all(STDERR_FILENO, parts[i], strlen(parts[i]));
    _exit(SANDBOX_FAILED);
}

/* Make @fds the descriptors from @first on. */
static const char *place_fds(const int *fds, size_t n, int first, int flags)
{
    int copies[KEPT_FDS_MAX];
    for (size_t i = 0; i < n; i++)
        copies[i] = fcntl(fds[i], F_DUPFD, FIRST_KEPT_FD + KEPT_FDS_MAX);
    for (size_t i = n; i-- > 0;)
        if (dup3(copies[i], first + (int)i, flags) < 0)
            return "pass on descriptors";
    return NULL;
}

/* The daemon's descriptors are closed first: a starved child would keep its sockets and locks.
 * Afterwards the user namespace is open as FIRST_KEPT_FD. */
static const char *join_groups(const struct sandbox_program *p)
{
    int kept[KEPT_FDS_MAX];
    size_t n = 0;
    if (p->namespaces)
        kept[n++] = p->namespaces->user_fd;
    const size_t first_group = n;
    for (size_t i = 0; i < p->groups_n; i++)
        kept[n++] = p->group_fds[i];
    if (place_fds(kept, n, FIRST_KEPT_FD, O_CLOEXEC) ||
        syscall(SYS_close_range, FIRST_KEPT_FD + n, ~0U, 0) < 0)
        return "close descriptors";
    for (size_t i = first_group; i < n; i++)
        if (write(FIRST_KEPT_FD + (int)i, "0", 1) < 0)
            return "enter the cgroup";
    if (p->background) {
        setpriority(PRIO_PROCESS, 0, LOWEST_NICE);
        syscall(SYS_ioprio_set, IOPRIO_OF_PROCESS, 0, LOWEST_IOPRIO);
    }
    return unshare(CLONE_NEWCGROUP) < 0 ? "create a cgroup namespace" : NULL;
}

static const char *enter_user_namespace(void)
{
    if (setns(FIRST_KEPT_FD, CLONE_NEWUSER) < 0 || change_user(0))
        return "enter the user namespace";
    /* This locks the mounts so far: what is read-only stays so. */
    return unshare(CLONE_NEWNS | CLONE_NEWUTS | CLONE_NEWIPC) < 0 ? "lock the mounts" : NULL;
}

[[noreturn]] static void run_child(const struct sandbox *box, const struct sandbox_program *p)
{
    struct pollfd reader = {.fd = STDERR_FILENO};
    struct sandbox_rights rights = p->rights;
    sigset_t none;
    rights.calls |= SANDBOX_CALLS_EXEC;
    end_if_failed(box, place_fds(p->stdio, ARRAY_SIZE(p->stdio), 0, 0));
    setsid();
    umask(p->umask);
    if (p->namespaces && setns(p->namespaces->net_fd, CLONE_NEWNET) < 0)
        end_if_failed(box, "enter the network namespace");
    end_if_failed(box, move_in(box));
    end_if_failed(box, join_groups(p));
    end_if_failed(box, sandbox_steps_change_root(box));
    end_if_failed(box, set_limits(&p->limits));
    end_if_failed(box, p->namespaces ? enter_user_namespace() : drop_rights(&rights));
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 || poll(&reader, 1, 0) > 0) /* the parent is gone */
        _exit(SANDBOX_FAILED);
    signal(SIGINT, SIG_DFL);
    signal(SIGPIPE, SIG_DFL);
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    syscall(SYS_execve, p->argv[0], p->argv, box->environment);
    end_if_failed(box, p->argv[0]);
    _exit(SANDBOX_FAILED);
}

pid_t sandbox_start(struct sandbox *box, const struct sandbox_program *program, struct err *err)
{
    check(program->groups_n <= SANDBOX_GROUPS_MAX);
    if (box->failure.code < 0)
        return err_set_from(err, &box->failure, box->failure.code, "%s", box->failure.msg);
    LIST_ADD(box->environment) = NULL;
    box->environment_n--;
    const pid_t pid =
        (pid_t)syscall(SYS_clone, namespaces_of(box) | CLONE_NEWPID | SIGCHLD, NULL, NULL, NULL, 0);
    if (pid == 0)
        run_child(box, program);
    return pid < 0 ? err_errno(err, errno, "start %s", box->name) : pid;
}
