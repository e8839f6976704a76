/* SPDX-License-Identifier: Apache-2.0 */
/* Translate the resource limits of a CRI container, and merge updates into them
 * (container_config.h). */
#include "base/base.h"
#include "runtime/container/lifecycle/update.h"
#include "runtime/cri/container/container_config.h"

void container_config_resources(struct arena *arena, const CRI(LinuxContainerResources) *r,
                                struct container_spec *spec)
{
    struct pod_options *pod = &spec->pod;
    pod->cpu_quota_us = r->cpu_quota;
    pod->cpu_period_us = r->cpu_period;
    pod->cpuset_mems = r->cpuset_mems;
    spec->options.cpu_shares = r->cpu_shares;
    spec->options.cpuset = r->cpuset_cpus;
    spec->options.oom_score_adj = r->oom_score_adj;
    spec->memory_bytes = r->memory_limit_in_bytes == -1 ? 0 : r->memory_limit_in_bytes;
    spec->options.memswap_bytes = spec->memory_bytes > 0 ? r->memory_swap_limit_in_bytes : 0;
    pod->hugepages = arena_alloc(arena, (r->n_hugepage_limits + 1) * sizeof(*pod->hugepages));
    for (size_t i = 0; i < r->n_hugepage_limits; i++) {
        const CRI(HugepageLimit) *limit = r->hugepage_limits[i];
        pod->hugepages[pod->hugepages_n++] = (struct hugepage_limit){
            limit->page_size, limit->limit > INT64_MAX ? INT64_MAX : (int64_t)limit->limit};
    }
    pod->unified = arena_alloc(arena, (r->n_unified + 1) * sizeof(*pod->unified));
    for (size_t i = 0; i < r->n_unified; i++)
        pod->unified[pod->unified_n++] = (struct pair){r->unified[i]->key, r->unified[i]->value};
}

static unsigned merge_number(int64_t *field, int64_t value, unsigned bit)
{
    if (value == 0)
        return 0;
    *field = value;
    return bit;
}

static unsigned merge_text(struct arena *arena, char **field, const char *value, unsigned bit)
{
    if (!*value)
        return 0;
    *field = arena_string(arena, value);
    return bit;
}

static unsigned merge_memory(CRI(LinuxContainerResources) *r,
                             const CRI(LinuxContainerResources) *change)
{
    bool had_no_swap = r->memory_swap_limit_in_bytes == r->memory_limit_in_bytes;
    unsigned both = CONTAINER_UPDATE_MEMORY | CONTAINER_UPDATE_MEMSWAP;
    unsigned set = merge_number(&r->memory_limit_in_bytes, change->memory_limit_in_bytes, both);
    /* The limit of swap includes the memory, so it follows. */
    if (had_no_swap && r->memory_swap_limit_in_bytes != 0)
        r->memory_swap_limit_in_bytes = r->memory_limit_in_bytes;
    return set |
           merge_number(&r->memory_swap_limit_in_bytes, change->memory_swap_limit_in_bytes, both);
}

static void merge_hugepages(struct arena *arena, CRI(LinuxContainerResources) *r,
                            const CRI(HugepageLimit) *limit)
{
    for (size_t i = 0; i < r->n_hugepage_limits; i++)
        if (str_equal(r->hugepage_limits[i]->page_size, limit->page_size)) {
            r->hugepage_limits[i]->limit = limit->limit;
            return;
        }
    CRI_APPEND(arena, r, hugepage_limits, CRI_CLONE(arena, limit));
}

static void merge_unified(struct arena *arena, CRI(LinuxContainerResources) *r, const char *file,
                          const char *value)
{
    for (size_t i = 0; i < r->n_unified; i++)
        if (str_equal(r->unified[i]->key, file)) {
            r->unified[i]->value = arena_string(arena, value);
            return;
        }
    CRI_MAP_PUT(arena, r, unified, file, value);
}

/* oom_score_adj is not among them: it belongs to processes, not to the cgroup. */
unsigned container_config_merge_resources(struct arena *arena, CRI(LinuxContainerResources) *r,
                                          const CRI(LinuxContainerResources) *change)
{
    unsigned set = merge_memory(r, change);
    set |= merge_number(&r->cpu_quota, change->cpu_quota, CONTAINER_UPDATE_CPU);
    set |= merge_number(&r->cpu_period, change->cpu_period, CONTAINER_UPDATE_CPU);
    set |= merge_number(&r->cpu_shares, change->cpu_shares, CONTAINER_UPDATE_CPU_SHARES);
    set |= merge_text(arena, &r->cpuset_cpus, change->cpuset_cpus, CONTAINER_UPDATE_CPUSET);
    set |= merge_text(arena, &r->cpuset_mems, change->cpuset_mems, CONTAINER_UPDATE_CPUSET);
    for (size_t i = 0; i < change->n_hugepage_limits; i++)
        merge_hugepages(arena, r, change->hugepage_limits[i]);
    for (size_t i = 0; i < change->n_unified; i++)
        merge_unified(arena, r, change->unified[i]->key, change->unified[i]->value);
    return set | (change->n_hugepage_limits > 0 ? CONTAINER_UPDATE_HUGEPAGES : 0U) |
           (change->n_unified > 0 ? CONTAINER_UPDATE_UNIFIED : 0U);
}
