/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/ingress/haproxy.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/os/process.h"
#include "cluster/pki/seal.h"
#include "runtime/common/cgroup.h"
#include "runtime/common/stale_code.h"
#include "runtime/common/tool_version.h"
#include "runtime/net/listeners.h"
#include "runtime/net/network.h"
#include "runtime/runtime.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    TEXT_MAX = 64 << 20, /* of a file or an answer */
    ANSWER_S = 10,
    START_MS = 30000,
    END_MS = 5000,
    THREADS_MAX = 8,
    CONNECTIONS_MAX = 20000, /* each takes about 66 kB while it is busy */
    SPARE_FDS = 200,
    NOBODY = 65534,
};

/* --- files ----------------------------------------------------------------------------------- */

char *haproxy_path(const struct runtime *rt, const char *name)
{
    return str_printf("%s/ingress%s%s", runtime_run_dir(rt), *name ? "/" : "", name);
}

int haproxy_write(const struct runtime *rt, const char *name, const struct buf *data,
                  struct err *err)
{
    cleanup_free char *path = haproxy_path(rt, name);
    return file_write_fast(path, str_or_empty(data->data), data->len, 0600, err);
}

bool haproxy_read(const struct runtime *rt, const char *name, struct buf *out)
{
    cleanup_free char *path = haproxy_path(rt, name);
    struct err err;
    return file_read(path, TEXT_MAX, out, &err) == 0;
}

/* --- commands -------------------------------------------------------------------------------- */

size_t haproxy_split(char *line, const char *separator, char **fields, size_t max)
{
    size_t n = 0;
    for (; line && n < max; n++)
        fields[n] = n + 1 < max ? strsep(&line, separator) : line;
    return n;
}

int haproxy_ask(const struct runtime *rt, const char *command, struct buf *out, struct err *err)
{
    const struct timeval patience = {.tv_sec = ANSWER_S};
    struct sockaddr_un there = {.sun_family = AF_UNIX};
    cleanup_free char *path = haproxy_path(rt, "control");
    cleanup_close int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (!str_fill(there.sun_path, sizeof(there.sun_path), path))
        return err_set(err, ERR_INVALID, "HAProxy's socket path %.150s is too long", path);
    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience)) < 0 ||
        setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof(patience)) < 0 ||
        connect(fd, (const struct sockaddr *)&there, sizeof(there)) < 0)
        return err_errno(err, errno == ECONNREFUSED ? ENOENT : errno, "connect to HAProxy");
    if (fd_write_all(fd, command, strlen(command)) < 0 || fd_write_all(fd, "\n", 1) < 0)
        return err_errno(err, errno, "write to HAProxy");
    for (ssize_t n = -1; n != 0;) {
        char piece[16384];
        n = read(fd, piece, sizeof(piece));
        if (n < 0 && errno != EINTR)
            return err_errno(err, errno == EAGAIN ? ETIMEDOUT : errno, "HAProxy is not responding");
        if (out->len > TEXT_MAX)
            return err_set(err, ERR_TOOBIG, "HAProxy's response is too long");
        if (n > 0)
            buf_append(out, piece, (size_t)n);
    }
    /* Even success is an empty line. A command that exceeds its buffer gets nothing. */
    return out->len ? 0
                    : err_set(err, ERR_FAILED,
                              "HAProxy closed the connection without answering the command '%.20s'",
                              command);
}

int haproxy_tell(const struct runtime *rt, const char *expected, struct err *err, const char *fmt,
                 ...)
{
    cleanup_secret struct buf command = BUF_INIT;
    cleanup_buf struct buf answer = BUF_INIT;
    va_list args;
    va_start(args, fmt);
    buf_vprintf(&command, fmt, args);
    va_end(args);
    if (haproxy_ask(rt, command.data, &answer, err) < 0)
        return err->code;
    for (size_t i = 0; i < answer.len; i++)
        if (answer.data[i] == '\n')
            answer.data[i] = ' ';
    const char *text = str_or_empty(answer.data);
    if (*expected ? strstr(text, expected) != NULL : strspn(text, " ") == answer.len)
        return 0;
    return err_set(err, ERR_FAILED, "HAProxy rejected '%.15s': %s", command.data, text);
}

/* --- the process ----------------------------------------------------------------------------- */

static char *group_of(const struct runtime *rt)
{
    return str_printf("%s/ingress", runtime_cgroup_parent(rt));
}

static const char *find_program(void)
{
    static const char *const places[] = {"/usr/local/sbin/haproxy", "/usr/sbin/haproxy",
                                         "/usr/bin/haproxy"};
    for (size_t i = 0; i < ARRAY_SIZE(places); i++)
        if (access(places[i], X_OK) == 0)
            return places[i];
    return NULL;
}

bool haproxy_is_installed(void)
{
    return find_program() != NULL;
}

bool haproxy_is_other_program(pid_t pid)
{
    const char *program = find_program();
    return program && stale_code_differs(pid, program);
}

/* Not by getpwnam(3), which a static program does not have. */
static void find_user(struct haproxy_machine *machine)
{
    cleanup_buf struct buf users = BUF_INIT;
    struct err err;
    char *fields[5];
    if (file_read("/etc/passwd", TEXT_MAX, &users, &err) < 0 || users.len == 0 ||
        haproxy_split(strstr(users.data, "\nhaproxy:"), ":", fields, 5) < 5 || atol(fields[2]) <= 0)
        return;
    machine->uid = (unsigned)atol(fields[2]);
    machine->gid = (unsigned)atol(fields[3]);
}

struct haproxy_machine haproxy_machine(void)
{
    struct haproxy_machine machine = {.uid = NOBODY,
                                      .gid = NOBODY,
                                      .threads = THREADS_MAX,
                                      .connections = CONNECTIONS_MAX,
                                      .ipv6 = network_has_ipv6()};
    struct rlimit files;
    cpu_set_t cpus;
    find_user(&machine);
    if (sched_getaffinity(0, sizeof(cpus), &cpus) == 0 && CPU_COUNT(&cpus) < THREADS_MAX)
        machine.threads = CPU_COUNT(&cpus);
    if (getrlimit(RLIMIT_NOFILE, &files) == 0 && files.rlim_max < 2 * CONNECTIONS_MAX + SPARE_FDS)
        machine.connections = ((int)files.rlim_max - SPARE_FDS) / 2;
    return machine;
}

pid_t haproxy_pid(const struct runtime *rt, struct err *err)
{
    cleanup_buf struct buf info = BUF_INIT;
    cleanup_free char *group = group_of(rt);
    struct err why;
    int rv = haproxy_ask(rt, "show info", &info, &why);
    if (rv < 0)
        return rv == ERR_NOTFOUND ? 0 : err_set_from(err, &why, rv, "%s", why.msg);
    const char *line = strstr(str_or_empty(info.data), "\nPid: ");
    pid_t pid = line ? atoi(line + strlen("\nPid: ")) : 0;
    if (pid <= 0 || !cgroup_contains(group, pid)) /* root is going to signal it */
        return err_set(err, ERR_CORRUPT,
                       "cannot manage HAProxy (pid %d), because it is not in cgroup %s", pid,
                       group);
    return pid;
}

int haproxy_prepare(const struct runtime *rt, struct err *err)
{
    cleanup_free char *folder = haproxy_path(rt, ""), *jail = haproxy_path(rt, "jail");
    cleanup_free char *group = group_of(rt);
    cleanup_free struct listener *list = NULL;
    size_t n = 0;
    if (!find_program())
        return err_set(err, ERR_NOTFOUND, "HAProxy is not installed: run 'apt install haproxy'");
    if (listeners_read(&list, &n, err) < 0)
        return err->code;
    for (size_t i = 0; i < n; i++) {
        char holder[LISTENERS_HOLDER];
        if (list[i].protocol != IPPROTO_TCP || (list[i].port != 80 && list[i].port != 443))
            continue;
        /* It may be ours, out of reach because the daemon died while starting it. */
        if (cgroup_kill(rt, group, 0) > 0)
            return cgroup_clear(rt, group, END_MS, err) < 0 ? err->code : haproxy_prepare(rt, err);
        listener_holder(&list[i], holder);
        return err_set(err, ERR_BUSY,
                       "port %d is in use by %s: stop it, or move it to another port", list[i].port,
                       holder);
    }
    return file_mkdirs(folder, 0711, err) < 0 ? err->code : file_mkdirs(jail, 0555, err);
}

/* The process that we start ends as soon as its child serves, or when that fails. */
static int await_start(const struct runtime *rt, pid_t pid, struct err *err)
{
    cleanup_close int pid_fd = (int)syscall(SYS_pidfd_open, pid, 0);
    cleanup_buf struct buf said = BUF_INIT;
    struct pollfd end = {.fd = pid_fd, .events = POLLIN};
    int status = -1;
    if (TEMP_FAILURE_RETRY(poll(&end, 1, START_MS)) <= 0)
        kill(pid, SIGKILL);
    if (TEMP_FAILURE_RETRY(waitpid(pid, &status, 0)) == pid && status == 0)
        return 0;
    if (tool_version_check(TOOL_HAPROXY, err) < 0)
        return err->code;
    haproxy_read(rt, "output", &said);
    const char *alert = strstr(str_or_empty(said.data), "[ALERT]");
    const char *text = alert ? strstr(alert, ": ") : NULL;
    text = text ? text : " in time";
    return err_set(err, ERR_FAILED, "HAProxy did not start%.*s", (int)strcspn(text, "\n"), text);
}

static int run_program(const struct runtime *rt, pid_t old, struct err *err)
{
    cleanup_free char *folder = haproxy_path(rt, ""), *output = haproxy_path(rt, "output");
    cleanup_free char *group = group_of(rt), *old_text = str_printf("%d", old);
    const char *argv[] = {
        find_program(),    "-D",      "-C",  folder,   "-f", "haproxy.cfg", "-f", "control.cfg",
        old ? "-x" : NULL, "control", "-sf", old_text, NULL};
    int join_fds[CGROUP_MOUNTS_MAX];
    cleanup_close int out = open(output, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (!argv[0])
        return haproxy_prepare(rt, err); /* which says so */
    if (cgroup_make(rt, group, err) < 0)
        return err->code;
    cgroup_forbid_swap(rt, group);
    struct process process = {
        .argv = argv, .stdio = (int[]){PROCESS_NULL, out, out}, .join_fds = join_fds};
    process.join_n = cgroup_open_procs(rt, group, join_fds);
    pid_t pid = process_start(&process, 0, err);
    for (size_t i = 0; i < process.join_n; i++)
        close(join_fds[i]);
    return pid < 0 ? pid : await_start(rt, pid, err);
}

/* Its socket is made under another name. With the same one it would share that of the old process,
 * which would get some of our commands. */
pid_t haproxy_start(const struct runtime *rt, pid_t old, struct err *err)
{
    cleanup_free char *control = haproxy_path(rt, "control");
    cleanup_free char *fresh = str_printf("%s-%d", control, old);
    cleanup_buf struct buf config = BUF_INIT;
    buf_printf(
        &config,
        "global\n    stats socket unix@control-%d mode 600 level admin expose-fd listeners\n", old);
    if (haproxy_write(rt, "control.cfg", &config, err) < 0 || run_program(rt, old, err) < 0)
        return err->code;
    if (rename(fresh, control) < 0)
        return err_errno(err, errno, "rename %s", fresh);
    pid_t pid = haproxy_pid(rt, err);
    return pid ? pid : err_set(err, ERR_FAILED, "HAProxy exited immediately after starting");
}

void haproxy_finish_start(const struct runtime *rt)
{
    cleanup_buf struct buf config = BUF_INIT;
    const char *name = haproxy_read(rt, "control.cfg", &config)
                           ? strstr(str_or_empty(config.data), "control-")
                           : NULL;
    if (!name)
        return;
    cleanup_free char *control = haproxy_path(rt, "control");
    cleanup_free char *fresh = str_printf("%s-%d", control, atoi(name + strlen("control-")));
    rename(fresh, control);
}

int haproxy_remove(const struct runtime *rt, struct err *err)
{
    cleanup_free char *folder = haproxy_path(rt, ""), *group = group_of(rt);
    return cgroup_clear(rt, group, END_MS, err) < 0 ? err->code : file_remove_tree(folder, err);
}
