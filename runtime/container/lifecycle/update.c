/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/container/lifecycle/update.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/reason.h"
#include "runtime/bundle/bundle.h"
#include "runtime/bundle/container_check.h"
#include "runtime/bundle/container_record.h"
#include "runtime/bundle/machine.h"
#include "runtime/bundle/pod_check.h"
#include "runtime/common/internal.h"
#include "runtime/common/systemd.h"
#include "runtime/container/inspect/stats.h"
#include "runtime/container/oci/oci.h"
#include "runtime/container/oci/pod_guest.h"
#include "runtime/container/oci/vm_guest.h"

#include <errno.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

enum {
    SHARES_DEFAULT = 1024,
    IO_WEIGHT_DEFAULT = 500,
    WEIGHT_DEFAULT = 100, /* both, on version 2 (cgroup-v2.rst of the kernel) */
    FILE_MAX = 4096,
};

/* What is being written, and to where. */
struct target {
    const struct runtime *rt;
    const char *group;
    bool v2;
};

static int put(const struct target *t, const char *controller, const char *file, const char *text,
               struct err *err)
{
    cleanup_free char *path = cgroup_file(t->rt, controller, t->group, file);
    if (!path || !file_exists(path))
        return err_set(err, ERR_UNSUPPORTED, "this node's %s cgroup controller has no %s",
                       controller, file);
    return file_write_kernel(path, text, err);
}

static int put_number(const struct target *t, const char *controller, const char *file,
                      int64_t value, struct err *err)
{
    char text[24];
    snprintf(text, sizeof(text), "%lld", (long long)value);
    return put(t, controller, file, text, err);
}

static bool has(const struct target *t, const char *controller, const char *file)
{
    cleanup_free char *path = cgroup_file(t->rt, controller, t->group, file);
    return path && file_exists(path);
}

/* --- cpu -------------------------------------------------------------------------------------- */

static int put_cpu(const struct target *t, struct cpu_limit from, struct cpu_limit to,
                   struct err *err)
{
    char text[48];
    if (t->v2) {
        if (to.quota_us > 0)
            snprintf(text, sizeof(text), "%" PRId64 " %" PRId64, to.quota_us, to.period_us);
        else
            snprintf(text, sizeof(text), "max %" PRId64, to.period_us);
        return put(t, "cpu", "cpu.max", text, err);
    }
    /* The kernel compares quota and period with the parent's after each write. */
    int rv = 0;
    if (from.period_us != to.period_us &&
        (rv = put_number(t, "cpu", "cpu.cfs_quota_us", -1, err)) == 0)
        rv = put_number(t, "cpu", "cpu.cfs_period_us", to.period_us, err);
    return rv < 0 ? rv : put_number(t, "cpu", "cpu.cfs_quota_us", to.quota_us ?: -1, err);
}

static int put_shares(const struct target *t, int64_t shares, struct err *err)
{
    if (t->v2)
        return shares ? 0 : put_number(t, "cpu", "cpu.weight", WEIGHT_DEFAULT, err);
    return put_number(t, "cpu", "cpu.shares", shares ? shares : SHARES_DEFAULT, err);
}

/* All that its parent may: version 1 has no word for that. */
static int put_cpuset(const struct target *t, const char *file, const char *cpus, struct err *err)
{
    cleanup_buf struct buf all = BUF_INIT;
    if (!*str_or_empty(cpus) && !t->v2) {
        cleanup_free char *parent = str_copy(t->group);
        *strrchr(parent, '/') = '\0';
        cleanup_free char *path = cgroup_file(t->rt, "cpuset", parent, file);
        if (path && file_read(path, FILE_MAX, &all, NULL) == 0)
            cpus = all.data;
    }
    return put(t, "cpuset", file, *str_or_empty(cpus) ? cpus : "\n", err);
}

/* --- memory ----------------------------------------------------------------------------------- */

/* Of memory and swap together; -1: none. */
static int64_t total_limit(const struct container_spec *spec)
{
    if (spec->memory_bytes == 0 || spec->options.memswap_bytes < 0)
        return -1;
    return spec->options.memswap_bytes > 0 ? spec->options.memswap_bytes : spec->memory_bytes;
}

/* What reclaiming cannot give back: a limit below that would have the kernel kill. */
static int check_usage(const struct target *t, int64_t limit, struct err *err)
{
    struct container_stats stats = {0};
    stats_read_group(t->rt, t->group, &stats);
    int64_t used = stats.memory_bytes - stats.memory_file_bytes;
    if (limit <= 0 || used <= limit)
        return 0;
    return err_set(err, ERR_CONFLICT,
                   "it is using %lld bytes of memory and would be killed by the new limit of %lld; "
                   "stop it first or set a higher limit",
                   (long long)used, (long long)limit);
}

static int64_t current(const struct target *t, const char *file)
{
    cleanup_free char *path = cgroup_file(t->rt, "memory", t->group, file);
    cleanup_buf struct buf text = BUF_INIT;
    if (!path || file_read(path, FILE_MAX, &text, NULL) < 0)
        return INT64_MAX;
    return strtoll(text.data, NULL, 10);
}

/* On version 1 memory may never be above memory and swap together, also between two writes. */
static int put_memory_v1(const struct target *t, int64_t memory, int64_t total, struct err *err)
{
    static const char memory_file[] = "memory.limit_in_bytes";
    static const char total_file[] = "memory.memsw.limit_in_bytes";
    if (!has(t, "memory", total_file))
        return put_number(t, "memory", memory_file, memory, err);
    bool raise = total < 0 || total >= current(t, total_file);
    int rv = raise ? put_number(t, "memory", total_file, total, err)
                   : put_number(t, "memory", memory_file, memory, err);
    if (rv < 0)
        return rv;
    return raise ? put_number(t, "memory", memory_file, memory, err)
                 : put_number(t, "memory", total_file, total, err);
}

static int put_max(const struct target *t, const char *file, int64_t value, struct err *err)
{
    return value < 0 ? put(t, "memory", file, "max", err)
                     : put_number(t, "memory", file, value, err);
}

static int put_memory(const struct target *t, const struct container_spec *to, struct err *err)
{
    int64_t memory = to->memory_bytes > 0 ? to->memory_bytes : -1;
    int64_t total = total_limit(to);
    int rv = check_usage(t, memory, err);
    if (rv < 0)
        return rv;
    if (!t->v2) {
        rv = put_memory_v1(t, memory, total, err);
        if (rv < 0 && err && err->reason == REASON_DEVICE_BUSY)
            err_set(err, ERR_CONFLICT,
                    "it is using more memory than the new limit of %lld bytes, and the kernel "
                    "cannot reclaim it",
                    (long long)memory);
        return rv;
    }
    rv = put_max(t, "memory.max", memory, err);
    if (rv == 0 && has(t, "memory", "memory.swap.max"))
        rv = put_max(t, "memory.swap.max", total < 0 ? -1 : total - memory, err);
    return rv;
}

static int put_reserved(const struct target *t, int64_t bytes, struct err *err)
{
    if (t->v2)
        return put_number(t, "memory", "memory.low", bytes, err);
    return put_number(t, "memory", "memory.soft_limit_in_bytes", bytes > 0 ? bytes : -1, err);
}

static int put_hugepages(const struct target *t, const struct pod_options *pod, struct err *err)
{
    int rv = 0;
    for (size_t i = 0; i < pod->hugepages_n && rv == 0; i++) {
        cleanup_free char *file = str_printf("hugetlb.%s.%s", pod->hugepages[i].page_size,
                                             t->v2 ? "max" : "limit_in_bytes");
        rv = put_number(t, "hugetlb", file, pod->hugepages[i].bytes, err);
    }
    return rv;
}

/* --- blocks ----------------------------------------------------------------------------------- */

static int put_io_weight(const struct target *t, int64_t weight, struct err *err)
{
    if (!t->v2)
        return put_number(t, "blkio",
                          has(t, "blkio", "blkio.bfq.weight") ? "blkio.bfq.weight" : "blkio.weight",
                          weight ? weight : IO_WEIGHT_DEFAULT, err);
    if (weight)
        return 0;
    if (has(t, "io", "io.bfq.weight"))
        return put_number(t, "io", "io.bfq.weight", WEIGHT_DEFAULT, err);
    return put_number(t, "io", "io.weight", WEIGHT_DEFAULT, err);
}

/* Both are by the numbers of version 1. What they are on version 2 is for the OCI runtime to say,
 * as at the start: its releases differ in that. */
static int put_weights(const struct runtime *rt, const char *id, const struct container_options *to,
                       unsigned set, struct err *err)
{
    int64_t shares = set & CONTAINER_UPDATE_CPU_SHARES ? to->cpu_shares : 0;
    int64_t weight = set & CONTAINER_UPDATE_IO_WEIGHT ? to->blkio.weight : 0;
    char cpu[64] = "", io[64] = "";
    if (rt->cgroup_mode != CGROUP_V2 || (shares == 0 && weight == 0))
        return 0;
    if (shares)
        snprintf(cpu, sizeof(cpu), "\"cpu\":{\"shares\":%lld}", (long long)shares);
    if (weight)
        snprintf(io, sizeof(io), "\"blockIO\":{\"weight\":%lld}", (long long)weight);
    cleanup_free char *json = str_printf("{%s%s%s}", cpu, shares && weight ? "," : "", io);
    return oci_update(rt, id, json, err);
}

static int put_device(const struct target *t, enum io_kind kind, const struct io_spec *io, bool off,
                      struct err *err)
{
    static const char *const v1[IO_KINDS] = {
        "blkio.weight_device", "blkio.throttle.read_bps_device", "blkio.throttle.write_bps_device",
        "blkio.throttle.read_iops_device", "blkio.throttle.write_iops_device"};
    static const char *const v2[IO_KINDS] = {"", "rbps", "wbps", "riops", "wiops"};
    struct stat st;
    char text[96];
    if (stat(str_or_empty(io->path), &st) < 0)
        return err_errno(err, errno, "io: device %.100s", str_or_empty(io->path));
    if (!S_ISBLK(st.st_mode))
        return err_set(err, ERR_INVALID, "io: %.100s is not a block device", io->path);
    unsigned major = major(st.st_rdev), minor = minor(st.st_rdev);
    long long value = off ? 0 : (long long)io->value;
    if (!t->v2) {
        snprintf(text, sizeof(text), "%u:%u %lld", major, minor, value);
        return put(t, "blkio", v1[kind], text, err);
    }
    if (kind == IO_WEIGHT && has(t, "io", "io.bfq.weight")) {
        snprintf(text, sizeof(text), "%u:%u %lld", major, minor, value); /* 0: none of its own */
        return put(t, "io", "io.bfq.weight", text, err);
    }
    if (kind == IO_WEIGHT) {
        snprintf(text, sizeof(text), off ? "%u:%u default" : "%u:%u %lld", major, minor,
                 1 + (value - 10) * 9999 / 990);
        return put(t, "io", "io.weight", text, err);
    }
    snprintf(text, sizeof(text), off ? "%u:%u %s=max" : "%u:%u %s=%lld", major, minor, v2[kind],
             value);
    return put(t, "io", "io.max", text, err);
}

static int put_devices(const struct target *t, const struct blkio_spec *blkio, bool off,
                       struct err *err)
{
    int rv = 0;
    for (int kind = 0; kind < IO_KINDS; kind++) {
        size_t n;
        const struct io_spec *list = blkio_list(blkio, (enum io_kind)kind, &n);
        for (size_t i = 0; i < n && (rv == 0 || off); i++)
            rv = put_device(t, (enum io_kind)kind, &list[i], off, err);
    }
    return rv;
}

/* --- all -------------------------------------------------------------------------------------- */

/* Last of all, as at the start: these take precedence over the other limits. */
static int put_unified(const struct runtime *rt, const char *group, const struct pod_options *pod,
                       struct err *err)
{
    const struct target t = {.rt = rt, .group = group, .v2 = true};
    int rv = 0;
    for (size_t i = 0; i < pod->unified_n && rv == 0; i++) {
        const char *file = pod->unified[i].key;
        cleanup_free char *controller = str_printf("%.*s", (int)strcspn(file, "."), file);
        rv = put(&t, controller, file, str_or_empty(pod->unified[i].value), err);
    }
    return rv;
}

int update_group(const struct runtime *rt, const char *group, const struct container_spec *from,
                 const struct container_spec *to, unsigned set, struct err *err)
{
    struct target t = {.rt = rt, .group = group, .v2 = rt->cgroup_mode == CGROUP_V2};
    int rv = 0;
    /* Memory first: it is what may be refused. */
    if (set & (CONTAINER_UPDATE_MEMORY | CONTAINER_UPDATE_MEMSWAP))
        rv = put_memory(&t, to, err);
    if (rv == 0 && set & CONTAINER_UPDATE_RESERVED)
        rv = put_reserved(&t, to->options.reserved_bytes, err);
    if (rv == 0 && set & CONTAINER_UPDATE_CPU)
        rv = put_cpu(&t, bundle_cpu_limit(from), bundle_cpu_limit(to), err);
    if (rv == 0 && set & CONTAINER_UPDATE_CPU_SHARES)
        rv = put_shares(&t, to->options.cpu_shares, err);
    if (rv == 0 && set & CONTAINER_UPDATE_CPUSET)
        rv = put_cpuset(&t, "cpuset.cpus", to->options.cpuset, err);
    if (rv == 0 && set & CONTAINER_UPDATE_CPUSET &&
        (*str_or_empty(from->pod.cpuset_mems) || *str_or_empty(to->pod.cpuset_mems)))
        rv = put_cpuset(&t, "cpuset.mems", to->pod.cpuset_mems, err);
    if (rv == 0 && set & CONTAINER_UPDATE_PIDS)
        rv = bundle_pids_limit(to) > 0
                 ? put_number(&t, "pids", "pids.max", bundle_pids_limit(to), err)
                 : put(&t, "pids", "pids.max", "max", err);
    if (rv == 0 && set & CONTAINER_UPDATE_HUGEPAGES && cgroup_has_hugetlb(rt))
        rv = put_hugepages(&t, &to->pod, err);
    if (rv == 0 && set & CONTAINER_UPDATE_IO_WEIGHT)
        rv = put_io_weight(&t, to->options.blkio.weight, err);
    if (rv == 0 && set & CONTAINER_UPDATE_IO) {
        put_devices(&t, &from->options.blkio, true, NULL); /* one that is gone has no limit */
        rv = put_devices(&t, &to->options.blkio, false, err);
    }
    return rv;
}

static void merge(struct container_spec *spec, unsigned set, const struct container_spec *from)
{
    struct container_options *o = &spec->options;
    struct blkio_spec devices = set & CONTAINER_UPDATE_IO ? from->options.blkio : o->blkio;
    devices.weight =
        set & CONTAINER_UPDATE_IO_WEIGHT ? from->options.blkio.weight : o->blkio.weight;
    o->blkio = devices;
    if (set & CONTAINER_UPDATE_CPU) {
        spec->cpu_milli = from->cpu_milli;
        spec->pod.cpu_quota_us = from->pod.cpu_quota_us;
        spec->pod.cpu_period_us = from->pod.cpu_period_us;
    }
    if (set & CONTAINER_UPDATE_CPU_SHARES)
        o->cpu_shares = from->options.cpu_shares;
    if (set & CONTAINER_UPDATE_CPUSET) {
        o->cpuset = from->options.cpuset;
        spec->pod.cpuset_mems = from->pod.cpuset_mems;
    }
    if (set & CONTAINER_UPDATE_HUGEPAGES) {
        spec->pod.hugepages = from->pod.hugepages;
        spec->pod.hugepages_n = from->pod.hugepages_n;
    }
    if (set & CONTAINER_UPDATE_UNIFIED) {
        spec->pod.unified = from->pod.unified;
        spec->pod.unified_n = from->pod.unified_n;
    }
    if (set & CONTAINER_UPDATE_MEMORY)
        spec->memory_bytes = from->memory_bytes;
    if (set & CONTAINER_UPDATE_MEMSWAP)
        o->memswap_bytes = from->options.memswap_bytes;
    if (set & CONTAINER_UPDATE_RESERVED)
        o->reserved_bytes = from->options.reserved_bytes;
    if (set & CONTAINER_UPDATE_PIDS)
        spec->pids_max = from->pids_max;
}

static int check_new(const struct runtime *rt, const struct container_spec *spec, unsigned set,
                     struct err *err)
{
    static const struct {
        unsigned bits;
        const char *controller, *v2;
    } needs[] = {{CONTAINER_UPDATE_CPU | CONTAINER_UPDATE_CPU_SHARES, "cpu", "cpu"},
                 {CONTAINER_UPDATE_CPUSET, "cpuset", "cpuset"},
                 {CONTAINER_UPDATE_MEMORY | CONTAINER_UPDATE_MEMSWAP | CONTAINER_UPDATE_RESERVED,
                  "memory", "memory"},
                 {CONTAINER_UPDATE_PIDS, "pids", "pids"},
                 {CONTAINER_UPDATE_IO_WEIGHT | CONTAINER_UPDATE_IO, "blkio", "io"}};
    for (size_t i = 0; i < ARRAY_SIZE(needs); i++) {
        const char *name = rt->cgroup_mode == CGROUP_V2 ? needs[i].v2 : needs[i].controller;
        if (set & needs[i].bits && !cgroup_has(rt, name))
            return err_set(err, ERR_UNSUPPORTED, "this node has no %s cgroup controller", name);
    }
    int rv = container_check(spec, err);
    if (rv < 0 || !spec->pod.enabled)
        return rv;
    struct machine machine;
    machine_read(rt, &machine);
    return pod_check_machine(&machine, spec, err);
}

/* At its next reload, systemd writes the limits that it knows over those in the cgroup. */
static int tell_systemd(struct runtime *rt, const char *id, const char *group,
                        const struct container_spec *spec, struct err *err)
{
    if (!systemd_is_scope(group))
        return 0;
    struct machine machine;
    machine_read(rt, &machine);
    cleanup_free char *limits = bundle_limits_text(spec, &machine);
    return limits ? oci_update(rt, id, limits, err)
                  : err_set(err, ERR_INVALID, "a limit is not valid UTF-8");
}

int container_update(struct runtime *rt, const char *id, unsigned set,
                     const struct container_spec *limits, struct err *err)
{
    cleanup_record struct container_record record = {0};
    struct container_state state;
    int rv = container_record_load(rt, id, &record, err);
    if (rv < 0 || (rv = container_state(rt, id, &state, err)) < 0)
        return rv;
    struct container_spec spec = record.spec;
    merge(&spec, set, limits);
    cleanup_free char *group = container_group(rt, id);
    cleanup_free char *dir = container_data_dir(rt, id);
    cleanup_free char *path = str_printf("%s/spec.json", dir);
    /* In a pod's gVisor sandbox, only the limits of the pod's cgroup apply. */
    cleanup_free char *gvisor = pod_guest_gvisor_group(rt, id);
    bool runs = state.status == CONTAINER_RUNNING && !gvisor;
    cleanup_free char *guest = runs ? vm_guest_dir(rt, id) : NULL;
    if (guest && record_equal(&container_spec_type, &spec, &record.spec))
        return 0;
    if (guest)
        return err_set(err, ERR_UNSUPPORTED,
                       "container %s runs in a virtual machine, which cannot be resized while "
                       "running; stop it first",
                       id);
    rv = check_new(rt, &spec, set, err);
    if (rv == 0 && runs)
        rv = update_group(rt, group, &record.spec, &spec, set, err);
    if (rv == 0 && runs)
        rv = put_weights(rt, id, &spec.options, set, err);
    if (rv == 0 && runs)
        rv = put_unified(rt, group, &spec.pod, err);
    if (rv == 0 && runs)
        rv = tell_systemd(rt, id, group, &spec, err);
    if (rv == 0)
        rv = container_record_save(path, &spec, record.image_digest, err);
    if (rv < 0 && runs) {
        update_group(rt, group, &spec, &record.spec, set, NULL);
        put_weights(rt, id, &record.spec.options, set, NULL);
        put_unified(rt, group, &record.spec.pod, NULL);
        tell_systemd(rt, id, group, &record.spec, NULL);
    }
    return rv < 0 ? err_wrap(err, "update container %s", id) : 0;
}
