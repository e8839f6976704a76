/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/cri_service.h"

#include "base/base.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "runtime/cri/common/cri_call.h"
#include "runtime/cri/container/checkpoint_archive.h"
#include "runtime/cri/container/lifecycle.h"
#include "runtime/cri/grpc/grpc_status.h"
#include "runtime/cri/image/cri_image.h"
#include "runtime/cri/pod/sandbox.h"
#include "runtime/cri/service/runtime_info.h"
#include "runtime/cri/stats/stats.h"
#include "runtime/cri/stream/cri_streams.h"

/* The name in api.proto, the handler, and its lane (grpc/call.h). */
#define METHODS(RUNTIME, IMAGE)                                                                    \
    RUNTIME(Version, cri_version, QUICK)                                                           \
    RUNTIME(Status, cri_status, QUICK)                                                             \
    RUNTIME(RuntimeConfig, cri_runtime_config, QUICK)                                              \
    RUNTIME(UpdateRuntimeConfig, cri_update_runtime_config, QUICK)                                 \
    /* sandboxes and containers */                                                                 \
    RUNTIME(RunPodSandbox, cri_run_pod_sandbox, SLOW)                                              \
    RUNTIME(StopPodSandbox, cri_stop_pod_sandbox, SLOW)                                            \
    RUNTIME(RemovePodSandbox, cri_remove_pod_sandbox, SLOW)                                        \
    RUNTIME(PodSandboxStatus, cri_pod_sandbox_status, QUICK)                                       \
    RUNTIME(ListPodSandbox, cri_list_pod_sandbox, QUICK)                                           \
    RUNTIME(CreateContainer, cri_create_container, SLOW)                                           \
    RUNTIME(StartContainer, cri_start_container, SLOW)                                             \
    RUNTIME(StopContainer, cri_stop_container, SLOW)                                               \
    RUNTIME(RemoveContainer, cri_remove_container, SLOW)                                           \
    RUNTIME(ContainerStatus, cri_report_container, QUICK)                                          \
    RUNTIME(ListContainers, cri_list_containers, QUICK)                                            \
    RUNTIME(UpdateContainerResources, cri_update_container_resources, SLOW)                        \
    RUNTIME(CheckpointContainer, cri_checkpoint_container, SLOW)                                   \
    RUNTIME(ReopenContainerLog, cri_reopen_container_log, SLOW)                                    \
                                                                                                   \
    /* exec, attach and port forwarding */                                                         \
    RUNTIME(ExecSync, cri_exec_sync, SLOW)                                                         \
    RUNTIME(Exec, cri_exec, QUICK)                                                                 \
    RUNTIME(Attach, cri_attach, QUICK)                                                             \
    RUNTIME(PortForward, cri_port_forward, QUICK)                                                  \
                                                                                                   \
    /* statistics */                                                                               \
    RUNTIME(ContainerStats, cri_container_stats, SLOW)                                             \
    RUNTIME(ListContainerStats, cri_list_container_stats, SLOW)                                    \
    RUNTIME(PodSandboxStats, cri_pod_sandbox_stats, SLOW)                                          \
    RUNTIME(ListPodSandboxStats, cri_list_pod_sandbox_stats, SLOW)                                 \
                                                                                                   \
    /* images */                                                                                   \
    IMAGE(ListImages, cri_list_images, QUICK)                                                      \
    IMAGE(ImageStatus, cri_image_status, QUICK)                                                    \
    IMAGE(ImageFsInfo, cri_image_fs_info, QUICK)                                                   \
    IMAGE(PullImage, cri_pull_image, PULL)                                                         \
    IMAGE(RemoveImage, cri_remove_image, SLOW)

struct method {
    struct grpc_method grpc; /* first: run() casts */
    const ProtobufCMessageDescriptor *request, *response;
    int (*handler)(struct cri_call *call, const void *request, void *response, struct err *err);
};

/* A handler with untyped messages. The compiler checks that it takes those of its method. */
#define ADAPTER_OF(Request, Response, handler)                                                     \
    static int call_##handler(struct cri_call *call, const void *request, void *response,          \
                              struct err *err)                                                     \
    {                                                                                              \
        return handler(call, (const CRI(Request) *)request, (CRI(Response) *)response, err);       \
    }
#define ADAPTER(Name, handler, lane) ADAPTER_OF(Name##Request, Name##Response, handler)
METHODS(ADAPTER, ADAPTER)
ADAPTER_OF(ImageSpec, Image, cri_import_images)

#define ROW(path, Request, Response, handler, lane)                                                \
    {{path, GRPC_LANE_##lane}, CRI_DESCRIPTOR(Request), CRI_DESCRIPTOR(Response), call_##handler},
#define RUNTIME_ROW(Name, handler, lane)                                                           \
    ROW("/runtime.v1.RuntimeService/" #Name, Name##Request, Name##Response, handler, lane)
#define IMAGE_ROW(Name, handler, lane)                                                             \
    ROW("/runtime.v1.ImageService/" #Name, Name##Request, Name##Response, handler, lane)

static const struct method methods[] = {
    METHODS(RUNTIME_ROW, IMAGE_ROW) /* and one of our own: */
    ROW(CRI_IMPORT_PATH, ImageSpec, Image, cri_import_images, PULL)};

static const struct grpc_method *find(const char *path)
{
    for (size_t i = 0; i < ARRAY_SIZE(methods); i++)
        if (strcmp(methods[i].grpc.path, path) == 0)
            return &methods[i].grpc;
    return NULL;
}

static int answer(struct cri *cri, struct grpc_call *grpc, struct err *err)
{
    const struct method *method = (const struct method *)grpc->method;
    cleanup_arena struct arena arena = {0};
    struct cri_call call = {.cri = cri,
                            .arena = &arena,
                            .deadline_ms = grpc->deadline_ms,
                            .cancel_fd = grpc->cancel_fd};
    const void *request =
        cri_message_unpack(&arena, method->request, grpc->request.data + GRPC_PREFIX_BYTES,
                           grpc->request.len - GRPC_PREFIX_BYTES, err);
    if (!request)
        return err->code;
    ProtobufCMessage *response = cri_message_new(&arena, method->response);
    int rv = method->handler(&call, request, response, err);
    if (rv < 0)
        return rv;
    cri_message_fix_text(&arena, response);
    size_t len = protobuf_c_message_get_packed_size(response);
    if (len > GRPC_MESSAGE_MAX_BYTES)
        return err_set(err, ERR_TOOBIG, "the response is larger than 16 MiB");
    grpc_prefix_put(&grpc->response, len);
    cri_message_pack(response, &grpc->response);
    return 0;
}

static void run(void *arg, struct grpc_call *grpc)
{
    const char *name = strrchr(grpc->method->path, '/') + 1;
    int64_t began_ms = clock_boot_ms();
    struct err err = {0};
    int rv = answer(arg, grpc, &err);
    if (rv >= 0) {
        log_debug("cri", "%s: %" PRId64 " ms", name, clock_boot_ms() - began_ms);
        return;
    }
    err_set(&grpc->err, rv, "%s", err.msg[0] ? err.msg : err_text(rv));
    /* The kubelet often asks about what it has just removed. */
    bool usual = rv == ERR_CANCELED || (rv == ERR_NOTFOUND && grpc->method->lane != GRPC_LANE_PULL);
    log_write(usual ? LOG_LEVEL_DEBUG : LOG_LEVEL_WARN, "cri", "%s: %s", name, grpc->err.msg);
}

struct grpc_service cri_service(struct cri *cri)
{
    return (struct grpc_service){.find = find, .run = run, .arg = cri};
}
