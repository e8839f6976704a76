/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/restic/restic_sandbox.h"

#include "base/base.h"
#include "base/file.h"
#include "runtime/common/internal.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <linux/openat2.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

enum {
    BUSY_TRIES = 1000,
    BUSY_PAUSE_MS = 10,
    LOWEST_NICE = 19,
    IOPRIO_OF_PROCESS = 1,
    LOWEST_IOPRIO = 2 << 13 | 7, /* of the best-effort class; the idle class can starve */
};

struct restic_mount {
    int fd; /* a detached copy of its source */
    char *path;
    bool is_cover;
};

static const char *const libraries[] = {"/lib", "/lib64", "/usr/lib", "/usr/lib64"};
static const char *const settings[] = {"/etc/ld.so.cache",
                                       "/etc/resolv.conf",
                                       "/etc/hosts",
                                       "/etc/gai.conf",
                                       "/etc/ssl/certs/ca-certificates.crt",
                                       "/etc/pki/tls/certs/ca-bundle.crt"};

static void fail(struct restic_sandbox *box, const char *verb, const char *path)
{
    if (box->failure.code == 0)
        err_errno(&box->failure, errno, "%s %s for restic", verb, path);
}

static void make_parents(struct restic_sandbox *box, const char *path)
{
    cleanup_free char *copy = str_copy(path + 1);
    for (char *slash = copy; (slash = strchr(slash, '/')); *slash++ = '/') {
        *slash = '\0';
        /* An unprivileged program must get through, whatever the umask is. */
        if (mkdirat(box->root_fd, copy, 0700) == 0 && fchmodat(box->root_fd, copy, 0711, 0) < 0)
            fail(box, "create", path);
    }
}

void restic_sandbox_write(struct restic_sandbox *box, const char *path, const char *text)
{
    make_parents(box, path);
    cleanup_close int fd =
        openat(box->root_fd, path + 1, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0 || fd_write_all(fd, text, strlen(text)) < 0)
        fail(box, "write", path);
}

/* Returns a detached mount, or -1 with errno set. */
static int clone_mount(int dir_fd, const char *source, enum restic_mount_mode mode)
{
    static const uint64_t restrictions[] = {
        [RESTIC_MOUNT_READ] = MOUNT_ATTR_RDONLY | MOUNT_ATTR_NODEV | MOUNT_ATTR_NOEXEC,
        [RESTIC_MOUNT_WRITE] = MOUNT_ATTR_NODEV | MOUNT_ATTR_NOEXEC,
        [RESTIC_MOUNT_EXECUTE] = MOUNT_ATTR_RDONLY | MOUNT_ATTR_NODEV,
        [RESTIC_MOUNT_DEVICE] = MOUNT_ATTR_RDONLY | MOUNT_ATTR_NOEXEC,
    };
    struct mount_attr attr = {.attr_set = restrictions[mode] | MOUNT_ATTR_NOSUID,
                              .propagation = MS_PRIVATE};
    const unsigned flags = OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE;
    cleanup_close int fd =
        open_tree(dir_fd, source, dir_fd == AT_FDCWD ? flags : flags | AT_EMPTY_PATH);
    if (fd < 0 || mount_setattr(fd, "", AT_EMPTY_PATH | AT_RECURSIVE, &attr, sizeof(attr)) < 0)
        return -1;
    return steal_fd(&fd);
}

void restic_sandbox_cover(struct restic_sandbox *box, int fd, const char *path)
{
    const int mount_fd = clone_mount(fd, "", RESTIC_MOUNT_READ);
    if (mount_fd < 0)
        fail(box, "mount", path);
    else
        LIST_ADD(box->mounts) = (struct restic_mount){mount_fd, str_copy(path + 1), true};
}

void restic_sandbox_mount(struct restic_sandbox *box, const char *source, const char *path,
                          enum restic_mount_mode mode)
{
    struct stat st;
    cleanup_close int fd = clone_mount(AT_FDCWD, source, mode);
    if (fd < 0 || fstat(fd, &st) < 0) {
        fail(box, "mount", source);
        return;
    }
    make_parents(box, path);
    if (!S_ISDIR(st.st_mode))
        restic_sandbox_write(box, path, "");
    else if (mkdirat(box->root_fd, path + 1, 0700) < 0)
        fail(box, "create", path);
    LIST_ADD(box->mounts) = (struct restic_mount){steal_fd(&fd), str_copy(path + 1), false};
}

void restic_sandbox_use_resolver(struct restic_sandbox *box, const char *address)
{
    static const char path[] = "/etc/resolv.conf";
    cleanup_free char *text = str_printf("nameserver %s\n", address);
    size_t kept = 0;
    for (size_t i = 0; i < box->mounts_n; i++) {
        if (!str_equal(box->mounts[i].path, path + 1)) {
            box->mounts[kept++] = box->mounts[i];
            continue;
        }
        close(box->mounts[i].fd);
        free(box->mounts[i].path);
    }
    box->mounts_n = kept;
    unlinkat(box->root_fd, path + 1, 0);
    restic_sandbox_write(box, path, text);
}

void restic_sandbox_setenv(struct restic_sandbox *box, const char *name, const char *value)
{
    if (value && *value)
        LIST_ADD(box->environment) = str_printf("%s=%s", name, value);
}

void restic_sandbox_init(struct restic_sandbox *box)
{
    cleanup_close int fs_fd = fsopen("tmpfs", FSOPEN_CLOEXEC);
    *box = (struct restic_sandbox){.root_fd = -1};
    if (fs_fd >= 0 && fsconfig(fs_fd, FSCONFIG_SET_STRING, "mode", "755", 0) == 0 &&
        fsconfig(fs_fd, FSCONFIG_CMD_CREATE, NULL, NULL, 0) == 0)
        box->root_fd = fsmount(fs_fd, FSMOUNT_CLOEXEC, MOUNT_ATTR_NOSUID | MOUNT_ATTR_NODEV);
    if (box->root_fd < 0)
        fail(box, "create", "a root directory");
    for (size_t i = 0; i < ARRAY_SIZE(libraries); i++)
        if (access(libraries[i], F_OK) == 0)
            restic_sandbox_mount(box, libraries[i], libraries[i], RESTIC_MOUNT_EXECUTE);
    for (size_t i = 0; i < ARRAY_SIZE(settings); i++)
        if (access(settings[i], F_OK) == 0)
            restic_sandbox_mount(box, settings[i], settings[i], RESTIC_MOUNT_READ);
    restic_sandbox_mount(box, "/dev/null", "/dev/null", RESTIC_MOUNT_DEVICE);
    restic_sandbox_mount(box, "/dev/urandom", "/dev/urandom", RESTIC_MOUNT_DEVICE);
    restic_sandbox_write(box, "/etc/nsswitch.conf",
                         "passwd: files\ngroup: files\nhosts: files dns\n");
    restic_sandbox_write(box, "/etc/passwd", "root:x:0:0::/root:/bin/false\n");
    restic_sandbox_write(box, "/etc/group", "root:x:0:\n");
    restic_sandbox_setenv(box, "PATH", "/bin");
    restic_sandbox_setenv(box, "HOME", "/root");
}

void restic_sandbox_release(struct restic_sandbox *box)
{
    for (size_t i = 0; i < box->mounts_n; i++) {
        close(box->mounts[i].fd);
        free(box->mounts[i].path);
    }
    for (size_t i = 0; i < box->environment_n; i++) {
        explicit_bzero(box->environment[i], strlen(box->environment[i]));
        free(box->environment[i]);
    }
    free(box->mounts);
    free(box->environment);
    cleanup_close_fn(&box->root_fd);
    *box = (struct restic_sandbox){.root_fd = -1};
}

/* From here to exec the child calls nothing but the kernel: other threads of the parent may have
 * held any lock when it was made. */

static void must(long result, const char *what)
{
    if (result >= 0)
        return;
    const char *parts[] = {what, ": ", strerrordesc_np(errno), "\n"};
    for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
        fd_write_all(STDERR_FILENO, parts[i], strlen(parts[i]));
    _exit(RESTIC_SANDBOX_FAILED);
}

/* A child that another thread made while a file was being written has it open until its exec. */
static int make_read_only(int mount_fd)
{
    struct mount_attr read_only = {.attr_set = MOUNT_ATTR_RDONLY};
    for (int tries = BUSY_TRIES;; poll(NULL, 0, BUSY_PAUSE_MS)) {
        int rv = mount_setattr(mount_fd, "", AT_EMPTY_PATH, &read_only, sizeof(read_only));
        if (rv == 0 || errno != EBUSY || --tries == 0)
            return rv;
    }
}

static void attach_mount(const struct restic_mount *m)
{
    const struct open_how how = {.flags = O_PATH, .resolve = RESOLVE_NO_SYMLINKS};
    const int at = (int)syscall(SYS_openat2, AT_FDCWD, m->path, &how, sizeof(how));
    if (at < 0 && m->is_cover && (errno == ENOENT || errno == ENOTDIR || errno == ELOOP))
        return;
    must(at, m->path);
    must(move_mount(m->fd, "", at, "", MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_EMPTY_PATH), m->path);
    close(at);
}

static void change_root(const struct restic_sandbox *box)
{
    must(mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL), "make mounts private");
    /* Any mount point will do: all sources are open already. */
    must(move_mount(box->root_fd, "", AT_FDCWD, "/proc", MOVE_MOUNT_F_EMPTY_PATH),
         "mount the root");
    must(fchdir(box->root_fd), "enter the root");
    for (size_t i = 0; i < box->mounts_n; i++)
        attach_mount(&box->mounts[i]);
    must(make_read_only(box->root_fd), "make the root read-only");
    must(syscall(SYS_pivot_root, ".", "."), "pivot_root");
    must(umount2(".", MNT_DETACH), "unmount the old root");
    must(chdir("/tmp"), "/tmp");
}

/* Root's capabilities after exec are those of the bounding and inheritable sets. */
static void drop_capabilities(uint64_t keep)
{
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct data[2] = {{0}};
    must(syscall(SYS_capget, &header, data), "capget");
    data[0].inheritable = data[1].inheritable = 0;
    must(syscall(SYS_capset, &header, data), "capset");
    for (int cap = 0; prctl(PR_CAPBSET_READ, cap, 0, 0, 0) >= 0; cap++)
        if (!(keep >> cap & 1))
            must(prctl(PR_CAPBSET_DROP, cap, 0, 0, 0), "drop capabilities");
    must(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), "no_new_privs");
}

static void become_nobody(void)
{
    const uid_t id = RESTIC_SANDBOX_NOBODY;
    must(syscall(SYS_setgroups, 0, NULL), "setgroups");
    must(syscall(SYS_setresgid, id, id, id), "setresgid");
    must(syscall(SYS_setresuid, id, id, id), "setresuid");
}

/* The daemon's descriptors are closed first: a starved child would keep its sockets and locks. */
static void lower_priority(const int *group_fds, size_t groups_n)
{
    int kept[CGROUP_MOUNTS_MAX];
    int high = 3 + CGROUP_MOUNTS_MAX;
    for (size_t i = 0; i < groups_n; i++)
        kept[i] = fcntl(group_fds[i], F_DUPFD, high);
    for (size_t i = 0; i < groups_n; i++)
        must(dup3(kept[i], 3 + (int)i, O_CLOEXEC), "dup3");
    must(syscall(SYS_close_range, 3 + groups_n, ~0U, 0), "close_range");
    for (size_t i = 0; i < groups_n; i++)
        must(write(3 + (int)i, "0", 1), "enter the cgroup");
    setpriority(PRIO_PROCESS, 0, LOWEST_NICE);
    syscall(SYS_ioprio_set, IOPRIO_OF_PROCESS, 0, LOWEST_IOPRIO);
}

static void place_streams(const int stdio[3])
{
    int copies[3];
    for (int i = 0; i < 3; i++)
        copies[i] = fcntl(stdio[i], F_DUPFD, 3);
    for (int i = 2; i >= 0; i--)
        must(dup2(copies[i], i), "dup2");
}

_Noreturn static void confine_and_exec(const struct restic_sandbox *box, const char *host,
                                       char *const *argv, const int *group_fds, size_t groups_n)
{
    struct pollfd reader = {.fd = STDERR_FILENO};
    sigset_t none;
    setsid();
    umask(077);
    setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
    must(sethostname(host, strlen(host)), "sethostname");
    must(write(open("/proc/self/oom_score_adj", O_WRONLY), "1000", 4), "oom_score_adj");
    change_root(box);
    lower_priority(group_fds, groups_n);
    drop_capabilities(box->capabilities);
    if (box->unprivileged)
        become_nobody();
    must(prctl(PR_SET_PDEATHSIG, SIGKILL), "prctl");
    if (poll(&reader, 1, 0) > 0) /* the parent died before that */
        _exit(RESTIC_SANDBOX_FAILED);
    must(restic_sandbox_filter(), "seccomp");
    signal(SIGINT, SIG_DFL);
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    must(syscall(SYS_execve, argv[0], argv, box->environment), argv[0]);
    _exit(RESTIC_SANDBOX_FAILED);
}

/* A nice value counts only within a cgroup. This one has a tenth of the weight that the services
 * have together. */
static size_t open_group(const struct runtime *rt, int ret_fds[CGROUP_MOUNTS_MAX])
{
    bool v2 = rt->cgroup_mode == CGROUP_V2;
    cleanup_free char *group = str_printf("%s/restic", str_or_empty(rt->cgroup_parent));
    cleanup_free char *weight = cgroup_file(rt, "cpu", group, v2 ? "cpu.weight" : "cpu.shares");
    struct err ignored;
    if (cgroup_make(rt, group, &ignored) < 0)
        return 0;
    cgroup_forbid_swap(rt, group);
    if (weight)
        file_write_kernel(weight, v2 ? "10" : "102", &ignored);
    return cgroup_open_procs(rt, group, ret_fds);
}

pid_t restic_sandbox_start(struct restic_sandbox *box, const struct runtime *rt, const char *host,
                           char *const *argv, const int stdio[3], struct err *err)
{
    const long namespaces = CLONE_NEWNS | CLONE_NEWPID | CLONE_NEWIPC | CLONE_NEWUTS |
                            (box->unprivileged ? CLONE_NEWNET : 0);
    int group_fds[CGROUP_MOUNTS_MAX];
    if (box->failure.code < 0)
        return err_set_from(err, &box->failure, box->failure.code, "%s", box->failure.msg);
    size_t groups_n = open_group(rt, group_fds);
    LIST_ADD(box->environment) = NULL;
    box->environment_n--;
    pid_t pid = (pid_t)syscall(SYS_clone, namespaces | SIGCHLD, NULL, NULL, NULL, 0);
    if (pid == 0) {
        place_streams(stdio);
        confine_and_exec(box, host, argv, group_fds, groups_n);
    }
    if (pid < 0)
        pid = err_errno(err, errno, "start %s", argv[0]);
    for (size_t i = 0; i < groups_n; i++)
        close(group_fds[i]);
    return pid;
}
