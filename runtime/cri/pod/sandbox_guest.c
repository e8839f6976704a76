/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/pod/sandbox_guest.h"

#include "base/base.h"
#include "base/container/vm_options.h"
#include "runtime/container/container.h"
#include "runtime/container/inspect/stats.h"
#include "runtime/container/oci/oci.h"
#include "runtime/cri/container/container_config.h"
#include "runtime/cri/pod/cgroup_driver.h"
#include "runtime/cri/pod/table.h"
#include "runtime/shim/protocol.h"

#define GUEST_USER "65535:65535" /* as in Kubernetes' pause image */

enum {
    GUEST_RUN = 1,
    PERIOD_US = 100000, /* of a CPU limit, unless another is given */
};

void sandbox_guest_assign(struct sandbox_entry *entry)
{
    entry->guest = arena_printf(&entry->arena, "%.*s", CRI_CORE_ID_LENGTH, entry->sandbox.id);
}

/* Unlike gVisor, a virtual machine needs its size at once. The kubelet limits the pod's cgroup only
 * if all containers have a limit. Otherwise it passes the sum of the limits that there are, and
 * the other containers share what one container without limits would get. */
static void size_machine(const struct sandbox_entry *entry, struct arena *arena,
                         struct container_spec *spec)
{
    const CRI(LinuxContainerResources) *sum =
        CRI_OR_EMPTY(arena, entry->sandbox.config->linux_->resources);
    struct container_stats pod = {0};
    stats_read_group(entry->pods->rt, entry->sandbox.cgroup, &pod);
    spec->memory_bytes = pod.memory_limit_bytes;
    if (spec->memory_bytes == 0 && sum->memory_limit_in_bytes > 0)
        spec->memory_bytes = vm_options_memory(sum->memory_limit_in_bytes, 0).program_bytes +
                             vm_options_memory(0, 0).program_bytes;
    spec->pod.cpu_quota_us = pod.cpu_limit_milli * (PERIOD_US / 1000);
    if (spec->pod.cpu_quota_us == 0 && sum->cpu_quota > 0 && sum->cpu_quota < INT32_MAX &&
        sum->cpu_period < INT32_MAX) {
        spec->pod.cpu_period_us = sum->cpu_period ?: PERIOD_US;
        spec->pod.cpu_quota_us = sum->cpu_quota + spec->pod.cpu_period_us;
    }
}

int sandbox_guest_start(const struct sandbox_entry *entry, struct err *err)
{
    const struct oci_runtime *oci;
    if (!entry->guest)
        return 0;
    if (oci_find(entry->pods->rt, entry->runtime, &oci, err) < 0)
        return err->code;
    cleanup_arena struct arena arena = {0};
    char *command[] = {arena_string(&arena, SHIM_INIT_PATH), arena_string(&arena, SHIM_MODE_IDLE)};
    char *all = arena_string(&arena, "ALL");
    struct container_spec spec = {
        .id = entry->guest,
        .entrypoint = command,
        .entrypoint_n = ARRAY_SIZE(command),
        .entrypoint_set = true,
        .reaper = true, /* which mounts the program */
        .user = arena_string(&arena, GUEST_USER),
        .read_only = true,
        .options = {.cap_drop = &all,
                    .cap_drop_n = 1,
                    .no_new_privileges = true,
                    .logging.driver = arena_string(&arena, "none")},
        .pod = {.cgroup_parent = entry->sandbox.cgroup,
                .cgroup_name = cgroup_driver_guest_name(&arena, &entry->sandbox)},
    };
    container_config_of_pod(&arena, entry, &spec);
    if (oci->vm)
        size_machine(entry, &arena, &spec);
    if (container_create(entry->pods->rt, &spec, err) == 0 &&
        container_start(entry->pods->rt, spec.id, GUEST_RUN, err) == 0)
        return 0;
    return err_wrap(err, "runtime class %s", entry->runtime);
}

bool sandbox_guest_is_lost(const struct sandbox_entry *entry)
{
    struct container_state state;
    return entry->guest && (container_state(entry->pods->rt, entry->guest, &state, NULL) < 0 ||
                            state.status != CONTAINER_RUNNING);
}

int sandbox_guest_kill(const struct sandbox_entry *entry, struct err *err)
{
    return entry->guest ? container_kill(entry->pods->rt, entry->guest, err) : 0;
}

int sandbox_guest_remove(const struct sandbox_entry *entry, struct err *err)
{
    return entry->guest ? container_remove(entry->pods->rt, entry->guest, err) : 0;
}
