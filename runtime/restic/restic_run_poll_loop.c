/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The poll loop of restic_run.h.
 *
 * Progress is what the kernel counts as read and written, because restic reports none while it
 * uploads its last packs. The longer a run has worked, the longer it may wait for its target: more
 * would be lost by giving up.
 */
#include "runtime/restic/restic_run.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/reason.h"
#include "base/text/json_path.h"
#include "base/time/clock.h"

#include <glob.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    POLL_MS = 100,
    SAMPLE_MS = 1000,
    BRIEF_STALL_MS = 60000,
    STALL_MS = 120000,
    LONGEST_STALL_MS = 600000,
    MOVED_BYTES = 32 << 10,   /* less than this is timers, locks and retries */
    PATIENCE_MS = 8000,       /* a retry waits this long after 15 to 30 s of failures */
    SHORT_PATIENCE_MS = 1200, /* … and this long after about three */
    FAILING_MS = 30000,
    RECOVERED_MS = 180000, /* without a retry; 0.14 does not report that one succeeded */
    INTERRUPT_MS = 3000,   /* to remove its lock */
    KILL_MS = 5000,
    PROC_FILE_MAX = 4096,
    READ_BYTES = 64 << 10,
    LINE_MAX_BYTES = 16 << 20,
    OUTPUT_MAX_BYTES = 256 << 20,
};

struct stream {
    int fd;
    struct buf pending;
};

struct watch {
    struct restic_run *run;
    pid_t pid;
    int pid_fd;
    struct stream out, errors;
    int64_t started_ms, sampled_ms, moved_ms;
    int64_t moved_bytes;   /* at @moved_ms */
    int64_t chatter_bytes; /* of errors and status lines, which are no progress */
    int64_t failing_ms;    /* since when operations are being retried */
    int64_t retried_ms;
    int64_t files_done;
    bool reports_progress;
};

/* Processes that SIGKILL did not end, because they hang in a file system. */
static pid_t *abandoned;
static size_t abandoned_n;
static pthread_mutex_t abandoned_lock = PTHREAD_MUTEX_INITIALIZER;

static void reap_abandoned(pid_t another)
{
    pthread_mutex_lock(&abandoned_lock);
    if (another > 0)
        LIST_ADD(abandoned) = another;
    for (size_t i = abandoned_n; i > 0; i--)
        if (waitpid(abandoned[i - 1], NULL, WNOHANG) != 0)
            abandoned[i - 1] = abandoned[--abandoned_n];
    pthread_mutex_unlock(&abandoned_lock);
}

static void on_status(struct watch *w, const char *line)
{
    const struct restic *r = w->run->r;
    json_t *status = json_loads(line, 0, NULL);
    int64_t files = json_integer_value(json_object_get(status, "files_done"));
    int64_t done = json_integer_value(json_object_get(status, "bytes_done")) +
                   json_integer_value(json_object_get(status, "bytes_restored"));
    int64_t total = json_integer_value(json_object_get(status, "total_bytes"));
    json_decref(status);
    if (files > w->files_done) /* an unchanged file is not read */
        w->moved_ms = clock_boot_ms();
    w->files_done = files;
    w->chatter_bytes += (int64_t)strlen(line) + 1;
    w->reports_progress = true;
    if (r->progress)
        r->progress(r->arg, done, total < done ? 0 : total);
}

static void on_output_line(struct watch *w, const char *line)
{
    if (str_starts(line, "{\"message_type\":\"status\""))
        on_status(w, line);
    else
        w->run->on_output(w->run->arg, line);
}

static void add_error(struct watch *w, const char *line)
{
    struct restic_errors *errors = &w->run->errors;
    int64_t wait_ms = errors->retry_ms, now_ms = clock_boot_ms();
    restic_errors_add(errors, line);
    if (errors->retry_ms == wait_ms)
        return;
    if (wait_ms == 0 || now_ms - w->retried_ms > RECOVERED_MS)
        w->failing_ms = now_ms;
    w->retried_ms = now_ms;
}

/* With --json, newer versions wrap their errors. */
static void on_error_line(struct watch *w, const char *line)
{
    struct restic_run *run = w->run;
    w->chatter_bytes += (int64_t)strlen(line) + 1;
    if (run->on_error && run->on_error(run->arg, line))
        return;
    json_t *json = *line == '{' ? json_loads(line, 0, NULL) : NULL;
    const char *text = json_string_value(json_object_get(json, "message"));
    if (!text)
        text = json_string_value(json_path_get(json, "error.message", 0, NULL));
    cleanup_free char *lines = str_copy(text ? text : line);
    json_decref(json);
    for (char *rest = lines; rest;)
        add_error(w, strsep(&rest, "\n"));
}

static void split_lines(struct watch *w, struct stream *stream, size_t searched, bool ended)
{
    static const char clear_line[] = "\r\x1b[2K";
    bool is_out = stream == &w->out;
    struct buf *text = &stream->pending;
    size_t start = 0;
    while (start < text->len) {
        size_t end = searched + strcspn(text->data + searched, is_out ? w->run->line_ends : "\n");
        if (end == text->len && !ended && end - start < LINE_MAX_BYTES)
            break;
        text->data[end] = '\0';
        const char *line = text->data + start;
        line += str_starts(line, clear_line) ? strlen(clear_line) : 0;
        if (*line)
            (is_out ? on_output_line : on_error_line)(w, line);
        start = searched = end < text->len ? end + 1 : end;
    }
    if (start > 0)
        buf_consume(text, start);
}

/* Read once. True if there may be more. */
static bool collect(struct watch *w, struct stream *stream)
{
    bool is_raw = stream == &w->out && !w->run->on_output;
    struct buf *into = is_raw ? &w->run->out : &stream->pending;
    size_t before = into->len;
    ssize_t n = stream->fd < 0 ? 0 : read(stream->fd, buf_reserve(into, READ_BYTES), READ_BYTES);
    if (n <= 0)
        return false;
    into->len += (size_t)n;
    into->data[into->len] = '\0';
    if (!is_raw)
        split_lines(w, stream, before, false);
    return true;
}

static int64_t counter(const struct buf *io, const char *name)
{
    const char *at = strstr(str_or_empty(io->data), name);
    return at ? strtoll(at + strlen(name), NULL, 10) : 0;
}

/* What its ssh has written, which takes megabytes from restic at once and sends them slowly. */
static int64_t written_by_child(pid_t pid)
{
    cleanup_free char *pattern = str_printf("/proc/%d/task/*/children", (int)pid);
    cleanup_buf struct buf children = BUF_INIT;
    cleanup_buf struct buf io = BUF_INIT;
    glob_t threads = {0};
    glob(pattern, GLOB_NOSORT, NULL, &threads);
    for (size_t i = 0; i < threads.gl_pathc; i++)
        file_read(threads.gl_pathv[i], PROC_FILE_MAX, &children, NULL);
    globfree(&threads);
    cleanup_free char *path = str_printf("/proc/%" PRId64 "/io", counter(&children, ""));
    file_read(path, PROC_FILE_MAX, &io, NULL);
    return counter(&io, "wchar: ");
}

static void sample(struct watch *w, int64_t now_ms)
{
    const struct restic_run *run = w->run;
    cleanup_free char *path = str_printf("/proc/%d/io", (int)w->pid);
    cleanup_buf struct buf io = BUF_INIT;
    struct pollfd reader = {.fd = run->out_fd, .events = POLLOUT};
    bool counted = file_read(path, PROC_FILE_MAX, &io, NULL) == 0;
    int64_t written = counter(&io, "wchar: ") - w->chatter_bytes;
    int64_t bytes = counter(&io, "rchar: ") + written + written_by_child(w->pid);
    w->sampled_ms = now_ms;
    if (!counted || bytes - w->moved_bytes >= MOVED_BYTES ||
        (run->out_fd >= 0 && poll(&reader, 1, 0) == 0)) {
        w->moved_ms = now_ms;
        w->moved_bytes = bytes;
    }
    if ((run->flags & RESTIC_COPIES) && !w->reports_progress && run->r->progress && written > 0)
        run->r->progress(run->r->arg, written, 0);
}

static int64_t allowed_stall_ms(const struct watch *w)
{
    int64_t least_ms = w->run->flags & RESTIC_BRIEF ? BRIEF_STALL_MS : STALL_MS;
    int64_t worked_ms = w->moved_ms - w->started_ms;
    if (w->run->r->stall_ms > 0)
        return w->run->r->stall_ms;
    return worked_ms < least_ms           ? least_ms
           : worked_ms < LONGEST_STALL_MS ? worked_ms
                                          : LONGEST_STALL_MS;
}

/* The longest wait before a retry that is put up with. Repeated uploads move bytes too, so only the
 * time before the failures counts as work. */
static int64_t patience_ms(const struct watch *w)
{
    int64_t worked_ms = w->failing_ms - w->started_ms;
    if (w->retried_ms - w->failing_ms > FAILING_MS + worked_ms)
        return SHORT_PATIENCE_MS;
    return w->failing_ms ? PATIENCE_MS + worked_ms / 10 : PATIENCE_MS;
}

/* 0 while it may go on. */
static int check_limits(struct watch *w, struct err *err)
{
    const struct restic_run *run = w->run;
    int64_t now_ms = clock_boot_ms();
    if (run->r->cancel && atomic_load(run->r->cancel))
        return err_set(err, ERR_CANCELED, "canceled");
    if (run->shares_disk && restic_check_own_disk(run->r, false, err) < 0)
        return ERR_NOSPACE;
    if (run->out.len > OUTPUT_MAX_BYTES)
        return err_set(err, ERR_TOOBIG, "restic printed more than %d MiB, and was stopped",
                       OUTPUT_MAX_BYTES >> 20);
    if (restic_errors_are_final(&run->errors, patience_ms(w)))
        return restic_errors_explain(&run->errors, run->r->access->url, err);
    if (now_ms - w->sampled_ms < SAMPLE_MS)
        return 0;
    sample(w, now_ms);
    if (now_ms - w->moved_ms < allowed_stall_ms(w))
        return 0;
    if (run->errors.retry_ms > 0)
        return restic_errors_explain(&run->errors, run->r->access->url, err);
    return err_set_reason(err, ERR_TIMEOUT, REASON_TARGET_UNREACHABLE, NULL,
                          "backup target %.120s did not respond for %" PRId64
                          " s; check the server and the network",
                          run->r->access->url, (now_ms - w->moved_ms) / 1000);
}

/* Wait a moment for output. True when the process has ended and was reaped. */
static bool step(struct watch *w, int *ret_status)
{
    struct pollfd fds[] = {
        {w->out.fd, POLLIN, 0}, {w->errors.fd, POLLIN, 0}, {w->pid_fd, POLLIN, 0}};
    poll(fds, ARRAY_SIZE(fds), POLL_MS);
    collect(w, &w->out);
    collect(w, &w->errors);
    return waitpid(w->pid, ret_status, WNOHANG) != 0;
}

static bool ends_by(struct watch *w, int signal_number, int64_t within_ms)
{
    int64_t deadline_ms = clock_boot_ms() + within_ms;
    kill(w->pid, signal_number);
    while (!step(w, NULL))
        if (clock_boot_ms() >= deadline_ms)
            return false;
    return true;
}

static void drain(struct watch *w, struct stream *stream)
{
    while (collect(w, stream))
        ;
    split_lines(w, stream, stream->pending.len, true);
    buf_release(&stream->pending);
}

int restic_run_watch(struct restic_run *run, pid_t pid, int out_fd, int error_fd, struct err *err)
{
    cleanup_close int pid_fd = (int)syscall(SYS_pidfd_open, pid, 0);
    int64_t now_ms = clock_boot_ms();
    struct watch w = {.run = run,
                      .pid = pid,
                      .pid_fd = pid_fd,
                      .out.fd = out_fd,
                      .errors.fd = error_fd,
                      .started_ms = now_ms,
                      .sampled_ms = now_ms,
                      .moved_ms = now_ms};
    int status = SIGKILL;
    int rv = 0;
    while (rv == 0 && !step(&w, &status))
        rv = check_limits(&w, err);
    bool ended = rv == 0 || (!(run->flags & RESTIC_READS) && ends_by(&w, SIGINT, INTERRUPT_MS)) ||
                 ends_by(&w, SIGKILL, KILL_MS);
    reap_abandoned(ended ? 0 : pid);
    drain(&w, &w.out);
    drain(&w, &w.errors);
    if (rv == 0)
        run->status = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
    return rv;
}
