/* SPDX-License-Identifier: Apache-2.0 */
#include "base/os/process.h"

#include "base/base.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/close_range.h>
#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    HIGH_FD = 64, /* above every descriptor that a child is given */
};

/* From here to exec the child calls nothing but the kernel, and writes only to its stack: it shares
 * the parent's memory. */

static pid_t make_child(const struct process *p, const sigset_t *mask, int report_fd, int detached);

/* A foreground child keeps the ignored signals and @mask, the caller's blocked ones. */
static void reset_signals(bool foreground, const sigset_t *mask)
{
    /* By system call: the C library keeps 32 and 33 for itself, yet may have inherited them
     * ignored. All zero is the kernel's struct for SIG_DFL; the handler is its first field. */
    static const unsigned long action[4];
    for (int sig = 1; sig < NSIG; sig++) {
        unsigned long old[4] = {0};
        if (foreground)
            syscall(SYS_rt_sigaction, sig, NULL, old, NSIG / 8);
        if (old[0] != (uintptr_t)SIG_IGN)
            syscall(SYS_rt_sigaction, sig, action, NULL, NSIG / 8);
    }
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, foreground ? mask : &none, NULL);
}

static int copy_high(int fd)
{
    if (fd != PROCESS_NULL)
        return fcntl(fd, F_DUPFD_CLOEXEC, HIGH_FD);
    int null_fd = open("/dev/null", O_RDWR | O_CLOEXEC);
    if (null_fd < 0)
        return -1;
    fd = fcntl(null_fd, F_DUPFD_CLOEXEC, HIGH_FD);
    close(null_fd);
    return fd;
}

/* Bring the descriptors to 0, 1, 2, … in order. They are moved out of the way first. An isolated
 * child closes the rest, except for @report_fd. */
static int place_fds(const struct process *p, int report_fd)
{
    int high[3 + PROCESS_FDS_MAX];
    int n = 3 + (int)p->keep_n;
    for (int i = 0; i < n; i++) {
        int fd = i >= 3 ? p->keep_fds[i - 3] : p->stdio ? p->stdio[i] : PROCESS_NULL;
        high[i] = fd == PROCESS_INHERIT ? i : copy_high(fd);
        if (high[i] < 0)
            return -errno;
    }
    for (int i = 0; i < n; i++) {
        if (high[i] != i && dup2(high[i], i) < 0)
            return -errno;
    }
    if (!p->foreground && (syscall(SYS_close_range, n, report_fd - 1, 0) < 0 ||
                           syscall(SYS_close_range, report_fd + 1, ~0U, 0) < 0))
        return -errno;
    return 0;
}

static int hide_mount(const char *path)
{
    if (unshare(CLONE_NEWNS) < 0 || mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) < 0)
        return -errno;
    return umount2(path, MNT_DETACH) < 0 && errno != EINVAL ? -errno : 0;
}

[[noreturn]] static void child(const struct process *p, const sigset_t *mask, int report_fd,
                               int detached)
{
    int rv = 0;
    reset_signals(p->foreground, mask);
    if (!p->foreground)
        setsid();
    if (p->normal_priority && getpriority(PRIO_PROCESS, 0) < 0)
        setpriority(PRIO_PROCESS, 0, 0);
    for (size_t i = 0; i < p->join_n && rv == 0; i++)
        rv = write(p->join_fds[i], "0", 1) < 0 ? -errno : 0;
    if (rv == 0 && detached) {
        struct process joined = *p;
        joined.join_n = 0;
        if (make_child(&joined, mask, report_fd, 0) > 0)
            _exit(0);
        rv = -errno;
    }
    if (rv == 0 && p->hide)
        rv = hide_mount(p->hide);
    /* Report a failed exec through a descriptor that a successful one closes. */
    int report = copy_high(report_fd);
    if (rv == 0)
        rv = report < 0 ? -errno : place_fds(p, report);
    if (rv == 0) {
        execve(p->program, (char *const *)(uintptr_t)p->argv,
               p->environment ? (char *const *)(uintptr_t)p->environment : environ);
        rv = -errno;
    }
    ssize_t n = write(report < 0 ? report_fd : report, &rv, sizeof(rv));
    _exit(n == sizeof(rv) ? 127 : 126);
}

/* Not by fork(): that stops all threads while it copies the memory map, and then each page faults
 * at its next write. Never inlined, since AddressSanitizer keeps one return address for nested
 * calls of vfork(). */
__attribute__((noinline)) static pid_t make_child(const struct process *p, const sigset_t *mask,
                                                  int report_fd, int detached)
{
    /* NOLINTBEGIN(clang-analyzer-*fork): see above */
    pid_t pid = vfork();
    if (pid == 0)
        child(p, mask, report_fd, detached);
    /* NOLINTEND(clang-analyzer-*fork) */
    return pid;
}

/* Not left to execvp(), which hands a binary for another architecture to the shell. */
static char *find_program(const char *name)
{
    if (strchr(name, '/'))
        return str_copy(name);
    const char *path = getenv("PATH");
    cleanup_free char *directories = str_copy(path ? path : "/bin:/usr/bin");
    for (char *rest = directories, *directory; (directory = strsep(&rest, ":"));) {
        cleanup_free char *file = str_printf("%s/%s", *directory ? directory : ".", name);
        struct stat st;
        if (stat(file, &st) == 0 && S_ISREG(st.st_mode) && access(file, X_OK) == 0)
            return steal(&file);
    }
    return NULL;
}

pid_t process_start(const struct process *p, int detached, struct err *err)
{
    check(p->keep_n < PROCESS_FDS_MAX);
    cleanup_free char *program = find_program(p->program ? p->program : p->argv[0]);
    if (!program)
        return err_errno(err, ENOENT, "start %s", p->argv[0]);
    struct process found = *p;
    found.program = program;
    int pipes[2];
    if (pipe2(pipes, O_CLOEXEC) < 0)
        return err_errno(err, errno, "start %s: create pipe", p->argv[0]);
    cleanup_close int report = pipes[0];
    /* No handler of this process may run in the child before it has put them off. */
    sigset_t all, old;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &old);
    pid_t pid = make_child(&found, &old, pipes[1], detached);
    int fork_errno = errno;
    pthread_sigmask(SIG_SETMASK, &old, NULL);
    close(pipes[1]);
    if (pid < 0)
        return err_errno(err, fork_errno, "start %s: fork", p->argv[0]);
    int failed = 0;
    ssize_t n;
    while ((n = read(report, &failed, sizeof(failed))) < 0 && errno == EINTR)
        ;
    if (detached || n > 0) {
        while (waitpid(pid, NULL, 0) < 0 && errno == EINTR)
            ;
    }
    if (n > 0)
        return err_errno(err, -failed, "start %s", p->argv[0]);
    return detached ? 0 : pid;
}
