/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/shim/shim.h"

#include "runtime/shim/beneath.h"
#include "runtime/shim/protocol.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#ifndef OPEN_TREE_CLONE
#define OPEN_TREE_CLONE   1
#define OPEN_TREE_CLOEXEC O_CLOEXEC
#endif
#ifndef AT_RECURSIVE
#define AT_RECURSIVE 0x8000
#endif
#ifndef MOVE_MOUNT_F_EMPTY_PATH
#define MOVE_MOUNT_F_EMPTY_PATH 0x00000004
#endif

/* Enter the cgroup2 group whose cgroup.procs is @path, so that what the OCI runtime starts is born
 * there even if the runtime itself only manages the version 1 hierarchies. */
static int join_group(const char *path)
{
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    if (fd < 0)
        return -errno;
    int rv = write(fd, "0", 1) < 0 ? -errno : 0;
    close(fd);
    return rv;
}

enum {
    SHARED_MAX = 64,
    SHARED_BYTES = 64 << 10,
};

/* What the container shares with this machine: copies of mounts, which are still one with them. */
static struct {
    size_t n;
    const char *path[SHARED_MAX];
    int fd[SHARED_MAX];
    char text[SHARED_BYTES];
} shared;

static int open_shared(int state_fd)
{
    int file = openat(state_fd, SHIM_FILE_SHARED, O_RDONLY | O_CLOEXEC);
    ssize_t len = file < 0 ? 0 : read(file, shared.text, sizeof(shared.text) - 1);
    if (file >= 0)
        close(file);
    for (char *path = shared.text; path < shared.text + len && shared.n < SHARED_MAX;
         path += strlen(path) + 1) {
        int fd = (int)syscall(SYS_open_tree, AT_FDCWD, path,
                              OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE);
        if (fd < 0)
            return -errno;
        shared.path[shared.n] = path;
        shared.fd[shared.n++] = fd;
    }
    return 0;
}

/* Where the OCI runtime takes them from. */
static int attach_shared(void)
{
    for (size_t i = 0; i < shared.n; i++)
        if (syscall(SYS_move_mount, shared.fd[i], "", AT_FDCWD, shared.path[i],
                    MOVE_MOUNT_F_EMPTY_PATH) < 0)
            return -errno;
    return 0;
}

static int attach_subpath(const char *base, const char *subpath, const char *point)
{
    struct stat st;
    const bool mounted = *base == SHIM_MOUNT_POINT;
    int fd = beneath_open(base + mounted, mounted, subpath);
    if (fd < 0 || fstat(fd, &st) < 0)
        return -errno;
    int tree = (int)syscall(SYS_open_tree, fd, "",
                            OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE | AT_EMPTY_PATH);
    if (tree < 0)
        return -errno;
    if (unlink(point) < 0) /* that of an earlier run may be of the other type */
        rmdir(point);
    if ((S_ISDIR(st.st_mode) ? mkdir(point, 0700) : mknod(point, S_IFREG | 0600, 0)) < 0 ||
        syscall(SYS_move_mount, tree, "", AT_FDCWD, point, MOVE_MOUNT_F_EMPTY_PATH) < 0)
        return -errno;
    close(tree);
    close(fd);
    return 0;
}

/* The process either executes the OCI runtime or exits after this, so nothing is released. */
static int attach_subpaths(int state_fd)
{
    struct stat st;
    int file = openat(state_fd, SHIM_FILE_SUBPATHS, O_RDONLY | O_CLOEXEC);
    if (file < 0 || fstat(file, &st) < 0)
        return errno == ENOENT ? 0 : -errno;
    const char *text = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_PRIVATE, file, 0);
    if (text == MAP_FAILED)
        return -errno;
    int rv = 0;
    for (const char *base = text; rv == 0 && base < text + st.st_size;) {
        const char *subpath = base + strlen(base) + 1, *point = subpath + strlen(subpath) + 1;
        rv = attach_subpath(base, subpath, point);
        base = point + strlen(point) + 1;
    }
    return rv;
}

/* crun makes each container's group even in a hierarchy that is not mounted, and never removes it.
 * So the mount point gets a file system that goes away with the container. */
static int hide_hierarchy(const struct shim *shim)
{
    if (!*shim->hide)
        return 0;
    /* A shared mount of /sys would pass the change on to the node. */
    if (shared.n > 0 && mount(NULL, "/sys/fs/cgroup", NULL, MS_REC | MS_SLAVE, NULL) < 0)
        return -errno;
    if (umount2(shim->hide, MNT_DETACH) < 0 && errno != EINVAL)
        return -errno;
    if (!shim->exec && mount("tmpfs", shim->hide, "tmpfs", 0, "size=64k,mode=755") < 0)
        return -errno;
    return 0;
}

/* A private view of the mounts: a run's root is attached in it, and gone from it with the OCI
 * runtime. Only the container's own namespace keeps it, so nothing is left to unmount. */
static int private_mounts(const struct shim *shim, const char **ret_what)
{
    *ret_what = "create mount namespace";
    if (unshare(CLONE_NEWNS) < 0)
        return -errno;
    *ret_what = "share mounts";
    int rv = shim->exec ? 0 : open_shared(shim->state_fd);
    if (rv < 0)
        return rv;
    if (mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) < 0)
        return -errno;
    if ((rv = attach_shared()) < 0)
        return rv;
    *ret_what = "mount a subpath";
    if (!shim->exec && (rv = attach_subpaths(shim->state_fd)) < 0)
        return rv;
    *ret_what = "unmount the cgroup2 hierarchy";
    if ((rv = hide_hierarchy(shim)) < 0 || shim->exec)
        return rv;
    *ret_what = "attach the root file system";
    char rootfs[SHIM_PATH_MAX];
    /* By its path: a descriptor would lead to the mounts of the namespace we came from. */
    snprintf(rootfs, sizeof(rootfs), "%s/" SHIM_DIR_ROOTFS, shim->argv[SHIM_ARG_STATE_DIR]);
    if (syscall(SYS_move_mount, SHIM_FD_ROOTFS, "", AT_FDCWD, rootfs, MOVE_MOUNT_F_EMPTY_PATH) < 0)
        return -errno;
    return 0;
}

static void reset_signals(void)
{
    for (int sig = 1; sig < NSIG; sig++)
        signal(sig, SIG_DFL);
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
}

/* crun keeps a container from writing to its program through /proc/self/exe (CVE-2019-5736): it
 * makes a copy that nobody can change and starts a second time, unless it is such a copy already.
 * Returns if it cannot be done for it. Not for runc, which is twenty times as large. */
static void exec_sealed(char **argv)
{
    const char *name = strrchr(argv[0], '/');
    if (!name || strcmp(name, "/crun") != 0)
        return;
    int file = open(argv[0], O_RDONLY | O_CLOEXEC);
    int copy = memfd_create("crun", MFD_CLOEXEC | MFD_ALLOW_SEALING);
    ssize_t n;
    while ((n = sendfile(copy, file, NULL, INT_MAX)) > 0) {
    }
    if (n == 0 &&
        fcntl(copy, F_ADD_SEALS, F_SEAL_SEAL | F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE) == 0)
        fexecve(copy, argv, environ);
}

static void run_oci(struct shim *shim, int in_fd, int out_fd, int err_fd)
{
    /* An OCI runtime whose shim was killed must not go on and make an orphan. */
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    /* A command and what it starts are a process group by which they can be ended. */
    if (shim->exec)
        setsid();
    const char *what = "enter the cgroup (v2)";
    int rv = *shim->join ? join_group(shim->join) : 0;
    if (rv == 0)
        rv = private_mounts(shim, &what);
    if (rv == 0) {
        what = "set up stdio";
        if (dup2(in_fd, STDIN_FILENO) < 0 || dup2(out_fd, STDOUT_FILENO) < 0 ||
            dup2(err_fd, STDERR_FILENO) < 0)
            rv = -errno;
    }
    if (rv == 0) {
        reset_signals();
        what = shim->oci_argv[0];
        exec_sealed(shim->oci_argv);
        execv(shim->oci_argv[0], shim->oci_argv);
        rv = -errno;
    }
    shim_say_failed(shim, what, -rv);
    _exit(SHIM_EXIT_START_FAILED);
}

int shim_launch(struct shim *shim, int in_fd, int out_fd, int err_fd)
{
    pid_t pid = fork();
    if (pid < 0)
        return -errno;
    if (pid == 0)
        run_oci(shim, in_fd, out_fd, err_fd);
    shim->oci = pid;
    return 0;
}
