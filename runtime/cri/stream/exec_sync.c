/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/stream/exec_sync.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "runtime/container/exec/attach.h"
#include "runtime/cri/stream/command.h"
#include "runtime/shim/protocol.h"

#include <limits.h>

enum {
    /* The reaper's own deadline is this much later than ours. It counts where signals from outside
     * do not reach it, as under runsc. */
    REAPER_LATER_MS = 1000,
    END_MS =
        SHIM_REAP_MS / 2, /* for a command that was told to end; a CPU limit can slow it down */
};

#define FOREVER_MS (INT64_MAX / 4)

void exec_sync_result_release(struct exec_sync_result *result)
{
    buf_release(&result->out);
    buf_release(&result->errors);
}

static void on_output(void *arg, int stream, const unsigned char *data, size_t len)
{
    struct exec_sync_result *result = arg;
    struct buf *to = stream == 1 ? &result->out : &result->errors;
    size_t room = EXEC_SYNC_OUTPUT_MAX - to->len;
    buf_append(to, data, len < room ? len : room);
}

/* Collect output until the command is over. Otherwise ERR_TIMEOUT or ERR_CANCELED. */
static int follow(struct command *command, int64_t until_ms, int cancel_fd,
                  struct exec_sync_result *result)
{
    while (command->state == COMMAND_RUNNING) {
        int64_t left = until_ms - clock_boot_ms();
        if (left <= 0)
            return ERR_TIMEOUT;
        struct pollfd fds[] = {command_poll(command, true), {.fd = cancel_fd, .events = POLLIN}};
        poll(fds, ARRAY_SIZE(fds), left < INT_MAX ? (int)left : INT_MAX);
        if (fds[1].revents)
            return ERR_CANCELED;
        command_receive(command, on_output, result);
        command_send(command);
    }
    return 0;
}

/* The reaper gets the first try: it also finds processes that have left the session, and leaves no
 * zombies to a process 1 that never reaps. */
static void end_command(struct command *command, struct runtime *rt, const char *id, bool reaped,
                        struct exec_sync_result *result)
{
    if (!reaped)
        exec_kill(rt, id, command->name);
    attach_send(command->fd, &(struct shim_message){.kind = SHIM_END});
    if (follow(command, clock_boot_ms() + END_MS, -1, result) < 0)
        exec_kill(rt, id, command->name);
}

/* A kubelet treats a probe that cannot be executed differently from one that fails, so this must
 * be an error with the reaper too, as it is from the OCI runtime. */
static int check_executed(const struct exec_sync_result *result, struct err *err)
{
    const char *said = str_or_empty(result->errors.data);
    if ((result->exit_code != 126 && result->exit_code != 127) || result->out.len > 0 ||
        !str_starts(said, SHIM_INIT_FAILURE))
        return 0;
    said += strlen(SHIM_INIT_FAILURE);
    return err_set(err, ERR_FAILED, "cannot execute %.*s", (int)strcspn(said, "\n"), said);
}

int exec_sync(struct runtime *rt, const char *id, const char *const *argv, int64_t timeout_ms,
              int cancel_fd, struct exec_sync_result *ret, struct err *err)
{
    check(argv[0] && timeout_ms >= 0);
    if (timeout_ms == 0 || timeout_ms > FOREVER_MS)
        timeout_ms = FOREVER_MS;
    bool reaped;
    cleanup_free char *ms = str_printf("%" PRId64, timeout_ms + REAPER_LATER_MS);
    cleanup_free const char **all = exec_with_reaper(rt, id, argv, ms, &reaped);
    __attribute__((cleanup(command_release))) struct command command = {0};
    int rv =
        command_exec(&command, rt, id, &(struct exec_spec){.argv = all, .reaped = reaped}, err);
    if (rv < 0)
        return rv;

    /* A slow start of the OCI runtime does not count against a probe. */
    struct exec_sync_result result = {0};
    rv = follow(&command, clock_boot_ms() + timeout_ms, cancel_fd, &result);
    result.exit_code = command.exit_code;
    if (rv < 0)
        end_command(&command, rt, id, reaped, &result);
    if (rv == ERR_TIMEOUT) {
        err_set(err, rv, "command '%.100s' timed out after %" PRId64 " ms", argv[0], timeout_ms);
    } else if (rv == ERR_CANCELED) {
        err_set(err, rv, "command '%.100s' was canceled", argv[0]);
    } else if (command.state == COMMAND_LOST) {
        exec_kill(rt, id, command.name);
        rv = err_set(err, ERR_FAILED,
                     "command '%.100s' was killed, because contact with the process that "
                     "supervises it (its shim) was lost",
                     argv[0]);
    } else if (reaped) {
        rv = check_executed(&result, err);
    }
    if (rv < 0)
        exec_sync_result_release(&result);
    else
        *ret = result;
    return rv;
}
