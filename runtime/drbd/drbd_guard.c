/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/drbd/drbd_guard.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "runtime/common/cgroup.h"
#include "runtime/common/internal.h"
#include "runtime/container/lifecycle/host_shutdown.h"
#include "runtime/drbd/drbd_shutdown.h"
#include "runtime/drbd/tool.h"

#include <signal.h>
#include <stdatomic.h>

#define GUARD_UNIT "wherry-copies.service"

void drbd_guard_stop(void)
{
    /* Without that mode, the job would wait for that of a daemon which is starting or stopping. */
    if (file_exists("/run/systemd/transient/" GUARD_UNIT) && !host_shutdown_is_under_way())
        tool_run(TOOL("systemctl", "stop", "--job-mode=ignore-dependencies", GUARD_UNIT), -1,
                 &(struct err){0});
}

void drbd_guard_start(const struct runtime *rt)
{
    static atomic_bool started;
    if (!file_exists("/run/systemd/system") || atomic_exchange(&started, true))
        return;
    cleanup_free char *program = str_printf("%s/wherry", rt->program_dir);
    cleanup_free char *mounts =
        str_printf("RequiresMountsFor=\"%s/volumes/.copies\"", rt->data_dir);
    struct err err;
    drbd_guard_stop();
    if (tool_run(TOOL("systemd-run", "--no-block", "--collect", "--unit", GUARD_UNIT,
                      "--description", "Release Wherry's replicated volumes at shutdown", "-p",
                      "Before=wherry.service", "-p", "After=network.target", "-p", mounts, "-p",
                      "Restart=on-failure", "-p", "KillMode=mixed", program, "release-copies",
                      rt->data_dir, rt->run_dir, rt->cgroup_parent),
                 -1, &err) == 0)
        return;
    log_warn("volume", "a shutdown without the daemon may hang: %s", err.msg);
    atomic_store(&started, false);
}

int drbd_guard_run(const char *data_dir, const char *run_dir, const char *cgroup_parent,
                   struct err *err)
{
    cleanup_free char *data = str_copy(data_dir), *run = str_copy(run_dir);
    cleanup_free char *parent = str_copy(cgroup_parent);
    /* runtime_open() needs programs that may be gone by then, and could touch a frozen volume. */
    struct runtime rt = {.data_dir = data, .run_dir = run, .cgroup_parent = parent};
    sigset_t signals;
    int number;
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigprocmask(SIG_BLOCK, &signals, NULL);
    if (cgroup_probe(&rt, err) < 0)
        return err->code;
    sigwait(&signals, &number);
    if (host_shutdown_is_under_way())
        drbd_shutdown_release(&rt);
    cgroup_release(&rt);
    return 0;
}
