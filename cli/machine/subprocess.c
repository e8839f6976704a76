/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/machine/subprocess.h"

#include "base/base.h"
#include "base/os/process.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    OUTPUT_MAX = 1 << 20,
    RUN_MS = 30 * 60 * 1000,
};

int subprocess_run(struct subprocess *child, struct err *err)
{
    struct process process = {.argv = child->argv, .foreground = true};
    struct process_io io = {.input = &child->input,
                            .out = &child->out,
                            .errors = &child->errors,
                            .max_bytes = OUTPUT_MAX,
                            .close_when_full = true};
    int rv =
        process_communicate(&process, &io, &(struct process_limits){.timeout_ms = RUN_MS}, err);
    if (rv == ERR_NOTFOUND)
        return err_set(err, ERR_NOTFOUND, "'%s' is not installed on this machine", child->argv[0]);
    if (rv == ERR_TIMEOUT)
        return err_set(err, ERR_TIMEOUT, "%s timed out after 30 minutes", child->argv[0]);
    if (rv < 0)
        return rv;
    child->status = rv;
    return 0;
}

void subprocess_release(struct subprocess *child)
{
    if (child->input.data)
        explicit_bzero(child->input.data, child->input.len);
    buf_release(&child->input);
    buf_release(&child->out);
    buf_release(&child->errors);
}

int scratch_init(struct scratch *scratch, struct err *err)
{
    static const char sweep[] =
        "trap '' HUP INT TERM; exec >/dev/null 2>&1; read -r _\n"
        "for s in \"$0\"/ssh.*; do [ -S \"$s\" ] && ssh -S \"$s\" -O exit machine; done\n"
        "chmod -R u+rwX \"$0\"; rm -rf \"$0\"";
    const char *parent = getenv("TMPDIR");
    cleanup_free char *path =
        str_printf("%s/wherry.XXXXXX", parent && *parent == '/' ? parent : "/var/tmp");
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) < 0)
        return err_errno(err, errno, "create pipe");
    cleanup_close int read_fd = ends[0];
    cleanup_close int write_fd = ends[1];
    if (!mkdtemp(path))
        return err_errno(err, errno,
                         "create temporary directory %.150s (set TMPDIR to use another location)",
                         path);
    struct process sweeper = {.argv = LIST("/bin/sh", "-c", sweep, path),
                              .stdio = (int[]){read_fd, PROCESS_NULL, PROCESS_NULL},
                              .foreground = true};
    scratch->pid = process_start(&sweeper, 0, err);
    if (scratch->pid < 0) {
        rmdir(path);
        return err->code;
    }
    scratch->fd = steal_fd(&write_fd);
    scratch->path = steal(&path);
    return 0;
}

void scratch_release(struct scratch *scratch)
{
    if (!scratch->path)
        return;
    close(scratch->fd);
    waitpid(scratch->pid, NULL, 0);
    free(steal(&scratch->path));
}
