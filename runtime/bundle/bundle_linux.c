/* SPDX-License-Identifier: Apache-2.0 */
#include "base/base.h"
#include "runtime/bundle/bundle_parts.h"
#include "runtime/bundle/container_check.h"
#include "runtime/bundle/container_spec.h"
#include "runtime/bundle/device.h"
#include "runtime/bundle/idmap.h"
#include "runtime/bundle/machine.h"
#include "runtime/bundle/rootfs.h"
#include "runtime/common/systemd.h"

static const char *const masked[] = {
    "/proc/acpi",
    "/proc/asound",
    "/proc/interrupts",
    "/proc/kcore",
    "/proc/keys",
    "/proc/latency_stats",
    "/proc/sched_debug",
    "/proc/scsi",
    "/proc/timer_list",
    "/proc/timer_stats",
    "/sys/devices/virtual/powercap",
    "/sys/firmware",
};

/* The host's own sysfs is what is seen there. */
static const char *const masked_userns[] = {"/sys/class/net", "/sys/devices/virtual/net",
                                            "/sys/kernel/debug", "/sys/kernel/tracing"};

static const char *const read_only[] = {"/proc/bus", "/proc/fs", "/proc/irq", "/proc/sys",
                                        "/proc/sysrq-trigger"};

static void add_space(json_t *spaces, const char *type, const char *path)
{
    json_t *space = json_pack("{s:s}", "type", type);
    if (*str_or_empty(path))
        json_object_set_new(space, "path", json_string(path));
    json_array_append_new(spaces, space);
}

static json_t *namespaces_json(const struct bundle *b)
{
    const struct container_spec *spec = b->spec;
    json_t *spaces = json_array();
    if (!str_equal(spec->options.pid, "host") && !spec->pod.shares_guest_pids)
        add_space(spaces, "pid", b->pid_namespace);
    add_space(spaces, "mount", NULL);
    if (options_have_userns(&spec->options))
        add_space(spaces, "user", spec->pod.user_namespace);
    if (!str_equal(spec->options.ipc, "host"))
        add_space(spaces, "ipc", b->ipc_namespace ?: spec->pod.ipc_namespace);
    if (!str_equal(spec->options.uts, "host"))
        add_space(spaces, "uts", spec->pod.uts_namespace);
    if (*str_or_empty(spec->netns))
        add_space(spaces, "network", spec->netns);
    if (b->machine->cgroup_v2 ? !str_equal(spec->options.cgroup, "host")
                              : str_equal(spec->options.cgroup, "private"))
        add_space(spaces, "cgroup", NULL);
    return spaces;
}

static bool is_first(const struct device_set *set, size_t i)
{
    for (size_t before = 0; before < i; before++) {
        if (strcmp(set->devices[before].path, set->devices[i].path) == 0)
            return false;
    }
    return true;
}

/* The files; whether they can be used is in the control group's rules. */
static json_t *devices_json(const struct device_set *set, uid_t user)
{
    json_t *devices = json_array();
    for (size_t i = 0; i < set->n; i++) {
        const struct device *d = &set->devices[i];
        char type[2] = {d->type, '\0'};
        if (!is_first(set, i))
            continue;
        json_array_append_new(
            devices,
            json_pack("{s:s, s:s, s:i, s:i, s:i, s:I, s:I}", "path", d->path, "type", type, "major",
                      (int)d->major, "minor", (int)d->minor, "fileMode", (int)d->mode, "uid",
                      (json_int_t)(d->uid == DEVICE_CONTAINER_USER ? user : d->uid), "gid",
                      (json_int_t)d->gid));
    }
    return devices;
}

static json_t *sysctls_json(const struct container_spec *spec)
{
    json_t *object = bundle_pairs(spec->options.sysctls, spec->options.sysctls_n), *value;
    const char *name;
    void *next;
    /* Its root has no power over the network namespace: userns_set_network() does it. */
    json_object_foreach_safe(object, next, name, value) if (options_have_userns(&spec->options) &&
                                                            str_starts(name, "net."))
        json_object_del(object, name);
    /* The specification has no field for it before 1.1. */
    if (*str_or_empty(spec->options.domainname))
        json_object_set_new(object, "kernel.domainname", json_string(spec->options.domainname));
    return object;
}

/* The root's mounts must not be private where one of a spec's is to pass mounts on. */
static const char *propagation(const struct container_spec *spec)
{
    const char *way = NULL;
    for (size_t i = 0; i < spec->mounts_n; i++) {
        const char *p = str_or_empty(spec->mounts[i].propagation);
        if (strcmp(p, "shared") == 0 || strcmp(p, "rshared") == 0)
            return "rshared";
        if (strcmp(p, "slave") == 0 || strcmp(p, "rslave") == 0)
            way = "rslave";
    }
    return way;
}

static json_t *mapping_json(const struct bundle *b)
{
    return json_pack("[{s:i, s:I, s:I}]", "containerID", 0, "hostID", (json_int_t)b->userns_base,
                     "size", (json_int_t)(b->spec->pod.ids_n ?: IDMAP_SIZE));
}

static void protect_paths(const struct container_spec *spec, json_t *part)
{
    const struct pod_options *pod = &spec->pod;
    const bool given =
        pod->masked_paths_n + pod->readonly_paths_n > 0 || *str_or_empty(pod->user_namespace);
    json_t *hidden = bundle_strings(masked, given ? 0 : ARRAY_SIZE(masked));
    json_t *fixed = bundle_strings(read_only, given ? 0 : ARRAY_SIZE(read_only));
    for (size_t i = 0; container_owns_userns(spec) && i < ARRAY_SIZE(masked_userns); i++)
        json_array_append_new(hidden, json_string(masked_userns[i]));
    bundle_append(hidden, pod->masked_paths, pod->masked_paths_n);
    bundle_append(fixed, pod->readonly_paths, pod->readonly_paths_n);
    json_object_set_new(part, "maskedPaths", hidden);
    json_object_set_new(part, "readonlyPaths", fixed);
}

json_t *bundle_linux(const struct bundle *b)
{
    const struct container_spec *spec = b->spec;
    cleanup_free char *scope = systemd_scope_for_oci(b->cgroup);
    json_t *part = json_pack("{s:s, s:o, s:o}", "cgroupsPath", scope ?: b->cgroup, "namespaces",
                             namespaces_json(b), "resources", bundle_resources(b));
    if (!part)
        return NULL;
    if (!spec->options.privileged)
        protect_paths(spec, part);
    if (options_have_userns(&spec->options)) {
        json_object_set_new(part, "uidMappings", mapping_json(b));
        json_object_set_new(part, "gidMappings", mapping_json(b));
    }
    if (b->devices && b->devices->n > 0)
        json_object_set_new(part, "devices", devices_json(b->devices, b->user->uid));
    if (spec->options.sysctls_n > 0 || *str_or_empty(spec->options.domainname))
        json_object_set_new(part, "sysctl", sysctls_json(spec));
    if (propagation(spec))
        json_object_set_new(part, "rootfsPropagation", json_string(propagation(spec)));
    if (b->seccomp)
        json_object_set(part, "seccomp", b->seccomp);
    return part;
}
