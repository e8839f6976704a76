/* SPDX-License-Identifier: Apache-2.0 */
/* In the guest: starts the container or a command in it with crun, and relays its streams. */
#include "base/fs/file.h"
#include "base/os/process.h"
#include "base/time/clock.h"
#include "runtime/vm/vm.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    USAGE_EVERY_MS = 1000,
    DELETE_MS = 60000,
    ADOPTION_POLL_US = 1000,
    REST_MAX = 1 << 20, /* bytes that a pipe can hold at the end; others may go on writing */
};

struct program {
    int stream;
    const char *id;     /* of its container */
    const char *bundle; /* likewise */
    bool first;         /* the container's own, not a command in it */
    bool terminal;
    pid_t pid;
    int fds[3]; /* our ends of its standard streams, or -1 */
    struct buf input;
    struct vm_usage usage; /* as last sent */
};

/* The host's mounts are mounted here at their first use. If that were in a container's mount
 * namespace, the pod's other containers would each get a file system of their own. */
static void mount_shared(json_t *config)
{
    size_t i;
    json_t *mount;
    close(open(oci_json_string(config, "root.path"), O_RDONLY | O_DIRECTORY));
    json_array_foreach (json_object_get(config, "mounts"), i, mount)
        if (str_starts(oci_json_string(mount, "source"), VM_SHARE_JOINED))
            close(open(oci_json_string(mount, "source"), O_RDONLY | O_DIRECTORY));
}

/* A command that has only "args" is otherwise like the container's own process. */
static int write_request(struct program *p, const struct buf *request, struct err *err)
{
    cleanup_buf struct buf text = BUF_INIT;
    json_auto_t *given = oci_json_parse(request->data);
    p->terminal = json_is_true(oci_json_at(given, p->first ? "process.terminal" : "terminal"));
    cleanup_free char *path = str_printf("%s/config.json", p->bundle);
    if (p->first) {
        mount_shared(given);
        mkdir(p->bundle, 0755);
    }
    if (p->first || json_object_size(given) > 1)
        return file_write_fast(p->first ? path : "process", request->data, request->len, 0600, err);
    if (file_read(path, VM_REQUEST_MAX, &text, err) < 0)
        return err->code;
    json_auto_t *config = oci_json_parse(text.data);
    json_object_update_missing(given, json_object_get(config, "process"));
    json_object_del(given, "terminal");
    cleanup_free char *process = oci_json_text(given);
    return file_write_fast("process", process, strlen(str_or_empty(process)), 0600, err);
}

[[noreturn]] static void run_crun(const struct program *p, const char *dir, const int *fds)
{
    for (int i = 0; i < 3; i++)
        dup2(fds[i], i);
    signal(SIGPIPE, SIG_DFL);
    file_write_kernel("/proc/self/oom_score_adj", "0", NULL);
    execl("/crun", "crun", "--log=/proc/self/fd/2", "--log-format=json", p->first ? "run" : "exec",
          "--detach", str_printf("--pid-file=%s/pid", dir),
          p->first ? str_printf("--bundle=%s", p->bundle) : "--process=process",
          p->terminal ? str_printf("--console-socket=%s/console", dir) : "--", p->id, NULL);
    perror("guest: run crun");
    _exit(1);
}

/* crun's output is JSON, unless it failed very early. Then its last line says why. */
static int crun_error(int fd, struct err *err)
{
    char text[8192] = "crun failed in the guest; it may have too little memory";
    ssize_t n = read(fd, text, sizeof(text));
    if (n > 0)
        text[n - 1] = '\0';
    const char *line = strrchr(text, '\n');
    cleanup_free char *logged = oci_json_last_error(text);
    return err_set(err, ERR_FAILED, "%s", logged ? logged : line ? line + 1 : text);
}

/* crun has sent the master of the container's terminal to @listener. */
static int take_terminal(struct program *p, int listener, struct err *err)
{
    union {
        struct cmsghdr header;
        char space[CMSG_SPACE(sizeof(int))];
    } control = {0};
    char byte;
    struct msghdr message = {.msg_iov = &(struct iovec){&byte, 1},
                             .msg_iovlen = 1,
                             .msg_control = &control,
                             .msg_controllen = sizeof(control)};
    cleanup_close int fd = accept(listener, NULL, NULL);
    if (fd < 0 || recvmsg(fd, &message, 0) < 0 || control.header.cmsg_type != SCM_RIGHTS)
        return err_set(err, ERR_FAILED,
                       "guest: crun did not send a terminal, so the program cannot run with a TTY");
    memcpy(&p->fds[0], control.space + CMSG_LEN(0), sizeof(int));
    p->fds[1] = p->fds[0];
    fcntl(p->fds[0], F_SETFL, O_NONBLOCK);
    /* Held open, or the master would hang up whenever the program closes its side. */
    ioctl(p->fds[0], TIOCGPTPEER, O_RDWR | O_NOCTTY);
    return 0;
}

/* To detach, crun starts the program from a child of its own, which may outlive crun for a moment.
 * Only after that is the program our child, and can be waited for. */
static int await_adoption(pid_t pid, struct err *err)
{
    siginfo_t info;
    while (waitid(P_PID, (id_t)pid, &info, WEXITED | WNOHANG | WNOWAIT) < 0) {
        if (errno != ECHILD || kill(pid, 0) < 0)
            return err_errno(err, errno, "guest: wait for the program");
        usleep(ADOPTION_POLL_US);
    }
    return 0;
}

/* The working folder is @dir. */
static int start(struct program *p, const char *dir, struct err *err)
{
    struct sockaddr_un at = {AF_UNIX, "console"};
    cleanup_close int listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    cleanup_buf struct buf pid = BUF_INIT;
    int theirs[3], status = -1;
    if (p->terminal &&
        (bind(listener, (struct sockaddr *)&at, sizeof(at)) < 0 || listen(listener, 1) < 0))
        return err_errno(err, errno, "guest: listen on the console socket");
    for (int i = 0; i < 3; i++) {
        int ends[2];
        if (pipe2(ends, O_CLOEXEC) < 0)
            return err_errno(err, errno, "guest: create pipe");
        p->fds[i] = ends[i == 0];
        theirs[i] = ends[i != 0];
        fcntl(p->fds[i], F_SETFL, O_NONBLOCK);
        fchmod(theirs[i], 0666); /* any user may open /dev/stdout */
    }
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    pid_t crun = fork();
    if (crun == 0)
        run_crun(p, dir, theirs);
    for (int i = 0; i < 3; i++)
        close(theirs[i]);
    if (crun < 0 || waitpid(crun, &status, 0) < 0 || status != 0)
        return crun_error(p->fds[2], err);
    if (file_read("pid", 32, &pid, err) < 0)
        return err->code;
    p->pid = atoi(pid.data);
    if (await_adoption(p->pid, err) < 0)
        return err->code;
    return p->terminal ? take_terminal(p, listener, err) : 0;
}

/* Returns how many bytes there were. */
static size_t send_output(struct program *p, unsigned which)
{
    char data[VM_FRAME_MAX];
    ssize_t n = read(p->fds[which], data, sizeof(data));
    if (n > 0)
        vm_frame_send(p->stream, VM_OUTPUT, which, data, (size_t)n);
    else if (n == 0 || errno != EAGAIN)
        p->fds[which] = -1;
    return n > 0 ? (size_t)n : 0;
}

static void write_input(struct program *p)
{
    ssize_t n = write(p->fds[0], p->input.data, p->input.len);
    buf_consume(&p->input, n >= 0 ? (size_t)n : errno == EAGAIN ? 0 : p->input.len);
    if (p->input.len == 0)
        vm_frame_send(p->stream, VM_TAKEN, 0, NULL, 0);
}

static void send_usage(struct program *p)
{
    struct vm_usage now = vm_agent_usage(p->id);
    if (memcmp(&now, &p->usage, sizeof(now)) != 0)
        vm_frame_send(p->stream, VM_USED, 0, &now, sizeof(now));
    p->usage = now;
}

/* A command is signalled with its process group, as the shim does it. */
static void send_signal(const struct program *p, int number)
{
    pid_t group = p->first ? -1 : getpgid(p->pid);
    kill(group > 1 && group != getpgrp() ? -group : p->pid, number);
}

static void on_frame(struct program *p)
{
    cleanup_frame struct vm_frame f = {0};
    if (!vm_frame_read(p->stream, VM_REQUEST_MAX, 0, &f)) {
        send_signal(p, SIGKILL); /* as happened to its stand-in */
        p->stream = -1;
    } else if (f.kind == VM_INPUT && f.data.len > 0) {
        buf_append(&p->input, f.data.data, f.data.len);
    } else if (f.kind == VM_INPUT && !p->terminal) {
        close(steal_fd(&p->fds[0]));
    } else if (f.kind == VM_SIGNAL) {
        send_signal(p, (int)f.number);
    } else if (f.kind == VM_RESIZE) {
        ioctl(p->fds[0], TIOCSWINSZ, f.data.data);
    } else {
        vm_agent_configure(&f, &(struct err){0});
    }
}

/* Until it ends. Returns the exit code. */
static int attend(struct program *p)
{
    cleanup_close int end = (int)syscall(SYS_pidfd_open, p->pid, 0);
    int64_t usage_due_ms = 0;
    int status = 0;
    while (waitpid(p->pid, &status, WNOHANG) == 0) {
        struct pollfd fds[] = {
            {p->input.len > 0 ? p->fds[0] : -1, POLLOUT, 0},
            {p->fds[1], POLLIN, 0},
            {p->fds[2], POLLIN, 0},
            {p->stream, POLLIN, 0},
            {end, POLLIN, 0},
        };
        poll(fds, ARRAY_SIZE(fds), p->first ? USAGE_EVERY_MS : -1);
        if (fds[0].revents)
            write_input(p);
        for (unsigned i = 1; i <= 2; i++)
            if (fds[i].revents)
                send_output(p, i);
        if (fds[3].revents)
            on_frame(p);
        if (p->first && clock_boot_ms() >= usage_due_ms) {
            send_usage(p);
            usage_due_ms = clock_boot_ms() + USAGE_EVERY_MS;
        }
    }
    for (unsigned i = 1; i <= 2; i++)
        for (size_t sent = 0, n = 1; n > 0 && sent < REST_MAX; sent += n)
            n = send_output(p, i);
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

/* In a shared PID namespace, processes outlive the container's first one. */
static void kill_leftovers(const char *id)
{
    cleanup_free char *path = str_printf(GUEST_CGROUPS "%s/cgroup.kill", id);
    file_write_kernel(path, "1", NULL);
}

/* The machine outlives a container that has joined it. The host can only free that container's
 * files once they are neither mounted nor cached here. */
static void remove_joined(const struct program *p)
{
    cleanup_free char *share = str_printf(VM_SHARE_JOINED "/%s", p->id);
    cleanup_buf struct buf said = BUF_INIT;
    int code;
    process_run((const char *[]){"/crun", "delete", "--force", p->id, NULL}, NULL, DELETE_MS,
                VM_FRAME_MAX, &said, &code, NULL);
    umount2(share, MNT_DETACH);
    file_write_kernel("/proc/sys/vm/drop_caches", "2", NULL);
    file_remove_tree(p->bundle, NULL);
}

static int offer_pid_namespace(pid_t pid, struct err *err)
{
    cleanup_free char *path = str_printf("/proc/%d/ns/pid", (int)pid);
    return symlink(path, GUEST_PID_NAMESPACE) < 0
               ? err_errno(err, errno, "guest: write " GUEST_PID_NAMESPACE)
               : 0;
}

static int start_and_attend(struct program *p, const struct buf *request, struct err *err)
{
    char dir[] = "/run/XXXXXX";
    if (!mkdtemp(dir) || chdir(dir) < 0)
        return err_errno(err, errno, "guest: create directory");
    int rv = write_request(p, request, err);
    if (rv == 0)
        rv = start(p, dir, err);
    if (rv == 0 && p->first && str_equal(p->id, GUEST_FIRST))
        rv = offer_pid_namespace(p->pid, err);
    file_remove_tree(dir, NULL);
    if (rv < 0)
        return rv;
    if (p->first)
        send_usage(p);
    vm_frame_send(p->stream, VM_STARTED, 0, NULL, 0);
    int code = attend(p);
    if (p->first) {
        kill_leftovers(p->id);
        send_usage(p);
    }
    vm_frame_send(p->stream, VM_EXITED, (uint32_t)code, NULL, 0);
    return 0;
}

int vm_agent_run(int stream, const char *id, const struct vm_frame *request, struct err *err)
{
    cleanup_free char *bundle = str_printf("/run/%s", id);
    struct program p = {
        .stream = stream, .id = id, .bundle = bundle, .first = request->kind == VM_RUN};
    signal(SIGPIPE, SIG_IGN);
    const int rv = start_and_attend(&p, &request->data, err);
    buf_release(&p.input);
    if (p.first && !str_equal(id, GUEST_FIRST))
        remove_joined(&p);
    return rv;
}
