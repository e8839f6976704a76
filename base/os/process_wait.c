/* SPDX-License-Identifier: Apache-2.0 */
/* The poll loop of process.h: it feeds a child, collects its output and waits for its exit. */
#include "base/os/process.h"

#include "base/base.h"
#include "base/os/system.h"
#include "base/time/clock.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    STREAMS = 3,
    READ_BYTES = 16 << 10,
    DRAIN_READS = 64,     /* empty the largest pipe, but stop if a grandchild keeps writing */
    POLL_MS = 1000,       /* poll() does not count the time that the machine is suspended */
    CANCEL_POLL_MS = 100, /* nothing wakes us when the flag is set */
    EXIT_POLL_MS = 5,     /* where the system cannot watch a child */
};

/* Our end of one of the child's standard streams. */
struct stream {
    int fd;           /* -1: closed, or not connected */
    size_t remaining; /* bytes still to send, or still to keep */
};

static void close_stream(struct stream *stream)
{
    if (stream->fd >= 0)
        close(steal_fd(&stream->fd));
}

static void close_streams(struct stream *streams)
{
    for (int i = 0; i < STREAMS; i++)
        close_stream(&streams[i]);
}

static void feed(struct stream *stream, const struct buf *input)
{
    ssize_t n = send(stream->fd, str_or_empty(input->data) + (input->len - stream->remaining),
                     stream->remaining, MSG_DONTWAIT | MSG_NOSIGNAL);
    stream->remaining -= n > 0 ? (size_t)n : 0;
    if (stream->remaining == 0 || (n < 0 && errno != EAGAIN))
        close_stream(stream);
}

/* Read once. Returns true if there may be more to read now. */
static bool collect(struct stream *stream, struct buf *into, bool close_when_full)
{
    char piece[READ_BYTES];
    if (stream->fd < 0)
        return false;
    ssize_t n = read(stream->fd, piece, sizeof(piece));
    if (n < 0 && errno == EAGAIN)
        return false;
    if (n > 0) {
        size_t kept = (size_t)n < stream->remaining ? (size_t)n : stream->remaining;
        buf_append(into, piece, kept);
        stream->remaining -= kept;
    }
    if (n <= 0 || (close_when_full && stream->remaining == 0))
        close_stream(stream);
    return stream->fd >= 0;
}

static bool collect_errors(struct stream *stream, const struct process_io *io)
{
    if (io->on_errors)
        stream->remaining = SIZE_MAX;
    const bool more = collect(stream, io->errors, io->close_when_full);
    if (more && io->on_errors)
        io->on_errors(io->arg, io->errors);
    return more;
}

static void stop_child(pid_t pid, int signal_number, bool group)
{
    do
        kill(group ? -pid : pid, signal_number);
    while (waitpid(pid, NULL, 0) < 0 && errno == EINTR);
}

/* Returns 0 while the child may go on. Otherwise stops it and returns why. */
static int enforce_limits(const struct process *p, pid_t pid, const struct process_limits *limits,
                          int64_t left_ms, struct stream *streams, struct err *err)
{
    bool canceled = limits->cancel && atomic_load(limits->cancel);
    if (left_ms > 0 && !canceled)
        return 0;
    close_streams(streams); /* a child that handles SIGTERM must not block on a full pipe */
    stop_child(pid, left_ms > 0 && p->foreground ? SIGTERM : SIGKILL, limits->kill_group);
    if (left_ms > 0)
        return err_set(err, ERR_CANCELED, "canceled");
    return err_set(err, ERR_TIMEOUT, "%s did not exit within %lld ms", p->argv[0],
                   (long long)limits->timeout_ms);
}

static int supervise(const struct process *p, pid_t pid, const struct process_io *io,
                     const struct process_limits *limits, struct stream *streams, struct err *err)
{
    cleanup_close int pid_fd = system_watch_child(pid);
    int64_t deadline_ms = limits->timeout_ms ? clock_boot_ms() + limits->timeout_ms : INT64_MAX;
    int interval_ms = pid_fd < 0 ? EXIT_POLL_MS : limits->cancel ? CANCEL_POLL_MS : POLL_MS;
    int status = 0;
    for (pid_t reaped; (reaped = waitpid(pid, &status, WNOHANG)) != pid;) {
        if (reaped < 0)
            return err_errno(err, errno, "wait for %s", p->argv[0]);
        int64_t left_ms = deadline_ms - clock_boot_ms();
        int rv = enforce_limits(p, pid, limits, left_ms, streams, err);
        if (rv < 0)
            return rv;
        struct pollfd fds[] = {{streams[0].fd, POLLOUT, 0},
                               {streams[1].fd, POLLIN, 0},
                               {streams[2].fd, POLLIN, 0},
                               {pid_fd, POLLIN, 0}};
        poll(fds, ARRAY_SIZE(fds), left_ms < interval_ms ? (int)left_ms : interval_ms);
        if (io->input && fds[0].revents)
            feed(&streams[0], io->input);
        if (fds[1].revents)
            collect(&streams[1], io->out, io->close_when_full);
        if (fds[2].revents)
            collect_errors(&streams[2], io);
    }
    for (int i = 1; i < STREAMS; i++)
        for (int n = 0; n < DRAIN_READS; n++)
            if (i == 1 ? !collect(&streams[i], io->out, io->close_when_full)
                       : !collect_errors(&streams[i], io))
                break;
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

int process_wait(const struct process *p, pid_t pid, const struct process_limits *limits,
                 struct err *err)
{
    struct stream none[STREAMS] = {{.fd = -1}, {.fd = -1}, {.fd = -1}};
    return supervise(p, pid, &(struct process_io){0}, limits, none, err);
}

/* The input is a socket, because that can be written without SIGPIPE. */
static bool open_stream(struct stream *ours, struct stream *theirs, bool input, size_t bytes)
{
    int ends[2];
    if (input ? socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) : pipe2(ends, O_CLOEXEC))
        return false;
    fcntl(ends[0], F_SETFL, O_NONBLOCK);
    *ours = (struct stream){ends[0], bytes};
    theirs->fd = ends[1];
    return true;
}

static pid_t start_connected(const struct process *p, const struct process_io *io,
                             struct stream *ours, struct err *err)
{
    struct stream theirs[STREAMS] = {{.fd = -1}, {.fd = -1}, {.fd = -1}};
    bool merged = io->errors && io->errors == io->out;
    bool opened =
        (!io->input || open_stream(&ours[0], &theirs[0], true, io->input->len)) &&
        (!io->out || open_stream(&ours[1], &theirs[1], false, io->max_bytes)) &&
        (!io->errors || merged || open_stream(&ours[2], &theirs[2], false, io->max_bytes));
    int stdio[STREAMS];
    for (int i = 0; i < STREAMS; i++)
        stdio[i] = theirs[i].fd >= 0 ? theirs[i].fd : p->stdio ? p->stdio[i] : PROCESS_NULL;
    if (merged)
        stdio[2] = stdio[1];
    struct process connected = *p;
    connected.stdio = stdio;
    pid_t pid = opened ? process_start(&connected, 0, err)
                       : err_errno(err, errno, "start %s: create pipe", p->argv[0]);
    close_streams(theirs);
    return pid;
}

int process_communicate(const struct process *p, const struct process_io *io,
                        const struct process_limits *limits, struct err *err)
{
    check(!(p->foreground && limits->kill_group));
    struct stream streams[STREAMS] = {{.fd = -1}, {.fd = -1}, {.fd = -1}};
    pid_t pid = start_connected(p, io, streams, err);
    int rv = pid < 0 ? pid : supervise(p, pid, io, limits, streams, err);
    close_streams(streams);
    return rv;
}

int process_run(const char *const *argv, const char *hide, int64_t timeout_ms, size_t max,
                struct buf *out, int *ret_code, struct err *err)
{
    struct process p = {.argv = argv, .hide = hide};
    struct process_io io = {.out = out, .errors = out, .max_bytes = max};
    struct process_limits limits = {.timeout_ms = timeout_ms > 0 ? timeout_ms : 1};
    int rv = process_communicate(&p, &io, &limits, err);
    if (rv < 0)
        return rv;
    *ret_code = rv;
    return 0;
}
