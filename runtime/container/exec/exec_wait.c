/* SPDX-License-Identifier: Apache-2.0 */
#include "base/base.h"
#include "base/fs/file.h"
#include "base/os/process.h"
#include "base/time/clock.h"
#include "runtime/bundle/apparmor.h"
#include "runtime/bundle/container_record.h"
#include "runtime/common/internal.h"
#include "runtime/container/container.h"
#include "runtime/container/exec/exec.h"
#include "runtime/container/exec/exec_process.h"
#include "runtime/container/lifecycle/idle_sleep.h"
#include "runtime/container/oci/oci.h"
#include "runtime/image/image.h"
#include "runtime/shim/protocol.h"

#include <signal.h>
#include <unistd.h>

enum {
    END_MS = 15000, /* for the OCI runtime to start the reaper, on a slow machine, and to end */
};

/* The program inside outlives the OCI runtime that waits for it: end all of its session. */
static void kill_session(struct runtime *rt, const char *id, const char *pid_file)
{
    cleanup_buf struct buf text = BUF_INIT;
    cleanup_free char *group = container_group(rt, id);
    if (file_read(pid_file, 64, &text, NULL) < 0)
        return;
    pid_t pid = (pid_t)atoi(text.data);
    pid_t session = pid > 0 ? getsid(pid) : -1;
    if (session > 0)
        cgroup_kill(rt, group, session);
}

const char **exec_with_reaper(struct runtime *rt, const char *id, const char *const *argv,
                              const char *ms, bool *ret_reaped)
{
    const char *const reaper[] = {SHIM_INIT_PATH, SHIM_MODE_CHECK, "--", ms};
    cleanup_record struct container_record record = {0};
    size_t n = 0, first = 0;
    while (argv[n])
        n++;
    const char **all = mem_alloc(n + ARRAY_SIZE(reaper) + 1, sizeof(*all));
    *ret_reaped = container_record_load(rt, id, &record, NULL) == 0 && record.spec.reaper;
    for (; *ret_reaped && first < ARRAY_SIZE(reaper); first++)
        all[first] = reaper[first];
    memcpy(all + first, argv, n * sizeof(*argv));
    return all;
}

/* Write the process of the container in @dir to @path, with @argv as its command. */
static int write_process(const char *dir, const char *const *argv, const char *path,
                         struct err *err)
{
    cleanup_free char *config = str_printf("%s/config.json", dir);
    cleanup_buf struct buf json = BUF_INIT;
    int rv = exec_process_json(config, &(struct container_options){0},
                               &(struct exec_spec){.argv = argv}, -1, &json, err);
    return rv < 0 ? rv : file_write_fast(path, json.data, json.len, 0600, err);
}

static int exec_and_wait(struct runtime *rt, const char *id, const char *const *argv, bool as_user,
                         int64_t timeout_ms, struct buf *output, int *ret_exit_code,
                         struct err *err)
{
    struct container_state state;
    int rv = container_state(rt, id, &state, err);
    if (rv < 0)
        return rv;
    if (!argv[0])
        return err_set(err, ERR_INVALID, "exec in container %s: no command specified", id);
    if (state.status != CONTAINER_RUNNING || state.pid == 0)
        return err_set(err, ERR_NOTFOUND, "container %s is not running", id);
    if ((rv = apparmor_prepare_exec(rt, id, err)) < 0)
        return rv;
    if (state.asleep)
        idle_sleep_wake(rt, id);
    /* Several may run at once. */
    static unsigned counter;
    unsigned serial = __atomic_add_fetch(&counter, 1, __ATOMIC_RELAXED);
    cleanup_free char *dir = container_state_dir(rt, id);
    cleanup_free char *pid_file = str_printf("%s/exec-%d-%u", dir, (int)getpid(), serial);
    bool reaped;
    char ms[24];
    snprintf(ms, sizeof(ms), "%lld", (long long)timeout_ms);
    cleanup_free const char **all = exec_with_reaper(rt, id, argv, ms, &reaped);
    cleanup_free char *process = as_user ? str_printf("%s.json", pid_file) : NULL;
    if (process && (rv = write_process(dir, all, process, err)) < 0)
        return rv;
    char **oci = process ? oci_exec_process_argv(rt, id, pid_file, process)
                         : oci_exec_argv(rt, id, pid_file, all);
    int64_t begin = clock_boot_ms();
    rv = process_run((const char *const *)oci, oci_of(rt, id)->hide,
                     timeout_ms + (reaped ? END_MS : 0), CONTAINER_EXEC_OUTPUT_MAX, output,
                     ret_exit_code, err);
    image_strings_free(oci);
    bool ended = rv == 0 && reaped && *ret_exit_code == 128 + SIGKILL &&
                 clock_boot_ms() - begin >= timeout_ms;
    if (rv == ERR_TIMEOUT)
        kill_session(rt, id, pid_file);
    if (rv == ERR_TIMEOUT || ended) {
        rv = err_set(err, ERR_TIMEOUT, "'%s' in container %s timed out after %lld ms", argv[0], id,
                     (long long)timeout_ms);
    }
    unlink(pid_file);
    if (process)
        unlink(process);
    return rv;
}

int container_exec(struct runtime *rt, const char *id, const char *const *argv, int64_t timeout_ms,
                   struct buf *output, int *ret_exit_code, struct err *err)
{
    return exec_and_wait(rt, id, argv, false, timeout_ms, output, ret_exit_code, err);
}

int container_exec_as_user(struct runtime *rt, const char *id, const char *const *argv,
                           int64_t timeout_ms, struct buf *output, int *ret_exit_code,
                           struct err *err)
{
    return exec_and_wait(rt, id, argv, true, timeout_ms, output, ret_exit_code, err);
}
