/* SPDX-License-Identifier: Apache-2.0 */
/*
 * lifecycle - the CRI's calls for containers (api.proto has their contracts).
 *
 * A container of a pod is one container of the core, which runs at most once.
 */
#ifndef WHERRY_RUNTIME_CRI_CONTAINER_LIFECYCLE_H
#define WHERRY_RUNTIME_CRI_CONTAINER_LIFECYCLE_H

#include "runtime/cri/common/call.h"

struct container_entry;

/* CreateContainer: add a container to a sandbox, without starting it. */
int cri_create_container(struct cri_call *call, const CRI(CreateContainerRequest) *request,
                         CRI(CreateContainerResponse) *response, struct err *err);

/* StartContainer: run a container that was created and has not run yet. */
int cri_start_container(struct cri_call *call, const CRI(StartContainerRequest) *request,
                        CRI(StartContainerResponse) *response, struct err *err);

/* StopContainer: signal it, and kill it after the grace period. */
int cri_stop_container(struct cri_call *call, const CRI(StopContainerRequest) *request,
                       CRI(StopContainerResponse) *response, struct err *err);

/* RemoveContainer: end it by force if it runs, and remove it. */
int cri_remove_container(struct cri_call *call, const CRI(RemoveContainerRequest) *request,
                         CRI(RemoveContainerResponse) *response, struct err *err);

/* UpdateContainerResources: change its limits. */
int cri_update_container_resources(struct cri_call *call,
                                   const CRI(UpdateContainerResourcesRequest) *request,
                                   CRI(UpdateContainerResourcesResponse) *response,
                                   struct err *err);

/* ReopenContainerLog: continue in a new log file, after the kubelet has moved the old one. */
int cri_reopen_container_log(struct cri_call *call, const CRI(ReopenContainerLogRequest) *request,
                             CRI(ReopenContainerLogResponse) *response, struct err *err);

/* ContainerStatus: its state and exit code. ERR_NOTFOUND if it does not exist. */
int cri_report_container(struct cri_call *call, const CRI(ContainerStatusRequest) *request,
                         CRI(ContainerStatusResponse) *response, struct err *err);

/* ListContainers: those that match the filter. */
int cri_list_containers(struct cri_call *call, const CRI(ListContainersRequest) *request,
                        CRI(ListContainersResponse) *response, struct err *err);

/* For a sandbox that stops or is removed, whose lock the caller holds: make the container EXITED,
 * by force; or remove it. Both can be repeated. */
int lifecycle_end(struct container_entry *entry, struct err *err);
int lifecycle_remove(struct container_entry *entry, struct err *err);

#endif
