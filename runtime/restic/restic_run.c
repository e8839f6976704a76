/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/restic/restic_run.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/reason.h"
#include "runtime/restic/restic_cache.h"
#include "runtime/restic/restic_program.h"
#include "runtime/restic/restic_target.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#define SMALL_NODE_BYTES (2LL << 30)

enum {
    SSH_LOG_MAX = 64 << 10,
};

void restic_run_add(struct restic_run *run, const char *fmt, ...)
{
    struct buf text = BUF_INIT;
    va_list args;
    va_start(args, fmt);
    buf_vprintf(&text, fmt, args);
    va_end(args);
    LIST_ADD(run->arguments) = buf_take(&text);
}

void restic_run_init(struct restic_run *run, const struct restic *r, unsigned flags, ...)
{
    va_list args;
    *run = (struct restic_run){.r = r,
                               .flags = flags,
                               .program = "restic",
                               .holder = *str_or_empty(r->holder) ? r->holder : "wherry",
                               .in_fd = -1,
                               .out_fd = -1,
                               .line_ends = "\n",
                               .status = -1};
    restic_sandbox_init(&run->box, run->program);
    sandbox_add_internet(&run->box, NULL);
    va_start(args, flags);
    for (const char *argument; (argument = va_arg(args, const char *));)
        LIST_ADD(run->arguments) = str_copy(argument);
    va_end(args);
}

void restic_run_release(struct restic_run *run)
{
    for (size_t i = 0; i < run->arguments_n; i++)
        free(run->arguments[i]);
    free(run->arguments);
    if (run->out.data)
        explicit_bzero(run->out.data, run->out.len);
    buf_release(&run->out);
    sandbox_release(&run->box);
}

static void add_common_options(struct restic_run *run)
{
    int64_t limit_kib = (run->r->limit_bytes + 1023) / 1024;
    if (run->flags & RESTIC_READS)
        restic_run_add(run, "--no-lock");
    if (run->flags & RESTIC_UNCACHED)
        restic_run_add(run, "--no-cache");
    if (limit_kib > 0) {
        restic_run_add(run, "--limit-upload=%" PRId64, limit_kib);
        restic_run_add(run, "--limit-download=%" PRId64, limit_kib);
    }
    /* The S3 library's own ten tries would hide each failure for a long time. */
    restic_run_add(run, "--option=s3.retries=3");
    sandbox_setenv(&run->box, "RESTIC_CACHE_DIR", "/cache");
    sandbox_setenv(&run->box, "RESTIC_PROGRESS_FPS", "1");
    /* Collecting garbage more often saves memory, and costs CPU time. */
    if (sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE) < SMALL_NODE_BYTES)
        sandbox_setenv(&run->box, "GOGC", "25");
    sandbox_setenv(&run->box, "TZ", "UTC");
}

static int furnish(struct restic_run *run, const char *inside, struct err *err)
{
    const struct restic *r = run->r;
    cleanup_of(offsite_url) struct offsite_url url = {0};
    cleanup_free char *cache = restic_cache_path(r->rt, r->access->url, "cache");
    cleanup_free char *tmp = restic_cache_path(r->rt, r->access->url, "tmp");
    cleanup_free char *program = restic_program_find(run->program, err);
    if (!program)
        return ERR_UNAVAILABLE;
    sandbox_mount(&run->box, program, inside, SANDBOX_EXECUTE);
    sandbox_mount(&run->box, cache, "/cache", SANDBOX_WRITE);
    sandbox_mount(&run->box, tmp, "/tmp", SANDBOX_WRITE);
    if (str_equal(run->program, "restic"))
        add_common_options(run);
    int rv = offsite_url_parse(r->access->url, &url, err);
    return rv < 0 ? rv
                  : restic_target_attach(r, &url, !(run->flags & RESTIC_READS),
                                         run->flags & RESTIC_CREATES, &run->box, &run->capabilities,
                                         err);
}

/* Returns the end to read, or -1. */
static int open_pipe(int *ret_write_fd)
{
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) < 0)
        return -1;
    fcntl(ends[0], F_SETFL, O_NONBLOCK);
    *ret_write_fd = ends[1];
    return ends[0];
}

static int start_and_watch(struct restic_run *run, char *inside, struct err *err)
{
    cleanup_close int null_fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
    cleanup_close int their_out = -1;
    cleanup_close int their_errors = -1;
    cleanup_close int out_fd = run->out_fd < 0 ? open_pipe(&their_out) : -1;
    cleanup_close int error_fd = open_pipe(&their_errors);
    if (null_fd < 0 || error_fd < 0 || (run->out_fd < 0 && out_fd < 0))
        return err_errno(err, errno, "start %s", run->program);
    cleanup_free char **argv = mem_alloc(run->arguments_n + 2, sizeof(*argv));
    argv[0] = inside;
    for (size_t i = 0; i < run->arguments_n; i++)
        argv[i + 1] = run->arguments[i];
    const int stdio[] = {run->in_fd < 0 ? null_fd : run->in_fd,
                         run->out_fd < 0 ? their_out : run->out_fd, their_errors};
    /* restic signals the PID in a lock to see whether its owner lives, and every restic here is
       process 1. Without signals it finds none, so the host name decides: see restic_locks.c. */
    const struct sandbox_rights rights = {.capabilities = run->capabilities,
                                          .calls = SANDBOX_CALLS_INTERNET};
    run->box.host_name = run->holder;
    pid_t pid = restic_sandbox_start(&run->box, run->r->rt, argv, stdio, rights, err);
    sandbox_release(&run->box);
    return pid < 0 ? pid : restic_run_watch(run, pid, out_fd, error_fd, err);
}

/* ssh writes to a file: restic often exits without having read the line that says why ssh failed.
 */
static int watch_with_ssh_log(struct restic_run *run, char *inside, struct err *err)
{
    cleanup_free char *name = str_printf("tmp/ssh-%d.log", (int)gettid());
    cleanup_free char *path = restic_cache_path(run->r->rt, run->r->access->url, name);
    cleanup_buf struct buf log = BUF_INIT;
    struct err ignored;
    restic_run_add(run, "--option=sftp.command=ssh -E /%s " RESTIC_SSH_HOST " -s sftp", name);
    int rv = start_and_watch(run, inside, err);
    file_read(path, SSH_LOG_MAX, &log, &ignored);
    unlink(path);
    if (run->status == 0 || log.len == 0)
        return rv;
    if (run->errors.fault == RESTIC_FAULT_UNREACHABLE) /* ssh knows more */
        run->errors.fault = RESTIC_FAULT_NONE;
    for (char *rest = log.data; rest && *rest;) {
        cleanup_free char *line = str_printf("subprocess ssh: %s", strsep(&rest, "\n"));
        restic_errors_add(&run->errors, line);
    }
    return rv;
}

static int judge(const struct restic_run *run, struct err *err)
{
    if (run->status == 0 && !((run->flags & RESTIC_STRICT) && run->errors.fault))
        return 0;
    if (run->status == SANDBOX_FAILED)
        return err_set(err, ERR_FAILED, "%s",
                       run->errors.detail +
                           (str_starts(run->errors.detail, "Error: ") ? strlen("Error: ") : 0));
    if (run->status == 128 + SIGKILL)
        return err_set(err, ERR_FAILED, "restic was killed; this node may be short of memory");
    return restic_errors_explain(&run->errors, run->r->access->url, err);
}

int restic_run(struct restic_run *run, struct err *err)
{
    const struct restic *r = run->r;
    cleanup_free char *inside = str_printf("/bin/%s", run->program);
    if (r->cancel && atomic_load(r->cancel))
        return err_set(err, ERR_CANCELED, "canceled");
    int rv = offsite_access_check(r->access, err);
    if (rv < 0 || (rv = restic_check_installed(r->access->url, err)) < 0)
        return rv;
    run->shares_disk =
        (run->flags & RESTIC_GROWS) && r->reserve_bytes > 0 && restic_is_on_own_disk(r);
    if (run->shares_disk && (rv = restic_check_own_disk(r, false, err)) < 0)
        return rv;
    int cache_fd = restic_cache_open(r->rt, r->access->url, err);
    if (cache_fd < 0)
        return cache_fd;
    rv = furnish(run, inside, err);
    bool starts_ssh = str_starts(r->access->url, "sftp:") && str_equal(run->program, "restic");
    if (rv == 0)
        rv = (starts_ssh ? watch_with_ssh_log : start_and_watch)(run, inside, err);
    restic_cache_close(r->rt, r->access->url, cache_fd);
    rv = rv < 0 ? rv : judge(run, err);
    /* The disk may fill up between two checks. */
    if (rv == ERR_NOSPACE && run->shares_disk && err->reason != REASON_DISK_FULL)
        restic_check_own_disk(r, true, err);
    return rv;
}

bool restic_is_id(const char *text)
{
    return text && strspn(text, "0123456789abcdef") == RESTIC_ID_SIZE - 1 &&
           !text[RESTIC_ID_SIZE - 1];
}

static bool on_listed(void *arg, const char *line)
{
    if (restic_is_id(line))
        buf_printf(arg, "%s\n", line);
    return true;
}

int restic_list_files(const struct restic *r, const char *kind, struct buf *ret, struct err *err)
{
    cleanup_restic_run struct restic_run run;
    restic_run_init(&run, r, RESTIC_READS | RESTIC_BRIEF, "list", kind, NULL);
    run.on_output = on_listed;
    run.arg = ret;
    return restic_run(&run, err);
}
