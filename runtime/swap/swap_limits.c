/* SPDX-License-Identifier: Apache-2.0 */
/* The files are those of the kernel's Documentation/admin-guide/cgroup-v2.rst and cgroup-v1/. */
#include "runtime/swap/swap_limits.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "runtime/common/cgroup.h"
#include "runtime/common/internal.h"

#include <sys/utsname.h>

enum {
    STAT_MAX = 1 << 16,
};

/* Version 1 shows "no limit" as the largest multiple of the page size. */
static const int64_t unlimited_bytes = INT64_C(1) << 62;

static int64_t smaller(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

/* The number that follows @key in the file @path, which may be NULL; INT64_MAX if there is none. */
static int64_t read_number(const char *path, const char *key)
{
    cleanup_buf struct buf text = BUF_INIT;
    if (!path || file_read(path, STAT_MAX, &text, NULL) < 0 || !text.data)
        return INT64_MAX;
    const char *at = strstr(text.data, key);
    char *end = NULL;
    int64_t number = at ? strtoll(at + strlen(key), &end, 10) : 0;
    return !at || end == at + strlen(key) || number >= unlimited_bytes ? INT64_MAX : number;
}

static int64_t read_group(const struct runtime *rt, const char *group, const char *file,
                          const char *key)
{
    cleanup_free char *path = cgroup_file(rt, "memory", group, file);
    return read_number(path, key);
}

/* The lowest value of @file from the cgroup parent up to the root. */
static int64_t lowest(const struct runtime *rt, const char *file)
{
    cleanup_free char *group = str_copy(rt->cgroup_parent);
    int64_t bytes = read_group(rt, group, file, "");
    for (char *slash; (slash = strrchr(group, '/'));) {
        *slash = '\0';
        bytes = smaller(bytes, read_group(rt, group, file, ""));
    }
    return bytes;
}

/* The root of a hierarchy lacks most files. */
static bool has_file(const struct runtime *rt, const char *file)
{
    cleanup_free char *group = str_printf("%s/container", rt->cgroup_parent);
    cleanup_free char *path = cgroup_file(rt, "memory", group, file);
    return path && file_exists(path);
}

/* Only since Linux 6.11 can a request to memory.reclaim override the swappiness. */
static bool never_swaps_on_request(const struct runtime *rt)
{
    struct utsname uts;
    if (rt->cgroup_mode != CGROUP_V2) {
        cleanup_free char *group = str_printf("%s/container", rt->cgroup_parent);
        return read_group(rt, group, "memory.swappiness", "") == 0;
    }
    return read_number("/proc/sys/vm/swappiness", "") == 0 && uname(&uts) == 0 &&
           strverscmp(uts.release, "6.11") < 0;
}

struct swap_limits swap_limits_read(const struct runtime *rt)
{
    const bool v2 = rt->cgroup_mode == CGROUP_V2;
    const char *swap_file = v2 ? "memory.swap.max" : "memory.memsw.limit_in_bytes";
    struct swap_limits limits = {
        .memory_bytes = lowest(rt, v2 ? "memory.max" : "memory.limit_in_bytes"),
        .swap_bytes = lowest(rt, swap_file),
        .accounted = has_file(rt, swap_file),
    };
    if (!v2 && limits.swap_bytes != INT64_MAX) /* there it limits memory and swap together */
        limits.swap_bytes -= smaller(limits.memory_bytes, limits.swap_bytes);
    if (!cgroup_has(rt, "memory"))
        limits.unusable = "its kernel has no memory cgroup controller";
    else if (v2 && !has_file(rt, "memory.reclaim"))
        limits.unusable = "its kernel is older than Linux 5.19";
    else if (never_swaps_on_request(rt))
        limits.unusable = "vm.swappiness is 0";
    return limits;
}
