/* SPDX-License-Identifier: Apache-2.0 */
#include "base/container/vm_options.h"

#include "base/base.h"
#include "base/container/container_options.h"

enum {
    MIB = 1 << 20,
    DEFAULT_BYTES = 512 * MIB,
    KERNEL_BYTES = 80 * MIB,
    KERNEL_SHARE = 32, /* it needs one byte in so many to keep track of the rest */
    QEMU_BYTES = 128 * MIB,
};

struct vm_memory vm_options_memory(int64_t limit_bytes, int64_t reserved_bytes)
{
    int64_t unlimited = reserved_bytes > DEFAULT_BYTES ? reserved_bytes : DEFAULT_BYTES;
    int64_t program = limit_bytes > 0 ? limit_bytes : unlimited;
    if (program > INT64_MAX / 2)
        program = INT64_MAX / 2;
    int64_t guest = (program + program / KERNEL_SHARE + KERNEL_BYTES + MIB - 1) / MIB * MIB;
    return (struct vm_memory){program, guest, guest + QEMU_BYTES};
}

bool vm_options_are_set(const struct container_options *options)
{
    return str_equal(options->runtime, VM_RUNTIME);
}

const char *vm_options_refused(const struct container_options *o)
{
    const struct {
        bool given;
        const char *key;
    } keys[] = {
        {o->privileged, "privileged"},
        {o->devices_n > 0, "devices"},
        {o->device_requests_n > 0, "gpus"},
        {o->device_rules_n > 0, "device_cgroup_rules"},
        {o->network_host, "network_mode"},
        {str_equal(o->pid, "host"), "pid"},
        {str_equal(o->ipc, "host"), "ipc"},
        {str_equal(o->uts, "host"), "uts"},
        {str_equal(o->cgroup, "host"), "cgroup"},
        {str_equal(o->userns, "auto"), "userns_mode"},
        {*str_or_empty(o->apparmor) && !str_equal(o->apparmor, "unconfined"), "security_opt"},
        {o->oom_kill_disable, "oom_kill_disable"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(keys); i++)
        if (keys[i].given)
            return keys[i].key;
    return NULL;
}

bool vm_options_refuse_propagation(const char *propagation)
{
    return str_ends(propagation, "shared") || str_ends(propagation, "slave");
}

int vm_options_refuse(const char *key, struct err *err)
{
    static const char *const reasons[][2] = {
        {"privileged", "has no access to its host; list the capabilities it needs in cap_add"},
        {"device", "cannot use host devices"},
        {"gpus", "cannot use the host's GPUs or CDI devices"},
        {"network_mode", "cannot share a network stack; use ports and networks"},
        {"userns_mode", "already has its own user IDs"},
        {"security_opt", "cannot use the host's AppArmor profiles"},
        {"oom_kill_disable", "would hang when it runs out of memory"},
        {"volumes", "cannot propagate mounts"},
    };
    const char *reason = "cannot share namespaces with its host";
    for (size_t i = 0; i < ARRAY_SIZE(reasons); i++)
        if (str_starts(key, reasons[i][0]))
            reason = reasons[i][1];
    return err_set(err, ERR_UNSUPPORTED,
                   "%s is not supported with runtime vm: a virtual machine %s", key, reason);
}
