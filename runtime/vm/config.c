/* SPDX-License-Identifier: Apache-2.0 */
/* Splits a container's config.json into the jail's and the guest's. */
#include "base/container/vm_options.h"
#include "runtime/common/systemd.h"
#include "runtime/vm/vm.h"

#include <sys/resource.h>
#include <unistd.h>

enum {
    CPUS_MAX = 128,
    JAIL_PIDS = 512, /* threads of QEMU and virtiofsd, and relays */
    FILES_MAX = 1 << 20,
    MISC_MAJOR = 10, /* Documentation/admin-guide/devices.txt */
    TUN_MINOR = 200,
    KVM_MINOR = 232,
};

bool vm_mount_has(json_t *mount, const char *option)
{
    size_t i;
    json_t *one;
    json_array_foreach (json_object_get(mount, "options"), i, one)
        if (str_equal(json_string_value(one), option))
            return true;
    return false;
}

bool vm_mount_is_bind(json_t *mount)
{
    return vm_mount_has(mount, "bind") || vm_mount_has(mount, "rbind") ||
           str_equal(oci_json_string(mount, "type"), "bind");
}

static json_t *resource(json_t *config, const char *path)
{
    return oci_json_at(oci_json_at(config, "linux.resources"), path);
}

static struct vm_memory memory_of(json_t *config)
{
    return vm_options_memory(json_integer_value(resource(config, "memory.limit")),
                             json_integer_value(resource(config, "memory.reservation")));
}

static json_int_t cpus_of(json_t *config)
{
    json_int_t quota = json_integer_value(resource(config, "cpu.quota"));
    json_int_t period = json_integer_value(resource(config, "cpu.period"));
    json_int_t cpus = quota > 0 && period > 0 ? (quota - 1) / period + 1 : 1;
    long online = sysconf(_SC_NPROCESSORS_ONLN), most = online < CPUS_MAX ? online : CPUS_MAX;
    return cpus < most ? cpus : most;
}

/* All new, but for the @network at this path, if there is one. */
static json_t *namespaces(const char *network)
{
    return json_pack("[{ss}, {ss}, {ss}, {ss}, {ss, ss*}]", "type", "pid", "type", "mount", "type",
                     "ipc", "type", "uts", "type", "network", "path", network);
}

/* Its files are in the directory @share of the guest. */
static json_t *guest_config(json_t *config, const char *id, const char *share)
{
    json_t *guest = json_deep_copy(config), *part = json_object_get(guest, "linux"), *mount;
    size_t i;
    json_object_del(guest, "hooks");
    json_object_del(json_object_get(guest, "process"), "apparmorProfile");
    json_object_set_new(json_object_get(guest, "root"), "path", json_sprintf("%s/root", share));
    json_array_foreach (json_object_get(guest, "mounts"), i, mount)
        if (vm_mount_is_bind(mount))
            json_object_set_new(mount, "source", json_sprintf("%s/%zu", share, i));
    json_t *spaces = namespaces("/proc/1/ns/net");
    json_array_append_new(spaces, json_pack("{ss}", "type", "cgroup"));
    json_object_set_new(part, "namespaces", spaces);
    json_object_set_new(part, "cgroupsPath", json_sprintf("/%s", id));
    json_object_set_new(part, "resources",
                        json_pack("{s{sI}, sO*, sO*}", "memory", "limit",
                                  (json_int_t)memory_of(config).program_bytes, "pids",
                                  resource(config, "pids"), "devices",
                                  resource(config, "devices")));
    return guest;
}

json_t *vm_machine_config(json_t *config, const struct vm_host *host)
{
    return json_pack("{sI, sI, sb, ss, ss, ss, so}", "mib",
                     (json_int_t)(memory_of(config).guest_bytes >> 20), "cpus", cpus_of(config),
                     "kvm", host->kvm, "crun", host->crun, "qemu", host->qemu, "virtiofsd",
                     host->virtiofsd, "guest", guest_config(config, GUEST_FIRST, VM_SHARE));
}

/* NULL if @config has none of this @type. */
static json_t *find_namespace(json_t *config, const char *type)
{
    size_t i;
    json_t *space;
    json_array_foreach (oci_json_at(config, "linux.namespaces"), i, space)
        if (str_equal(oci_json_string(space, "type"), type))
            return space;
    return NULL;
}

json_t *vm_joining_config(json_t *config, const char *id)
{
    cleanup_free char *share = str_printf(VM_SHARE_JOINED "/%s", id);
    json_t *guest = guest_config(config, id, share), *mount;
    size_t i;
    json_object_set_new(find_namespace(guest, "ipc"), "path", json_string("/proc/1/ns/ipc"));
    if (!find_namespace(config, "pid"))
        json_object_set_new(find_namespace(guest, "pid"), "path", json_string(GUEST_PID_NAMESPACE));
    json_array_foreach (json_object_get(guest, "mounts"), i, mount)
        if (str_equal(oci_json_string(mount, "destination"), "/dev/shm") &&
            !vm_mount_is_bind(mount))
            json_object_update_new(mount, json_pack("{ss, ss, s[s]}", "type", "bind", "source",
                                                    GUEST_SHM, "options", "bind"));
    /* The host can only limit the machine as a whole. */
    json_object_set_new(oci_json_at(guest, "linux.resources"), "cpu",
                        json_pack("{sO*, sO*, sO*}", "shares", resource(config, "cpu.shares"),
                                  "quota", resource(config, "cpu.quota"), "period",
                                  resource(config, "cpu.period")));
    return json_pack("{so}", "guest", guest);
}

static void add_bind(json_t *mounts, const char *source, const char *target, const char *access)
{
    json_array_append_new(mounts, json_pack("{ss, ss, ss, s[ssss]}", "type", "bind", "source",
                                            source, "destination", target, "options", "bind",
                                            "nosuid", "nodev", access));
}

static json_t *jail_mounts(const struct vm_jail *jail)
{
    static const char *const system[] = {"/usr", "/usr/local", "/lib", "/lib64",
                                         "/etc/ld.so.cache"};
    static const char *const own[][3] = {
        {"/proc", "proc", "hidepid=2"},
        {"/dev", "tmpfs", "mode=755"},
        {"/dev/pts", "devpts", "ptmxmode=0666"},
    };
    json_t *mounts = json_array();
    for (size_t i = 0; i < ARRAY_SIZE(own); i++)
        json_array_append_new(mounts, json_pack("{ss, ss, ss, s[sss]}", "destination", own[i][0],
                                                "type", own[i][1], "source", own[i][1], "options",
                                                "nosuid", "noexec", own[i][2]));
    for (size_t i = 0; i < ARRAY_SIZE(system); i++)
        if (access(system[i], F_OK) == 0)
            add_bind(mounts, system[i], system[i], "ro");
    add_bind(mounts, jail->program, JAIL_PROGRAM, "ro");
    add_bind(mounts, jail->kernel, JAIL_KERNEL, "ro");
    add_bind(mounts, jail->state, JAIL_STATE, "rw");
    return mounts;
}

/* The capabilities are for making the taps, and for virtiofsd and its sandbox. The monitor drops
 * them before it reads from the guest. */
static json_t *jail_process(json_t *config)
{
    struct rlimit limit = {0};
    getrlimit(RLIMIT_NOFILE, &limit); /* virtiofsd holds one for each file that the guest knows */
    json_int_t files = limit.rlim_max < FILES_MAX ? (json_int_t)limit.rlim_max : FILES_MAX;
    json_auto_t *caps =
        json_pack("[sssssssssss]", "CAP_CHOWN", "CAP_DAC_OVERRIDE", "CAP_FOWNER", "CAP_FSETID",
                  "CAP_SETFCAP", "CAP_SETGID", "CAP_SETUID", "CAP_SETPCAP", "CAP_NET_ADMIN",
                  "CAP_SYS_ADMIN", "CAP_SYS_CHROOT");
    json_t *process =
        json_pack("{s[ss], s[s], ss, s{si, si}, sb}", "args", JAIL_PROGRAM, "monitor", "env",
                  "HOME=/", "cwd", "/", "user", "uid", 0, "gid", 0, "noNewPrivileges", true);
    json_object_set_new(
        process, "capabilities",
        json_pack("{sO, sO, sO}", "bounding", caps, "effective", caps, "permitted", caps));
    json_object_set_new(
        process, "rlimits",
        json_pack("[{ss, sI, sI}]", "type", "RLIMIT_NOFILE", "soft", files, "hard", files));
    json_object_set(process, "terminal", oci_json_at(config, "process.terminal"));
    json_object_set(process, "oomScoreAdj", oci_json_at(config, "process.oomScoreAdj"));
    return process;
}

static json_t *jail_resources(json_t *config)
{
    json_t *resources =
        json_pack("{sO*, sO*, s[{sb, ss}]}", "cpu", resource(config, "cpu"), "blockIO",
                  resource(config, "blockIO"), "devices", "allow", false, "access", "rwm");
    json_t *given = resource(config, "memory"), *memory = given ? json_copy(given) : json_object();
    struct vm_memory size = memory_of(config);
    json_int_t swap = json_integer_value(json_object_get(memory, "swap"));
    json_object_set_new(memory, "limit", json_integer(size.host_bytes));
    if (swap > 0 && swap < INT64_MAX / 2)
        json_object_set_new(memory, "swap",
                            json_integer(swap - size.program_bytes + size.host_bytes));
    json_object_set_new(resources, "memory", memory);
    if (resource(config, "pids"))
        json_object_set_new(resources, "pids", json_pack("{si}", "limit", JAIL_PIDS));
    return resources;
}

static void add_device(json_t *part, const char *path, int minor, int owner)
{
    json_array_append_new(json_object_get(part, "devices"),
                          json_pack("{ss, ss, si, si, si, si, si}", "path", path, "type", "c",
                                    "major", MISC_MAJOR, "minor", minor, "fileMode", 0600, "uid",
                                    owner, "gid", owner));
    json_array_append_new(oci_json_at(part, "resources.devices"),
                          json_pack("{sb, ss, si, si, ss}", "allow", true, "type", "c", "major",
                                    MISC_MAJOR, "minor", minor, "access", "rwm"));
}

json_t *vm_jail_config(json_t *config, const struct vm_jail *jail)
{
    const char *network =
        json_string_value(json_object_get(find_namespace(config, "network"), "path"));
    json_t *part = json_pack("{sO*, so, so, s[]}", "cgroupsPath",
                             oci_json_at(config, "linux.cgroupsPath"), "namespaces",
                             namespaces(network), "resources", jail_resources(config), "devices");
    add_device(part, "/dev/net/tun", TUN_MINOR, 0);
    if (jail->kvm)
        add_device(part, "/dev/kvm", KVM_MINOR, VM_QEMU_UID);
    return json_pack("{ss, s{ss, sb}, so, so, so, sO*, s{ss}}", "ociVersion", "1.0.0", "root",
                     "path", jail->root, "readonly", true, "process", jail_process(config),
                     "mounts", jail_mounts(jail), "linux", part, "hooks",
                     json_object_get(config, "hooks"), "annotations", SYSTEMD_SUBGROUP_ANNOTATION,
                     "");
}
