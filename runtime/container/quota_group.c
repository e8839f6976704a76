/* SPDX-License-Identifier: Apache-2.0 */
/* The files are those of the kernel's cgroup-v1/memory.rst, sched-bwc.rst and cgroup-v2.rst. */
#include "runtime/container/quota_group.h"

#include "base/base.h"
#include "base/container/vm_options.h"
#include "base/fs/file.h"
#include "runtime/bundle/container_record.h"
#include "runtime/common/internal.h"
#include "runtime/container/container.h"
#include "runtime/container/inspect/stats.h"
#include "runtime/container/lifecycle/state.h"
#include "runtime/container/lifecycle/update.h"

#include <dirent.h>
#include <errno.h>
#include <unistd.h>

#define FILE_CAPPED "capped" /* in the state directory: a mask of enum container_update_field */

enum {
    PERIOD_US = 100000,
    CPU_MILLI_MIN = 10, /* the kernel's least is 1 ms a period */
    LEFTOVERS_MS = 5000,
};

static char *path_of(const struct runtime *rt, const char *group)
{
    return str_printf("%s/container%s%s", rt->cgroup_parent, *group ? "/" : "", group);
}

/* --- limits ------------------------------------------------------------------------------------
 */

/* A @value of 0 is written as @none. */
static int put(const struct runtime *rt, const char *path, const char *controller, const char *name,
               int64_t value, const char *none, struct err *err)
{
    cleanup_free char *file = cgroup_file(rt, controller, path, name);
    cleanup_free char *text = value > 0 ? str_printf("%" PRId64, value) : str_copy(none);
    if (file && file_exists(file))
        return file_write_kernel(file, text, err);
    return value > 0 ? err_set(err, ERR_UNSUPPORTED,
                               "the node's kernel has no %s cgroup controller", controller)
                     : 0;
}

static int put_memory(const struct runtime *rt, const char *path, int64_t bytes, struct err *err)
{
    if (rt->cgroup_mode == CGROUP_V2) {
        put(rt, path, "memory", "memory.swap.max", bytes, "max", NULL);
        return put(rt, path, "memory", "memory.max", bytes, "max", err);
    }
    /* Memory may never be above memory and swap together, so one of the two orders fails. */
    put(rt, path, "memory", "memory.memsw.limit_in_bytes", bytes, "-1", NULL);
    int rv = put(rt, path, "memory", "memory.limit_in_bytes", bytes, "-1", err);
    if (rv == ERR_UNSUPPORTED)
        return rv;
    if (rv == 0)
        rv = put(rt, path, "memory", "memory.memsw.limit_in_bytes", bytes, "-1", NULL);
    if (rv == ERR_UNSUPPORTED) { /* swap is not counted here, so it must not be used */
        put(rt, path, "memory", "memory.swappiness", 0, "0", NULL);
        return 0;
    }
    return rv < 0 ? err_set(err, ERR_CONFLICT, "the kernel cannot lower the memory limit") : 0;
}

/* Without a second number, cpu.max keeps its period, which is PERIOD_US by default. */
static int put_cpu(const struct runtime *rt, const char *path, int64_t milli, struct err *err)
{
    const int64_t us =
        (milli > 0 && milli < CPU_MILLI_MIN ? CPU_MILLI_MIN : milli) * (PERIOD_US / 1000);
    return rt->cgroup_mode == CGROUP_V2 ? put(rt, path, "cpu", "cpu.max", us, "max", err)
                                        : put(rt, path, "cpu", "cpu.cfs_quota_us", us, "-1", err);
}

/* An error about memory comes first, since the caller must know that the old limit holds. */
static int put_limits(const struct runtime *rt, const char *path, const struct group_limits *limits,
                      unsigned which, struct err *err)
{
    int rv = 0;
    if (which & CONTAINER_UPDATE_MEMORY)
        rv = put_memory(rt, path, limits->memory_bytes, err);
    if (which & CONTAINER_UPDATE_CPU) {
        const int cpu = put_cpu(rt, path, limits->cpu_milli, rv < 0 ? NULL : err);
        rv = rv < 0 ? rv : cpu;
    }
    if (which & CONTAINER_UPDATE_PIDS) {
        const int pids =
            put(rt, path, "pids", "pids.max", limits->processes, "max", rv < 0 ? NULL : err);
        rv = rv < 0 ? rv : pids;
    }
    return rv;
}

int quota_group_limit(struct runtime *rt, const char *group, const struct group_limits *limits,
                      struct err *err)
{
    cleanup_free char *path = path_of(rt, group);
    check(str_starts(group, QUOTA_GROUP_PREFIX));
    int rv = cgroup_make(rt, path, err);
    if (rv < 0)
        return rv;
    if (rt->cgroup_mode != CGROUP_V2) /* not the default before Linux 5.11 */
        put(rt, path, "memory", "memory.use_hierarchy", 1, "", NULL);
    return put_limits(rt, path, limits, ~0U, err);
}

void quota_group_lift(struct runtime *rt, const char *group)
{
    cleanup_free char *path = path_of(rt, group);
    put_limits(rt, path, &(struct group_limits){0}, ~0U, NULL);
}

/* --- usage -------------------------------------------------------------------------------------
 */

static struct group_usage usage_at(const struct runtime *rt, const char *path)
{
    struct container_stats stats = {0};
    stats_read_group(rt, path, &stats);
    const int64_t kept = stats.memory_bytes - stats.memory_file_bytes;
    return (struct group_usage){.memory_bytes = (kept > 0 ? kept : 0) + stats.swap_bytes,
                                .processes = stats.pids,
                                .throttled_periods = stats.throttled_periods};
}

struct group_usage quota_group_usage(struct runtime *rt, const char *group)
{
    cleanup_free char *path = path_of(rt, group);
    return usage_at(rt, path);
}

struct group_usage quota_group_container_usage(struct runtime *rt, const char *id)
{
    cleanup_free char *path = container_group(rt, id);
    return usage_at(rt, path);
}

/* --- old groups --------------------------------------------------------------------------------
 */

struct sweep {
    struct runtime *rt;
    bool (*is_wanted)(void *arg, const char *group);
    void *arg;
};

static void sweep_below(const struct sweep *s, const char *hierarchy, const char *parent)
{
    cleanup_free char *parent_path = path_of(s->rt, parent);
    cleanup_free char *dir_path = str_printf("%s%s", hierarchy, parent_path);
    DIR *dir = opendir(dir_path);
    for (struct dirent *e; dir && (e = readdir(dir));) {
        if (!str_starts(e->d_name, QUOTA_GROUP_PREFIX))
            continue;
        cleanup_free char *group = str_printf("%s%s%s", parent, *parent ? "/" : "", e->d_name);
        cleanup_free char *path = path_of(s->rt, group);
        if (!*parent)
            sweep_below(s, hierarchy, group);
        if (s->is_wanted && s->is_wanted(s->arg, group))
            continue;
        if (s->is_wanted)
            quota_group_lift(s->rt, group);
        cgroup_drop(s->rt, path);
    }
    if (dir)
        closedir(dir);
}

void quota_group_sweep(struct runtime *rt, bool (*is_wanted)(void *arg, const char *group),
                       void *arg)
{
    cleanup_free char *hierarchy = cgroup_file(rt, "pids", "", "");
    if (!hierarchy)
        hierarchy = cgroup_file(rt, "memory", "", "");
    if (hierarchy)
        sweep_below(&(struct sweep){rt, is_wanted, arg}, hierarchy, "");
}

/* --- containers --------------------------------------------------------------------------------
 */

static char *state_file(const struct runtime *rt, const char *id, const char *name)
{
    cleanup_free char *dir = container_state_dir(rt, id);
    return str_printf("%s/%s", dir, name);
}

int quota_group_set(struct runtime *rt, const char *id, const char *group, struct err *err)
{
    cleanup_free char *link = state_file(rt, id, CONTAINER_GROUP_LINK);
    cleanup_free char *capped = state_file(rt, id, FILE_CAPPED);
    cleanup_free char *before = container_group_parent(rt, id);
    struct container_state state;
    unlink(capped);
    if (str_equal(before, group))
        return 0;
    int rv = container_state(rt, id, &state, err);
    if (rv < 0 || state.status == CONTAINER_RUNNING)
        return rv;
    cleanup_free char *old = container_group(rt, id);
    cleanup_free char *dir = container_state_dir(rt, id);
    if ((rv = cgroup_clear(rt, old, LEFTOVERS_MS, err)) < 0 ||
        (rv = file_mkdirs(dir, 0700, err)) < 0)
        return rv;
    if ((unlink(link) < 0 && errno != ENOENT) || (*group && symlink(group, link) < 0))
        return err_errno(err, errno, "write %s", link);
    return 0;
}

char *quota_group_of_container(struct runtime *rt, const char *id)
{
    int64_t run;
    const bool runs =
        container_first_process(rt, id, &run) > 0 && !container_run_has_ended(rt, id, run);
    return runs ? container_group_parent(rt, id) : NULL;
}

static unsigned bit_if_lower(int64_t cap, int64_t own, unsigned bit)
{
    return cap > 0 && (own <= 0 || cap < own) ? bit : 0;
}

int quota_group_cap_container(struct runtime *rt, const char *id, const struct group_limits *cap,
                              struct err *err)
{
    cleanup_free char *file = state_file(rt, id, FILE_CAPPED);
    cleanup_buf struct buf text = BUF_INIT;
    cleanup_record struct container_record record = {0};
    const unsigned before =
        file_read(file, 32, &text, NULL) == 0 ? (unsigned)strtoul(text.data, NULL, 10) : 0;
    if (!before && !cap->memory_bytes && !cap->cpu_milli && !cap->processes)
        return 0;
    int rv = container_record_load(rt, id, &record, err);
    const struct container_spec *own = &record.spec;
    if (rv < 0 || vm_options_are_set(&own->options))
        return rv;
    const unsigned now =
        bit_if_lower(cap->memory_bytes, own->memory_bytes, CONTAINER_UPDATE_MEMORY) |
        bit_if_lower(cap->cpu_milli, own->cpu_milli, CONTAINER_UPDATE_CPU) |
        bit_if_lower(cap->processes, own->pids_max ?: CONTAINER_PIDS_DEFAULT,
                     CONTAINER_UPDATE_PIDS);
    if ((before & ~now) && (rv = container_update(rt, id, before & ~now, own, err)) < 0)
        return rv;
    /* Noted first, so that a daemon that is killed now still lifts the cap later. */
    cleanup_free char *mask = str_printf("%u\n", now);
    if (now != before && (rv = file_write_fast(file, mask, strlen(mask), 0600, err)) < 0)
        return rv;
    cleanup_free char *path = container_group(rt, id);
    return put_limits(rt, path, cap, now, err);
}
