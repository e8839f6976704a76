/* SPDX-License-Identifier: Apache-2.0 */
/* Stands in on the host for a process in the guest. Unprivileged, and trusts nothing it reads. */
#include "base/fs/file.h"
#include "base/time/clock.h"
#include "runtime/vm/vm.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <termios.h>
#include <time.h>
#include <unistd.h>

enum {
    CONSOLE_KEPT = 4096,
    CLOCK_EVERY_MS = 60000,
    GOES_ON = 256, /* no exit code */
};

struct run {
    const struct vm_relay *relay;
    int signal_fd;
    bool started;
    bool input_waits;   /* for VM_TAKEN, or for ever after its end */
    struct buf console; /* its last bytes */
};

static bool is_monitor(const struct vm_relay *relay)
{
    return relay->usage_fd >= 0;
}

/* Just under SHIM_BOOT_MAX_MS or SHIM_START_MAX_MS, because the shim has no reason to give. */
static unsigned start_max_s(const struct vm_relay *relay)
{
    return is_monitor(relay) ? 300 : 55;
}

static void make_printable(struct buf *text)
{
    for (size_t i = 0; i < text->len; i++)
        if ((text->data[i] < ' ' || text->data[i] > '~') && text->data[i] != '\n')
            text->data[i] = ' ';
}

static void read_console(struct run *r)
{
    char text[1 << 16];
    ssize_t n = read(r->relay->console_fd, text, sizeof(text));
    buf_append(&r->console, text, n > 0 ? (size_t)n : 0);
    if (r->console.len > CONSOLE_KEPT)
        buf_consume(&r->console, r->console.len - CONSOLE_KEPT);
}

/* The machine is gone. Its last words go to the container's log. */
static int lost(struct run *r, struct err *err)
{
    read_console(r);
    make_printable(&r->console);
    const char *said = str_or_empty(r->console.data);
    if (is_monitor(r->relay))
        fprintf(stderr, "%swherry-vm: the virtual machine exited unexpectedly\n", said);
    if (r->started)
        return VM_EXIT_LOST;
    return err_set(err, ERR_FAILED, "the virtual machine exited before the program started%s%.*s",
                   *said ? ": " : "", (int)strcspn(said, "\n"), said);
}

static uint64_t at_most(uint64_t value, uint64_t most)
{
    return value < most ? value : most;
}

/* Always the same length, so that the file is never seen empty or grows. */
static void write_usage(const struct vm_relay *relay, const struct vm_usage *u)
{
    uint64_t memory = at_most(u->memory, relay->memory_limit);
    const struct {
        const char *name;
        uint64_t value;
    } lines[] = {
        {"memory", memory},
        {"working", memory - at_most(u->inactive_file, memory)},
        {"file", at_most(u->inactive_file + u->active_file, memory)},
        {"peak", at_most(u->peak, relay->memory_limit)},
        {"memory_limit", relay->memory_limit},
        {"oom_kill", at_most(u->oom_kills, INT32_MAX)},
        {"pids", at_most(u->pids, INT32_MAX)},
        {"pids_limit", relay->pids_limit},
        {"cpu_ns", at_most(u->cpu_us, INT64_MAX / 1000) * 1000},
    };
    cleanup_buf struct buf text = BUF_INIT;
    for (size_t i = 0; i < ARRAY_SIZE(lines); i++)
        buf_printf(&text, "%s %-20" PRIu64 "\n", lines[i].name, lines[i].value);
    if (lseek(relay->usage_fd, 0, SEEK_SET) == 0)
        fd_write_all(relay->usage_fd, text.data, text.len);
}

static void send_size(const struct vm_relay *relay)
{
    struct winsize size;
    if (relay->terminal && ioctl(STDIN_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_row > 0)
        vm_frame_send(relay->stream, VM_RESIZE, 0, &size, sizeof(size));
}

static int on_frame(struct run *r, struct err *err)
{
    cleanup_frame struct vm_frame f = {0};
    if (!vm_frame_read(r->relay->stream, VM_FRAME_MAX, 0, &f))
        return lost(r, err);
    if (f.kind == VM_EXITED)
        return (int)(f.number & 0xff);
    if (f.kind == VM_FAILED && !r->started) {
        make_printable(&f.data);
        return err_set(err, ERR_FAILED, "%.*s", (int)strcspn(f.data.data, "\n"), f.data.data);
    }
    if (f.kind == VM_STARTED && !r->started) {
        r->started = true;
        close(VM_STATUS_FD);
        send_size(r->relay);
    } else if (f.kind == VM_OUTPUT) {
        fd_write_all(f.number == 2 ? STDERR_FILENO : STDOUT_FILENO, f.data.data, f.data.len);
    } else if (f.kind == VM_TAKEN) {
        r->input_waits = false;
    } else if (f.kind == VM_USED && f.data.len == sizeof(struct vm_usage)) {
        write_usage(r->relay, (const void *)f.data.data);
    }
    return GOES_ON;
}

static void on_input(struct run *r)
{
    char data[VM_FRAME_MAX];
    ssize_t n = read(STDIN_FILENO, data, sizeof(data));
    if (n < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    vm_frame_send(r->relay->stream, VM_INPUT, 0, data, n > 0 ? (size_t)n : 0);
    r->input_waits = true;
}

static int on_signal(struct run *r, struct err *err)
{
    struct signalfd_siginfo info;
    if (read(r->signal_fd, &info, sizeof(info)) != sizeof(info))
        return GOES_ON;
    if (info.ssi_signo == SIGCHLD)
        return waitpid(-1, NULL, WNOHANG) > 0 ? lost(r, err) : GOES_ON;
    if (info.ssi_signo == SIGALRM && info.ssi_code == SI_KERNEL)
        return r->started
                   ? GOES_ON
                   : err_set(err, ERR_TIMEOUT,
                             "the virtual machine did not start the program within %u s: the host "
                             "is too busy, the CPU limit is too low, or the kernel does not boot",
                             start_max_s(r->relay));
    if (info.ssi_signo == SIGWINCH && r->relay->terminal && info.ssi_code != SI_USER)
        send_size(r->relay);
    else
        vm_frame_send(r->relay->stream, VM_SIGNAL, info.ssi_signo, NULL, 0);
    return GOES_ON;
}

/* Send the time if that is due. Returns how long to wait until it is. */
static int keep_time(int stream, int64_t *due_ms)
{
    int64_t now_ms = clock_boot_ms();
    struct timespec now;
    if (now_ms >= *due_ms && clock_gettime(CLOCK_REALTIME, &now) == 0) {
        vm_frame_send(stream, VM_CLOCK, 0, &now, sizeof(now));
        *due_ms = now_ms + CLOCK_EVERY_MS;
    }
    return (int)(*due_ms - now_ms);
}

static int loop(struct run *r, struct err *err)
{
    const struct vm_relay *relay = r->relay;
    int64_t clock_due_ms = 0;
    int rv = GOES_ON;
    alarm(start_max_s(relay));
    while (rv == GOES_ON) {
        struct pollfd fds[] = {
            {relay->console_fd, POLLIN, 0},
            {r->started && !r->input_waits ? STDIN_FILENO : -1, POLLIN, 0},
            {relay->network ? relay->network->watch_fd : -1, POLLIN, 0},
            {r->signal_fd, POLLIN, 0},
            {relay->stream, POLLIN, 0},
            {r->started ? -1 : VM_STATUS_FD, 0, 0},
        };
        poll(fds, ARRAY_SIZE(fds),
             relay->network && r->started ? keep_time(relay->stream, &clock_due_ms) : -1);
        /* The shim has killed our caller, and would not watch the program. */
        if (fds[5].revents & POLLERR)
            return err_set(err, ERR_FAILED,
                           "the start was canceled before the virtual machine ran the program");
        if (fds[0].revents)
            read_console(r);
        if (fds[1].revents)
            on_input(r);
        if (fds[2].revents && vm_network_send(relay->network, relay->stream, err) == ERR_CONFLICT) {
            buf_printf(&r->console, "%s\n", err->msg);
            return lost(r, err);
        }
        if (fds[3].revents)
            rv = on_signal(r, err);
        if (fds[4].revents && rv == GOES_ON)
            rv = on_frame(r, err);
    }
    return rv;
}

int vm_relay(const struct vm_relay *relay, enum vm_kind kind, const char *request, struct err *err)
{
    struct termios raw;
    sigset_t all;
    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, NULL);
    cleanup_close int signal_fd = signalfd(-1, &all, SFD_CLOEXEC);
    if (signal_fd < 0)
        return err_errno(err, errno, "watch signals");
    /* The terminal that edits lines is the guest's. */
    if (relay->terminal && tcgetattr(STDIN_FILENO, &raw) == 0) {
        cfmakeraw(&raw);
        tcsetattr(STDIN_FILENO, TCSANOW, &raw);
    }
    if (relay->network && vm_network_send(relay->network, relay->stream, err) < 0)
        return err->code;
    cleanup_buf struct buf id = BUF_INIT;
    if (file_read(JAIL_STATE "/" VM_ID, NAME_MAX, &id, NULL) == 0)
        vm_frame_send(relay->stream, VM_SELECT, 0, id.data, id.len);
    vm_frame_send(relay->stream, kind, 0, request, strlen(request));
    struct run r = {.relay = relay, .signal_fd = signal_fd};
    int rv = loop(&r, err);
    buf_release(&r.console);
    return rv;
}

int vm_relay_exec(struct err *err)
{
    cleanup_buf struct buf request = BUF_INIT;
    char part[4096];
    for (ssize_t n; (n = read(VM_REQUEST_FD, part, sizeof(part))) > 0;)
        buf_append(&request, part, (size_t)n);
    json_auto_t *process = oci_json_parse(request.data);
    struct vm_relay relay = {.terminal = json_is_true(json_object_get(process, "terminal")),
                             .console_fd = -1,
                             .usage_fd = -1};
    if ((relay.stream = vm_connect(JAIL_STATE)) < 0)
        return err_errno(err, errno, "connect to the virtual machine");
    return vm_relay(&relay, VM_EXEC, str_or_empty(request.data), err);
}
