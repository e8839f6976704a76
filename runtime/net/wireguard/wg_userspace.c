/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/wireguard/wg_userspace.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/os/process.h"
#include "base/sandbox/sandbox.h"
#include "base/time/clock.h"
#include "runtime/common/internal.h"
#include "runtime/net/netname.h"
#include "runtime/net/wireguard/wg_uapi.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#define TUN_DEVICE "/dev/net/tun"

enum {
    START_MS = 30000,
    STOP_MS = 10000,
    POLL_MS = 10,
    OUTPUT_BYTES = 4096,
};

/* What the thread that starts it needs. */
struct launch {
    const char *program;
    const char *socket_dir;
    struct process process;
    struct err err;
};

static const char *find_program(void)
{
    static const char *const places[] = {"/usr/local/bin/wireguard-go", "/usr/bin/wireguard-go"};
    for (size_t i = 0; i < ARRAY_SIZE(places); i++)
        if (access(places[i], X_OK) == 0)
            return places[i];
    return NULL;
}

bool wg_userspace_installed(void)
{
    return find_program() != NULL;
}

bool wg_userspace_available(void)
{
    return find_program() && file_exists(TUN_DEVICE);
}

static char *socket_dir(const char *run_dir)
{
    return str_printf("%s/wireguard", run_dir);
}

static int connect_control(const char *run_dir, int flags, struct err *err)
{
    cleanup_free char *dir = socket_dir(run_dir);
    cleanup_free char *path = str_printf("%s/" NETNAME_MESH ".sock", dir);
    return wg_uapi_connect(path, flags, err);
}

int wg_userspace_connect(const char *run_dir, struct err *err)
{
    return connect_control(run_dir, 0, err);
}

pid_t wg_userspace_pid(const char *run_dir)
{
    cleanup_close int fd = connect_control(run_dir, SOCK_NONBLOCK, NULL);
    struct ucred owner;
    socklen_t len = sizeof(owner);
    return fd >= 0 && getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &owner, &len) == 0 ? owner.pid : 0;
}

/* Mount namespace and rights belong to a thread. This one confines itself, passes that on to the
 * child and ends. */
static void *launch_thread(void *arg)
{
    const struct sandbox_rights rights = {
        .capabilities = 1U << CAP_NET_ADMIN | 1U << CAP_NET_BIND_SERVICE,
        .calls = SANDBOX_CALLS_EXEC | SANDBOX_CALLS_INTERNET | SANDBOX_CALLS_UNIX_SOCKETS};
    struct launch *launch = arg;
    cleanup_sandbox struct sandbox box;
    sandbox_init(&box, "wireguard-go");
    sandbox_add_libraries(&box);
    sandbox_mount(&box, launch->program, "/wireguard-go", SANDBOX_EXECUTE);
    sandbox_mount(&box, TUN_DEVICE, TUN_DEVICE, SANDBOX_DEVICE);
    sandbox_mount(&box, launch->socket_dir, "/var/run/wireguard", SANDBOX_WRITE);
    if (sandbox_enter(&box, &launch->err) == 0 && sandbox_drop_rights(&rights, &launch->err) == 0)
        process_start(&launch->process, 1, &launch->err);
    return NULL;
}

static int run_launch(struct launch *launch, struct err *err)
{
    pthread_t thread;
    sigset_t all, old;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &old);
    const int error = pthread_create(&thread, NULL, launch_thread, launch);
    pthread_sigmask(SIG_SETMASK, &old, NULL);
    if (error)
        return err_errno(err, error, "start wireguard-go");
    pthread_join(thread, NULL);
    return launch->err.code ? err_set(err, launch->err.code, "%s", launch->err.msg) : 0;
}

/* Create its cgroup. Returns how many of @join_fds were opened, or an error. */
static int open_cgroup(const char *parent, int join_fds[CGROUP_MOUNTS_MAX], struct err *err)
{
    cleanup_free char *parent_copy = str_copy(parent);
    cleanup_free char *group = str_printf("%s/wireguard", parent);
    struct runtime hierarchies = {.cgroup_parent = parent_copy};
    int rc = cgroup_probe(&hierarchies, err);
    if (rc == 0)
        rc = cgroup_make(&hierarchies, group, err);
    if (rc == 0)
        cgroup_forbid_swap(&hierarchies, group);
    if (rc == 0)
        rc = (int)cgroup_open_procs(&hierarchies, group, join_fds);
    cgroup_release(&hierarchies);
    return rc;
}

/* It writes to @output, and holds @alive open for as long as it runs. */
static int spawn(const char *dir, const char *cgroup_parent, int output, int alive, struct err *err)
{
    static const char *const argv[] = {"/wireguard-go", NETNAME_MESH, NULL};
    static const char *const environment[] = {"WG_PROCESS_FOREGROUND=1", NULL};
    int join_fds[CGROUP_MOUNTS_MAX] = {0};
    cleanup_close int null = open("/dev/null", O_RDONLY | O_CLOEXEC);
    if (null < 0)
        return err_errno(err, errno, "open /dev/null");
    const int join_n = open_cgroup(cgroup_parent, join_fds, err);
    if (join_n < 0)
        return join_n;
    struct launch launch = {.program = find_program(),
                            .socket_dir = dir,
                            .process = {.argv = argv,
                                        .environment = environment,
                                        .stdio = (int[]){null, output, output},
                                        .normal_priority = true,
                                        .keep_fds = &alive,
                                        .keep_n = 1,
                                        .join_fds = join_fds,
                                        .join_n = (size_t)join_n}};
    const int rc = launch.program ? run_launch(&launch, err)
                                  : err_set(err, ERR_UNSUPPORTED, "wireguard-go is not installed");
    for (int i = 0; i < join_n; i++)
        close(join_fds[i]);
    return rc;
}

static int await_socket(const char *run_dir, int output, int alive, struct err *err)
{
    for (const int64_t end = clock_boot_ms() + START_MS; clock_boot_ms() < end;) {
        cleanup_close int fd = wg_userspace_connect(run_dir, NULL);
        if (fd >= 0)
            return 0;
        if (poll(&(struct pollfd){.fd = alive, .events = POLLIN}, 1, POLL_MS) <= 0)
            continue;
        char text[200] = "";
        if (pread(output, text, sizeof(text) - 1, 0) > 0)
            text[strcspn(text, "\n")] = '\0';
        return err_set(err, ERR_FAILED, "wireguard-go exited at once%s%s", *text ? ": " : "", text);
    }
    return err_set(err, ERR_TIMEOUT, "wireguard-go did not start in time");
}

int wg_userspace_start(const char *run_dir, const char *cgroup_parent, struct err *err)
{
    cleanup_free char *dir = socket_dir(run_dir);
    int pipes[2];
    /* It logs every packet that it cannot send, so its output is a file that cannot grow. */
    cleanup_close int output = memfd_create("wireguard-go", MFD_CLOEXEC | MFD_ALLOW_SEALING);
    if (output < 0 || ftruncate(output, OUTPUT_BYTES) < 0 ||
        fcntl(output, F_ADD_SEALS, F_SEAL_GROW) < 0 || pipe2(pipes, O_CLOEXEC) < 0)
        return err_errno(err, errno, "start wireguard-go");
    cleanup_close int alive = pipes[0];
    int rc = file_mkdirs(dir, 0700, err);
    if (rc == 0)
        rc = spawn(dir, cgroup_parent, output, pipes[1], err);
    close(pipes[1]);
    return rc < 0 ? rc : await_socket(run_dir, output, alive, err);
}

int wg_userspace_stop(const char *run_dir, struct err *err)
{
    cleanup_free char *dir = socket_dir(run_dir);
    const pid_t pid = wg_userspace_pid(run_dir);
    cleanup_close int pid_fd = pid > 0 ? (int)syscall(SYS_pidfd_open, pid, 0) : -1;
    struct pollfd end = {.fd = pid_fd, .events = POLLIN};
    if (pid_fd >= 0 && syscall(SYS_pidfd_send_signal, pid_fd, SIGKILL, NULL, 0) == 0 &&
        TEMP_FAILURE_RETRY(poll(&end, 1, STOP_MS)) <= 0)
        return err_set(err, ERR_TIMEOUT, "wireguard-go did not stop in time");
    return file_remove_tree(dir, err);
}
