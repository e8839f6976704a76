/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/container/lifecycle/start_memory.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "runtime/bundle/container_spec.h"
#include "runtime/common/internal.h"

enum {
    ENOUGH_BYTES = 32 << 20, /* several times what runc takes */
};

/* 0 for "max", and without the file. */
static int64_t read_bytes(const struct runtime *rt, const char *group, const char *file)
{
    cleanup_free char *path = cgroup_file(rt, "memory", group, file);
    cleanup_buf struct buf text = BUF_INIT;
    return path && file_read(path, 64, &text, NULL) == 0 ? strtoll(text.data, NULL, 10) : 0;
}

bool start_memory_is_tight(const struct runtime *rt, const struct container_spec *spec)
{
    const char *pod = str_or_empty(spec->pod.cgroup_parent);
    bool v2 = rt->cgroup_mode == CGROUP_V2;
    if (!spec->pod.enabled)
        return false;
    if (spec->memory_bytes > 0 && spec->memory_bytes < ENOUGH_BYTES)
        return true;
    int64_t limit = *pod ? read_bytes(rt, pod, v2 ? "memory.max" : "memory.limit_in_bytes") : 0;
    return limit > 0 &&
           limit - read_bytes(rt, pod, v2 ? "memory.current" : "memory.usage_in_bytes") <
               ENOUGH_BYTES;
}
