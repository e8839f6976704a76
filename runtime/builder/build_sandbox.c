/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/builder/build_sandbox.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/net/proxy.h"
#include "base/os/user_namespace.h"
#include "base/sandbox/sandbox.h"
#include "runtime/builder/sandbox_net.h"
#include "runtime/bundle/idmap.h"
#include "runtime/common/cgroup.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <sched.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define SANDBOX_IDS 0x7fff0000U

/* User and group 0 of the sandbox on this machine. The upper half of all IDs is wide enough for the
 * owners that archives bring along, and distributions leave it unused. */
static uid_t sandbox_root(void)
{
    return user_namespace_is_nested() ? USER_NAMESPACE_SPARE_ID : 0x80000000U;
}

char *build_sandbox_program(const char *name)
{
    static const char *const folders[] = {"/usr/local/sbin", "/usr/local/bin", "/usr/sbin",
                                          "/usr/bin",        "/sbin",          "/bin"};
    for (size_t i = 0; i < ARRAY_SIZE(folders); i++) {
        cleanup_free char *path = str_printf("%s/%s", folders[i], name);
        if (access(path, X_OK) == 0)
            return steal(&path);
    }
    return NULL;
}

int build_sandbox_prepare(const char *root, struct err *err)
{
    static const struct {
        const char *path;
        const char *text; /* NULL: a folder */
    } files[] = {
        {.path = ""},
        {.path = "etc"},
        {.path = "work"},
        {.path = "tmp"},
        {.path = "var/tmp"},
        {.path = "dev"},
        {.path = "etc/ssl"},
        {.path = "etc/containers"},
        {"etc/passwd", "root:x:0:0::/tmp:/bin/sh\n"},
        {"etc/group", "root:x:0:\n"},
        {"etc/hosts", "127.0.0.1 localhost build\n::1 localhost\n"},
        {"etc/resolv.conf", "nameserver " SANDBOX_RESOLVER "\n"},
        {"etc/containers/containers.conf", "[engine]\nhelper_binaries_dir = [\"/etc\"]\n"},
        {"etc/containers/policy.json", "{\"default\":[{\"type\":\"insecureAcceptAnything\"}]}\n"},
    };
    int rv = 0;
    for (size_t i = 0; i < ARRAY_SIZE(files) && rv == 0; i++) {
        cleanup_free char *path = str_printf("%s/%s", root, files[i].path);
        rv = files[i].text ? file_write_fast(path, files[i].text, strlen(files[i].text), 0644, err)
                           : file_mkdirs(path, 0755, err);
        if (rv == 0 && chmod(path, files[i].text ? 0644 : 0755) < 0) /* whatever the umask */
            rv = err_errno(err, errno, "chmod %s", path);
    }
    /* Newer buildahs refuse to start without netavark, though our builds never run it. */
    cleanup_free char *helper = str_printf("%s/etc/netavark", root);
    if (rv == 0 && symlink("/bin/false", helper) < 0)
        rv = err_errno(err, errno, "create %s", helper);
    return rv;
}

static int give_one(const char *path, const struct stat *st, int kind, struct FTW *place)
{
    (void)st;
    (void)kind;
    (void)place;
    return lchown(path, sandbox_root(), sandbox_root());
}

int build_sandbox_open(const char *root, struct err *err)
{
    static const char *const writable[] = {"work", "tmp", "var", "etc/containers"};
    int rv = 0;
    for (size_t i = 0; i < ARRAY_SIZE(writable) && rv == 0; i++) {
        cleanup_free char *path = str_printf("%s/%s", root, writable[i]);
        rv = build_sandbox_give(path, err);
    }
    return rv;
}

int build_sandbox_give(const char *path, struct err *err)
{
    if (nftw(path, give_one, 32, FTW_PHYS) != 0)
        return err_errno(err, errno, "chown %s", path);
    return 0;
}

/* For a ping that is not run by root. The groups count in the writer's user namespace, and must
 * also be in order outside it. */
static void allow_ping(bool nested)
{
    const char *groups = nested ? "1 65535" : "0 2147418111"; /* SANDBOX_IDS - 1 */
    cleanup_close int fd = open("/proc/sys/net/ipv4/ping_group_range", O_WRONLY | O_CLOEXEC);
    fd_write_all(fd, groups, strlen(groups));
}

/* A thread cannot enter a user namespace, so a child does. It shares our descriptors, and puts the
 * new namespace in the place of @box->net_fd. Returns an errno. */
static int create_network_namespace(const struct build_sandbox *box)
{
    const bool nested = user_namespace_is_nested();
    int status;
    pid_t pid = (pid_t)syscall(SYS_clone, CLONE_FILES | SIGCHLD, NULL, NULL, NULL, 0);
    if (pid == 0) {
        if (setns(box->userns_fd, CLONE_NEWUSER) < 0 || unshare(CLONE_NEWNET) < 0)
            _exit(errno);
        allow_ping(nested);
        int fd = open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC);
        if (fd < 0)
            _exit(errno);
        int failure = dup3(fd, box->net_fd, O_CLOEXEC) < 0 ? errno : 0;
        close(fd);
        _exit(failure);
    }
    if (pid < 0)
        return errno;
    while (waitpid(pid, &status, 0) < 0)
        if (errno != EINTR)
            return errno;
    return WIFEXITED(status) ? WEXITSTATUS(status) : EINTR;
}

static int create_user_namespace(int *ret_fd, struct err *err)
{
    if (!user_namespace_is_nested())
        return idmap_userns_of(sandbox_root(), SANDBOX_IDS, ret_fd, err);
    cleanup_free char *users = user_namespace_inner_map(ID_USER);
    cleanup_free char *groups = user_namespace_inner_map(ID_GROUP);
    return idmap_userns_with(users, groups, ret_fd, err);
}

int build_sandbox_create_namespaces(struct build_sandbox *box, struct err *err)
{
    if (create_user_namespace(&box->userns_fd, err) < 0)
        return err_wrap(err, "builds require a user namespace");
    box->net_fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
    int failure = box->net_fd < 0 ? errno : create_network_namespace(box);
    return failure ? err_errno(err, failure, "create the build's network namespace") : 0;
}

void build_sandbox_close_namespaces(struct build_sandbox *box)
{
    cleanup_close_fn(&box->userns_fd);
    cleanup_close_fn(&box->net_fd);
    box->userns_fd = box->net_fd = -1;
}

static void set_build_variable(void *sandbox, const char *name, const char *value)
{
    sandbox_setenv(sandbox, name, value);
}

static void furnish(const struct build_sandbox *box, struct sandbox *ret)
{
    cleanup_free char *run = str_printf("mode=700,uid=%u,gid=%u", sandbox_root(), sandbox_root());
    sandbox_init_in(ret, "buildah", box->root, SANDBOX_UNRESTRICTED);
    sandbox_add_programs(ret);
    /* OCI runtimes mount these again, and could not lift a restriction. */
    sandbox_add_devices(ret, SANDBOX_UNRESTRICTED);
    sandbox_mount(ret, box->cache, "/cache", SANDBOX_UNRESTRICTED);
    sandbox_mount(ret, box->secrets, "/secrets", SANDBOX_UNRESTRICTED);
    sandbox_mount_new(ret, "tmpfs", "/run", SANDBOX_UNRESTRICTED, run);
    sandbox_mount_new(ret, "proc", "/proc", SANDBOX_WRITE, NULL);
    sandbox_mount_new(ret, "sysfs", "/sys", SANDBOX_READ, NULL);
    /* Whatever version the machine uses: OCI runtimes want to find one, and set no limit here. */
    sandbox_mount_new(ret, "cgroup2", "/sys/fs/cgroup", SANDBOX_READ, NULL);
    sandbox_setenv(ret, "PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin");
    sandbox_setenv(ret, "HOME", "/tmp");
    sandbox_setenv(ret, "TMPDIR", "/cache/tmp"); /* buildah keeps cache mounts there */
    sandbox_setenv(ret, "XDG_RUNTIME_DIR", "/run");
    sandbox_setenv(ret, "_CONTAINERS_USERNS_CONFIGURED", "done");
    if (box->proxy) /* buildah passes these on to RUN steps, and keeps them out of the image */
        proxy_export(box->proxy, set_build_variable, ret);
    ret->host_name = "build";
    ret->expendable = true;
}

pid_t build_sandbox_start(const struct runtime *rt, const struct build_sandbox *box,
                          char *const *argv, int out_fd, struct err *err)
{
    cleanup_close int null_fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
    cleanup_sandbox struct sandbox sandbox;
    int group_fds[CGROUP_MOUNTS_MAX];
    const struct sandbox_program program = {
        .argv = argv,
        .stdio = {null_fd, out_fd, out_fd},
        .umask = 022,
        .group_fds = group_fds,
        .groups_n = cgroup_open_procs(rt, box->group, group_fds),
        .limits = {.file_bytes = box->file_bytes},
        .namespaces = &(struct sandbox_namespaces){box->userns_fd, box->net_fd}};
    furnish(box, &sandbox);
    const pid_t pid = sandbox_start(&sandbox, &program, err);
    for (size_t i = 0; i < program.groups_n; i++)
        close(group_fds[i]);
    return pid;
}
