/* SPDX-License-Identifier: Apache-2.0 */
#include "base/base.h"
#include "runtime/cri/container/container_bundle.h"
#include "runtime/cri/container/lifecycle.h"
#include "runtime/cri/pod/table.h"

enum {
    NS_PER_MS = 1000000,
};

/* Container and ContainerStatus have these fields in common. */
#define DESCRIBE(arena, to, container)                                                             \
    do {                                                                                           \
        (to)->id = arena_string(arena, (container)->id);                                           \
        (to)->metadata = CRI_CLONE(arena, (container)->config->metadata);                          \
        (to)->image = CRI_CLONE(arena, (container)->config->image);                                \
        (to)->image_id = arena_string(arena, (container)->image_id);                               \
        (to)->created_at = (container)->created_ns;                                                \
        CRI_MAP_COPY(arena, to, labels, (container)->config, labels);                              \
        CRI_MAP_COPY(arena, to, annotations, (container)->config, annotations);                    \
    } while (0)

static void describe_state(struct arena *arena, const struct container_entry *entry,
                           CRI(ContainerStatus) *status)
{
    SCOPED_LOCK(&entry->sandbox->pods->lock);
    const struct cri_container_status *s = &entry->status;
    status->state = s->state;
    status->started_at = s->started_ms * NS_PER_MS;
    status->finished_at = s->finished_ms * NS_PER_MS;
    status->exit_code = s->exit_code;
    status->reason = arena_string(arena, s->reason);
    status->message = arena_string(arena, s->message);
    status->user = CRI_CLONE(arena, entry->user);
    CRI_SET(arena, status->resources);
    status->resources->linux_ = CRI_CLONE(arena, entry->resources);
}

/* For "crictl inspect". */
static void add_info(struct cri_call *call, const struct cri_container *container,
                     CRI(ContainerStatusResponse) *response)
{
    cleanup_buf struct buf bundle = BUF_INIT;
    const bool has_bundle = container_bundle_read(call->cri->rt, container->core_id, &bundle);
    const char *text =
        arena_printf(call->arena, "{\"pid\":%d,\"sandboxID\":\"%s\",\"runtimeSpec\":%s}",
                     (int)cri_container_status(container).pid, container->sandbox->id,
                     has_bundle ? bundle.data : "null");
    CRI_MAP_PUT(call->arena, response, info, "info", text);
}

int cri_report_container(struct cri_call *call, const CRI(ContainerStatusRequest) *request,
                         CRI(ContainerStatusResponse) *response, struct err *err)
{
    struct arena *arena = call->arena;
    cleanup_container struct cri_container *container = NULL;
    if (cri_container_find(call->cri->pods, request->container_id, &container, err) < 0)
        return err->code;
    const struct container_entry *entry = container_entry_of(container);
    CRI(ContainerStatus) *status = CRI_SET(arena, response->status);
    DESCRIBE(arena, status, container);
    describe_state(arena, entry, status);
    /* The kubelet creates by the image's ID, and shows this field as the container's image. */
    if (*status->image->user_specified_image)
        status->image->image = status->image->user_specified_image;
    status->image_ref = arena_string(arena, entry->image_ref);
    status->log_path = arena_string(arena, container->log_path);
    for (size_t i = 0; i < container->config->n_mounts; i++)
        CRI_APPEND(arena, status, mounts, CRI_CLONE(arena, container->config->mounts[i]));
    if (request->verbose)
        add_info(call, container, response);
    return 0;
}

int cri_list_containers(struct cri_call *call, const CRI(ListContainersRequest) *request,
                        CRI(ListContainersResponse) *response, struct err *err)
{
    (void)err;
    struct arena *arena = call->arena;
    const CRI(ContainerFilter) *wanted = CRI_OR_EMPTY(arena, request->filter);
    struct cri_filter filter = {.id = wanted->id,
                                .sandbox_id = wanted->pod_sandbox_id,
                                .labels = wanted->label_selector,
                                .labels_n = wanted->n_label_selector};
    struct cri_container **list = cri_container_list(call->cri->pods, &filter);
    for (size_t i = 0; list[i]; i++) {
        CRI(ContainerState) state = cri_container_status(list[i]).state;
        if (wanted->state && wanted->state->state != state)
            continue;
        CRI(Container) *item = CRI_ADD(arena, response, containers);
        DESCRIBE(arena, item, list[i]);
        item->pod_sandbox_id = arena_string(arena, list[i]->sandbox->id);
        item->state = state;
        /* Older kubelets keep the images that this field names from being collected. */
        item->image_ref = item->image_id;
    }
    cri_container_list_free(list);
    return 0;
}
