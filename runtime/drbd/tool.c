/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/drbd/tool.h"

#include "base/base.h"
#include "base/os/process.h"

#include <unistd.h>

enum {
    TIMEOUT_MS = 10 * 60 * 1000,
    OUTPUT_MAX = 8192,
};

bool tool_exists(const char *name)
{
    for (const char *dir = str_or_empty(getenv("PATH")); *dir; dir += strspn(dir, ":")) {
        size_t len = strcspn(dir, ":");
        cleanup_free char *path = str_printf("%.*s/%s", (int)len, dir, name);
        if (access(path, X_OK) == 0)
            return true;
        dir += len;
    }
    return false;
}

static const char *last_line(struct buf *out)
{
    while (out->len > 0 && strchr(" \n", out->data[out->len - 1]))
        out->data[--out->len] = '\0';
    const char *newline = out->len > 0 ? strrchr(out->data, '\n') : NULL;
    return newline ? newline + 1 : str_or_empty(out->data);
}

int tool_run(const char *const *argv, int lock_fd, struct err *err)
{
    cleanup_buf struct buf out = BUF_INIT;
    const struct process process = {.argv = argv, .keep_fds = &lock_fd, .keep_n = lock_fd >= 0};
    const struct process_io io = {.out = &out, .errors = &out, .max_bytes = OUTPUT_MAX};
    int status =
        process_communicate(&process, &io, &(struct process_limits){.timeout_ms = TIMEOUT_MS}, err);
    if (status <= 0)
        return status;
    return err_set(err, ERR_IO, "%s %.20s failed with status %d: %.150s", argv[0], argv[1], status,
                   last_line(&out));
}
