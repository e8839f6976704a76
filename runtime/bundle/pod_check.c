/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/bundle/pod_check.h"

#include "base/base.h"
#include "runtime/bundle/container_check.h"
#include "runtime/bundle/container_record.h"
#include "runtime/bundle/container_spec.h"
#include "runtime/bundle/cpuset.h"
#include "runtime/bundle/idmap.h"
#include "runtime/bundle/machine.h"
#include "runtime/common/systemd.h"

#include <limits.h>

enum {
    ENTRIES_MAX = 1024,
    CGROUP_PARENT_MAX = 1024,
    UNIFIED_VALUE_MAX = 4096,
    CFS_MIN_US = 1000, /* the kernel's bounds (Documentation/scheduler/sched-bwc.rst) */
    CFS_PERIOD_MAX_US = 1000000,
};

static int check_list(const char *field, char *const *paths, size_t n, struct err *err)
{
    int rv = 0;
    if (n > ENTRIES_MAX)
        return err_set(err, ERR_INVALID, "%s too many entries (limit %d)", field, ENTRIES_MAX);
    for (size_t i = 0; i < n && rv == 0; i++)
        rv = container_check_path(field, paths[i], err);
    return rv;
}

static int check_paths(const struct pod_options *pod, struct err *err)
{
    const struct {
        const char *field;
        const char *path;
    } paths[] = {
        {"cgroup_parent:", pod->cgroup_parent}, {"ipc_namespace:", pod->ipc_namespace},
        {"uts_namespace:", pod->uts_namespace}, {"shm_dir:", pod->shm_dir},
        {"pid_holder:", pod->pid_holder},       {"user_namespace:", pod->user_namespace},
        {"log_path:", pod->log_path},
    };
    int rv = 0;
    for (size_t i = 0; i < ARRAY_SIZE(paths) && rv == 0; i++)
        if (*str_or_empty(paths[i].path))
            rv = container_check_path(paths[i].field, paths[i].path, err);
    const char *parent = str_or_empty(pod->cgroup_parent);
    /* Processes are recognized by the kernel's spelling of their group. */
    if (rv == 0 && (strlen(parent) > CGROUP_PARENT_MAX || strstr(parent, "//")))
        rv = err_set(err, ERR_INVALID, "cgroup_parent: invalid path '%.120s'", parent);
    const char *name = str_or_empty(pod->cgroup_name);
    cleanup_free char *group = str_printf("%s/%s", parent, name);
    cleanup_free char *scope = systemd_scope_for_oci(group);
    if (rv == 0 && (strlen(name) > NAME_MAX || strpbrk(name, scope ? "/:\n" : "/.\n")))
        rv = err_set(err, ERR_INVALID, "cgroup_name: invalid name '%.120s'", name);
    if (rv == 0)
        rv = check_list("masked_paths:", pod->masked_paths, pod->masked_paths_n, err);
    if (rv == 0)
        rv = check_list("readonly_paths:", pod->readonly_paths, pod->readonly_paths_n, err);
    return rv;
}

static int check_namespaces(const struct container_spec *spec, struct err *err)
{
    const struct pod_options *pod = &spec->pod;
    const struct container_options *o = &spec->options;
    const bool pid = *str_or_empty(pod->pid_holder), ipc = *str_or_empty(pod->ipc_namespace);
    const bool uts = *str_or_empty(pod->uts_namespace), shm = *str_or_empty(pod->shm_dir);
    const char *twice = pid && (*str_or_empty(spec->pid_of) || str_equal(o->pid, "host")) ? "PID"
                        : (ipc || shm) && (*str_or_empty(spec->ipc_of) || str_equal(o->ipc, "host"))
                            ? "IPC"
                        : uts && str_equal(o->uts, "host") ? "UTS"
                                                           : NULL;
    if (twice)
        return err_set(err, ERR_INVALID,
                       "pod: a container cannot use both its pod's %s namespace and another one",
                       twice);
    const bool users = *str_or_empty(pod->user_namespace);
    if (users && (!options_have_userns(o) || pod->first_id < 0 || pod->ids_n < IDMAP_SIZE ||
                  pod->ids_n > UINT32_MAX - pod->first_id))
        return err_set(err, ERR_INVALID,
                       "pod: user_namespace requires userns, and a valid range of at least %d IDs",
                       IDMAP_SIZE);
    if ((pid || ipc || uts || shm) && options_have_userns(o) && !users)
        return err_set(err, ERR_INVALID,
                       "pod: a container with a user namespace cannot share its pod's namespaces");
    return 0;
}

static int check_cpu(const struct container_spec *spec, struct err *err)
{
    const struct pod_options *pod = &spec->pod;
    cpu_set_t nodes;
    if (pod->cpu_quota_us > 0 && spec->cpu_milli > 0)
        return err_set(err, ERR_INVALID, "cpu_quota: cannot be combined with cpu_milli");
    if (pod->cpu_quota_us > 0 && pod->cpu_quota_us < CFS_MIN_US)
        return err_set(err, ERR_INVALID, "cpu_quota: %" PRId64 " is below the minimum of %d",
                       pod->cpu_quota_us, CFS_MIN_US);
    if (pod->cpu_period_us != 0 &&
        (pod->cpu_period_us < CFS_MIN_US || pod->cpu_period_us > CFS_PERIOD_MAX_US))
        return err_set(err, ERR_INVALID,
                       "cpu_period: %" PRId64 " is out of range: expected %d to %d",
                       pod->cpu_period_us, CFS_MIN_US, CFS_PERIOD_MAX_US);
    if (*str_or_empty(pod->cpuset_mems) && !cpuset_parse(pod->cpuset_mems, &nodes))
        return err_set(err, ERR_INVALID, "cpuset_mems: invalid list '%.60s'", pod->cpuset_mems);
    return 0;
}

static bool is_page_size(const char *text)
{
    const size_t digits = strspn(text, "0123456789");
    return digits > 0 && digits < 10 && strlen(text + digits) == 2 && strchr("KMG", text[digits]) &&
           text[digits + 1] == 'B';
}

/* Files of "cgroup." itself would move or kill processes. */
static bool is_controller_file(const char *name)
{
    const size_t len = strlen(name);
    return len < 64 && name[0] != '.' && strchr(name, '.') && !strchr(name, '/') &&
           !str_starts(name, "cgroup.");
}

static int check_files(const struct pod_options *pod, struct err *err)
{
    if (pod->hugepages_n > ENTRIES_MAX || pod->unified_n > ENTRIES_MAX)
        return err_set(err, ERR_INVALID, "hugepages, unified: too many entries (limit %d)",
                       ENTRIES_MAX);
    for (size_t i = 0; i < pod->hugepages_n; i++) {
        const char *size = str_or_empty(pod->hugepages[i].page_size);
        if (!is_page_size(size) || pod->hugepages[i].bytes < 0)
            return err_set(err, ERR_INVALID,
                           "hugepages: the page size '%.40s' is invalid, or its limit is negative",
                           size);
    }
    for (size_t i = 0; i < pod->unified_n; i++) {
        const char *name = str_or_empty(pod->unified[i].key);
        if (!is_controller_file(name))
            return err_set(err, ERR_INVALID,
                           "unified: '%.64s' is not a file of a cgroup controller", name);
        if (strlen(str_or_empty(pod->unified[i].value)) > UNIFIED_VALUE_MAX)
            return err_set(err, ERR_INVALID, "unified: %s is too long (limit %d bytes)", name,
                           UNIFIED_VALUE_MAX);
    }
    return 0;
}

int pod_check(const struct container_spec *spec, struct err *err)
{
    if (!spec->pod.enabled &&
        !record_equal(&pod_options_type, &spec->pod, &(struct pod_options){0}))
        return err_set(err, ERR_INVALID, "pod: cannot use pod options unless 'enabled' is set");
    if (*str_or_empty(spec->pod.guest) && !container_record_id_ok(spec->pod.guest))
        return err_set(err, ERR_INVALID, "guest: invalid container ID '%.60s'", spec->pod.guest);
    int rv = check_paths(&spec->pod, err);
    if (rv == 0)
        rv = check_namespaces(spec, err);
    if (rv == 0)
        rv = check_cpu(spec, err);
    return rv == 0 ? check_files(&spec->pod, err) : rv;
}

int pod_check_machine(const struct machine *m, const struct container_spec *spec, struct err *err)
{
    const struct pod_options *pod = &spec->pod;
    for (size_t i = 0; i < pod->hugepages_n && !m->has_hugetlb; i++)
        if (pod->hugepages[i].bytes > 0)
            return err_set(err, ERR_UNSUPPORTED,
                           "hugepages: this node has no hugetlb cgroup controller");
    if (pod->unified_n > 0 && !m->cgroup_v2)
        return err_set(err, ERR_UNSUPPORTED, "unified: this node does not use cgroup v2");
    if (pod->cpu_quota_us > 0 && !m->has_cpu)
        return err_set(err, ERR_UNSUPPORTED, "cpu_quota: this node has no cpu cgroup controller");
    if (*str_or_empty(pod->cpuset_mems) && !m->has_cpuset)
        return err_set(err, ERR_UNSUPPORTED,
                       "cpuset_mems: this node has no cpuset cgroup controller");
    return 0;
}
