/* SPDX-License-Identifier: Apache-2.0 */
/* The CRI calls PodSandboxStatus and ListPodSandbox (sandbox.h). */
#include "base/base.h"
#include "runtime/container/pid_holder.h"
#include "runtime/cri/pod/sandbox.h"
#include "runtime/cri/pod/sandbox_config.h"
#include "runtime/cri/pod/sandbox_files.h"
#include "runtime/cri/pod/table.h"

static CRI(PodSandboxState) state_of(const struct cri_sandbox *sandbox)
{
    return cri_sandbox_is_ready(sandbox) ? CRI_ENUM(POD_SANDBOX_STATE, SANDBOX_READY)
                                         : CRI_ENUM(POD_SANDBOX_STATE, SANDBOX_NOTREADY);
}

/* PodSandbox and PodSandboxStatus have these fields in common. */
#define DESCRIBE(arena, to, sandbox)                                                               \
    do {                                                                                           \
        (to)->id = arena_string(arena, (sandbox)->id);                                             \
        (to)->metadata = CRI_CLONE(arena, (sandbox)->config->metadata);                            \
        (to)->created_at = (sandbox)->created_ns;                                                  \
        (to)->runtime_handler = arena_string(arena, (sandbox)->handler);                           \
        CRI_MAP_COPY(arena, to, labels, (sandbox)->config, labels);                                \
        CRI_MAP_COPY(arena, to, annotations, (sandbox)->config, annotations);                      \
    } while (0)

/* A sandbox that is not ready has no address: another pod may have it by now. */
static void describe_network(struct arena *arena, const struct sandbox_entry *entry,
                             CRI(PodSandboxNetworkStatus) *network)
{
    SCOPED_LOCK(&entry->pods->lock);
    if (entry->addresses.n > 0)
        network->ip = arena_string(arena, entry->addresses.text[0]);
    for (size_t i = 1; i < entry->addresses.n; i++) {
        CRI(PodIP) *more = CRI_ADD(arena, network, additional_ips);
        more->ip = arena_string(arena, entry->addresses.text[i]);
    }
}

/* A pod has no process of its own, so name one that is in its namespaces. */
static pid_t find_process(const struct sandbox_entry *entry)
{
    cleanup_free char *holder = str_printf("%s/" SANDBOX_PID_HOLDER, entry->dir);
    struct cri_container **list = table_containers_of(entry);
    pid_t pid = pid_holder_pid(holder);
    for (size_t i = 0; list[i] && pid == 0; i++) {
        const struct cri_container_status status = cri_container_status(list[i]);
        pid = status.state == CRI_RUNNING ? status.pid : 0;
    }
    cri_container_list_free(list);
    return pid;
}

static json_t *list_namespaces(const struct sandbox_entry *entry)
{
    const struct {
        const char *name;
        bool is_shared;
    } kinds[] = {{SANDBOX_IPC, sandbox_shares_ipc(entry)},
                 {SANDBOX_UTS, sandbox_shares_uts(entry)},
                 {SANDBOX_USER, sandbox_id_mapping(entry) != NULL}};
    json_t *list = json_array();
    if (*entry->sandbox.netns)
        json_array_append_new(
            list, json_pack("{s:s, s:s}", "type", "network", "path", entry->sandbox.netns));
    for (size_t i = 0; i < ARRAY_SIZE(kinds); i++)
        if (kinds[i].is_shared)
            json_array_append_new(list, json_pack("{s:s, s:s++}", "type", kinds[i].name, "path",
                                                  entry->dir, "/", kinds[i].name));
    return list;
}

/* For "crictl inspectp", at the places where containerd has the same facts. */
static void add_info(struct arena *arena, struct sandbox_entry *entry,
                     CRI(PodSandboxStatusResponse) *response)
{
    SCOPED_LOCK(&entry->busy);
    json_auto_t *info =
        json_pack("{s:s, s:s, s:s, s:i, s:O*, s:{s:{s:o}}}", "netNamespace", entry->sandbox.netns,
                  "cgroup", entry->sandbox.cgroup, "ociRuntime", entry->runtime, "pid",
                  (int)find_process(entry), "cniResult", json_object_get(entry->network, "result"),
                  "runtimeSpec", "linux", "namespaces", list_namespaces(entry));
    cleanup_free char *text = json_dumps(info, JSON_COMPACT);
    CRI_MAP_PUT(arena, response, info, "info", text);
}

int cri_pod_sandbox_status(struct cri_call *call, const CRI(PodSandboxStatusRequest) *request,
                           CRI(PodSandboxStatusResponse) *response, struct err *err)
{
    struct arena *arena = call->arena;
    cleanup_sandbox struct cri_sandbox *sandbox = NULL;
    if (cri_sandbox_find(call->cri->pods, request->pod_sandbox_id, &sandbox, err) < 0)
        return err->code;
    CRI(PodSandboxStatus) *status = CRI_SET(arena, response->status);
    DESCRIBE(arena, status, sandbox);
    status->state = state_of(sandbox);
    CRI_SET(arena, status->network);
    if (status->state == CRI_ENUM(POD_SANDBOX_STATE, SANDBOX_READY))
        describe_network(arena, sandbox_entry_of(sandbox), status->network);
    CRI_SET(arena, status->linux_);
    CRI_SET(arena, status->linux_->namespaces);
    status->linux_->namespaces->options =
        CRI_CLONE(arena, sandbox_config_namespaces(sandbox->config));
    if (request->verbose)
        add_info(arena, sandbox_entry_of(sandbox), response);
    return 0;
}

int cri_list_pod_sandbox(struct cri_call *call, const CRI(ListPodSandboxRequest) *request,
                         CRI(ListPodSandboxResponse) *response, struct err *err)
{
    (void)err;
    struct arena *arena = call->arena;
    const CRI(PodSandboxFilter) *wanted = CRI_OR_EMPTY(arena, request->filter);
    struct cri_filter filter = {
        .id = wanted->id, .labels = wanted->label_selector, .labels_n = wanted->n_label_selector};
    struct cri_sandbox **list = cri_sandbox_list(call->cri->pods, &filter);
    for (size_t i = 0; list[i]; i++) {
        CRI(PodSandboxState) state = state_of(list[i]);
        if (wanted->state && wanted->state->state != state)
            continue;
        CRI(PodSandbox) *item = CRI_ADD(arena, response, items);
        DESCRIBE(arena, item, list[i]);
        item->state = state;
    }
    cri_sandbox_list_free(list);
    return 0;
}
