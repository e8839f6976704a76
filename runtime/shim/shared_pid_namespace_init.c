/* SPDX-License-Identifier: Apache-2.0 */
/*
 * shared_pid_namespace_init - process 1 of a PID namespace that several containers share
 * (protocol.h).
 *
 * Those containers see it, and with CAP_SYS_PTRACE they can follow its /proc links or take it over.
 * So it keeps nothing of the node: it starts again from a read-only mount in an empty root, and
 * then gives up its user, its descriptors and all system calls but three.
 */
#include "runtime/shim/shim.h"

#include "runtime/shim/protocol.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

enum {
    NOBODY = 65535, /* as in Kubernetes' pause image */
    HALT_POLL_MS = 100,
};

/* From <linux/filter.h> and <linux/seccomp.h>, which musl does not have. */
struct instruction {
    uint16_t code;
    uint8_t if_true, if_false;
    uint32_t value;
};
enum {
    LOAD_WORD = 0x20,
    JUMP_IF_EQUAL = 0x15,
    RETURN = 0x06,
    MODE_FILTER = 2,
    VERDICT_ERRNO = 0x00050000,
    VERDICT_ALLOW = 0x7fff0000,
};

static void require(struct shim *shim, bool ok, const char *what)
{
    if (!ok)
        shim_give_up(shim, what, errno);
}

static void enter(struct shim *shim, const char *path, int kind)
{
    if (!*path)
        return;
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    require(shim, fd >= 0 && setns(fd, kind) == 0, path);
}

/* @proc is the node's /proc, which has the process ID that the node sees. */
static void write_identity(struct shim *shim, int proc, int file)
{
    char text[1024];
    require(shim, shim_read_text(proc, "self/stat", text, sizeof(text)), "read /proc");
    require(shim, write(file, text, strlen(text)) == (ssize_t)strlen(text), "write its identity");
}

/* /proc is only a directory that every node has. */
static void enter_empty_root(struct shim *shim, const char *program)
{
    const unsigned long sealed = MS_REMOUNT | MS_BIND | MS_RDONLY | MS_NOSUID | MS_NODEV;
    const char *copy = "/proc" SHIM_PAUSE_PATH;
    require(shim,
            unshare(CLONE_NEWNS) == 0 && mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0,
            "create mount namespace");
    require(shim,
            mount("tmpfs", "/proc", "tmpfs", 0, "size=4k,mode=555") == 0 &&
                mknod(copy, S_IFREG | 0555, 0) == 0 &&
                mount(program, copy, NULL, MS_BIND, NULL) == 0 &&
                mount(NULL, copy, NULL, sealed, NULL) == 0 &&
                mount(NULL, "/proc", NULL, sealed, NULL) == 0,
            "create an empty root");
    require(shim,
            chdir("/proc") == 0 && syscall(SYS_pivot_root, ".", ".") == 0 &&
                umount2(".", MNT_DETACH) == 0 && chdir("/") == 0,
            "enter an empty root");
}

int shim_hold_main(struct shim *shim, char **argv)
{
    shim->status_fd = SHIM_FD_STATUS;
    enter(shim, argv[SHIM_HOLD_NETWORK], CLONE_NEWNET);
    enter(shim, argv[SHIM_HOLD_IPC], CLONE_NEWIPC);
    enter(shim, argv[SHIM_HOLD_UTS], CLONE_NEWUTS);
    /* In a user namespace, it could neither open these nor make its root. */
    const char *users = argv[SHIM_HOLD_USER];
    const int user = *users ? open(users, O_RDONLY | O_CLOEXEC) : -1;
    const int proc = open("/proc", O_PATH | O_DIRECTORY | O_CLOEXEC);
    const int file =
        open(argv[SHIM_HOLD_FILE], O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    require(shim, file >= 0, argv[SHIM_HOLD_FILE]);
    enter_empty_root(shim, argv[SHIM_HOLD_PROGRAM]);
    require(shim, !*users || (setns(user, CLONE_NEWUSER) == 0 && setgid(0) == 0 && setuid(0) == 0),
            users);
    require(shim, unshare(CLONE_NEWPID) == 0, "create PID namespace");
    pid_t pid = fork();
    require(shim, pid >= 0, "fork");
    if (pid > 0)
        return 0;
    write_identity(shim, proc, file);
    execve(SHIM_PAUSE_PATH, (char *[]){(char[]){SHIM_PAUSE_PATH}, NULL}, (char *[]){NULL});
    shim_give_up(shim, "start " SHIM_PAUSE_PATH, errno);
}

/* The architecture is not checked: under another one these numbers need privileges too. */
static void forbid_system_calls(void)
{
    const struct instruction filter[] = {
        {LOAD_WORD, 0, 0, 0},
        {JUMP_IF_EQUAL, 3, 0, SYS_rt_sigtimedwait},
        {JUMP_IF_EQUAL, 2, 0, SYS_kill},
        {JUMP_IF_EQUAL, 1, 0, SYS_exit_group},
        {RETURN, 0, 0, VERDICT_ERRNO | EPERM},
        {RETURN, 0, 0, VERDICT_ALLOW},
    };
    const struct {
        unsigned short n;
        const struct instruction *filter;
    } program = {sizeof(filter) / sizeof(filter[0]), filter};
    prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    prctl(PR_SET_SECCOMP, MODE_FILTER, &program);
}

/* Fills in @term for await_shutdown(). */
static void act_as_init(sigset_t *term)
{
    sigemptyset(term);
    sigaddset(term, SIGTERM);
    sigprocmask(SIG_SETMASK, term, NULL);
    signal(SIGCHLD, SIG_IGN); /* so the kernel reaps the orphans */
}

/* A sender outside the namespace has no ID in it: the node is shutting down. */
static void await_shutdown(const sigset_t *term)
{
    siginfo_t info;
    while (sigwaitinfo(term, &info) != SIGTERM || info.si_pid != 0 || info.si_code != SI_USER)
        ;
}

int shim_idle_main(void)
{
    sigset_t term;
    act_as_init(&term);
    await_shutdown(&term);
    /* This exit kills the pod's containers, and it cannot see whether they have ended. */
    sleep(SHIM_HALT_MS / 1000);
    return 0;
}

int shim_pause_main(struct shim *shim)
{
    sigset_t term;
    shim->status_fd = SHIM_FD_STATUS;
    act_as_init(&term);
    require(shim, setgroups(0, NULL) == 0 && setgid(NOBODY) == 0 && setuid(NOBODY) == 0,
            "drop privileges");
    /* If the caller is gone, its successor may have cleaned up before the file was there. */
    if (write(SHIM_FD_STATUS, "S 1\n", 4) != 4)
        return 1;
    for (int fd = 0; fd <= SHIM_FD_STATUS; fd++)
        close(fd);
    forbid_system_calls();
    await_shutdown(&term);
    /* The containers were told too, and this exit would kill them. */
    for (int ms = 0; ms < SHIM_HALT_MS && (kill(-1, 0) == 0 || errno != ESRCH); ms += HALT_POLL_MS)
        sigtimedwait(&term, NULL, &(struct timespec){.tv_nsec = HALT_POLL_MS * 1000000L});
    return 0;
}
