/* SPDX-License-Identifier: Apache-2.0 */
/* Run buildah, and hold it to the build's limits. */
#include "runtime/builder/build_internal.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/time/clock.h"
#include "runtime/builder/sandbox_dns.h"
#include "runtime/common/internal.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    LOOK_MS = 50,
    CLEANUP_MS = 20000,
    LINE_BYTES_MAX = 1 << 20,
    PIDS_MAX = 8192,
    MEASURE_STEP = 64 << 20, /* bytes by which the disk fills before we measure again */
};

void build_word(struct build_words *words, const char *fmt, ...)
{
    struct buf word = BUF_INIT;
    va_list args;
    va_start(args, fmt);
    buf_vprintf(&word, fmt, args);
    va_end(args);
    words->items = mem_resize(words->items, words->n + 2, sizeof(char *));
    words->items[words->n++] = buf_take(&word);
    words->items[words->n] = NULL;
}

struct build_limits builder_defaults(void)
{
    int64_t memory = (int64_t)sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE);
    return (struct build_limits){
        .memory_bytes = memory / 4 * 3, .disk_bytes = 32LL << 30, .time_ms = 2LL * 3600 * 1000};
}

static bool set_limit(const struct build *b, const char *controller, const char *file,
                      int64_t value)
{
    cleanup_free char *path = cgroup_file(b->rt, controller, b->group, file);
    cleanup_free char *text = str_printf("%lld", (long long)value);
    return path && file_write_kernel(path, text, NULL) == 0;
}

int build_limit(struct build *b, struct err *err)
{
    const struct build_limits *asked = &b->order->limits;
    struct build_limits *l = &b->limits;
    bool v2 = b->rt->cgroup_mode == CGROUP_V2;
    *l = builder_defaults();
    l->memory_bytes = asked->memory_bytes > 0 ? asked->memory_bytes : l->memory_bytes;
    l->disk_bytes = asked->disk_bytes > 0 ? asked->disk_bytes : l->disk_bytes;
    l->time_ms = asked->time_ms > 0 && asked->time_ms < INT32_MAX ? asked->time_ms : l->time_ms;
    b->deadline_ms = clock_boot_ms() + l->time_ms;
    int64_t room = builder_room(b->rt);
    b->room_alarm = room > l->disk_bytes ? room - l->disk_bytes : 0;
    int rv = cgroup_make(b->rt, b->group, err);
    if (rv < 0)
        return rv;
    if (!set_limit(b, "memory", v2 ? "memory.max" : "memory.limit_in_bytes", l->memory_bytes))
        build_say(b, "warning: this kernel cannot limit memory; see 'wherry machine check'");
    set_limit(b, "memory", v2 ? "memory.swap.max" : "memory.memsw.limit_in_bytes",
              v2 ? 0 : l->memory_bytes);
    set_limit(b, "pids", "pids.max", PIDS_MAX);
    /* A quarter of the weight that the services have together. */
    set_limit(b, "cpu", v2 ? "cpu.weight" : "cpu.shares", v2 ? 25 : 256);
    return 0;
}

static bool ran_out_of_memory(const struct build *b)
{
    const char *file = b->rt->cgroup_mode == CGROUP_V2 ? "memory.events" : "memory.oom_control";
    cleanup_free char *path = cgroup_file(b->rt, "memory", b->group, file);
    cleanup_buf struct buf text = BUF_INIT;
    return path && file_read(path, 4096, &text, NULL) == 0 && strstr(text.data, "\noom_kill ") &&
           !strstr(text.data, "\noom_kill 0");
}

/* Free space is cheap to watch, but others write too: it only says when to measure. */
static int check_disk(struct build *b, struct err *err)
{
    int64_t room = builder_room(b->rt);
    if (room <= 0)
        return err_set(err, ERR_NOSPACE,
                       "the build was stopped because the disk is nearly full; run 'wherry image "
                       "prune --all' to free space");
    if (room - b->limits.disk_bytes > b->room_alarm)
        b->room_alarm = room - b->limits.disk_bytes; /* somebody has made room */
    if (room >= b->room_alarm)
        return 0;
    int64_t left = b->limits.disk_bytes - build_measure(b->layers) - build_measure(b->root);
    if (left < 0)
        return err_set(err, ERR_NOSPACE,
                       "the build used more than %lld MiB of disk space; raise build.x-wherry.disk",
                       (long long)(b->limits.disk_bytes >> 20));
    b->room_alarm = room - (left > MEASURE_STEP ? left : MEASURE_STEP);
    return 0;
}

static int check_limits(struct build *b, bool cleanup, struct err *err)
{
    if (clock_boot_ms() > b->deadline_ms)
        return err_set(err, ERR_TIMEOUT,
                       "the build timed out after %lld s; raise build.x-wherry.timeout",
                       (long long)(b->limits.time_ms / 1000));
    if (cleanup)
        return 0;
    if (!b->host->is_wanted(b->host->arg))
        return err_set(err, ERR_CANCELED, "the build was canceled");
    return check_disk(b, err);
}

/* False at the end of the output. */
static bool take_output(struct build *b, int fd, struct buf *line)
{
    char piece[4096];
    ssize_t n = read(fd, piece, sizeof(piece));
    for (ssize_t i = 0; i < n; i++) {
        bool end = piece[i] == '\n' || piece[i] == '\r';
        if (!end && piece[i] && line->len < LINE_BYTES_MAX)
            buf_putc(line, piece[i]);
        if (end && line->len > 0) {
            build_hear(b, line->data);
            buf_reset(line);
        }
    }
    return n > 0;
}

/* Until @pid has ended and its output is read, or a limit is reached. */
static int watch(struct build *b, pid_t pid, int fd, bool cleanup, int *ret_status, struct err *err)
{
    cleanup_buf struct buf line = BUF_INIT;
    for (;;) {
        struct pollfd fds[] = {{.fd = fd, .events = POLLIN},
                               {.fd = b->agent_fds[0], .events = POLLIN},
                               {.fd = b->agent_fds[1], .events = POLLIN},
                               {.fd = sandbox_dns_fd(b->dns), .events = POLLIN}};
        poll(fds, ARRAY_SIZE(fds), fd >= 0 ? LOOK_MS : 2);
        if (fds[0].revents && !take_output(b, fd, &line))
            fd = -1;
        if (fds[1].revents || fds[2].revents)
            build_serve_agent(b);
        sandbox_dns_serve(b->dns);
        if (fd < 0 && waitpid(pid, ret_status, WNOHANG) == pid)
            return 0;
        int rv = check_limits(b, cleanup, err);
        if (rv < 0) {
            kill(pid, SIGKILL);
            while (waitpid(pid, NULL, 0) < 0 && errno == EINTR)
                ;
            return rv;
        }
    }
}

static pid_t start(struct build *b, char *const *arguments, int out_fd, struct err *err)
{
    cleanup_free char *program = build_sandbox_program("buildah");
    struct build_words argv = {0};
    build_word(&argv, "%s", program ? program : "/usr/bin/buildah");
    build_word(&argv, "--root=/cache/storage");
    build_word(&argv, "--runroot=/run/storage");
    build_word(&argv, "--storage-driver=overlay");
    build_word(&argv, "--cgroup-manager=cgroupfs");
    build_word(&argv, "--log-level=error");
    while (*arguments)
        build_word(&argv, "%s", *arguments++);
    /* One fallocate(2) could fill the disk between two looks at it. */
    int64_t room = builder_room(b->rt);
    b->box.file_bytes = room > MEASURE_STEP ? room : MEASURE_STEP;
    pid_t pid = build_sandbox_start(b->rt, &b->box, argv.items, out_fd, err);
    image_strings_free(argv.items);
    return pid;
}

int build_command(struct build *b, char *const *arguments, bool cleanup, struct err *err)
{
    int pipes[2];
    int status = 0;
    if (pipe2(pipes, O_CLOEXEC) < 0)
        return err_errno(err, errno, "create pipe");
    cleanup_close int output = pipes[0];
    b->current = NULL;
    b->complaint[0] = '\0';
    if (cleanup)
        b->deadline_ms = clock_boot_ms() + CLEANUP_MS;
    pid_t pid = start(b, arguments, pipes[1], err);
    close(pipes[1]);
    if (pid < 0 || watch(b, pid, output, cleanup, &status, err) < 0)
        return build_blame(b, err);
    if (status == 0)
        return 0;
    if (ran_out_of_memory(b))
        err_set(err, ERR_FAILED,
                "the build ran out of memory (limit %lld MiB); raise build.x-wherry.memory",
                (long long)(b->limits.memory_bytes >> 20));
    else
        err_set(err, ERR_FAILED, "%s", *b->complaint ? b->complaint : "buildah failed");
    return build_blame(b, err);
}
