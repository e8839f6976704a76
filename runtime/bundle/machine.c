/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/bundle/machine.h"

#include "base/base.h"
#include "base/container/option_syntax.h"
#include "base/fs/file.h"
#include "base/os/user_namespace.h"
#include "runtime/bundle/apparmor.h"
#include "runtime/bundle/capability.h"
#include "runtime/bundle/container_spec.h"
#include "runtime/bundle/cpuset.h"
#include "runtime/bundle/pod_check.h"
#include "runtime/bundle/seccomp.h"
#include "runtime/common/cgroup.h"
#include "runtime/common/internal.h"

#include <linux/capability.h>
#include <sys/resource.h>

/* The hierarchies' roots lack most files: look in the group that all containers are in. */
static bool has_file(const struct runtime *rt, const char *controller, const char *file)
{
    cleanup_free char *group = str_printf("%s/container", rt->cgroup_parent);
    cleanup_free char *path = cgroup_file(rt, controller, group, file);
    return path && file_exists(path);
}

static void read_controllers(const struct runtime *rt, struct machine *m)
{
    bool v2 = rt->cgroup_mode == CGROUP_V2;
    m->cgroup_v2 = v2;
    m->has_memory = cgroup_has(rt, "memory");
    m->has_cpu = cgroup_has(rt, "cpu");
    m->has_cpuset = cgroup_has(rt, "cpuset");
    m->has_pids = cgroup_has(rt, "pids");
    m->has_hugetlb = cgroup_has_hugetlb(rt);
    m->has_swap = has_file(rt, "memory", v2 ? "memory.swap.max" : "memory.memsw.limit_in_bytes");
    m->has_swappiness = !v2 && has_file(rt, "memory", "memory.swappiness");
    m->has_oom_control = !v2 && has_file(rt, "memory", "memory.oom_control");
    m->has_io = cgroup_has(rt, v2 ? "io" : "blkio");
    m->has_io_weight =
        v2 ? has_file(rt, "io", "io.weight") || has_file(rt, "io", "io.bfq.weight")
           : has_file(rt, "blkio", "blkio.weight") || has_file(rt, "blkio", "blkio.bfq.weight");
    m->has_devices = v2 || cgroup_has(rt, "devices");
}

static int own_oom_score(void)
{
    cleanup_buf struct buf text = BUF_INIT;
    return file_read("/proc/self/oom_score_adj", 32, &text, NULL) == 0 ? atoi(text.data) : 0;
}

void machine_read(const struct runtime *rt, struct machine *ret)
{
    struct machine m = {.capabilities = capability_own(),
                        .oom_score_adj = own_oom_score(),
                        .is_nested = user_namespace_is_nested()};
    read_controllers(rt, &m);
    cleanup_buf struct buf text = BUF_INIT;
    m.has_apparmor = apparmor_is_enabled();
    m.has_userns = seccomp_kernel() >= (5 << 16 | 19) &&
                   file_read("/proc/sys/user/max_user_namespaces", 32, &text, NULL) == 0 &&
                   atoi(text.data) > 0;
    for (int i = 0; i < MACHINE_LIMITS; i++) {
        struct rlimit limit = {0};
        m.hard[i] = -1;
        if (getrlimit((__rlimit_resource_t)i, &limit) == 0 && limit.rlim_max <= INT64_MAX)
            m.hard[i] = (int64_t)limit.rlim_max;
    }
    buf_reset(&text);
    if (file_read("/sys/devices/system/cpu/online", 4096, &text, NULL) == 0) {
        text.data[strcspn(text.data, "\n")] = '\0';
        cpuset_parse(text.data, &m.cpus);
    }
    *ret = m;
}

static bool may_raise(const struct machine *m)
{
    return !m->is_nested && (m->capabilities & (UINT64_C(1) << CAP_SYS_RESOURCE));
}

static bool limits_io(const struct blkio_spec *b)
{
    return b->weights_n + b->read_bps_n + b->write_bps_n + b->read_iops_n + b->write_iops_n > 0;
}

/* One line for each option that needs a controller or a file of one. */
static int check_controllers(const struct machine *m, const struct container_spec *spec,
                             struct err *err)
{
    bool v2 = m->cgroup_v2;
    const struct {
        const char *field;
        bool asked;
        bool there;
        const char *what;
    } needs[] = {
        {"memory_bytes", spec->memory_bytes > 0, m->has_memory, "memory cgroup controller"},
        {"reserved_bytes", spec->options.reserved_bytes > 0, m->has_memory,
         "memory cgroup controller"},
        {"memswap_bytes", spec->options.memswap_bytes != 0 && !spec->pod.enabled, m->has_swap,
         "swap limit support in its memory cgroup controller"},
        {"swappiness_set", spec->options.swappiness_set > 0, m->has_swappiness,
         v2 ? "per-container swappiness with cgroup v2" : "memory cgroup controller"},
        {"oom_kill_disable", spec->options.oom_kill_disable, m->has_oom_control,
         v2 ? "way to disable the OOM killer with cgroup v2" : "memory cgroup controller"},
        {"cpu_milli", spec->cpu_milli > 0, m->has_cpu, "cpu cgroup controller"},
        {"cpu_shares", spec->options.cpu_shares > 0, m->has_cpu, "cpu cgroup controller"},
        {"cpuset", *str_or_empty(spec->options.cpuset) != '\0', m->has_cpuset,
         "cpuset cgroup controller"},
        {"pids_max", spec->pids_max > 0, m->has_pids, "pids cgroup controller"},
        {"io_weight", spec->options.blkio.weight > 0, m->has_io_weight,
         "weight support in its io cgroup controller (requires the BFQ scheduler or io.cost)"},
        {"io", limits_io(&spec->options.blkio), m->has_io,
         v2 ? "io cgroup controller" : "blkio cgroup controller"},
        {"devices", spec->options.devices_n > 0, m->has_devices, "devices cgroup controller"},
        {"device_rules", spec->options.device_rules_n > 0, m->has_devices,
         "devices cgroup controller"},
        {"userns", options_have_userns(&spec->options), m->has_userns,
         "user namespaces with ID-mapped mounts (requires Linux 5.19 and sysctl "
         "user.max_user_namespaces)"},
        {"apparmor",
         *str_or_empty(spec->options.apparmor) && strcmp(spec->options.apparmor, "unconfined") != 0,
         m->has_apparmor, "AppArmor support in its kernel"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(needs); i++) {
        if (needs[i].asked && !needs[i].there)
            return err_set(err, ERR_UNSUPPORTED, "%s: this node has no %s", needs[i].field,
                           needs[i].what);
    }
    if (spec->options.blkio.weights_n > 0 && !m->has_io_weight)
        return err_set(err, ERR_UNSUPPORTED,
                       "io: this node's io cgroup controller does not support per-device weights "
                       "(requires the BFQ scheduler or io.cost)");
    return 0;
}

int64_t machine_nofile(const struct machine *m, int64_t wanted)
{
    int64_t own = m->hard[RLIMIT_NOFILE];
    return !may_raise(m) && own >= 0 && (wanted < 0 || wanted > own) ? own : wanted;
}

int machine_oom_score(const struct machine *m, int wanted)
{
    if (wanted == 0)
        return m->oom_score_adj > 0 ? m->oom_score_adj : 0;
    return wanted < m->oom_score_adj && !may_raise(m) ? m->oom_score_adj : wanted;
}

static int check_ulimits(const struct machine *m, const struct container_spec *spec,
                         struct err *err)
{
    for (size_t i = 0; i < spec->options.ulimits_n && !may_raise(m); i++) {
        const struct ulimit_spec *u = &spec->options.ulimits[i];
        int64_t own = m->hard[ulimit_number(u->name)];
        if (own >= 0 && (u->hard < 0 || u->hard > own) && !str_equal(u->name, "nofile"))
            return err_set(err, ERR_UNSUPPORTED,
                           "ulimits: %s exceeds the daemon's hard limit of %lld, which it cannot "
                           "raise without CAP_SYS_RESOURCE; start the daemon with a higher limit",
                           u->name, (long long)own);
    }
    return 0;
}

static int check_cpus(const struct machine *m, const struct container_spec *spec, struct err *err)
{
    cpu_set_t asked;
    if (!*str_or_empty(spec->options.cpuset) || !cpuset_parse(spec->options.cpuset, &asked))
        return 0;
    for (size_t cpu = 0; cpu < CPU_SETSIZE; cpu++) {
        if (CPU_ISSET(cpu, &asked) && !CPU_ISSET(cpu, &m->cpus))
            return err_set(err, ERR_UNSUPPORTED, "cpuset: this node has no CPU %zu", cpu);
    }
    return 0;
}

int machine_check(const struct machine *m, const struct container_spec *spec, struct err *err)
{
    uint64_t set;
    if (options_have_userns(&spec->options) && user_namespace_refuse("userns", err) < 0)
        return ERR_UNSUPPORTED;
    int rv = check_controllers(m, spec, err);
    if (rv == 0)
        rv = capability_set(spec, m->capabilities, &set, err);
    if (rv == 0)
        rv = check_ulimits(m, spec, err);
    if (rv == 0)
        rv = check_cpus(m, spec, err);
    if (rv == 0)
        rv = pod_check_machine(m, spec, err);
    if (rv == 0 && !spec->pod.enabled && spec->options.oom_score_adj < m->oom_score_adj &&
        spec->options.oom_score_adj != 0 && !may_raise(m))
        return err_set(err, ERR_UNSUPPORTED,
                       "oom_score_adj: a value below the daemon's own (%d) requires "
                       "CAP_SYS_RESOURCE, which the daemon on this node does not have",
                       m->oom_score_adj);
    return rv;
}
