/* SPDX-License-Identifier: Apache-2.0 */
#include "shutdown.h"

#include "base/fs/file.h"
#include "coordinator.h"
#include "disk.h"
#include "runtime/container/container.h"
#include "runtime/container/lifecycle/host_shutdown.h"

#include <signal.h>
#include <unistd.h>

#define STOPPING_FILE RUN_DIR "/machine-stopping"

enum {
    SHUTDOWN_MAX_MS = 30 * 60000, /* that of poweroff.target */
};

bool host_shutdown_is_under_way(void)
{
    return file_exists(STOPPING_FILE);
}

/* No shim is modelled. */
void host_shutdown_prepare_halt(struct runtime *rt, const char *id, int64_t grace_ms)
{
    (void)rt, (void)id, (void)grace_ms;
}

void machine_begin_shutdown(int machine)
{
    cleanup_free char *path = machine_path(machine, STOPPING_FILE);
    file_write_fast(path, "", 0, 0600, NULL);
    daemon_signal(machine, SIGTERM);
}

bool machine_is_in_shutdown(int machine)
{
    cleanup_free char *path = machine_path(machine, STOPPING_FILE);
    return file_exists(path);
}

int machine_finish_shutdown(int machine)
{
    const int64_t until_ms = world->now_ms + SHUTDOWN_MAX_MS;
    cleanup_free char *path = machine_path(machine, STOPPING_FILE);
    int left = 0;
    while (world->processes[machine].pid && world->now_ms < until_ms)
        world_run(world->now_ms + 100, NULL);
    for (const struct box *b = world->boxes; b < world->boxes + world->boxes_n; b++)
        left += *b->id && b->machine == machine && b->status == CONTAINER_RUNNING;
    unlink(path);
    disk_store_all(machine);
    machine_cut_power(machine);
    return left;
}
