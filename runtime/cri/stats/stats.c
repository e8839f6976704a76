/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/stats/stats.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/time/clock.h"
#include "runtime/common/vm_frame.h"
#include "runtime/container/container.h"
#include "runtime/container/inspect/stats.h"
#include "runtime/cri/pod/cri_pods.h"
#include "runtime/cri/stats/cri_history.h"
#include "runtime/net/netns.h"

enum {
    MILLISECOND_NS = 1000000,
    LAYERS_WAIT_MS = 1000, /* of one call, for layers that were never measured */
    NET_DEV_MAX = 1 << 20,
};

#define DEFAULT_INTERFACE "eth0"

/* One call. */
struct reading {
    struct cri *cri;
    struct arena *arena;
    int64_t layers_until_ms;
};

static struct reading reading_of(const struct cri_call *call)
{
    return (struct reading){call->cri, call->arena,
                            clock_mono_ns() / MILLISECOND_NS + LAYERS_WAIT_MS};
}

static int64_t timestamp(void)
{
    return clock_wall_ms() * MILLISECOND_NS;
}

static CRI(UInt64Value) *number(const struct reading *r, int64_t value)
{
    CRI(UInt64Value) *message = CRI_NEW(r->arena, UInt64Value);
    message->value = value > 0 ? (uint64_t)value : 0;
    return message;
}

static CRI(CpuUsage) *cpu_usage(const struct reading *r, const char *id,
                                const struct container_stats *s)
{
    CRI(CpuUsage) *usage = CRI_NEW(r->arena, CpuUsage);
    const int64_t rate = cri_history_cpu_rate(r->cri->history, id, s->cpu_ns, s->time_ns);
    usage->timestamp = timestamp();
    usage->usage_core_nano_seconds = number(r, s->cpu_ns);
    usage->usage_nano_cores = rate >= 0 ? number(r, rate) : NULL;
    return usage;
}

static CRI(MemoryUsage) *memory_usage(const struct reading *r, const struct container_stats *s)
{
    CRI(MemoryUsage) *usage = CRI_NEW(r->arena, MemoryUsage);
    usage->timestamp = timestamp();
    usage->working_set_bytes = number(r, s->memory_working_bytes);
    if (s->memory_limit_bytes > 0)
        usage->available_bytes = number(r, s->memory_limit_bytes - s->memory_working_bytes);
    usage->usage_bytes = number(r, s->memory_bytes);
    usage->rss_bytes = number(r, s->memory_anon_bytes);
    usage->page_faults = number(r, s->page_faults);
    usage->major_page_faults = number(r, s->major_page_faults);
    return usage;
}

static CRI(SwapUsage) *swap_usage(const struct reading *r, const struct container_stats *s)
{
    CRI(SwapUsage) *usage = CRI_NEW(r->arena, SwapUsage);
    usage->timestamp = timestamp();
    usage->swap_usage_bytes = number(r, s->swap_bytes);
    if (s->swap_limit_bytes >= 0)
        usage->swap_available_bytes = number(r, s->swap_limit_bytes - s->swap_bytes);
    return usage;
}

/* NULL until it has been measured. */
static CRI(FilesystemUsage) *layer_usage(const struct reading *r, const char *core_id)
{
    struct layer_size size;
    cleanup_free char *path = container_file_path(r->cri->rt, core_id, "upper");
    if (!cri_history_layer_size(r->cri->history, path, r->layers_until_ms, &size))
        return NULL;
    CRI(FilesystemUsage) *usage = CRI_NEW(r->arena, FilesystemUsage);
    usage->timestamp = size.wall_ms * MILLISECOND_NS;
    CRI_SET(r->arena, usage->fs_id)->mountpoint = arena_string(r->arena, r->cri->options.data_dir);
    usage->used_bytes = number(r, size.bytes);
    usage->inodes_used = number(r, size.inodes);
    return usage;
}

static CRI(ContainerStats) *container_usage(const struct reading *r, const struct cri_container *c)
{
    CRI(ContainerStats) *stats = CRI_NEW(r->arena, ContainerStats);
    CRI(ContainerAttributes) *attributes = CRI_SET(r->arena, stats->attributes);
    attributes->id = arena_string(r->arena, c->id);
    attributes->metadata = CRI_CLONE(r->arena, c->config->metadata);
    CRI_MAP_COPY(r->arena, attributes, labels, c->config, labels);
    CRI_MAP_COPY(r->arena, attributes, annotations, c->config, annotations);
    struct container_stats s;
    if (container_stats(r->cri->rt, c->core_id, &s, NULL) == 0) {
        stats->cpu = cpu_usage(r, c->id, &s);
        stats->memory = memory_usage(r, &s);
        stats->swap = swap_usage(r, &s);
    }
    stats->writable_layer = layer_usage(r, c->core_id);
    return stats;
}

/* Those that match @filter and are running, as an array in the arena. */
static CRI(ContainerStats) **list_containers(const struct reading *r,
                                             const struct cri_filter *filter, size_t *ret_n)
{
    CRI(ListContainerStatsResponse) *found = CRI_NEW(r->arena, ListContainerStatsResponse);
    struct cri_container **list = cri_container_list(r->cri->pods, filter);
    for (struct cri_container **c = list; *c; c++) {
        CRI(ContainerStats) *stats =
            cri_container_status(*c).state == CRI_RUNNING ? container_usage(r, *c) : NULL;
        if (stats && stats->cpu) /* else it has just exited */
            CRI_APPEND(r->arena, found, stats, stats);
    }
    cri_container_list_free(list);
    *ret_n = found->n_stats;
    return found->stats;
}

/* @line is one of /proc/net/dev. */
static void add_interface(const struct reading *r, const char *line, CRI(NetworkUsage) *network)
{
    struct container_stats s = {0};
    stats_parse_network(line, &s);
    line += strspn(line, " ");
    char *name = arena_printf(r->arena, "%.*s", (int)strcspn(line, ":"), line);
    if (!s.network_known || str_equal(name, "lo") || str_starts(name, VM_TAP))
        return;
    CRI(NetworkInterfaceUsage) *usage = str_equal(name, DEFAULT_INTERFACE)
                                            ? CRI_SET(r->arena, network->default_interface)
                                            : CRI_ADD(r->arena, network, interfaces);
    usage->name = name;
    usage->rx_bytes = number(r, s.rx_bytes);
    usage->rx_errors = number(r, s.rx_errors);
    usage->tx_bytes = number(r, s.tx_bytes);
    usage->tx_errors = number(r, s.tx_errors);
}

/* NULL for the host's network, and for a namespace that has just been removed. */
static CRI(NetworkUsage) *network_usage(const struct reading *r, const char *netns)
{
    cleanup_buf struct buf text = BUF_INIT;
    struct err ignored;
    int home;
    if (!*netns || netns_enter(netns, &home, &ignored) < 0)
        return NULL;
    const int rv = file_read("/proc/thread-self/net/dev", NET_DEV_MAX, &text, NULL);
    netns_leave(home);
    if (rv < 0)
        return NULL;
    CRI(NetworkUsage) *network = CRI_NEW(r->arena, NetworkUsage);
    network->timestamp = timestamp();
    for (char *rest = text.data, *line; (line = strsep(&rest, "\n"));)
        add_interface(r, line, network);
    return network;
}

static CRI(PodSandboxStats) *sandbox_usage(const struct reading *r,
                                           const struct cri_sandbox *sandbox)
{
    CRI(PodSandboxStats) *stats = CRI_NEW(r->arena, PodSandboxStats);
    CRI(PodSandboxAttributes) *attributes = CRI_SET(r->arena, stats->attributes);
    attributes->id = arena_string(r->arena, sandbox->id);
    attributes->metadata = CRI_CLONE(r->arena, sandbox->config->metadata);
    CRI_MAP_COPY(r->arena, attributes, labels, sandbox->config, labels);
    CRI_MAP_COPY(r->arena, attributes, annotations, sandbox->config, annotations);
    /* The pod's cgroup also counts its exited containers and its volumes in memory. */
    struct container_stats s = {.time_ns = clock_mono_ns()};
    stats_read_group(r->cri->rt, sandbox->cgroup, &s);
    CRI(LinuxPodSandboxStats) *usage = CRI_SET(r->arena, stats->linux_);
    usage->cpu = cpu_usage(r, sandbox->id, &s);
    usage->memory = memory_usage(r, &s);
    usage->network = network_usage(r, sandbox->netns);
    CRI_SET(r->arena, usage->process)->timestamp = timestamp();
    usage->process->process_count = number(r, s.pids);
    usage->containers =
        list_containers(r, &(struct cri_filter){.sandbox_id = sandbox->id}, &usage->n_containers);
    return stats;
}

int cri_container_stats(struct cri_call *call, const CRI(ContainerStatsRequest) *request,
                        CRI(ContainerStatsResponse) *response, struct err *err)
{
    cleanup_container struct cri_container *container = NULL;
    int rv = cri_container_find(call->cri->pods, request->container_id, &container, err);
    if (rv < 0)
        return rv;
    const struct reading r = reading_of(call);
    response->stats = container_usage(&r, container);
    return 0;
}

int cri_list_container_stats(struct cri_call *call, const CRI(ListContainerStatsRequest) *request,
                             CRI(ListContainerStatsResponse) *response, struct err *err)
{
    (void)err;
    const CRI(ContainerStatsFilter) *given = CRI_OR_EMPTY(call->arena, request->filter);
    const struct cri_filter filter = {.id = given->id,
                                      .sandbox_id = given->pod_sandbox_id,
                                      .labels = given->label_selector,
                                      .labels_n = given->n_label_selector};
    const struct reading r = reading_of(call);
    response->stats = list_containers(&r, &filter, &response->n_stats);
    return 0;
}

int cri_pod_sandbox_stats(struct cri_call *call, const CRI(PodSandboxStatsRequest) *request,
                          CRI(PodSandboxStatsResponse) *response, struct err *err)
{
    cleanup_sandbox struct cri_sandbox *sandbox = NULL;
    int rv = cri_sandbox_find(call->cri->pods, request->pod_sandbox_id, &sandbox, err);
    if (rv < 0)
        return rv;
    if (!cri_sandbox_is_ready(sandbox))
        return err_set(err, ERR_CONFLICT, "sandbox %s is not ready", sandbox->id);
    const struct reading r = reading_of(call);
    response->stats = sandbox_usage(&r, sandbox);
    return 0;
}

int cri_list_pod_sandbox_stats(struct cri_call *call,
                               const CRI(ListPodSandboxStatsRequest) *request,
                               CRI(ListPodSandboxStatsResponse) *response, struct err *err)
{
    (void)err;
    const CRI(PodSandboxStatsFilter) *given = CRI_OR_EMPTY(call->arena, request->filter);
    const struct cri_filter filter = {
        .id = given->id, .labels = given->label_selector, .labels_n = given->n_label_selector};
    const struct reading r = reading_of(call);
    struct cri_sandbox **list = cri_sandbox_list(call->cri->pods, &filter);
    for (struct cri_sandbox **sandbox = list; *sandbox; sandbox++)
        if (cri_sandbox_is_ready(*sandbox))
            CRI_APPEND(call->arena, response, stats, sandbox_usage(&r, *sandbox));
    cri_sandbox_list_free(list);
    return 0;
}
