/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/container/lifecycle/host_shutdown.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/os/process.h"
#include "runtime/common/internal.h"
#include "runtime/container/container.h"
#include "runtime/container/lifecycle/state.h"
#include "runtime/shim/protocol.h"

#include <signal.h>

bool host_shutdown_is_under_way(void)
{
    cleanup_buf struct buf out = BUF_INIT;
    int status;
    return process_run((const char *const[]){"systemctl", "is-system-running", NULL}, NULL,
                       MACHINE_QUERY_MS, 64, &out, &status, &(struct err){0}) == 0 &&
           str_starts(str_or_empty(out.data), "stopping");
}

static char *shutdown_note_path(const struct runtime *rt, const char *id)
{
    cleanup_free char *dir = container_data_dir(rt, id);
    return str_printf("%s/shut-down", dir);
}

int host_shutdown_note(struct runtime *rt, const char *id, struct err *err)
{
    struct container_state state;
    const int rv = container_state(rt, id, &state, err);
    if (rv < 0 || state.status != CONTAINER_RUNNING)
        return rv;
    cleanup_free char *path = shutdown_note_path(rt, id);
    cleanup_free char *text = str_printf("%" PRId64 "\n", state.run);
    return file_write(path, text, strlen(text), 0600, err);
}

bool host_shutdown_has_stopped(const struct runtime *rt, const char *id, int64_t run)
{
    cleanup_free char *path = shutdown_note_path(rt, id);
    cleanup_buf struct buf text = BUF_INIT;
    return file_read(path, 64, &text, NULL) == 0 &&
           strtoll(str_or_empty(text.data), NULL, 10) == run;
}

static void tell_shim(const struct runtime *rt, const char *id, const char *name, int64_t number)
{
    cleanup_free char *dir = container_state_dir(rt, id);
    cleanup_free char *path = str_printf("%s/%s", dir, name);
    cleanup_free char *text = str_printf("%" PRId64 "\n", number);
    file_write_fast(path, text, strlen(text), 0600, NULL);
}

void host_shutdown_prepare_halt(struct runtime *rt, const char *id, int64_t grace_ms)
{
    int number;
    if (container_stop_signal(rt, id, &number, &(struct err){0}) == 0 && number != SIGTERM)
        tell_shim(rt, id, SHIM_FILE_HALT_SIGNAL, number);
    if (grace_ms > SHIM_HALT_MS)
        tell_shim(rt, id, SHIM_FILE_HALT_MS, grace_ms);
}
